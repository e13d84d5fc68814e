package raft_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// replacements are rules that somebody might write instead of the right ones.
// Each is named Rule=what, as in a script's "cluster" line.
var replacements = map[string]func(*raft.Rules){
	"UpToDate=always":     func(r *raft.Rules) { r.UpToDate = func(_, _ raft.Position) bool { return true } },
	"UpToDate=by-length":  func(r *raft.Rules) { r.UpToDate = func(c, o raft.Position) bool { return c.Index >= o.Index } },
	"MayGrantVote=always": func(r *raft.Rules) { r.MayGrantVote = func(_, _ raft.ID) bool { return true } },
	"VoteCounts=copies":   func(r *raft.Rules) { r.VoteCounts = func(a, b raft.Term, _ bool) bool { return a == b } },
	"VoteCounts=stale":    func(r *raft.Rules) { r.VoteCounts = func(_, _ raft.Term, counted bool) bool { return !counted } },
	"MayCampaign=learner": func(r *raft.Rules) { r.MayCampaign = func(_, lost bool) bool { return !lost } },
	"MayCampaign=lost":    func(r *raft.Rules) { r.MayCampaign = func(voter, _ bool) bool { return voter } },
	"IsQuorum=half":       func(r *raft.Rules) { r.IsQuorum = func(votes, voters int) bool { return votes >= voters/2 } },
	"SendAfter=contents":  func(r *raft.Rules) { r.SendAfter = func(contents, _ uint64) uint64 { return contents } },
	"SendAfter=term":      func(r *raft.Rules) { r.SendAfter = func(_, termVote uint64) uint64 { return termVote } },

	"MustTruncate=always": func(r *raft.Rules) { r.MustTruncate = func(_, _ raft.Term) bool { return true } },
	"MustTruncate=never":  func(r *raft.Rules) { r.MustTruncate = func(_, _ raft.Term) bool { return false } },
	"AckIndex=last":       func(r *raft.Rules) { r.AckIndex = func(_, _, last raft.Index) raft.Index { return last } },
	"CommitBound=leader":  func(r *raft.Rules) { r.CommitBound = func(leader, _, _, _ raft.Index) raft.Index { return leader } },
	"MayCommit=always":    func(r *raft.Rules) { r.MayCommit = func(_, _ raft.Term) bool { return true } },

	"MayRead=always":       func(r *raft.Rules) { r.MayRead = func(_, _ raft.Term) bool { return true } },
	"ReadConfirmed=always": func(r *raft.Rules) { r.ReadConfirmed = func(_, _ uint64) bool { return true } },
	"LeaseHolds=always": func(r *raft.Rules) {
		r.LeaseHolds = func(_, _, _ time.Duration, _ int64) bool { return true }
	},
	"LeaseHolds=without-drift": func(r *raft.Rules) {
		r.LeaseHolds = func(sent, now, d time.Duration, _ int64) bool { return now < sent+d }
	},
	"TransferEndsLease=never": func(r *raft.Rules) { r.TransferEndsLease = func() bool { return false } },

	"MayChange=pending": func(r *raft.Rules) {
		r.MayChange = func(_ bool, committed, current raft.Term) bool { return committed == current }
	},
	"MayChange=any-term": func(r *raft.Rules) {
		r.MayChange = func(newestCommitted bool, _, _ raft.Term) bool { return newestCommitted }
	},
	"ConfigurationCounts=committed": func(r *raft.Rules) {
		r.ConfigurationCounts = func(index, commit raft.Index) bool { return index <= commit }
	},
	"RemovalWaits=never": func(r *raft.Rules) { r.RemovalWaits = func() bool { return false } },
	"MustStepDown=never": func(r *raft.Rules) { r.MustStepDown = func(bool) bool { return false } },

	"SnapshotIsRedundant=never":  func(r *raft.Rules) { r.SnapshotIsRedundant = func(bool) bool { return false } },
	"SnapshotIsRedundant=always": func(r *raft.Rules) { r.SnapshotIsRedundant = func(bool) bool { return true } },
}

