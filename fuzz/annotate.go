package fuzz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Annotated simulates c and formats it as a scenario, with a comment on each action that describes its effects. Parse
// accepts the result, unless c contains something that a scenario can't express.
func (c *Case) Annotated() string {
	notes := c.annotate()
	at := 0 // the index of the next action
	var text strings.Builder
	for line := range c.Draft().Statements() {
		isAction := line.Action != nil
		isEnd := line.Keyword == "run"
		// The notes from before the first action get a line of their own, once.
		if first := formatComment(notes.atStart); first != "" && (isAction || isEnd) {
			fmt.Fprintln(&text, scenario.Statement{Comment: first})
			notes.atStart = nil
		}

		switch {
		case isAction:
			line.Comment = formatComment(notes.byAction[at])
			at++
		case isEnd:
			line.Comment = formatComment(notes.atEnd)
		}
		fmt.Fprintln(&text, line)
	}
	return text.String()
}

// formatComment joins notes into a comment for a scenario line, eliding the middle of a long list.
func formatComment(notes []string) string {
	const limit = 4
	if len(notes) > limit {
		notes = slices.Concat(notes[:limit/2], []string{"…"}, notes[len(notes)-limit/2:])
	}
	return escape.Line(strings.Join(notes, "; "))
}

// annotations holds the notes that Case.Annotated adds to a scenario: what happened before the first action, after
// each action, and at the end of the run.
type annotations struct {
	atStart  []string
	byAction [][]string
	atEnd    []string
}

// annotate replays the case and collects notes on what happened after each scheduled action.
func (c *Case) annotate() (s annotations) {
	schedule := action.Sorted(c.WithBugApplied().Config.Schedule)
	s.byAction = make([][]string, len(schedule))

	c.Replay(func(w *raftsim.World) {
		done := 0 // actions executed so far; each takes one step, before other events with the same time
		for next, ok := w.NextStepTime(); ok && next <= c.Length; next, ok = w.NextStepTime() {
			if done < len(schedule) && schedule[done].At == next {
				s.add(done, describeTarget(w, schedule[done].Action))
				done++
			}

			w.Step()
			events := w.Events()
			for i := range events {
				s.observe(schedule, &events[i], done-1)
			}
		}
	})

	// The checks at the end of a run leave no event in the trace, so only Run finds their violations.
	if o, _ := Run(c); o.Property != "" && len(s.atEnd) == 0 {
		s.atEnd = append(s.atEnd, o.Property+" is violated: "+o.Detail)
	}
	return s
}

// observe adds a note if e is a violation, the result of a scheduled request, or an event that eventNote describes.
// lastAction is the index in schedule of the most recently executed action.
func (s *annotations) observe(schedule []action.Scheduled, e *trace.Event, lastAction int) {
	switch e.Kind {
	case trace.PropertyViolated:
		s.atEnd = append(s.atEnd, e.Err.Error())
	case trace.OpCompleted, trace.OpRefused, trace.OpUnknown:
		if k := invokingAction(schedule[:lastAction+1], e); k >= 0 {
			s.add(k, describeOutcome(e))
		}
	default:
		s.add(lastAction, eventNote(e))
	}
}

// invokingAction returns the index in schedule of the action that sent the client request whose end is event e. It
// returns -1 if a workload sent the request.
func invokingAction(schedule []action.Scheduled, e *trace.Event) int {
	for i, x := range slices.Backward(schedule) {
		a, ok := x.Action.(action.Invoke)
		if ok && a.Client == e.Client && fmt.Sprint(a.Request) == fmt.Sprint(e.Request) {
			return i
		}
	}
	return -1
}

// describeOutcome returns a note on the client request that e ends: the response, a refusal, or no response.
func describeOutcome(e *trace.Event) string {
	switch e.Kind {
	case trace.OpCompleted:
		return fmt.Sprintf("%s responds: %v", raft.Name(e.Member), e.Response)
	case trace.OpRefused:
		return "refused by " + raft.Name(e.Member)
	default:
		return "no response"
	}
}

// add appends text, unless it is empty, to the notes of action actionIndex, or to atStart if the index is negative.
func (s *annotations) add(actionIndex int, text string) {
	switch {
	case text == "":
	case actionIndex < 0:
		s.atStart = append(s.atStart, text)
	default:
		s.byAction[actionIndex] = append(s.byAction[actionIndex], text)
	}
}

// describeTarget returns a note on what act will affect in w: which member is the leader, or what the targeted message
// contains. It returns "" if neither is relevant, and must be called before act executes.
func describeTarget(w *raftsim.World, act action.Action) string {
	switch act := act.(type) {
	case action.MessageFault:
		for _, f := range w.Inspector().InFlight() {
			if f.Name == act.Message {
				return describeMessage(f.Message)
			}
		}
		return ""
	case action.Invoke:
		return "" // the response names the member
	}

	leader := w.Leader()
	if leader != 0 && slices.Contains(strings.Fields(fmt.Sprint(act)), action.Leader.String()) {
		return "the leader is " + raft.Name(leader)
	}
	return ""
}

// describeMessage summarizes m for a scenario comment, such as "entry 5, commit 4". It returns "" for messages other
// than appends, vote requests and their replies.
func describeMessage(m raft.Message) string {
	switch m := m.(type) {
	case *raft.AppendEntries:
		switch len(m.Entries) {
		case 0:
			return fmt.Sprintf("a heartbeat, commit %d", m.Commit)
		case 1:
			return fmt.Sprintf("entry %d, commit %d", m.Prev.Index+1, m.Commit)
		}
		return fmt.Sprintf("entries %d to %d, commit %d",
			m.Prev.Index+1, m.Prev.Index+raft.Index(len(m.Entries)), m.Commit)
	case *raft.AppendEntriesReply:
		if m.Success {
			return fmt.Sprintf("log matches up to index %d", m.Match)
		}
		return fmt.Sprintf("log mismatch at index %d", m.Prev)
	case *raft.RequestVote:
		return fmt.Sprintf("last log entry %v", m.Last)
	case *raft.RequestVoteReply:
		return map[bool]string{true: "granted", false: "refused"}[m.Granted]
	}
	return ""
}

// annotatedKinds lists the event kinds that Case.Annotated mentions, in addition to leader changes and responses to
// scheduled requests.
var annotatedKinds = []trace.Kind{
	trace.StartFailed, trace.DataLossDetected, trace.DataLossUndetected, trace.DiskFailed, trace.SnapshotInstalled,
	trace.MembersChanged, trace.MemberRemoved, trace.Settled, trace.BeyondModel, trace.FaultSkipped, trace.QuorumLost,
	trace.LivenessUnchecked,
}

// eventNote describes e for a comment in a scenario, such as "S1 leads term 2". It returns "" unless e is a leader
// change, a skipped action, or listed in annotatedKinds.
func eventNote(e *trace.Event) string {
	switch {
	case e.Kind == trace.RoleChanged && e.Role == raft.Leader:
		return fmt.Sprintf("%s leads term %d", raft.Name(e.Member), e.Term)
	case e.Kind == trace.RoleChanged && e.Before == raft.Leader:
		return raft.Name(e.Member) + " steps down"
	case e.Kind == trace.ActionSkipped:
		return "skipped: " + e.SkipReason("it")
	case slices.Contains(annotatedKinds, e.Kind):
		sentence, _ := e.Sentence()
		return sentence
	}
	return ""
}
