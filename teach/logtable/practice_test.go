package logtable

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

func mustPractice(t *testing.T, level Level, seed Seed) Position {
	t.Helper()
	p, err := Practice(level, seed)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// The right answers pass, and each wrong one fails with a reason.
func TestCheck(t *testing.T) {
	for level := Level(1); level <= HardestLevel; level++ {
		seeds := depth.Seeds(30, 300)
		tables := map[string]bool{}
		impossible := 0
		for seed := range seeds {
			p := mustPractice(t, level, Seed{Number: seed, IsBalanced: seed%4 > 0})
			tables[p.String()] = true
			right := Attempt{IsPossible: p.Reason == nil, Winners: p.Winners, Safe: len(p.Safe)}
			if f := p.Check(right); f.Wrong != (Questions{}) {
				t.Errorf("for %v, the right answers get %+v", p.Table, f)
			}
			if p.Reason != nil {
				impossible++
			}

			for _, wrong := range wrongAttempts(p, right) {
				f := p.Check(wrong)
				if f.Wrong == (Questions{}) || f.Statement.Why == "" {
					t.Errorf("for %v, %+v gets %+v", p.Table, wrong, f)
				}
			}
		}

		if len(tables) < int(seeds)/2 || (impossible > 0) != levels[level].asks.Possible {
			t.Errorf("level %d has %d different positions in %d, and %d are impossible",
				level, len(tables), seeds, impossible)
		}
	}
}

// wrongAttempts returns all attempts that differ from the right one in a single choice.
func wrongAttempts(p Position, right Attempt) (attempts []Attempt) {
	if p.Asks.Possible {
		attempts = append(attempts, Attempt{!right.IsPossible, right.Winners, right.Safe})
	}
	if p.Reason != nil {
		return attempts
	}

	for m := 0; m < len(p.Logs) && p.Asks.Winners; m++ {
		winners := append(slices.Clone(right.Winners), m)
		if p.IsWinner(m) {
			winners = slices.DeleteFunc(winners, func(other int) bool { return other == m })
		}
		attempts = append(attempts, Attempt{true, winners, right.Safe})
	}
	for safe := -1; safe <= MaxEntries && p.Asks.Safe; safe++ {
		if safe != right.Safe {
			attempts = append(attempts, Attempt{true, right.Winners, safe})
		}
	}
	return attempts
}

func TestUnknownLevel(t *testing.T) {
	if _, err := Practice(HardestLevel+1, Seed{}); err == nil {
		t.Error("there is no error")
	}
}
