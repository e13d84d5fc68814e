package session

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/view"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// stopCase is something that a visitor follows by Step. The moves in setup are played, and those in moves are made
// while playback is paused.
type stopCase struct {
	name         string
	setup, moves []string
}

var stopCases = []stopCase{
	{"election", nil, []string{"crash S1"}},
	{"write", nil, []string{"Ann type put lunch pizza"}},
	{"write via a follower", nil, []string{"Bob type put lunch pizza"}},
	{"read", []string{"Ann type put lunch pizza"}, []string{"Ann type get lunch"}},
	{"read via a follower", []string{"Ann type put lunch pizza"}, []string{"Bob type get lunch"}},
	{"two commands", nil, []string{"Ann type put a 1; get a"}},
	{"watch", []string{"Bob type watch lunch"}, []string{"Ann type put lunch pizza"}},
	{
		"split vote",
		[]string{"off pre-vote", "link S2 > S4 latency 8ms"},
		[]string{"crash S1", "timeout S2", "timeout S3"},
	},
	{
		"log repair",
		[]string{"isolate S1", "Ann type put lunch sushi", "Bob type put lunch tacos", "transfer S4"},
		[]string{"heal"},
	},
	{
		"slow followers",
		[]string{"disk S2 slow 200", "disk S3 slow 200", "disk S4 slow 200"},
		[]string{"Ann type put lunch sushi"},
	},
	{"slow leader", []string{"disk S1 slow 200"}, []string{"Ann type put lunch sushi"}},
	{"write with jitter", []string{"link latency 1ms..20ms"}, []string{"Ann type put lunch pizza"}},
	{"restart", []string{"crash S3"}, []string{"restart S3"}},
	{"transfer", nil, []string{"transfer S2"}},
}

// begin makes the moves of c in a new cluster, and returns the frames of their stops.
func (c stopCase) begin(l *lab) []protocol.Frame {
	l.do(protocol.CmdExample, "5")
	l.make(c.setup...)
	for _, m := range c.moves {
		l.must(commandOf(m))
	}
	return l.stepToRest(allStops)
}

// allStops is more than any case or example has.
const allStops = 400

// stepToRest presses Step until playback would rest. It returns the first frame and that of each stop, but at most
// maxStops frames.
func (l *lab) stepToRest(maxStops int) []protocol.Frame {
	frames := []protocol.Frame{l.Frame}
	for len(frames) < maxStops && (l.Beat.Kind == protocol.BeatMove || l.Beat.Kind == protocol.BeatRest) {
		if _, kind := l.run.StepTarget(); kind == visit.AtRest {
			break
		}

		before := l.Time
		l.do(protocol.CmdStep, "")
		if l.Time <= before {
			l.Fatalf("Step has gone from %v to %v in\n%s", unit.Time(before), unit.Time(l.Time), l.run.Text())
		}
		frames = append(frames, l.Frame)
	}
	return frames
}

// The transcript has what a visitor sees at each stop: the headline, the labelled messages, the marks on the members,
// and the new sentences of the story.
func TestStops(t *testing.T) {
	withLab(t, func(l *lab) {
		var b strings.Builder
		for _, c := range stopCases {
			fmt.Fprintf(&b, "# %s\n", c.name)
			frames := c.begin(l)
			isSaid := map[string]bool{}
			for _, f := range frames {
				elapsed := float64(f.Time-frames[0].Time) / float64(unit.Millisecond)
				fmt.Fprintf(&b, "%5.1f ms  %s\n", elapsed, cmp.Or(f.Waits, f.Headline.Text))
				if marks := describeFigure(&f); marks != "" {
					fmt.Fprintf(&b, "          [%s]\n", marks)
				}
				for _, note := range f.Story[len(f.Story)-1].Notes {
					if !isSaid[note.Text] {
						isSaid[note.Text] = true
						fmt.Fprintf(&b, "          > %s\n", note.Text)
					}
				}
			}
			b.WriteString("\n")

			l.checkWaitsAreShown(frames)
			l.checkBack(frames)
		}
		golden.Check(l, "testdata/stops.txt", b.String())
	})
}

