// Package faults names the kinds of random faults that etcdtest injects, for its options With and Without:
//
//	etcdtest.Run(t, test, etcdtest.Without(faults.Compaction))
//
// Faults follow a program's requests and watches, from its first connection on, and are aimed at what it is doing.
package faults

import (
	"fmt"
	"slices"
)

// Kind is a kind of fault. Its value is its name on the command line.
type Kind string

// The kinds of faults.
const (
	// Partition separates the leader or a minority from the other members, in one direction or both.
	Partition Kind = "partition"
	// Crash cuts the power of one member.
	Crash Kind = "crash"
	// Pause suspends the process of one member. Its connections stay open.
	Pause Kind = "pause"
	// SlowDisk makes the syncs of one member take up to a second.
	SlowDisk Kind = "slow-disk"
	// Transfer moves the leadership to another member.
	Transfer Kind = "transfer"
	// QuorumLoss crashes or isolates a majority of the members, or all of them.
	QuorumLoss Kind = "quorum-loss"
	// Disconnect closes the connections of an active client.
	Disconnect Kind = "disconnect"
	// ClientPartition separates an active client from one member or from all. Its connections stay open.
	ClientPartition Kind = "client-partition"
	// LeaseOutage keeps a client from renewing a lease for longer than its TTL, which may be up to ten minutes.
	LeaseOutage Kind = "lease-outage"
	// Compaction lets some revisions pass and compacts the store while a client that watches is disconnected, or just
	// before a read of an old revision. It can also cost an event its PrevKv.
	Compaction Kind = "compaction"
	// TokenExpiry makes one member or all refuse the tokens that have been issued so far. It needs a login.
	TokenExpiry Kind = "token-expiry"
	// StartupOutage is a crash, a pause, a partition or a loss of the quorum that has begun when the program connects.
	StartupOutage Kind = "startup-outage"
)

// The kinds of faults that hit one call.
const (
	// LostResponse lets a request take effect, but its client gets an error.
	LostResponse Kind = "lost-response"
	// LostRequest drops a request. Its client gets the same error as after LostResponse.
	LostRequest Kind = "lost-request"
	// SlowResponse delays the response to a request.
	SlowResponse Kind = "slow-response"
	// LateWrite lets a write take effect after its client has given up on it, and has perhaps sent further requests.
	LateWrite Kind = "late-write"
	// WatchGap delays the creation of a watch, so that revisions pass after the read before it. Unless Compaction is
	// omitted, they may be compacted.
	WatchGap Kind = "watch-gap"
	// WatchLag delays the events of a watch. They then come together, or in responses that have the same header.
	WatchLag Kind = "watch-lag"
)

// The kinds of faults of the program itself.
const (
	// ProgramCrash kills a function that runs in etcdtest's Cluster.Process, and starts it again.
	ProgramCrash Kind = "program-crash"
	// ProgramPause suspends a goroutine just before it touches an etcdtest.Lock, while a lease expires. It is omitted
	// together with LeaseOutage.
	ProgramPause Kind = "program-pause"
)

// The kinds of faults that happen only on request, because many correct programs need not survive them.
const (
	// KeyDeletion deletes a key while its lease lives on, as an operator might.
	KeyDeletion Kind = "key-deletion"
	// Restore restarts the cluster from a recent backup. Later writes are lost, and the revision goes back.
	Restore Kind = "restore"
	// Wipe restarts the cluster without keys, leases and users.
	Wipe Kind = "wipe"
	// Replacement replaces one member or all by members with new addresses. Each overlaps with its successor for 40
	// seconds, within which a client must learn the address, for example by clientv3's AutoSyncInterval.
	Replacement Kind = "replacement"
	// Overload refuses a write because of too many requests, or a full database.
	Overload Kind = "overload"
)

// The kinds of faults that never heal by themselves. A seed has at most one. A member stays faulty only as long as the
// others have a quorum, and every client has dialed one of them.
const (
	// SilentMember makes a member unreachable, without closing its connections. A client needs a gRPC keep-alive.
	SilentMember Kind = "silent-member"
	// IsolatedMember cuts a member off from its peers, but not from clients. A watch needs
	// clientv3.WithRequireLeader. Round robin keeps sending requests there, so each must be retried by itself.
	IsolatedMember Kind = "isolated-member"
	// DeadConnection lets no more data pass on the connections of a client. New ones work. It needs a gRPC keep-alive.
	DeadConnection Kind = "dead-connection"
)

// Permanent returns the kinds of faults that never heal by themselves.
func Permanent() []Kind { return []Kind{SilentMember, IsolatedMember, DeadConnection} }

// OnRequest returns the kinds of faults that are off by default.
func OnRequest() []Kind { return []Kind{KeyDeletion, Restore, Wipe, Replacement, Overload} }

// Kinds returns all kinds of faults.
func Kinds() []Kind {
	return slices.Concat([]Kind{
		Partition, Crash, Pause, SlowDisk, Transfer, QuorumLoss, Disconnect, ClientPartition, LeaseOutage, Compaction,
		TokenExpiry, StartupOutage, LostResponse, LostRequest, SlowResponse, LateWrite, WatchGap, WatchLag,
		ProgramCrash, ProgramPause,
	}, Permanent(), OnRequest())
}

// Set is a set of kinds: the default ones and those in With, except for those in Without.
type Set struct{ With, Without []Kind }

// Has reports whether faults of a kind may happen.
func (s Set) Has(k Kind) bool {
	if slices.Contains(s.Without, k) || (k == ProgramPause && !s.Has(LeaseOutage)) {
		return false
	}
	return slices.Contains(s.With, k) || !slices.Contains(OnRequest(), k)
}

// IsEmpty reports whether no fault may happen.
func (s Set) IsEmpty() bool { return !slices.ContainsFunc(Kinds(), s.Has) }

// Validate returns the error of ParseKind if s names a kind that does not exist.
func (s Set) Validate() error {
	for _, k := range slices.Concat(s.With, s.Without) {
		if _, err := ParseKind(string(k)); err != nil {
			return err
		}
	}
	return nil
}

// ParseKind returns the kind with the given name, or an error that lists the names.
func ParseKind(name string) (Kind, error) {
	if !slices.Contains(Kinds(), Kind(name)) {
		return "", fmt.Errorf("there is no kind of fault %q: expected one of %v", name, Kinds())
	}
	return Kind(name), nil
}
