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

// An unexported field may be harmless, so it replaces no diagnosis. Those of protobuf carry nothing.
func TestNoteUnexportedFields(t *testing.T) {
	f := trace.Finding{Mistake: "a member votes twice in one term"}
	NoteUnexportedFields(&f, []string{"b.term", "VoteRequest.state", "a.term", "VoteRequest.sizeCache", "b.term"})

	const note = " is unexported (lowercase), so it is never sent. It arrives as zero."
	if f.Mistake != "a member votes twice in one term" || !slices.Equal(f.Notes, []string{"a.term" + note, "b.term" + note}) {
		t.Errorf("got %+v", f)
	}
}
