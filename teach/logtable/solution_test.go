package logtable

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

func mustParse(t testing.TB, text string) Table {
	t.Helper()
	table, err := Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return table
}

// testdata/tables.txt has each table in a line of its own, followed by what the solver says about it.
func TestTables(t *testing.T) {
	const path = "testdata/tables.txt"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	var b strings.Builder
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, " ") {
			continue
		}
		b.WriteString(line)
		if line != "\n" && !strings.HasPrefix(line, "#") {
			b.WriteString(summarize(Solve(mustParse(t, line))))
		}
	}
	golden.Check(t, path, b.String())
}

// summarize returns the answers, with a letter for each entry: safe, open or doomed.
func summarize(s *Solution) string {
	if s.Reason != nil {
		return fmt.Sprintf("  impossible (%s) at %v\n  %s\n", s.Reason.Kind, s.Reason.Cells,
			strings.Join(s.Reason.Sentences, "\n  "))
	}

	text := "  " + s.DescribePossible().Why + "\n"
	if !s.HasFuture() {
		return text
	}
	var fates []string
	for m, l := range s.Logs {
		row := ""
		for i := range len(l) {
			row += string(s.FateOf(Cell{m, i})[:1])
		}
		fates = append(fates, row)
	}
	if commit := s.DescribeCommit(); commit != "" {
		text += "  " + commit + "\n"
	}
	return fmt.Sprintf("%s  Winners: %s Safe: %s\n  %s\n",
		text, s.DescribeWinners().Claim, s.DescribeSafe().Claim, strings.Join(fates, " | "))
}

// size bounds an exploration.
type size struct{ members, terms, entries int }

func (s size) universe() *universe {
	return newUniverse(s.members, continuations([]Log{""}, 1, s.terms, s.entries))
}

// sizes returns the few sizes, or in a complete run the many.
func sizes(few, many []size) []size {
	if depth.Complete() {
		return many
	}
	return few
}

// The search agrees with the exploration in both directions: without a leader, with hidden logs, and with each member
// as the leader. Six members and seven terms are the least with which an entry that has vanished matters.
func TestPastAgreesWithExploration(t *testing.T) {
	for _, size := range sizes(
		[]size{{3, 5, 3}, {3, 9, 2}, {4, 4, 3}, {5, 5, 2}, {7, 4, 2}},
		[]size{{3, 7, 3}, {3, 14, 2}, {4, 6, 3}, {5, 5, 3}, {6, 7, 2}, {7, 6, 2}},
	) {
		u := size.universe()
		reached, lastReigns := u.explorePast(size.terms)
		oneHidden := withOneEmptied(u, reached)
		twoHidden := withOneEmptied(u, oneHidden)

		counts := map[string]int{}
		check := func(table Table, isReached bool) { counts[checkHistory(t, table, isReached, size.entries)]++ }
		u.forEachCluster(size.entries, func(c cluster) {
			table := u.tableOf(c)
			table.Term = size.terms
			check(table, reached[c])

			for m, l := range c[:size.members] {
				if m == 0 || l != c[m-1] {
					check(Table{Logs: table.Logs, Leader: m, Term: size.terms}, lastReigns[reign{c, l}])
				}
			}
			for i, hidden := range []map[cluster]bool{oneHidden, twoHidden} {
				if c[i] == 0 {
					table.Hidden = []int{0, 1}[:i+1]
					check(table, hidden[c])
				}
			}
		})
		t.Logf("%+v: %v", size, counts)
	}
}

// withOneEmptied returns each cluster with each of its logs replaced by an empty one.
func withOneEmptied(u *universe, clusters map[cluster]bool) map[cluster]bool {
	emptied := map[cluster]bool{}
	for c := range clusters {
		for m := range u.members {
			emptied[u.replace(c, m, 0)] = true
		}
	}
	return emptied
}

// checkHistory compares the solver's verdict on a table with whether an exploration has reached that. The exploration
// misses a history that needs longer logs than maxEntries. checkHistory returns the kind of the verdict.
func checkHistory(t *testing.T, table Table, isReached bool, maxEntries int) string {
	steps, reason := findHistory(&table)
	if reason != nil {
		if isReached || len(reason.Cells) == 0 {
			t.Fatalf("%v up to term %d is reached: %t, but: %+v", table, table.Term, isReached, *reason)
		}
		return string(reason.Kind)
	}

	checkLeadsToTable(t, &table, steps)
	needsLongerLogs := slices.ContainsFunc(steps, func(s Step) bool { return len(s.Logs[s.Leader]) > maxEntries })
	if !isReached && !needsLongerLogs {
		t.Fatalf("%v up to term %d is not reached, but has the history %v", table, table.Term, steps)
	}
	if slices.ContainsFunc(steps, func(s Step) bool { return !table.Logs[s.Leader].has(s.Logs[s.Leader]) }) {
		return "possible with a vanished entry"
	}
	return "possible"
}

func checkLeadsToTable(t *testing.T, table *Table, steps []Step) {
	final := make([]Log, len(table.Logs))
	if !isLegal(final, steps) {
		t.Fatalf("%v has the illegal history %v", table, steps)
	}
	if len(steps) > 0 {
		final = steps[len(steps)-1].Logs
	}
	for m, l := range table.Logs {
		if l != final[m] && !slices.Contains(table.Hidden, m) {
			t.Fatalf("the history of %v ends in %q", table, final)
		}
	}
}

