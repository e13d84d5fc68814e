// Package faults names the kinds of random faults that etcdtest injects, for its option Without:
//
//	etcdtest.Run(t, test, etcdtest.Without(faults.Compaction))
//
// Faults come one at a time, with pauses in which a program can recover, and are aimed at what its clients are doing.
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
	// LostResponse lets one of the next writes take effect, but its client gets an error.
	LostResponse Kind = "lost-response"
	// LostRequest drops one of the next writes. Its client gets the same error as after LostResponse.
	LostRequest Kind = "lost-request"
	// SlowResponse delays the response to one of the next writes.
	SlowResponse Kind = "slow-response"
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
)

// Kinds returns all kinds of faults.
func Kinds() []Kind {
	return []Kind{
		Partition, Crash, Pause, SlowDisk, Transfer, QuorumLoss, LostResponse, LostRequest, SlowResponse,
		Disconnect, ClientPartition, LeaseOutage, Compaction, TokenExpiry,
	}
}

// ParseKind returns the kind with the given name, or an error that lists the names.
func ParseKind(name string) (Kind, error) {
	if !slices.Contains(Kinds(), Kind(name)) {
		return "", fmt.Errorf("there is no kind of fault %q: expected one of %v", name, Kinds())
	}
	return Kind(name), nil
}