// In a quiet cluster, Step ends at a heartbeat, and Back retraces that press. It must not do so in another run.
func TestBackForgetsStepsOfAnEarlierRun(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "5")
		l.do(protocol.CmdStep, "")
		l.do(protocol.CmdStep, "")
		if len(l.detours) == 0 {
			l.Fatal("Step has not ended between stops, so this test needs another example")
		}

		l.must(protocol.Command{Kind: protocol.CmdOpen, Text: l.run.Text(), Time: l.Time})
		want := l.run.BackTarget()
		l.do(protocol.CmdBack, "")
		if got := unit.Time(l.Time); got != want {
			l.Errorf("Back has gone to %v instead of the last stop, at %v", got, want)
		}
	})
}

// describeFigure lists the labelled messages of f, and the members' tallies.
func describeFigure(f *protocol.Frame) string {
	var labels []string
	counts := map[string]int{}
	for _, m := range f.Flying {
		if m.Minor {
			continue
		}
		if counts[m.Label] == 0 {
			labels = append(labels, m.Label)
		}
		counts[m.Label]++
	}

	var parts []string
	for _, label := range labels {
		parts = append(parts, fmt.Sprintf("%d× “%s”", counts[label], label))
	}
	for _, m := range f.Cluster.Members {
		if m.IsSaving {
			parts = append(parts, m.Name+" saving")
		}
		if m.Tally != nil {
			parts = append(parts, m.Name+": "+m.Tally.Text)
		}
	}
	return strings.Join(parts, ", ")
}

func TestStopsOfAttacks(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, rule := range l.Setup.Rules {
			l.Log(rule.Name)
			l.do(protocol.CmdExample, rule.Name)
			l.checkAllStops()
		}
	})
}

// Some known bugs take thousands of stops to do harm. So this begins a little before the moment at which each opens.
func TestStopsOfKnownBugs(t *testing.T) {
	bugs := examples.Bugs()
	for _, name := range slices.Sorted(maps.Keys(bugs)) {
		t.Run(name, func(t *testing.T) {
			withLab(t, func(l *lab) {
				l.do(protocol.CmdOpen, bugs[name])
				l.goTo(max(l.Time, l.End/2))
				numStops := depth.Count(10, 150)
				for range numStops {
					l.do(protocol.CmdBack, "")
				}

				frames := []protocol.Frame{l.Frame}
				for len(frames) < numStops && l.Time < l.End && l.Time < int64(l.run.Limit()) {
					l.do(protocol.CmdStep, "")
					frames = append(frames, l.Frame)
				}
				l.checkWaitsAreShown(frames)
				l.checkBack(frames)
			})
		})
	}
}

// checkAllStops steps from the position to the end of the script, and back.
func (l *lab) checkAllStops() {
	l.Helper()
	frames := l.stepToRest(allStops)
	if len(frames) < 2 || len(frames) == allStops {
		l.Errorf("the run has %d stops", len(frames))
	}
	l.checkWaitsAreShown(frames)
	l.checkBack(frames)
}

// Under traffic, playback is in real time, but Step and Back still go from stop to stop.
func TestStopsUnderTraffic(t *testing.T) {
	withLab(t, func(l *lab) {
		l.make("traffic")
		l.goTo(3 * second)
		var frames []protocol.Frame
		for range 30 {
			l.do(protocol.CmdStep, "")
			frames = append(frames, l.Frame)
		}
		l.checkWaitsAreShown(frames)
		l.checkBack(frames)
	})
}

