// Package faults names the kinds of faults that [github.com/castaway-kv/castaway/etcdtest] injects. Pass a [Kind] to
// etcdtest.Without to turn it off or to etcdtest.With to turn it on:
//
//	etcdtest.Run(t, test, etcdtest.Without(faults.Compaction), etcdtest.With(faults.Restore))
//
// All kinds are on by default except those returned by [OnRequest].
//
// Faults begin when the program first connects, and they target whatever it's doing. For example, [LeaseOutage] affects
// a client that holds a lease.
//
// # Aimed runs
//
// When etcdtest.Run aims a fault at a call site, this is what happens:
//   - lost-response: The write takes effect, but then its connection breaks, or it times out along with its retries.
//   - program-pause: The caller is suspended until its leases have expired and another client has had time to act. If
//     no other client acts, the pause lasts up to five more minutes, unless long-outage is turned off.
//   - compaction: The history that the watch or read needs is compacted. For a GetStream, this also happens after the
//     first message.
//   - broken-stream: A GetStream ends with an error after its first message.
//   - lease-outage: The client is cut off for ten seconds longer than its longest lease, as is any other client
//     renewing that lease.
//   - lost-request: Requests from the call site are lost for 30 seconds, or longer if needed to outlast a deadline of
//     up to a minute.
//   - client-partition: The client is cut off for the same time as in lost-request. If it holds a lease, it's cut off
//     until shortly before the lease would expire, but for no more than a minute.
//   - program-crash: The process crashes after the write.
//   - late-write: The write returns an error but takes effect after the client's next requests.
//   - watch-gap: The watch starts at least ten seconds late. One run delays it until after its first event would have
//     arrived, and another until after the last event before the faults end.
//   - watch-lag: The watch receives its events ten seconds late.
//   - isolated-member: The member serving a watch without WithRequireLeader is permanently cut off from its peers.
//   - token-expiry: All auth tokens expire.
//   - long-outage: All members are down for ten minutes. This only happens if the test calls WaitForFaults or
//     Eventually.
//
// GetStream is a read like Get, and it appears as get in tables and reports. As in etcd, its first message holds ten
// keys, so store at least eleven if you want faults to hit the middle of the stream.
//
// In the table of call sites, some faults count as ok only if they have a specific effect:
//   - For lease-outage and program-pause, the leases must actually expire. A paused caller must also receive its
//     response and continue.
//   - For watch-gap and isolated-member, the watched keys must be written during the fault.
//   - For compaction, the watch or read must fail.
//
// # Where a program can be paused
//
// A real process can be paused anywhere, but Run can only suspend a goroutine inside a request or a call to Touch. It
// pauses a lease holder just before a request is sent and just after the response arrives. To add your own pause point,
// call cluster.Lock("pause").Touch(1).
//
// Run can also simulate a pause just before context.WithTimeout, if a request directly follows that call in your source
// with no branch in between. This catches a leader that checks its session, loses its lease during the pause, and then
// writes with a fresh deadline.
package faults

import (
	"fmt"
	"slices"
)

// Kind is a kind of fault. Its value, such as "lost-response", is the name used in reports, on the command line, and in
// JavaScript.
type Kind string

// Faults that affect the cluster or the connections to it.
const (
	// Partition separates the leader or a minority from the other members, in one direction or both.
	Partition Kind = "partition"
	// Crash cuts the power to one member.
	Crash Kind = "crash"
	// Pause suspends one member's process, leaving its connections open.
	Pause Kind = "pause"
	// SlowDisk makes one member's disk take up to a second to sync.
	SlowDisk Kind = "slow-disk"
	// Transfer moves leadership to another member.
	Transfer Kind = "transfer"
	// QuorumLoss crashes or isolates a majority of the members, or all of them.
	QuorumLoss Kind = "quorum-loss"
	// LongOutage stops all members for ten minutes. It occurs only in the aimed runs of etcdtest.Run, and only if the
	// test calls WaitForFaults or Eventually. Turning off QuorumLoss or LeaseOutage also turns it off.
	LongOutage Kind = "long-outage"
	// Disconnect closes an active client's connections.
	Disconnect Kind = "disconnect"
	// ClientPartition cuts an active client off from one member or all of them, leaving its connections open.
	ClientPartition Kind = "client-partition"
	// LeaseOutage keeps a client from renewing a lease until the lease expires. It applies to TTLs of up to ten
	// minutes.
	LeaseOutage Kind = "lease-outage"
	// Compaction advances the revision and compacts the store so that a client misses part of the history. It happens
	// while a watching client is disconnected, just before a read at an old revision, or in the middle of a GetStream.
	// It can also cause a watch event to arrive without its PrevKv.
	Compaction Kind = "compaction"
	// TokenExpiry makes one member or all of them reject previously issued auth tokens. It happens only if a client has
	// logged in.
	TokenExpiry Kind = "token-expiry"
	// StartupOutage is a crash, pause, partition, or loss of quorum that's already in progress when the program
	// connects.
	StartupOutage Kind = "startup-outage"
)