// The chaos test, which passes with the standard rules, detects each wrong rule as a violation of an expected
// property. Rare cases use a transcript instead.
func TestReplacedRuleIsCaught(t *testing.T) {
	tests := map[string]struct{ transcript, violates string }{
		"UpToDate=always":     {violates: "LeaderCompleteness CommittedIsDurable"},
		"UpToDate=by-length":  {violates: "LeaderCompleteness CommittedIsDurable"},
		"MayGrantVote=always": {violates: "OneVote OneVotePerTerm ElectionSafety"},
		"VoteCounts=copies":   {violates: "ElectionSafety LeaderCompleteness"},
		"VoteCounts=stale":    {violates: "ElectionSafety"},
		"MayCampaign=learner": {violates: "LeaderIsVoter"},
		"MayCampaign=lost":    {violates: "LostNeverLeads"},
		"IsQuorum=half":       {violates: "CommittedIsDurable ElectionSafety LeaderCompleteness LinearizableRead"},
		"SendAfter=contents":  {violates: "PromisesWait OneVotePerTerm"},
		"SendAfter=term":      {violates: "CommittedIsDurable"},

		"MustTruncate=always": {violates: "CommittedIsDurable CommittedIsKept"},
		"MustTruncate=never":  {violates: "StateMachineSafety LogMatching CommittedIsDurable"},
		"AckIndex=last":       {violates: "CommittedIsDurable", transcript: "rule-acknowledges"},
		"CommitBound=leader":  {violates: "StateMachineSafety", transcript: "rule-commit-bound"},
		"MayCommit=always":    {violates: "NeverCommitPrevTerms", transcript: "rule-may-commit"},

		"MayRead=always":           {violates: "LinearizableRead"},
		"ReadConfirmed=always":     {violates: "LinearizableRead"},
		"LeaseHolds=always":        {violates: "LinearizableRead"},
		"LeaseHolds=without-drift": {violates: "LinearizableRead", transcript: "rule-lease-drift"},
		"TransferEndsLease=never":  {violates: "LinearizableRead", transcript: "rule-transfer-ends-lease"},

		"MayChange=pending":             {violates: "OneChangeAtATime"},
		"MayChange=any-term":            {violates: "OneChangeAtATime"},
		"ConfigurationCounts=committed": {violates: "LeaderCompleteness CommittedIsDurable"},
		"RemovalWaits=never":            {violates: "ReplacedTogether"},
		"MustStepDown=never":            {violates: "RemovedLeaderGoes"},

		"SnapshotIsRedundant=never":  {violates: "CommittedIsDurable", transcript: "rule-snapshot-is-redundant"},
		"SnapshotIsRedundant=always": {violates: "StateMachineSafety CommittedIsDurable"},
	}
	if len(tests) != len(replacements) {
		t.Errorf("%d rules are replaced, %d tested", len(replacements), len(tests))
	}

	for _, rule := range slices.Sorted(maps.Keys(replacements)) {
		t.Run(rule, func(t *testing.T) {
			verdict := violationWithRule(t, tests[rule].transcript, replacements[rule])
			property, _, _ := strings.Cut(verdict, ":")
			if !slices.Contains(strings.Fields(tests[rule].violates), property) {
				t.Errorf("got %q, want one of %s", verdict, tests[rule].violates)
			}
		})
	}
}

// violationWithRule returns the violation that a replaced rule causes: in a transcript if one is named, and otherwise
// in the first failing seed.
func violationWithRule(t *testing.T, transcript string, replace func(*raft.Rules)) string {
	if transcript == "" {
		seed, verdict := findViolation(func(c *chaos) { replace(&c.config.Rules) })
		t.Logf("seed %d: %s", seed, verdict)
		return verdict
	}
	text, err := os.ReadFile(filepath.Join("testdata", transcript+".txt"))
	if err != nil {
		t.Fatal(err)
	}
	_, verdict := runTranscript(t, string(text), false)
	return verdict
}

// The checker detects a driver that sends messages before their writes are durable.
func TestLeakyDriverIsCaught(t *testing.T) {
	seed, verdict := findViolation(func(c *chaos) { c.leaky = true })
	t.Logf("seed %d: %s", seed, verdict)
	if verdict == "" {
		t.Error("not caught")
	}
}

// findViolation runs seeds on clusters modified by injectBug until one violates a property.
func findViolation(injectBug func(*chaos)) (seed uint64, verdict string) {
	for seed := range uint64(3000) {
		c := newChaos(seeded(seed))
		injectBug(c)
		c.startAll()
		if v := c.run(1500); v != "" {
			return seed, v
		}
	}
	return 0, ""
}