// A cluster at rest has no stops. Step shows its heartbeats, and Back retraces those.
func TestStepAtRest(t *testing.T) {
	withLab(t, func(l *lab) {
		frames := []protocol.Frame{l.Frame}
		for range 4 {
			l.do(protocol.CmdStep, "")
			frames = append(frames, l.Frame)
			if len(l.Flying) != 4 {
				l.Errorf("at %v, the messages are %+v, want four heartbeats", unit.Time(l.Time), l.Flying)
			}
		}
		l.checkBack(frames)
	})
}

func TestStepEndsAlthoughAShellSleepsForEver(t *testing.T) {
	withLab(t, func(l *lab) {
		l.must(commandOf("Ann type while true; do sleep 1; done"))
		l.do(protocol.CmdStep, "")
		if l.Time < 10*second || l.Time > 100*second {
			l.Errorf("Step has gone to %v", unit.Time(l.Time))
		}
	})
}

// Without the rule "Own term", a leader counts the copies of an earlier term's entry, and the figure must show that.
func TestTallyFollowsTheRules(t *testing.T) {
	withLab(t, func(l *lab) {
		l.do(protocol.CmdExample, "Own term")
		countsOldEntry := func(f protocol.Frame) bool {
			s1 := f.Cluster.Members[0]
			return s1.Term > 1 && s1.Tally != nil && strings.Contains(s1.Tally.Text, "of #2 ")
		}
		if !slices.ContainsFunc(l.stepToRest(allStops), countsOldEntry) {
			l.Error("S1 never counts the copies of #2 in a later term")
		}
	})
}

// checkStopsOfVisit steps through the beginning of the visit, and back.
func (l *lab) checkStopsOfVisit() {
	l.Helper()
	l.goTo(int64(visit.Opening))
	frames := l.stepToRest(depth.Count(40, 150))
	defer func() {
		if l.Failed() {
			var stops []unit.Time
			for _, f := range frames {
				stops = append(stops, unit.Time(f.Time))
			}
			l.Logf("the stops are %v in\n%s", stops, l.run.Text())
		}
	}()
	l.checkWaitsAreShown(frames)
	l.checkBack(frames)
}

// checkBack checks that Back leads from the last of frames to the first, and shows each as it was.
func (l *lab) checkBack(frames []protocol.Frame) {
	l.Helper()
	onScreen := func(f *protocol.Frame) []any {
		return []any{f.Hash, f.Headline, f.Waits, f.Story, f.Cluster, f.Flying, f.Members, f.Store}
	}

	l.goTo(frames[len(frames)-1].Time)
	for _, want := range slices.Backward(frames[:len(frames)-1]) {
		from := l.Time
		l.do(protocol.CmdBack, "")
		if l.Time != want.Time {
			l.Fatalf("Back has gone from %v to %v, but Step came from %v", unit.Time(from), unit.Time(l.Time),
				unit.Time(want.Time))
		}
		if got, want := onScreen(&l.Frame), onScreen(&want); !reflect.DeepEqual(got, want) {
			l.Fatalf("on the way back, the frame at %v is\n%+v\nbut it was\n%+v", unit.Time(l.Time), got, want)
		}
	}
}

// checkWaitsAreShown runs the bare simulator from the first of frames to the last. It checks that each vote, entry,
// refusal, snapshot and fsync is visible in one of the frames while it is in progress. Its effects come later, so that
// frame is an earlier one than theirs.
func (l *lab) checkWaitsAreShown(frames []protocol.Frame) {
	l.Helper()
	first := unit.Time(frames[0].Time)
	last := unit.Time(frames[len(frames)-1].Time)
	w := l.run.WorldAt(first)
	pausedUntil := map[raft.ID]unit.Time{}
	for w.HasStepBy(last) {
		w.Step()
		for _, id := range w.MemberIDs() {
			if w.Member(id).Paused {
				pausedUntil[id], _ = w.NextStepTime()
			}
		}

		for _, e := range w.Events() {
			// A paused member gets its messages when it resumes, long after their flight.
			if e.Kind == trace.MessageDelivered && e.Sent < pausedUntil[e.Peer] {
				continue
			}

			isShown := func(f protocol.Frame) bool {
				return int64(e.Sent) <= f.Time && f.Time < int64(e.Time) && shows(&f, &e)
			}
			if mustBeShown(w, &e) && !slices.ContainsFunc(frames, isShown) {
				l.Fatalf("no stop shows %v of S%d from %v to %v: %v", e.Kind, e.Member, e.Sent, e.Time, e.Message)
			}
		}
	}
}

