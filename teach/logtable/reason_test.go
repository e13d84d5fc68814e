package logtable

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// randomRun returns a legal run and its final table. Unlike the solver's histories, it often overwrites the writer of
// an entry, and has leaders that only copy.
func randomRun(rng *rand.Rand) (steps []Step, table Table) {
	logs := make([]Log, MinMembers+rng.IntN(5))
	for term := range 2 + rng.IntN(6) {
		logs = slices.Clone(logs)
		winners := winnersOf(logs)
		leader := winners[rng.IntN(len(winners))]
		for range rng.IntN(3) {
			logs[leader] = logs[leader].With(term + 1)
		}
		for m, l := range logs {
			sent := logs[leader][:rng.IntN(len(logs[leader])+1)]
			if rng.IntN(2) == 0 && !l.has(sent) {
				logs[m] = sent
			}
		}
		steps = append(steps, Step{term + 1, leader, logs})
	}

	table = Table{Logs: logs, Leader: Nobody}
	if rng.IntN(2) == 0 {
		last := steps[len(steps)-1]
		table.Leader, table.Term = last.Leader, last.Term
	}
	return steps, table
}

// Nothing can be checked against the history of an impossible table, because it has none. But the proofs of refusals
// apply to any table, so each must name members that really had the entry at that election of a real run.
func TestProvenRefusalsHappened(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 3))
	proofs := map[proof]int{}
	for range depth.Count(20_000, 500_000) {
		steps, table := randomRun(rng)
		for i, step := range steps[1:] {
			candidate, isShown := table.candidateOf(step.Term)
			if !isShown {
				continue
			}
			before := steps[i].Logs
			if candidate != before[step.Leader] {
				t.Fatalf("%v: the leader of term %d won with %v, not %v", table, step.Term, before[step.Leader], candidate)
			}

			for _, refusals := range [][]Refusal{table.provenRefusals(step.Term), table.survivingRefusals(step.Term)} {
				var refusers []int
				for _, r := range refusals {
					proofs[r.proof]++
					refusers = append(refusers, actualRefusers(&table, r, steps, before)...)
				}
				isReal := func(m int) bool { return slices.Contains(refusersOf(before, candidate), m) }
				slices.Sort(refusers)
				if refusers = slices.Compact(refusers); len(refusers) != countVotes(refusals) || !all(refusers, isReal) {
					t.Fatalf("%v, term %d: %+v, but the logs were %v", table, step.Term, refusals, before)
				}
			}
		}
	}
	if len(proofs) != 3 {
		t.Errorf("not every proof was tried: %v", proofs)
	}
}

func all[T any](items []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !holds(item) })
}

// actualRefusers returns the members that r is about, if they had its entry in the logs before the election.
func actualRefusers(table *Table, r Refusal, steps []Step, before []Log) []int {
	holders := holdersOf(before, table.entryAt(r.Cells[0]))
	named := holders[:min(1, len(holders))]
	switch r.proof {
	case provesByHolders:
		named = membersAt(r.Cells)
	case provesByLeader:
		named = []int{steps[r.laterTerm-1].Leader}
	default:
	}
	return slices.DeleteFunc(slices.Clone(named), func(m int) bool { return !slices.Contains(holders, m) })
}

// forEachRandomSolution solves tables from runs in which leaders may lack votes. Some have a changed entry, a repeated
// row, a marked leader, or a hidden log.
func forEachRandomSolution(visit func(*Solution)) {
	// Random tables rarely need the search for their reason, so go through all small ones of this shape as well.
	u := size{members: 5, terms: 4, entries: 2}.universe()
	u.forEachCluster(2, func(c cluster) {
		table := u.tableOf(c)
		newest := newestFirst(table.Logs)[0]
		table.Logs[newest] = table.Logs[newest].With(5)
		visit(Solve(table))
	})

	rng := rand.New(rand.NewPCG(1, 4))
	for range depth.Count(10_000, 200_000) {
		members, terms := MinMembers+rng.IntN(5), 2+rng.IntN(6)
		table := Table{Logs: randomLogs(rng, members, terms, 6, false), Leader: Nobody}
		if rng.IntN(6) == 0 && !slices.Contains(table.Logs, "") {
			changeOneEntry(rng, table.Logs, terms)
		}
		if rng.IntN(2) == 0 {
			table.Logs[rng.IntN(members)] = table.Logs[rng.IntN(members)]
		}

		m := rng.IntN(members)
		switch rng.IntN(6) {
		case 0, 1:
			table.Leader, table.Term = m, max(1, lastTermOf(table.Logs)+rng.IntN(2))
		case 2:
			table.Leader, table.Term = newestFirst(table.Logs)[0], max(1, lastTermOf(table.Logs))
		case 3:
			table.Hidden, table.Logs[m] = []int{m}, ""
		}
		visit(Solve(table))
	}
}

