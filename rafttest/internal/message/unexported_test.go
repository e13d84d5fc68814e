package message

import (
	"slices"
	"testing"
	"time"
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

func TestProtocolFields(t *testing.T) {
	got := ProtocolFields([]string{"b.term", "VoteRequest.state", "a.term", "VoteRequest.sizeCache", "b.term"})
	if !slices.Equal(got, []string{"a.term", "b.term"}) {
		t.Error(got)
	}
}
