// Package faults names the kinds of random faults that etcdtest injects, for its option Without:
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
	// Compaction lets some revisions pass and compacts the store while a client that watches is disconnected.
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
)

// The kinds of faults that never heal by themselves. A seed has at most one. A member stays faulty only as long as the
// others have a quorum, and every client has dialed one of them.
const (
	// SilentMember makes a member unreachable, without closing its connections. A client needs a gRPC keep-alive.
	SilentMember Kind = "silent-member"
	// IsolatedMember cuts a member off from its peers, but not from clients, which need clientv3.WithRequireLeader.
	IsolatedMember Kind = "isolated-member"
	// DeadConnection lets no more data pass on the connections of a client. New ones work. It needs a gRPC keep-alive.
	DeadConnection Kind = "dead-connection"
)

// Permanent returns the kinds of faults that never heal by themselves.
func Permanent() []Kind { return []Kind{SilentMember, IsolatedMember, DeadConnection} }

// Kinds returns all kinds of faults.
func Kinds() []Kind {
	return []Kind{
		Partition, Crash, Pause, SlowDisk, Transfer, QuorumLoss, Disconnect, ClientPartition, LeaseOutage, Compaction,
		TokenExpiry, StartupOutage, LostResponse, LostRequest, SlowResponse, LateWrite, WatchGap,
		SilentMember, IsolatedMember, DeadConnection,
	}
}

// ParseKind returns the kind with the given name, or an error that lists the names.
func ParseKind(name string) (Kind, error) {
	if !slices.Contains(Kinds(), Kind(name)) {
		return "", fmt.Errorf("there is no kind of fault %q: expected one of %v", name, Kinds())
	}
	return Kind(name), nil
}