// namePattern matches how any sentence names a member or an entry, however the rest is worded.
var namePattern = regexp.MustCompile(`S\d|#\d+ of term \d+`)

// checkNames checks that text names everything in required, and nothing that's in neither list.
func checkNames(t *testing.T, s *Solution, text string, required, optional []string) {
	t.Helper()
	found := namePattern.FindAllString(text, -1)
	isFound := func(name string) bool { return slices.Contains(found, name) }
	isExpected := func(name string) bool { return slices.Contains(required, name) || slices.Contains(optional, name) }
	if !all(required, isFound) || !all(found, isExpected) {
		t.Fatalf("%v: %q should name %q and may name %q", s.Table, text, required, optional)
	}
}

func namesAt(s *Solution, cells []Cell) (members, entries []string) {
	for _, c := range cells {
		members = append(members, Name(c.Member))
		entries = append(entries, nameEntry(s.entryAt(c)))
	}
	return members, entries
}

// A reason names the members and entries that it marks, each of them has its role, and equal rows are treated alike.
func TestReasonsAreTrue(t *testing.T) {
	kinds := map[string]int{}
	forEachRandomSolution(func(s *Solution) {
		r := s.Reason
		if r == nil {
			return
		}
		kinds[string(r.Kind)]++
		checkTwins(t, s, r.Cells)

		members, entries := namesAt(s, r.Cells)
		first, last := s.entryAt(r.Cells[0]), s.entryAt(r.Cells[len(r.Cells)-1])
		hasRole := true
		switch r.Kind {
		case FallingTerm:
			checkNames(t, s, r.String(), slices.Concat(members, entries), nil)
			hasRole = last[:len(last)-1] == first && last.lastTerm() < first.lastTerm()
		case TwoBeginnings:
			checkNames(t, s, r.String(), members, entries)
			begins := func(entry Log) bool { return entry.before(first.lastTerm()).With(first.lastTerm()) == entry }
			hasRole = first != last && begins(first) && begins(last)
		case LeaderLacksEntry:
			checkNames(t, s, r.String(), slices.Concat(members, entries, []string{Name(s.Leader)}), nil)
			hasRole = first.lastTerm() == s.Term && !s.Logs[s.Leader].has(first)
		default:
			kinds[fmt.Sprint("proof ", r.Election.Refusals[0].proof)]++
			checkLostElection(t, s)
		}
		if !hasRole {
			t.Fatalf("%v: %+v", s.Table, *r)
		}
	})
	if len(kinds) != 9 {
		t.Errorf("not every kind of reason and proof was tried: %v", kinds)
	}
}

// checkTwins checks that cells has the same columns in equal rows. The marked leader's row equals no other.
func checkTwins(t *testing.T, s *Solution, cells []Cell) {
	t.Helper()
	for _, c := range cells {
		for m, l := range s.Logs {
			if l == s.Logs[c.Member] && c.Member != s.Leader && !slices.Contains(cells, Cell{m, c.Column}) {
				t.Fatalf("%v: %v marks %s, but not %s", s.Table, cells, Name(c.Member), Name(m))
			}
		}
	}
}

func checkLostElection(t *testing.T, s *Solution) {
	e := s.Reason.Election
	candidate := s.Logs[e.FirstEntries[0].Member][:e.FirstEntries[0].Column]
	members, entries := namesAt(s, s.Reason.Cells)
	required := slices.Concat(members, entries, Names(membersAt(e.FirstEntries)))
	optional := []string{nameEntry(candidate), nameEntry(candidate.With(e.Term))}
	for _, r := range e.Refusals {
		if r.proof == provesByLeader {
			optional = append(optional, nameEntry(s.entryAt(r.Cells[0]).With(r.laterTerm)))
		}
	}
	checkNames(t, s, s.Reason.String(), required, optional)

	checkTwins(t, s, e.FirstEntries)
	isFirst := func(c Cell) bool { return s.entryAt(c) == candidate.With(e.Term) || c.Member == s.Leader }
	isNewer := func(c Cell) bool { return s.entryAt(c).isNewerThan(candidate) && s.entryAt(c).lastTerm() < e.Term }
	against := countVotes(e.Refusals)
	if against == 0 {
		against = len(s.Reason.Cells)
	}
	if !all(e.FirstEntries, isFirst) || !all(s.Reason.Cells, isNewer) || len(s.Logs)-against >= s.Majority() {
		t.Fatalf("%v: %+v", s.Table, *e)
	}
}

