package rafttest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/explain"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// A message that can't be read is described as neither accepted nor rejected, and the report says why.
func TestUnreadableMessagesInReport(t *testing.T) {
	for name, x := range map[string]struct {
		hidden  func(message any) bool
		problem string
	}{
		"none":     {func(any) bool { return false }, ""},
		"replies":  {is[*mutex.AppendEntriesReply], "the reply of Raft.AppendEntries has no field recognized as success"},
		"requests": {is[*mutex.AppendEntriesArgs], "the request of Raft.AppendEntries has no field recognized as prevLogIndex"},
	} {
		start := Labrpc(mutex.MakeWithMistake(rafts.None))
		run, err := simulate(t, start, 0, faults.Plan{Members: 3}, func(c *cluster) {
			c.decode = func(message any) any {
				if x.hidden(message) {
					return struct{ Term, Status int }{1, 1}
				}
				return message
			}
		})
		if err != nil {
			t.Fatal(err)
		}

		run.Finding = &trace.Finding{Property: "Liveness"}
		text := explain.Text(run)
		isReadable := x.problem == ""
		if strings.Contains(text, "rejects") || strings.Contains(text, "replies to member") == isReadable ||
			strings.Contains(text, "Unreadable: "+x.problem+". Declare its fields with rafttest.Decode.") == isReadable {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

// A Raft may return one term from Propose, and put another into its log. So only a message shows an entry's term.
func TestProposalShowsOnlyWhatWasReturned(t *testing.T) {
	run := TraceOf(t, Labrpc(mutex.Make), 0)
	e := run.Events[slices.IndexFunc(run.Events, func(e trace.Event) bool { return e.Kind == trace.Proposed })]
	if !strings.Contains(e.Text, "returns index") || strings.Contains(e.Text, "entry") {
		t.Errorf("got %q", e.Text)
	}
}

// Some Rafts put a placeholder into their heartbeats. It is no entry, and a report must not describe it as one.
func TestPlaceholderIsNoEntry(t *testing.T) {
	type entry struct{ Term, Command int }
	type request struct {
		Term, PrevLogIndex, PrevLogTerm, LeaderCommit int
		Entries                                       []entry
	}
	run, err := simulate(t, Labrpc(mutex.Make), 0, faults.Plan{Members: 3}, func(c *cluster) {
		c.decode = func(message any) any {
			if a, ok := message.(*mutex.AppendEntriesArgs); ok && len(a.Entries) == 0 {
				return request{a.Term, a.PrevLogIndex, a.PrevLogTerm, a.LeaderCommit, []entry{{-1, -1}}}
			}
			return message
		}
	})
	if err != nil {
		t.Fatal(err)
	}

	run.Finding = &trace.Finding{Property: "Index", Subject: trace.Subject{Indices: []int{2, 3}}}
	if text := explain.Text(run); strings.Contains(text, "“-1”") || !strings.Contains(text, "is of no term") {
		t.Error(text)
	}
}

// The period of a fault is what has happened, not what was planned.
func TestFaultPeriods(t *testing.T) {
	plan := faults.Plan{Members: 3, Faults: []faults.Fault{
		{Number: 1, Action: faults.CrashAll, After: 1, For: 8},
		{Number: 2, Action: faults.CrashAll, After: 2, For: 1},
		{Number: 3, Action: faults.Duplicate, After: 4, For: 2 * faults.PhaseLength},
		{Number: 4, Action: faults.Isolate, After: 2.5, For: 3},
	}}

	run, err := simulate(t, Labrpc(mutex.Make), 0, plan, func(*cluster) {})
	if err != nil {
		t.Fatal(err)
	}

	isolation := run.Faults[2]
	run.ClipFaults()

	long, short, duplication := run.Faults[0], run.Faults[1], run.Faults[3]
	if (long.To - short.To).Abs() > time.Microsecond {
		t.Errorf("members restart at %v, but are said to be down until %v", short.To, long.To)
	}
	if got := run.Faults[2].To; got != isolation.To {
		t.Errorf("the isolation ends at %v, want %v: a restart does not end it", got, isolation.To)
	}

	recovery := slices.IndexFunc(run.Events, func(e trace.Event) bool { return e.Kind == trace.AllFaultsEnded })
	if want := run.Events[recovery].At; duplication.To != want {
		t.Errorf("all faults end at %v, but one is said to last until %v", want, duplication.To)
	}
}

func is[T any](message any) bool {
	_, ok := message.(T)
	return ok
}
