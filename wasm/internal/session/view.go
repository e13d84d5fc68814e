package session

import (
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits on the lists in a frame.
const (
	maxLogEntries = 12
	maxKeys       = 200
	maxTraceLines = 40
	maxConsoleOps = 50
	// MaxText is the maximum length of a key, a value or a request, in characters.
	MaxText = 200
)

// frame returns the frame at the playhead.
func (s *Session) frame() protocol.Frame {
	s.syncRecorder()
	w, p := s.timeline.World(), s.currentBranch()
	compared := s.comparison() // may simulate more of the other branch
	f := protocol.Frame{
		Time: int64(w.Now()), Head: int64(s.timeline.Head()), Events: w.Steps(), Hash: Hash(w),
		Rules: p.scenario.Rules(), Seed: w.Config().Seed, Bug: p.scenario.Bug(), Summary: ClusterSummary(w), Caption: captionAt(p.scenario, w.Now()), Lesson: lessonState(p.scenario, w),
		Members: s.members(w), Membership: membership(w), BlockedLinks: blockedLinks(w), Links: linkStates(w), Messages: messagesInFlight(w), Store: s.store(s.playhead()),
		Trace: s.traceLines(), Console: s.consoleOps(), Verdict: s.verdict(p.checker, w),
		Branches: s.listBranches(), Branch: int(s.timeline.Branch()), CanUndo: p.canUndo(), CanRedo: len(p.undone) > 0,
		Inspection: s.inspection(w), SpaceTime: s.spaceTime(), Comparison: compared,
	}
	f.Clients, f.ClientCount = listClients(w, s.live != nil)
	if next, ok := w.NextStepTime(); ok {
		f.Next = int64(next)
	}
	s.sendOnce(&f)
	if !s.seeking {
		p.checker.Prefetch(w)
	}
	return f
}

// sendOnce adds the parts that have changed since the last frame.
func (s *Session) sendOnce(f *protocol.Frame) {
	id, p := s.timeline.Branch(), s.currentBranch()
	h := s.updateIndex(s.playhead())
	text := p.scenario.String()
	f.Tracks, f.TracksPatch = s.tracksUpdate(&s.sent.tracks, id, h)
	if text != s.sent.scenario {
		f.Scenario = text
	}
	s.sent.scenario = text
	if s.sent.saved == "" {
		s.sent.saved = s.save()
		f.Saved = s.sent.saved
	}
}

// Hash returns the hash of all events so far, in the format of Frame.Hash.
func Hash(w *raftsim.World) string { return fmt.Sprintf("%016x", w.Hash()) }

func blockedLinks(w *raftsim.World) []protocol.BlockedLink {
	list := []protocol.BlockedLink{}
	ids := w.MemberIDs()
	for _, from := range ids {
		for _, to := range ids {
			if from != to && w.IsBlocked(from, to) {
				list = append(list, protocol.BlockedLink{From: int(from), To: int(to)})
			}
		}
	}
	return list
}

func (s *Session) traceLines() []protocol.TraceLine {
	var all []int32
	h := s.updateIndex(s.playhead())
	until := s.timeline.NumLandmarksUntil(s.timeline.World().Steps())
	for k := range h.lines {
		numbers := &h.lines[k]
		n := sort.Search(numbers.Len(), func(i int) bool { return int(numbers.At(i)) >= until })
		for room := maxTraceLines / 2; n > 0 && room > 0; n-- {
			if number := numbers.At(n - 1); s.traceLine(h, number).Text != "" {
				all = append(all, number)
				room--
			}
		}
	}
	slices.Sort(all)
	list := []protocol.TraceLine{}
	for _, number := range all {
		list = append(list, s.traceLine(h, number))
	}
	return list
}

// traceLine describes a landmark of the current branch. The text is empty if the trace omits the landmark.
func (s *Session) traceLine(h *runIndex, number int32) protocol.TraceLine {
	line, ok := h.lineCache[number]
	if !ok {
		if len(h.lineCache) > 4*maxTraceLines {
			clear(h.lineCache)
		}
		mark := s.timeline.Landmark(int(number))
		if text, ok := mark.Sentence(); ok {
			line = protocol.TraceLine{Time: int64(mark.Time), Kind: lineKind(mark.Kind), Text: Clip(ExpandTxn(text, mark.Request))}
		}
		h.lineCache[number] = line
	}
	return line
}

// consoleOps returns the user's own operations, in their state at the playhead.
func (s *Session) consoleOps() []protocol.Op {
	list := []protocol.Op{}
	count := s.timeline.World().Steps()
	id := s.timeline.Branch()
	h := s.updateIndex(s.playhead())
	n := len(h.console)
	for n > 0 && s.timeline.Landmark(int(h.ops.At(h.console[n-1]).called-1)).Count > count {
		n--
	}
	for _, i := range h.console[max(0, n-maxConsoleOps):n] {
		list = append(list, s.opAt(id, h, i, count))
	}
	return list
}
