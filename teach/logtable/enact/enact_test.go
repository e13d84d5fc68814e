package enact

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/logtable"
)

func mustSolve(t testing.TB, text string) *logtable.Solution {
	t.Helper()
	table, err := logtable.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return logtable.Solve(table)
}

// checkRuns performs the history and all futures of s. After the history, Ann and Bob play on.
func checkRuns(t *testing.T, s *logtable.Solution) {
	t.Helper()
	for m := range s.Futures {
		if _, err := Future(s, m); err != nil {
			t.Fatal(err)
		}
	}
	history, err := History(s)
	if err != nil {
		t.Fatal(err)
	}

	text := history.Scenario.String()
	text = text[:strings.LastIndex(text, "run ")] + "at 4s client Ann@S1 put lunch pizza\n" +
		"at 5s client Bob@S3 get lunch\nrun 6s\nexpect response Bob 'get lunch' lunch=pizza\n"
	sc, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	if result, err := scenario.Run(sc, scenario.Options{}); err != nil || !result.OK() {
		t.Errorf("playing on from %v gives %v\n%v", s.Table, err, result)
	}
}

func TestKnownTables(t *testing.T) {
	text, err := os.ReadFile("../testdata/tables.txt")
	if err != nil {
		t.Fatal(err)
	}

	// The extremes: the most terms, and the longest logs, which a leader has to search backwards and overwrite.
	ones, twos := strings.Repeat("1 ", logtable.MaxEntries), strings.Repeat("2 ", logtable.MaxEntries)
	extremes := fmt.Sprintf("1 99 | 1 50 | 1 | 1 | 1 | 1 | 1\n%s| %s| -\n", ones, twos)
	for line := range strings.Lines(string(text) + extremes) {
		if strings.IndexAny(line, " #\n") == 0 {
			continue
		}
		if s := mustSolve(t, line); s.Reason == nil {
			checkRuns(t, s)
		}
	}
}

// randomTable returns the logs of a practice position, with some copies of them or hidden logs added.
func randomTable(t *testing.T, seed uint64) string {
	rng := rand.New(rand.NewPCG(seed, 0))
	p, err := logtable.Practice(logtable.Level(1+rng.IntN(int(logtable.HardestLevel))), logtable.Seed{Number: seed, IsBalanced: true})
	if err != nil {
		t.Fatal(err)
	}

	logs := slices.Clone(p.Logs)
	for range rng.IntN(logtable.MaxMembers - len(logs) + 1) {
		l := logs[rng.IntN(len(logs))]
		l = l[:rng.IntN(len(l)+1)]
		if rng.IntN(2) == 0 {
			l = l.With(6 + rng.IntN(6))
		}
		logs = append(logs, l)
	}

	table := logtable.Table{Logs: logs, Leader: logtable.Nobody}
	switch rng.IntN(4) {
	case 0:
		table.Leader = rng.IntN(len(logs))
		table.Term = 12
	case 1:
		table.Hidden = []int{rng.IntN(len(logs))}
	}
	return table.String()
}

func TestRandomTables(t *testing.T) {
	for seed := range depth.Seeds(20, 500) {
		if s := mustSolve(t, randomTable(t, seed)); s.Reason == nil {
			checkRuns(t, s)
		}
	}
}

// The simulator does not follow a plan that violates Raft's rules.
func TestWrongPlanIsABug(t *testing.T) {
	s := mustSolve(t, "1 2 | 1 2 | 1")
	s.Futures[2] = []logtable.Step{{Term: 3, Leader: 2, Logs: mustSolve(t, "1 3 | 1 3 | 1 3").Logs}}
	if _, err := Future(s, 2); !errors.Is(err, ErrBug) {
		t.Errorf("got the error %v", err)
	}
}

func BenchmarkFigure7(b *testing.B) {
	s := mustSolve(b, "1 1 1 4 4 5 5 6 6 6 @8 | 1 1 1 4 4 5 5 6 6 | 1 1 1 4 | 1 1 1 4 4 5 5 6 6 6 6 | "+
		"1 1 1 4 4 5 5 6 6 6 7 7 | 1 1 1 4 4 4 4 | 1 1 1 2 2 2 3 3 3 3 3")
	for b.Loop() {
		if _, err := Future(s, 1); err != nil {
			b.Fatal(err)
		}
	}
}
