package rafttest

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
	"github.com/castaway-kv/castaway/rafttest/internal/report"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// A message that can't be read is described as neither accepted nor rejected, and the report says why.
func TestUnreadableMessagesInReport(t *testing.T) {
	for name, x := range map[string]struct {
		hidden  func(message any) bool
		problem string
	}{
		"none":     {func(any) bool { return false }, ""},
		"replies":  {is[*mutex.AppendEntriesReply], "the reply of Raft.AppendEntries has no field for success"},
		"requests": {is[*mutex.AppendEntriesArgs], "the request of Raft.AppendEntries has no field for prevLogIndex"},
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
		text := report.Text(run, 0)
		isReadable := x.problem == ""
		if strings.Contains(text, "rejects") || strings.Contains(text, "replies to member") == isReadable ||
			strings.Contains(text, "Unreadable: "+x.problem+". Declare its fields with rafttest.Decode.") == isReadable {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

func is[T any](message any) bool {
	_, ok := message.(T)
	return ok
}