// A table that does not say which term is the latest may have any number of leaders after its last entry.
func TestPastWithOpenEnd(t *testing.T) {
	for _, size := range sizes([]size{{3, 8, 2}}, []size{{3, 9, 3}, {5, 9, 2}}) {
		const spareTerms = 5
		u := size.universe()
		reached, _ := u.explorePast(size.terms)
		u.forEachCluster(size.entries, func(c cluster) {
			if table := u.tableOf(c); lastTermOf(table.Logs) <= size.terms-spareTerms {
				checkHistory(t, table, reached[c], size.entries)
			}
		})
	}
}

// Ordering a run term by term loses no table.
func TestOverlappingTerms(t *testing.T) {
	for _, size := range sizes([]size{{3, 4, 2}}, []size{{3, 5, 3}, {5, 4, 2}}) {
		u := size.universe()
		reached := u.exploreOverlappingTerms(size.terms)
		u.forEachCluster(size.entries, func(c cluster) {
			table := u.tableOf(c)
			table.Term = size.terms
			checkHistory(t, table, reached[c], size.entries)
			delete(reached, c)
		})
		if len(reached) > 0 {
			t.Errorf("%+v: %d clusters violate Log Matching", size, len(reached))
		}
	}
}

// Half of the sample are tables in which a later election matters, because those are rare.
func TestFutureAgreesWithExploration(t *testing.T) {
	for _, size := range sizes([]size{{3, 4, 3}, {5, 4, 2}}, []size{{3, 5, 3}, {4, 4, 3}, {5, 4, 3}, {7, 4, 2}}) {
		u := size.universe()
		byLaterWinner := map[bool][]*Solution{}
		u.forEachCluster(size.entries, func(c cluster) {
			if s := Solve(u.tableOf(c)); s.Reason == nil {
				hasLaterWinner := !needsOneElection(s)
				byLaterWinner[hasLaterWinner] = append(byLaterWinner[hasLaterWinner], s)
			}
		})

		for _, group := range byLaterWinner {
			for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(group))[:min(len(group), depth.Count(8, 30))] {
				checkFuture(t, group[i])
			}
		}
	}
}

func checkFuture(t *testing.T, s *Solution) {
	leaders := exploreFuture(s.Logs)
	for m, l := range s.Logs {
		for i := range len(l) {
			holders := len(holdersOf(leaders, l[:i+1]))
			want := Open
			switch holders {
			case 0:
				want = Doomed
			case len(leaders):
				want = Safe
			}
			if got := s.FateOf(Cell{m, i}); got != want {
				t.Fatalf("in %v, #%d of %s is %s, want %s", s.Table, i+1, Name(m), got, want)
			}
		}
	}
}

// Tables of full size have legal plans. Half of them come from legal runs, and so must be possible.
func TestLargeTables(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range depth.Count(600, 50_000) {
		isFromLegalRun := i%2 == 0
		table := Table{Logs: randomLogs(rng, MinMembers+i%5, 1+rng.IntN(14), 12, isFromLegalRun), Leader: Nobody}
		s := Solve(table)
		if s.Reason != nil && isFromLegalRun {
			t.Fatalf("%v: %v", table, s.Reason)
		}

		// A table may leave out entries that all logs begin with.
		padded := Table{Leader: Nobody}
		for _, l := range table.Logs {
			padded.Logs = append(padded.Logs, "\x01\x01"+l)
		}
		p := Solve(padded)
		if (p.Reason == nil) != (s.Reason == nil) || !slices.Equal(p.Winners, s.Winners) {
			t.Fatalf("%v has other answers than %v", padded, table)
		}
		if s.Reason != nil {
			continue
		}

		checkLeadsToTable(t, &table, s.History)
		for m, steps := range s.Futures {
			last := steps[len(steps)-1]
			if !isLegal(table.Logs, steps) || last.Leader != m || last.Logs[m].before(last.Term) != table.Logs[m] {
				t.Fatalf("%v has for %s the future %v", table, Name(m), steps)
			}
		}
	}
}

// Except for Figure 7, these are the slowest tables known. They are impossible, which the search finds only after it
// has tried every guess.
var slowTables = map[string]string{
	"figure 7":       "1 1 1 4 4 5 5 6 6 6 @8 | 1 1 1 4 4 5 5 6 6 | 1 1 1 4 | 1 1 1 4 4 5 5 6 6 6 6 | 1 1 1 4 4 5 5 6 6 6 7 7 | 1 1 1 4 4 4 4 | 1 1 1 2 2 2 3 3 3 3 3",
	"term 99":        "1 5 5 5 5 5 | 1 7 7 7 99 99 | 1 5 5 5 5 | 1 5 8 8 8 | 1 7 7 7 99 99 | 1 6 6 6 | 1 1 1 3 3",
	"twelve entries": "1 5 5 5 5 5 | 1 7 7 7 12 12 | 1 5 5 5 5 | 1 5 8 8 8 | 1 7 7 7 12 12 | 1 6 6 6 | 1 1 1 3 3",
}

func BenchmarkSolve(b *testing.B) {
	for name, text := range slowTables {
		table := mustParse(b, text)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Solve(table)
			}
		})
	}
}