// A "yes" names hidden steps exactly if the plain history, in which every entry arrives in its own term, is illegal.
// Those steps are in the history, and each late entry arrives after a vote that it would have prevented.
func TestSurprisesAreTrue(t *testing.T) {
	surprises := 0
	forEachRandomSolution(func(s *Solution) {
		if s.Reason != nil {
			return
		}
		text := s.describeSurprise()
		if isPlain := isLegal(make([]Log, len(s.Logs)), plainHistory(s)); isPlain != (text == "") {
			t.Fatalf("%v: the plain history is legal: %t, but the surprise is %q", s.Table, isPlain, text)
		}
		if text == "" {
			return
		}

		surprises++
		var required []string
		lateCopies := 0
		for _, h := range s.hiddenSteps() {
			members, entries := namesAt(s, h.lateCopies)
			required = slices.Concat(required, members, entries, []string{Name(h.Leader)})
			lateCopies += len(h.lateCopies)
			for _, c := range h.lateCopies {
				if !arrivesAfterVote(s, c, h.Term) {
					t.Fatalf("%v: %q, but the history is %v", s.Table, text, s.History)
				}
			}
		}
		checkNames(t, s, text, required, Names(newestFirst(s.Logs)))
		if lateCopies == 0 {
			t.Fatalf("%v: %q names no late entry", s.Table, text)
		}
	})
	if surprises < 100 {
		t.Errorf("only %d tables were surprising", surprises)
	}
}

// plainHistory has a step for each leader that the table shows, after which the logs are the table's up to that term.
func plainHistory(s *Solution) (steps []Step) {
	for term := 1; term <= max(lastTermOf(s.Logs), s.Term); term++ {
		logs := s.logsBefore(term + 1)
		leader := newestFirst(logs)[0]
		if term == s.Term {
			steps = append(steps, Step{term, s.Leader, logs})
		} else if logs[leader].lastTerm() == term {
			steps = append(steps, Step{term, leader, logs})
		}
	}
	return steps
}

// arrivesAfterVote reports whether the member of c receives that entry in the given term of the history, after it could
// vote for a leader that it would have refused with the entry.
func arrivesAfterVote(s *Solution, c Cell, term int) bool {
	entry := s.entryAt(c)
	hasVoted := false
	before := make([]Log, len(s.Logs))
	for _, step := range s.History {
		if step.Term == term {
			return hasVoted && !before[c.Member].has(entry) && step.Logs[c.Member].has(entry)
		}
		wouldRefuse := entry.lastTerm() < step.Term && entry.isNewerThan(before[step.Leader])
		hasVoted = hasVoted || (wouldRefuse && slices.Contains(step.Voters(before), c.Member))
		before = step.Logs
	}
	return false
}

// The marked leader may commit exactly what Figure 2's rule allows, and all of that is safe.
func TestCommittable(t *testing.T) {
	counts := map[bool]int{}
	forEachRandomSolution(func(s *Solution) {
		if !s.HasFuture() || s.Leader == Nobody {
			return
		}

		var matchIndexes []int
		for _, l := range s.Logs {
			matchIndexes = append(matchIndexes, len(commonPrefix(l, s.Logs[s.Leader])))
		}
		slices.Sort(matchIndexes)
		want := s.Logs[s.Leader][:matchIndexes[(len(s.Logs)-1)/2]]
		if want.lastTerm() != s.Term {
			want = ""
		}

		counts[want == ""]++
		namesIndex := strings.Contains(s.DescribeCommit(), fmt.Sprint("#", len(want)))
		if s.Committable != want || !s.Safe.has(want) || namesIndex != (want != "") {
			t.Fatalf("%v: %q, want %v; safe is %v", s.Table, s.DescribeCommit(), want, s.Safe)
		}
	})
	if len(counts) != 2 {
		t.Errorf("the leader could always or never commit: %v", counts)
	}
}
