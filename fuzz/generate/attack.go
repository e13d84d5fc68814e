package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
)

// attack is a pattern of faults that has exposed bugs in many consensus implementations.
type attack struct {
	// requires is the fault type or option that a fuzzing profile must enable for this fault pattern to be chosen.
	requires feature
	// setup, if not nil, adjusts the cluster settings in c so that this fault pattern is more likely to expose a bug.
	setup     func(rng Source, c *raftsim.Config)
	sequences func(rng Source) []sequence
}

// longDelay is the upper bound of most long faults and delays. It exceeds the default election timeout.
const longDelay = 400 * ms

// attacks lists the hand-written fault patterns from which the adversary picks. Patterns that rarely expose their bug
// are listed several times to give them more weight.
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
	{membershipChanges, evenCluster, conflictingChanges},
	{membershipChanges, lingeringLeaders, revertedChanges},
	{membershipChanges, lingeringLeaders, revertedChanges},
	{membershipChanges, nil, lateChanges},
	{partitions, nil, staleReads},
	{leaseReads, driftingClocks, staleLeases},
	{leaseReads, driftingClocks, staleLeases},
	{transfers, driftingClocks, interruptedTransfers},
	{snapshots, smallSnapshots, snapshotFaults},
	{snapshots, smallSnapshots, laggingMembers},
	{snapshots, frequentSnapshots, overtakenAppends},
	{membershipChanges, tinyCluster, unreplicatedChanges},
	{locks, lockClients, pausedLockHolders},
	{diskDamage, nil, diskFaults},
	{failedSyncs, noPreVote, lostWrites},
	{diskDamage, smallSnapshots, crashPoints},
	{diskDamage, frequentSnapshots, crashPoints},
}

// attackSequences returns the fault sequences for one run: up to two hand-written patterns (attacks) that p allows,
// and sometimes random sequences. The first attack may reconfigure newCase, if not nil, to expose bugs more often.
func attackSequences(p *Profile, rng Source, newCase *fuzz.Case) (list []sequence) {
	for i := range 1 + rng("attacks", 2) {
		chosen := rng.Pick("attack", attacks...)
		if !slices.Contains(p.features, chosen.requires) {
			continue
		}
		canSetUp := i == 0 && newCase != nil && chosen.setup != nil
		if canSetUp && rng("setup", 8) > 0 {
			chosen.setup(rng, &newCase.Config)
			// The setup may have moved the Settle that ends the schedule.
			newCase.Length = lastAction(&newCase.Config).At + settleLimit
		}
		list = append(list, chosen.sequences(rng)...)
	}

	if list == nil || rng.OneInThree("random sequences") {
		list = append(list, randomSequences(p, rng)...)
	}
	return list
}
