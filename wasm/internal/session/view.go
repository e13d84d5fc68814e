package session

import (
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits of the contents of a frame.
const (
	maxEntries = 12
	maxKeys    = 200
	maxStory   = 40
	maxConsole = 50
	// maxText is the maximum length of a key, a value or a request, in characters.
	maxText = 200
)

// frame returns the frame at the playhead.
func (s *Session) frame() protocol.Frame {
	s.observe()
	w, p := s.timeline.World(), s.current()
	compared := s.comparison() // may simulate more of the other branch
	f := protocol.Frame{
		Time: int64(w.Now()), Head: int64(s.timeline.Head()), Events: w.Count(), Hash: hashOf(w),
		Rules: p.scenario.Rules(), Seed: w.Config().Seed, Bug: p.scenario.Bug(), Summary: sentence(w), Caption: caption(p.scenario, w.Now()), Lesson: lesson(p.scenario, w),
		Members: s.members(w), Membership: membership(w), BlockedLinks: cuts(w), Links: links(w), Messages: messages(w), Store: s.store(s.playhead()),
		Trace: s.story(), Console: s.console(), Verdict: s.verdict(p.judge, w),
		Branches: s.branches(), Branch: int(s.timeline.Branch()), CanUndo: p.canUndo(), CanRedo: len(p.undone) > 0,
		Inspection: s.inspection(w), SpaceTime: s.spaceTime(), Comparison: compared,
	}
	f.Clients, f.ClientCount = clients(w, s.live != nil)
	if next, ok := w.Next(); ok {
		f.Next = int64(next)
	}
	s.sendOnce(&f)
	if !s.onTheWay {
		p.judge.ahead(w)
	}
	return f
}

// sendOnce adds the parts that have changed since the last frame.
func (s *Session) sendOnce(f *protocol.Frame) {
	id, p := s.timeline.Branch(), s.current()
	h := s.tracks(s.playhead())
	text := p.scenario.String()
	f.Tracks, f.TracksPatch = s.send(&s.sent.tracks, id, h)
	if text != s.sent.scenario {
		f.Scenario = text
	}
	s.sent.scenario = text
	if s.sent.saved == "" {
		s.sent.saved = s.save()
		f.Saved = s.sent.saved
	}
}

// hashOf returns the hash of all events so far, as frames have it.
func hashOf(w *raftsim.World) string { return fmt.Sprintf("%016x", w.Hash()) }

func cuts(w *raftsim.World) []protocol.BlockedLink {
	list := []protocol.BlockedLink{}
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			if from != to && w.IsCut(from, to) {
				list = append(list, protocol.BlockedLink{From: int(from), To: int(to)})
			}
		}
	}
	return list
}

func (s *Session) story() []protocol.TraceLine {
	var all []int32
	h := s.tracks(s.playhead())
	until := s.timeline.NumLandmarksUntil(s.timeline.World().Count())
	for k := range h.lines {
		numbers := &h.lines[k]
		n := sort.Search(numbers.Len(), func(i int) bool { return int(numbers.At(i)) >= until })
		for room := maxStory / 2; n > 0 && room > 0; n-- {
			if number := numbers.At(n - 1); s.sentence(h, number).Text != "" {
				all = append(all, number)
				room--
			}
		}
	}
	slices.Sort(all)
	list := []protocol.TraceLine{}
	for _, number := range all {
		list = append(list, s.sentence(h, number))
	}
	return list
}

// sentence returns a landmark of the current branch as a line of the story. Its text is empty
// if the landmark is not part of the story.
func (s *Session) sentence(h *history, number int32) protocol.TraceLine {
	line, ok := h.sentences[number]
	if !ok {
		if len(h.sentences) > 4*maxStory {
			clear(h.sentences)
		}
		mark := s.timeline.Landmark(int(number))
		if text, ok := mark.Sentence(); ok {
			line = protocol.TraceLine{Time: int64(mark.Time), Kind: lineKind(mark.Kind), Text: clip(inWords(text, mark.Request))}
		}
		h.sentences[number] = line
	}
	return line
}

// console returns the page's own operations at the playhead.
func (s *Session) console() []protocol.Op {
	list := []protocol.Op{}
	count := s.timeline.World().Count()
	id := s.timeline.Branch()
	h := s.tracks(s.playhead())
	n := len(h.console)
	for n > 0 && s.timeline.Landmark(int(h.ops.At(h.console[n-1]).called-1)).Count > count {
		n--
	}
	for _, i := range h.console[max(0, n-maxConsole):n] {
		list = append(list, s.op(id, h, i, count))
	}
	return list
}