// Faults that affect a single request or watch.
const (
	// LostResponse lets a request take effect but returns an error to its client.
	LostResponse Kind = "lost-response"
	// LostRequest drops a request. Its client receives the same error as with LostResponse.
	LostRequest Kind = "lost-request"
	// SlowResponse delays the response to a request.
	SlowResponse Kind = "slow-response"
	// LateWrite lets a write take effect after its client has given up on it and possibly sent other requests.
	LateWrite Kind = "late-write"
	// BrokenStream ends the response to clientv3's GetStream with an error after its first message, which has ten keys.
	BrokenStream Kind = "broken-stream"
	// WatchGap delays the creation of a watch so that the store changes between a client's read and the start of its
	// watch. Unless Compaction is turned off, the revisions in between might also be compacted.
	WatchGap Kind = "watch-gap"
	// WatchLag delays a watch's events, which then arrive in a single response or in several with the same header.
	WatchLag Kind = "watch-lag"
)

// Faults that affect the program under test.
const (
	// ProgramCrash kills and restarts a function running in etcdtest's Cluster.Process.
	ProgramCrash Kind = "program-crash"
	// ProgramPause suspends a goroutine until its leases have expired, as a long garbage collection might. It does so
	// just before the goroutine sends a request or accesses an etcdtest.Lock or, in an aimed run, just after a
	// response. Turning off LeaseOutage also turns it off.
	ProgramPause Kind = "program-pause"
)

// Faults that are off by default, because many correct programs don't have to survive them. Turn them on with
// etcdtest.With.
const (
	// KeyDeletion deletes a key whose lease is still valid, as an operator might.
	KeyDeletion Kind = "key-deletion"
	// Restore restarts the cluster from a recent backup. Later writes are lost, and the revision goes backward.
	Restore Kind = "restore"
	// Wipe restarts the cluster with no keys, leases, or users.
	Wipe Kind = "wipe"
	// Replacement replaces one member or all of them with members at new addresses. Each old member keeps running
	// alongside its successor for 40 seconds, and clients must learn the new address in that time, for example through
	// clientv3's AutoSyncInterval.
	Replacement Kind = "replacement"
	// Overload refuses a write because there are too many requests or the database is full.
	Overload Kind = "overload"
)

// Permanent faults, which never heal by themselves. The program must recover by moving to another member or connection.
// A random run has at most one such fault. To keep recovery possible, a member stays faulty only as long as the other
// members have a quorum and every client has dialed one of them.
const (
	// SilentMember makes a member unreachable without closing its connections. A client needs gRPC keep-alives to
	// notice that the member is gone.
	SilentMember Kind = "silent-member"
	// IsolatedMember cuts a member off from its peers but not from clients. A watch on that member stops receiving
	// events and reports an error only if it uses clientv3.WithRequireLeader. Because the client's round-robin balancer
	// keeps sending requests to the member, the program must retry each request individually. Aimed runs try this fault
	// on each watch that doesn't use WithRequireLeader.
	IsolatedMember Kind = "isolated-member"
	// DeadConnection drops all data on a client's existing connections without closing them. New connections work, but
	// the client needs gRPC keep-alives to notice that it must reconnect.
	DeadConnection Kind = "dead-connection"
)

// Permanent returns the fault kinds that never heal by themselves.
func Permanent() []Kind { return []Kind{SilentMember, IsolatedMember, DeadConnection} }

// OnRequest returns the fault kinds that are off by default.
func OnRequest() []Kind { return []Kind{KeyDeletion, Restore, Wipe, Replacement, Overload} }

// Kinds returns all fault kinds.
func Kinds() []Kind {
	return slices.Concat([]Kind{
		Partition, Crash, Pause, SlowDisk, Transfer, QuorumLoss, Disconnect, ClientPartition, LeaseOutage, Compaction,
		TokenExpiry, StartupOutage, LostResponse, LostRequest, SlowResponse, LateWrite, WatchGap, WatchLag,
		ProgramCrash, ProgramPause, LongOutage, BrokenStream,
	}, Permanent(), OnRequest())
}

// Set is a set of fault kinds. It contains the default kinds plus those in With, minus those in Without.
type Set struct{ With, Without []Kind }

// Has reports whether faults of kind k are turned on.
func (s Set) Has(k Kind) bool {
	switch {
	case slices.Contains(s.Without, k):
		return false
	case slices.Contains(s.With, k):
		return true
	case k == ProgramPause:
		return s.Has(LeaseOutage)
	case k == LongOutage:
		return s.Has(LeaseOutage) && s.Has(QuorumLoss)
	}
	return !slices.Contains(OnRequest(), k)
}

// IsEmpty reports whether every kind is turned off.
func (s Set) IsEmpty() bool { return !slices.ContainsFunc(Kinds(), s.Has) }

// Validate returns an error from [ParseKind] if s names a kind that doesn't exist.
func (s Set) Validate() error {
	for _, k := range slices.Concat(s.With, s.Without) {
		if _, err := ParseKind(string(k)); err != nil {
			return err
		}
	}
	return nil
}

// ParseKind returns the kind with the given name, or an error that lists the valid names.
func ParseKind(name string) (Kind, error) {
	if !slices.Contains(Kinds(), Kind(name)) {
		return "", fmt.Errorf("unknown fault kind %q: expected one of %v", name, Kinds())
	}
	return Kind(name), nil
}
