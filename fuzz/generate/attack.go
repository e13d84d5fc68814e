package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
)

// attack is a set of fault sequences that has broken many consensus implementations.
type attack struct {
	// needs is the feature that a campaign's profile must have.
	needs feature
	// setup changes the cluster so that the attack is likely to work. It is nil if any cluster
	// will do.
	setup     func(draw Source, c *fuzz.Case)
	sequences func(draw Source) []sequence
}

const longest = 400 * ms

// attacks lists all attacks. Those that rarely succeed appear more than once, so that they are
// drawn more often.
var attacks = []attack{
	{timeouts, noPreVote, splitVotes},
	{timeouts, longElections, rivalCandidates},
	{timeouts, longElections, rivalCandidates},
	{timeouts, longElections, rivalCandidates},
	{crashes, nil, forgottenPromises},
	{cuts, nil, deposedLeaders},
	{crashes, smallBatches, leaderChurn},
	{crashes, smallBatches, alternatingLeaders},
	{heldMessages, nil, delayedMessages},
	{heldMessages, nil, blockedMessages},
	{heldMessages, forwarding, repliesAcrossRestart},
	{changes, evenCluster, partitionedChanges},
	{changes, evenCluster, conflictingChanges},
	{changes, oldLeaders, revertedChanges},
	{changes, nil, lateChanges},
	{cuts, nil, staleReads},
	{leaseReads, driftingClocks, staleLeases},
	{transfers, driftingClocks, interruptedTransfers},
	{snapshots, smallSnapshots, snapshotFaults},
	{snapshots, smallSnapshots, laggingMembers},
	{snapshots, frequentSnapshots, overtakenAppends},
	{changes, loneCluster, unsharedChanges},
	{locks, lockClients, pausedLockHolders},
	{damage, nil, diskFaults},
	{failedSyncs, noPreVote, lostWrites},
}

// drawSequences draws the fault sequences of an adversary. If setup is not nil, the attack may
// change that case to suit it.
func drawSequences(p *Profile, draw Source, setup *fuzz.Case) (list []sequence) {
	for i := range 1 + draw("attacks", 2) {
		m := &attacks[draw("attack", len(attacks))]
		if !slices.Contains(p.features, m.needs) {
			continue
		}
		if i == 0 && setup != nil && m.setup != nil && draw("setup", 8) > 0 {
			m.setup(draw, setup)
		}
		list = append(list, m.sequences(draw)...)
	}
	if list == nil || draw.oneInThree("random sequences") {
		list = append(list, randomSequences(p, draw)...)
	}
	return list
}

func single(s sequence) []sequence { return []sequence{s} }
