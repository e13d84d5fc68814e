package message

import (
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

type lossy struct{}

type lossyArgs struct {
	Term    int
	entries []int //nolint:unused // nobody can receive it
	Log     []lossyEntry
	At      time.Time
}

type lossyEntry struct {
	command any //nolint:unused // nobody can receive it
	Next    *lossyEntry
}

func (lossy) Append(*lossyArgs, *struct{ Term int }) {}
func (lossy) Start(any) (index, term int, ok bool)   { return 0, 0, false }

func TestUnexportedFields(t *testing.T) {
	if got, want := UnexportedFields(lossy{}), []string{"lossyArgs.entries", "lossyEntry.command"}; !slices.Equal(got, want) {
		t.Errorf("lost fields are %q, want %q", got, want)
	}
}

func TestBlameFields(t *testing.T) {
	f := trace.Finding{Summary: "Two logs differ.", Mistake: "the log is not saved", Rule: "Save the log.", Steps: []trace.Step{{Text: "saves nothing"}}}
	BlameUnexportedFields(&f, []string{"b.term", "a.term", "b.term"})
	if f.Summary != "Two logs differ." || f.Rule != "" || !slices.Equal(f.Locations, []string{"a.term", "b.term"}) {
		t.Errorf("got %+v, which still has parts of another mistake", f)
	}
}

// Every message of protobuf has unexported fields, which carry nothing.
func TestBookkeepingFieldsAreNotBlamed(t *testing.T) {
	f := trace.Finding{Mistake: "the vote is not saved"}
	BlameUnexportedFields(&f, []string{"VoteRequest.state", "VoteRequest.sizeCache", "LogEntry.unknownFields"})
	if f.Mistake != "the vote is not saved" {
		t.Errorf("the diagnosis was replaced by %q", f.Mistake)
	}
}