func mustBeShown(w *raftsim.World, e *trace.Event) bool {
	if e.Kind != trace.MessageDelivered {
		return e.Kind == trace.DiskSynced
	}
	switch m := e.Message.(type) {
	case *raft.RequestVote, *raft.RequestVoteReply, *raft.RequestPreVote, *raft.RequestPreVoteReply, *raft.TimeoutNow:
		return true
	case *raft.AppendEntries:
		return slices.ContainsFunc(w.Events(), func(e trace.Event) bool { return e.Kind == trace.DiskWritten })
	case *raft.AppendEntriesReply:
		isApplied := func(e trace.Event) bool { return e.Kind == trace.EntryApplied }
		return !m.Success || slices.ContainsFunc(w.Events(), isApplied)
	case *raft.InstallSnapshot:
		return m.Length > 0
	}
	return false
}

// shows reports whether f has a label for the message that arrives in e, or a mark for the fsync that ends in e.
func shows(f *protocol.Frame, e *trace.Event) bool {
	if e.Kind == trace.DiskSynced {
		return slices.ContainsFunc(f.Cluster.Members, func(m raftplay.Member) bool {
			return m.ID == int(e.Member) && m.IsSaving
		})
	}
	if len(f.Flying) == view.MaxFlying { // the figure is full
		return true
	}
	// In real time, all messages are minor. The page labels them when playback is paused.
	return slices.ContainsFunc(f.Flying, func(m raftplay.Message) bool {
		return m.ID == int64(e.N) && (!m.Minor || f.Setup.HasTraffic)
	})
}

// A message that is dropped or delayed at a stop suffers that fate, and the other messages stay on their way.
func TestFaultsAtStops(t *testing.T) {
	withLab(t, func(l *lab) {
		for _, c := range stopCases {
			if c.name != "election" && c.name != "write" {
				continue
			}
			for _, f := range c.begin(l) {
				for _, m := range f.Flying {
					if !m.Minor && m.Fate != raftplay.Lost {
						l.checkFault(&f, &m, "drop %s", 0)
						l.checkFault(&f, &m, "delay %s by 100ms", m.Arrives+int64(100*unit.Millisecond))
					}
				}
			}
		}
	})
}

// checkFault applies the action in format to the message m of the frame f, and then undoes that. m should then
// arrive at wantArrival, or never if that is 0.
func (l *lab) checkFault(f *protocol.Frame, m *raftplay.Message, format string, wantArrival int64) {
	l.Helper()
	l.goTo(f.Time)
	name := l.must(protocol.Command{Kind: protocol.CmdInspect, ID: m.ID, Time: m.Sent}).Message.Name
	move := fmt.Sprintf(format, name)
	original := l.scenario().String()
	l.must(commandOf(move))

	arrivals := map[int64]int64{}
	for _, after := range l.Flying {
		arrivals[after.ID] = after.Arrives
	}
	for _, before := range f.Flying {
		want := before.Arrives
		if before.ID == m.ID {
			want = wantArrival
		}
		if got := arrivals[before.ID]; got != want && !before.Minor {
			l.Errorf("after %q at %v, %+v arrives at %d, want %d", move, unit.Time(f.Time), before, got, want)
		}
	}
	if unit.Time(l.Time) >= unit.Time(m.Arrives) {
		l.Errorf("%q at %v has come too late, at %v", move, unit.Time(f.Time), unit.Time(l.Time))
	}
	l.must(protocol.Command{Kind: protocol.CmdOpen, Text: original, Time: f.Time})
}
