package hazard

import (
	"cmp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
)

// The kinds of hazards, which the reference lists too.
const (
	unfencedWrite = "unfenced-write"
	lateWrite     = "late-write"
	staleTouch    = "stale-touch"
	overwrite     = "overwrite"
	orphanedKey   = "orphaned-key"
	watchGap      = "watch-gap"
	deadWatch     = "dead-watch"
	repeatedWrite = "repeated-write"
	expiredKey    = "expired-key"
)

// ranking orders the kinds from the most telling to the least.
var ranking = []string{
	unfencedWrite, lateWrite, staleTouch, overwrite, orphanedKey, watchGap, deadWatch,
	repeatedWrite, expiredKey,
}

// patience is how long a client must live on before we report that it didn't do something.
const patience = 10 * time.Second

// maxHazards limits a result. A report shows one, but passes over those that also occur without faults.
const maxHazards = 20

// finding is a hazard that hasn't been put into words yet. Most never are, since only one per call site is kept.
type finding struct {
	kind, site string
	// subject is the client that the headline is about.
	subject  *client
	strength strength
	describe func() (headline string, cited []citation)
}

type strength int

const (
	// weak findings did no visible harm, and rank below all others.
	weak strength = iota
	ordinary
	// alarming findings deserve a warning even if the test passes.
	alarming
)

// Find returns the hazards of a run, the most telling first.
func Find(record steps.Record) []steps.Hazard {
	h := newHistory(record)
	for _, rule := range []func(){
		h.findUnfencedWrites, h.findLateWrites, h.findStaleTouches, h.findOverwrites,
		h.findOrphanedKeys, h.findMissedChanges, h.findRepeatedWrites, h.findCopiesUnderNewKey, h.findExpiredKeys,
		h.findPutsWithExpiredLease,
	} {
		rule()
	}
	return h.hazards(weak)
}

// AreAll reports whether found, the result of Find, proves that the run has no other hazards.
func AreAll(found []steps.Hazard, record steps.Record) bool {
	return !record.IsDropped && len(found) < maxHazards
}

// Warnings returns the hazards that deserve attention even in a run that passed.
func Warnings(record steps.Record) []steps.Hazard {
	if !slices.ContainsFunc(record.Facts, hasClaim) { // both rules are about locks, and every passing run gets here
		return nil
	}

	h := newHistory(record)
	h.findUnfencedWrites()
	h.findOrphanedKeys()
	return h.hazards(alarming)
}

// NeedsNoFault reports whether a program can have this kind of hazard in a healthy cluster, and so perhaps on purpose.
func NeedsNoFault(h steps.Hazard) bool {
	return h.Kind == overwrite || h.Kind == watchGap || h.Kind == expiredKey
}

// add keeps the first of the strongest findings for each kind and call site.
func (h *history) add(f finding) {
	id := [2]string{f.kind, f.site}
	if i, ok := h.findingIndex[id]; !ok {
		h.findingIndex[id] = len(h.findings)
		h.findings = append(h.findings, f)
	} else if f.strength > h.findings[i].strength {
		h.findings[i] = f
	}
}

func (h *history) hazards(minStrength strength) (list []steps.Hazard) {
	findings := slices.DeleteFunc(h.findings, func(f finding) bool { return f.strength < minStrength })
	slices.SortStableFunc(findings, func(a, b finding) int {
		return cmp.Or(
			cmp.Compare(min(b.strength, ordinary), min(a.strength, ordinary)),
			slices.Index(ranking, a.kind)-slices.Index(ranking, b.kind),
			cmp.Compare(b.strength, a.strength),
		)
	})
	if len(findings) == 0 {
		return nil
	}

	h.leases = h.record.Leases()
	for _, f := range lists.First(findings, maxHazards) {
		headline, cited := f.describe()
		list = append(list, steps.Hazard{
			Kind: f.kind, Site: f.site, Headline: headline, Steps: h.arrange(f.subject, cited),
		})
	}
	return list
}
