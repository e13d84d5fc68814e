package session

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// found is the result of a search for a mark.
type found uint8

const (
	// foundNone: there are no more marks of this kind.
	foundNone found = iota
	// foundIt: the playhead is at the mark.
	foundIt
	// foundNotYet: the budget of new events is used up.
	foundNotYet
)

// find moves the playhead by n marks of a kind. If the budget of new events is used up, the
// playhead stops on the way, and the command can be repeated. If there are not enough marks,
// find returns an error.
func (s *Session) find(kind protocol.MarkKind, n int) error {
	n = max(-maxMarks, min(n, maxMarks))
	step, ok := s.stepTo(kind)
	if !ok {
		return fmt.Errorf("find: there is no kind of mark %q", shorten(string(kind), 40))
	}
	word := map[bool]string{true: "later", false: "earlier"}[n > 0]
	start := s.timeline.NumEvents()
	for range max(n, -n) {
		switch step(n > 0, max(0, maxEvents-(s.timeline.NumEvents()-start))) {
		case foundNotYet:
			return nil
		case foundNone:
			return fmt.Errorf("there is no %s %s", word, kind)
		case foundIt:
		}
	}
	return nil
}

// stepTo returns the function that moves the playhead to the next or previous mark of a kind.
func (s *Session) stepTo(kind protocol.MarkKind) (func(on bool, budget int64) found, bool) {
	if kind == protocol.MarkCaption {
		return s.stepToCaption, true
	}
	mark, ok := map[protocol.MarkKind]timeline.Mark{
		protocol.MarkElection: timeline.MarkElection, protocol.MarkCommit: timeline.MarkCommit, protocol.MarkResponse: timeline.MarkResponse, protocol.MarkFault: timeline.MarkFault,
	}[kind]
	return func(on bool, budget int64) found {
		switch {
		case on && s.timeline.Next(mark, s.end(), budget), !on && s.timeline.Previous(mark):
			return foundIt
		case on && s.goesOn():
			return foundNotYet
		}
		return foundNone
	}, ok
}

// goesOn reports whether the run has more events.
func (s *Session) goesOn() bool {
	next, ok := s.timeline.World().Next()
	return ok && next <= s.end()
}

func (s *Session) stepToCaption(on bool, budget int64) found {
	now := s.timeline.World().Now()
	marks := marksOf(s.current().scenario)
	if !on {
		slices.Reverse(marks)
	}
	for _, m := range marks {
		at := unit.Time(m.Time)
		if on && at <= now || !on && at >= now {
			continue
		}
		if s.timeline.Seek(at, budget); s.timeline.World().Now() == at {
			return foundIt
		}
		return foundNotYet
	}
	return foundNone
}

// marksOf returns the captions and marks of a scenario, ordered by time.
func marksOf(sc *scenario.Scenario) []protocol.Mark {
	list := []protocol.Mark{}
	for _, m := range sc.Marks() {
		list = append(list, protocol.Mark{Time: int64(m.At), Text: clip(m.Name)})
	}
	for _, c := range sc.Captions() {
		list = append(list, protocol.Mark{Time: int64(c.At), Text: clip(c.Text)})
	}
	slices.SortStableFunc(list, func(a, b protocol.Mark) int { return cmp.Compare(a.Time, b.Time) })
	return list
}

// caption returns the last caption of the scenario up to a time.
func caption(sc *scenario.Scenario, now unit.Time) string {
	text := ""
	for _, c := range sc.Captions() {
		if c.At <= now {
			text = c.Text
		}
	}
	return shorten(text, maxCaption)
}

// maxCaption is the maximum length of a caption, in characters.
const maxCaption = 600
