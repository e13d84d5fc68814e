package generate

import "slices"

// Profile is a named set of fault types, options and workloads for generated cases. Each case enables a random subset.
type Profile struct {
	Name     string
	features []feature
}

// feature is a fault type, option or workload that a run can enable. It is unrelated to the features of
// campaign.Coverage.
type feature uint8

const (
	crashes feature = iota
	kills
	pauses
	partitions
	partialPartitions // bridges, rings and one-way partitions
	flaps
	slowLinks
	drops
	duplicates
	heldMessages
	timeouts
	transfers
	slowDisks
	failedSyncs
	lostSyncs
	diskDamage
	fullDisks
	wipes
	clockFaults
	membershipChanges
	clientPauses
	snapshots
	paperRules
	leaseReads
	counters
	registers
	banks
	locks
	elections
	leases
	mixedWorkload
	watches
	retries
	numFeatures
)

// commonFeatures lists the fault types, options and workloads that every profile includes.
var commonFeatures = []feature{
	crashes, kills, pauses, partitions, partialPartitions, drops, duplicates, heldMessages, timeouts,
	paperRules, counters, registers,
}

// Profiles lists the predefined fuzzing profiles. The last profile enables every fault type, option and workload.
var Profiles = []Profile{
	{
		Name:     "elections",
		features: commonFeaturesAnd(flaps, slowLinks, transfers, slowDisks),
	},
	{
		Name:     "disks",
		features: commonFeaturesAnd(slowDisks, failedSyncs, lostSyncs, diskDamage, fullDisks, wipes, snapshots),
	},
	{
		Name:     "membership",
		features: commonFeaturesAnd(membershipChanges, transfers, snapshots, wipes),
	},
	{
		Name:     "reads",
		features: commonFeaturesAnd(transfers, clockFaults, leaseReads, slowDisks, retries),
	},
	{
		Name: "leases",
		features: commonFeaturesAnd(
			slowDisks, clientPauses, locks, elections, leases, mixedWorkload, watches, retries,
		),
	},
	{
		Name:     "everything",
		features: allFeatures(),
	},
}

// Everything is the profile with every fault type, option and workload.
var Everything = &Profiles[len(Profiles)-1]

// crashesAndPartitions is a profile for tests that need only the basic faults.
var crashesAndPartitions = &Profile{features: []feature{crashes, partitions, partialPartitions}}

// commonFeaturesAnd returns the fault types, options and workloads that all fuzzing profiles share, followed by list.
func commonFeaturesAnd(list ...feature) []feature {
	return slices.Concat(commonFeatures, list)
}

// allFeatures returns every fault type, option and workload that a generated run can enable.
func allFeatures() (all []feature) {
	for f := range numFeatures {
		all = append(all, f)
	}
	return all
}

// FindProfile returns the profile with that name, or false if there is none.
func FindProfile(name string) (Profile, bool) {
	for _, p := range Profiles {
		if p.Name == name {
			return p, true
		}
	}
	return Profile{}, false
}

// featureSet records which fault types, options and workloads are enabled in one run.
type featureSet [numFeatures]bool

// randomSubset enables each fault type, option and workload of p with probability 1/2.
func (p *Profile) randomSubset(rng Source) (s featureSet) {
	for _, f := range p.features {
		s[f] = rng.CoinFlip("feature")
	}
	return s
}
