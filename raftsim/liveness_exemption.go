package raftsim

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
)

// exemption is a reason why a cluster that has not settled doesn't violate Liveness. The zero value means that there is
// none.
type exemption struct {
	kind exemptionKind
	// detail fills the gap in the kind's sentence, if that has one.
	detail any
}

type exemptionKind int

const (
	notExempt exemptionKind = iota

	// Raft guarantees no progress under these conditions.
	noMajority
	slowLinks
	faultyLeader
	formerMember
	disruptiveMember
	equalTimeouts

	// With these, a correct cluster might need more time than the check has.
	newSnapshot
	shortDeadline
	recentRelapse
	overloaded
)

var exemptionTexts = [...]string{
	noMajority:   "no majority with working disks and clocks is connected by reliable and timely links%v",
	slowLinks:    "the network or the disks are too slow for the timeouts (§5.6)",
	faultyLeader: "%v leads despite its faults, and Raft does not replace a leader for being slow",
	formerMember: "%v is no longer a member but still runs, so it can force elections without stickiness (§6)",
	disruptiveMember: "%v has faults but reaches the majority, " +
		"so recovery needs pre-vote, check-quorum, and stickiness",
	equalTimeouts: "the election timeouts vary too little to end split votes (§5.2)",
	newSnapshot: "later writes have changed the snapshot that a member needs; " +
		"end them earlier, or use a longer settle",
	shortDeadline: "a correct cluster may need more time; use at least settle %v",
	recentRelapse: "it has not been stable for long; use a longer settle",
	overloaded:    "the workloads may overload it, because %v; to stop them, add drain-after",
}

func (e exemption) exists() bool { return e.kind != notExempt }

func (e exemption) String() string {
	if e.detail == nil {
		return exemptionTexts[e.kind]
	}
	return fmt.Sprintf(exemptionTexts[e.kind], e.detail)
}

// bottleneck is what limits the throughput of a correct cluster, and the member at which it does.
type bottleneck struct {
	kind   bottleneckKind
	member raft.ID
}

type bottleneckKind int

const (
	noBottleneck bottleneckKind = iota
	congestedLink
	loweredLimits
	busyDisk
)

func (b bottleneck) String() string {
	switch b.kind {
	case congestedLink:
		return "messages queue up between the leader and " + raft.Name(b.member)
	case busyDisk:
		return raft.Name(b.member) + " is busy waiting for its disk"
	default:
		return "the settings limit what the leader sends"
	}
}
