package faults

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
)

// Tally adds up what a program has experienced in the seeds that it has passed. The zero value is empty.
type Tally struct {
	// Seeds, Requests, Denied and Faults are totals.
	Seeds, Requests, Denied, Faults int
	// SeedsWith counts, for each field of a summary, the seeds in which it was not 0.
	SeedsWith simserver.Summary
}

// Add adds a seed with the given summary and number of faults.
func (t *Tally) Add(s simserver.Summary, numFaults int) {
	t.Seeds, t.Requests, t.Denied, t.Faults = t.Seeds+1, t.Requests+s.Requests, t.Denied+s.Denied, t.Faults+numFaults
	with := &t.SeedsWith
	with.Requests += min(1, s.Requests)
	with.Watches += min(1, s.Watches)
	with.Leases += min(1, s.Leases)
	with.Denied += min(1, s.Denied)
	with.UnknownOutcomes += min(1, s.UnknownOutcomes)
	with.SessionsLost += min(1, s.SessionsLost)
	with.WatchesCompacted += min(1, s.WatchesCompacted)
}

// String returns a sentence with the totals and, if there were faults, a line for each of their consequences.
func (t *Tally) String() string {
	text := fmt.Sprintf("%s passed, with %s and %s.",
		english.Count(t.Seeds, "seed"), english.Count(t.Requests, "request"), english.Count(t.Faults, "fault"))
	if t.Denied > 0 {
		text += fmt.Sprint("\nRequests that were denied for their token or their permissions: ", t.Denied)
	}
	if t.Faults == 0 {
		return text
	}
	with := &t.SeedsWith
	text += fmt.Sprint("\nSeeds in which the outcome of a write was unknown: ", with.UnknownOutcomes)
	if with.Leases > 0 {
		text += fmt.Sprintf("\nSeeds in which a session was lost: %d of %d with one", with.SessionsLost, with.Leases)
	}
	if with.Watches > 0 {
		text += fmt.Sprintf("\nSeeds in which a watch was compacted: %d of %d with one",
			with.WatchesCompacted, with.Watches)
	}
	return text
}
