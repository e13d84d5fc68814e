package interleave

import (
	"slices"
	"strings"
	"testing"
)

func parse(t *testing.T, text string) *Task {
	t.Helper()
	task, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return task
}

func newSearch(t *testing.T, text string) *Search {
	t.Helper()
	s, err := NewSearch(parse(t, text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func finish(s *Search) *Search {
	for !s.Advance(7) {
	}
	return s
}

// listed is a schedule with the length of its first violation, which is 0 if it passes.
type listed struct {
	path   Path
	failAt int
}

// list enumerates all schedules one by one, without merging anything.
func list(s *State, prefix listed) (all []listed) {
	moves := s.Moves()
	if len(moves) == 0 {
		return []listed{prefix}
	}
	for i, m := range moves {
		step, next := s.apply(m), listed{append(slices.Clip(prefix.path), i), prefix.failAt}
		if step.Violations != nil && next.failAt == 0 {
			next.failAt = len(next.path)
		}
		all = append(all, list(step.After, next)...)
	}
	return all
}

const twoClients = "client A\nclient B\nlimit 4\n"

// In each task, some states differ only in the part of their identity that the name says, and that part decides a rule.
var mergeTasks = map[string]string{
	"variables": "program A\n1 v = get k\n2 get x\n3 get x\nprogram B\n1 put k 1\nrule r\nnever finished and A.v = 1",
	"values":    "program A B\n1 put k $ME\n2 get x\nrule r\nnever finished and value(k) = \"A\"",
	"revisions": "program A B\n1 put $ME 1\n2 get x\nrule r\nnever finished and mod(A) = 2",
	"writers":   "program A B\n1 put k 1\n2 get x\nrule r\nnever finished and writer(k) = \"A\"",
	"counters":  "program A B\n1 get x\n2 get y\ncount c when B.done\nrule r\nnever finished and A.c = 1",
	"history": "program A\n1 put k 1\n2 del k\n3 v = get k --rev=2\nprogram B\n1 put k 2\n2 del k\n" +
		"rule r\nnever A.v = 2",
	"leases": "lease 5\nfault expiry when not over\nprogram A B\n1 get x\n2 over = 1\n3 get x\n" +
		"4 put k 1 --lease=b\n5 ERROR: stop\nrule r\nnever ERROR",
	"delayed requests": "fault timeout 2\nprogram A B\n1 put k $ME\n2 TIMEOUT: go to 3\n3 get k\n" +
		"rule r\nnever late and B.done and ME = \"A\"",
	"timeouts": "fault timeout 1\nprogram A B\n1 put k 1\n2 TIMEOUT: go to 3\n3 get k\nrule r\nnever late",
	"requests sent": "client C\nprogram A B\n1 v = get k\n2 when v = \"\": go to 1\nprogram C\n1 put k 1\n" +
		"rule r\nnever 0",
}

func TestSearchAgreesWithEnumeration(t *testing.T) {
	for name, text := range mergeTasks {
		t.Run(name, func(t *testing.T) {
			s := finish(newSearch(t, twoClients+text))
			all := list(s.Start(), listed{})
			total := int64(len(all))
			if !s.Complete() || s.Schedules() != total {
				t.Fatalf("complete %v with %d schedules; want %d", s.Complete(), s.Schedules(), total)
			}

			var failing int64
			shortest, nextFailing := 100, int64(-1)
			for i, want := range slices.Backward(all) {
				number := int64(i)
				if want.failAt > 0 {
					failing, shortest, nextFailing = failing+1, min(shortest, want.failAt), number
				}
				if path, _ := s.Schedule(number); !slices.Equal(path, want.path) || s.Number(path) != number {
					t.Fatalf("schedule %d is %v with the number %d; want %v", i, path, s.Number(path), want.path)
				}
				if got := s.Failing(number, total); got != failing {
					t.Fatalf("%d schedules from %d on fail; want %d", got, i, failing)
				}
				if got := s.FirstFailing(number, total); got != max(number, nextFailing) {
					t.Fatalf("the first failing schedule from %d on is %d; want %d", i, got, nextFailing)
				}
			}

			if failing == 0 || failing == total {
				t.Fatalf("%d of %d fail, so the task tests nothing", failing, total)
			}
			path := s.Counterexample()
			if failAt := all[s.Number(path)].failAt; len(path) != shortest || failAt != shortest {
				t.Errorf("the counterexample %v fails at step %d; want %d", path, failAt, shortest)
			}
		})
	}
}

func TestLimitIsNeverAPass(t *testing.T) {
	const reader = "1 get k\n2 n = n+1\nwhen n < 40: go to 1\nrule r\nnever 0\n"
	tooManyStates := newSearch(t, "client A\nlimit 40\nprogram A\n"+reader)
	tooManyStates.maxStates = 20
	for name, test := range map[string]struct {
		search *Search
		want   Verdict
	}{
		"within the limits":  {newSearch(t, "client A\nlimit 40\nprogram A\n"+reader), Passed},
		"too many requests":  {newSearch(t, "client A\nlimit 39\nprogram A\n"+reader), Failed},
		"too many states":    {tooManyStates, Undecided},
		"too many schedules": {newSearch(t, "client A\nclient B\nlimit 40\nprogram A B\n"+reader), Undecided},
		"local loop":         {newSearch(t, "client A\nlimit 9\nprogram A\n1 get k\n2 go to 2\nrule r\nnever 0"), Failed},
		"growing value": {
			newSearch(t, "client A\nlimit 99\nprogram A\n1 v = get k\n2 put k x$v$v\n3 go to 1\nrule r\nnever 0"), Failed,
		},
	} {
		if test.search.Verdict() == Passed {
			t.Errorf("%s: passed before it began", name)
		}
		if got := finish(test.search).Verdict(); got != test.want {
			t.Errorf("%s: verdict %d; want %d", name, got, test.want)
		}
		if got := test.search.RuleVerdict(0); (got == Passed) != (test.want == Passed) {
			t.Errorf("%s: the rule has the verdict %d", name, got)
		}
	}
}

// A timeout leaves three possibilities, and the delayed request can land before or after the read.
func TestOutcomesOfATimeout(t *testing.T) {
	s := newSearch(t, "client A\nlimit 2\nfault timeout 1\nprogram A\n1 put x 1\n2 TIMEOUT: t = 1\n3 v = get x\n"+
		"rule r\nnever 0")
	outcome, err := s.Start().Task.ParseText("timeout {t}, read {v}, finally {value(x)}")
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, schedule := range list(s.Start(), listed{}) {
		steps, _ := s.Start().Replay(schedule.path)
		got = append(got, strings.ReplaceAll(outcome.Format(steps[len(steps)-1]), "empty", "-"))
	}

	want := []string{
		"timeout -, read 1, finally 1", // served
		"timeout 1, read 1, finally 1", // response lost
		"timeout 1, read -, finally -", // request lost
		"timeout -, read -, finally 1", // lands after the read; a late step has the variables that it was sent with
		"timeout 1, read 1, finally 1", // lands before the read
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
