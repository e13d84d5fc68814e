package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
)

// attack is a pattern of faults that has exposed bugs in many consensus implementations.
type attack struct {
	// requires is the feature that a campaign's profile must have.
	requires feature
	// setup changes the cluster so that the attack is likely to work. It is nil if any cluster
	// will do.
	setup     func(rng Source, c *fuzz.Case)
	sequences func(rng Source) []sequence
}

// longDelay is the upper bound of most long faults and delays. It exceeds the default election timeout.
const longDelay = 400 * ms

// attacks lists all attacks. Those that rarely succeed are repeated to give them more weight.
var attacks = []attack{
	{timeouts, noPreVote, splitVotes},
	{timeouts, longElections, rivalCandidates},
	{timeouts, longElections, rivalCandidates},
	{timeouts, longElections, rivalCandidates},
	{crashes, nil, crashesAfterAck},
	{partitions, nil, deposedLeaders},
	{crashes, smallBatches, leaderChurn},
	{crashes, smallBatches, alternatingLeaders},
	{heldMessages, nil, delayedMessages},
	{heldMessages, nil, heldBackMessages},
	{heldMessages, enableForwarding, repliesAcrossRestart},
	{membershipChanges, evenCluster, partitionedChanges},
	{membershipChanges, evenCluster, conflictingChanges},
	{membershipChanges, lingeringLeaders, revertedChanges},
	{membershipChanges, nil, lateChanges},
	{partitions, nil, staleReads},
	{leaseReads, driftingClocks, staleLeases},
	{transfers, driftingClocks, interruptedTransfers},
	{snapshots, smallSnapshots, snapshotFaults},
	{snapshots, smallSnapshots, laggingMembers},
	{snapshots, frequentSnapshots, overtakenAppends},
	{membershipChanges, tinyCluster, unreplicatedChanges},
	{locks, lockClients, pausedLockHolders},
	{diskDamage, nil, diskFaults},
	{failedSyncs, noPreVote, lostWrites},
}

// attackSequences generates the fault sequences of an adversary. If setup is not nil, the first attack may
// modify that case to improve its odds.
func attackSequences(p *Profile, rng Source, setup *fuzz.Case) (list []sequence) {
	for i := range 1 + rng("attacks", 2) {
		m := &attacks[rng("attack", len(attacks))]
		if !slices.Contains(p.features, m.requires) {
			continue
		}
		if i == 0 && setup != nil && m.setup != nil && rng("setup", 8) > 0 {
			m.setup(rng, setup)
		}
		list = append(list, m.sequences(rng)...)
	}
	if list == nil || rng.oneInThree("random sequences") {
		list = append(list, randomSequences(p, rng)...)
	}
	return list
}

func oneSequence(s sequence) []sequence { return []sequence{s} }
