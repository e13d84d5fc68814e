package runpage

import (
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/internal/spacetime"
)

// Limits on the Raft messages, trace lines and notable events (marks) that a Recorder keeps, to bound its memory.
const (
	maxMessages   = 400_000
	maxTraceLines = 3000
	maxMarks      = 5000
)

// Recorder collects the events of a simulation as it runs, and then renders them as an HTML report.
type Recorder struct {
	messages []spacetime.Message
	// inFlight maps the ID of each Raft message in flight to its index in Recorder.messages.
	inFlight map[uint64]int
	// omittedMessages counts the messages that were not recorded because maxMessages was reached.
	omittedMessages int
	spans           []spacetime.Span
	// currentSpans maps each member to the index in Recorder.spans of the segment that shows its current role.
	currentSpans map[raft.ID]int
	bands        []partitionBand
	blocked      map[link]bool
	marks        []mark
	lines        []traceLine
	// omittedLines counts the trace lines that were not recorded because maxTraceLines was reached.
	omittedLines int
	// elections counts the elections that were won.
	elections int
}

// New returns an empty Recorder, which collects the events of one simulation for an HTML report.
func New() *Recorder {
	return &Recorder{inFlight: map[uint64]int{}, currentSpans: map[raft.ID]int{}, blocked: map[link]bool{}}
}

// mark is a notable event to show in the diagram, such as a crash or an election. Member is 0 if the event concerns
// the whole cluster.
type mark struct {
	spacetime.Mark
	kind trace.Kind
	// score is the event's importance. If a run is too long to draw in full, the highest-scoring periods are drawn.
	score int
	// named is set if this is not a simulator event, but a point in time that the scenario's author gave a name.
	named bool
}

// traceLine is one row of the report's table of events.
type traceLine struct {
	at   time.Duration
	text string
	// class is the row's class in the style sheet, if any. It is "caption" for commentary by the scenario's author.
	class string
}

// lineClasses holds the classes of the events that stand out in the table.
var lineClasses = map[trace.Kind]string{
	trace.RoleChanged: "election", trace.OpUnknown: "open", trace.PropertyViolated: "bad",
	trace.ActionDone: "fault", trace.MemberCrashed: "fault", trace.MemberStarted: "fault", trace.DiskFailed: "fault",
	trace.DataLossDetected: "fault", trace.LinkFlapped: "fault",
}

// Observe records the events of w's last step, and any change of member states or partitions. Call it after every
// step.
func (r *Recorder) Observe(w *raftsim.World) {
	// The first step records the initial state of all members.
	changed := w.Steps() == 1
	links := false
	events := w.Events()
	for i := range events {
		e := &events[i]
		r.recordEvent(e)
		changed = changed || changesMemberState(e.Kind)
		links = links || e.Kind == trace.ActionDone || e.Kind == trace.LinkFlapped
	}

	if changed {
		r.recordMemberStates(w)
	}
	if links {
		r.recordPartitions(w)
	}
}

// recordEvent adds e to the data for the diagram. It also adds e to the report's table of events, unless e is routine,
// like a Raft message or a disk write.
func (r *Recorder) recordEvent(e *trace.Event) {
	switch e.Kind {
	case trace.MessageSent:
		r.recordSend(e)
	case trace.MessageDelivered:
		r.recordStatus(e, spacetime.Delivered)
	case trace.MessageDropped:
		r.recordStatus(e, spacetime.Dropped)
	default:
		r.recordMark(e)
	}

	text, ok := e.Sentence()
	if !ok {
		return
	}
	if len(r.lines) == maxTraceLines {
		r.omittedLines++
		return
	}
	r.lines = append(r.lines, traceLine{at: time.Duration(e.Time), text: text, class: lineClasses[e.Kind]})
}

// recordSend records the Raft message that event e sends, to be drawn in the report. Beyond maxMessages, messages are
// only counted.
func (r *Recorder) recordSend(e *trace.Event) {
	if len(r.messages) == maxMessages {
		r.omittedMessages++
		return
	}

	// N is the message's ID.
	r.inFlight[e.N] = len(r.messages)
	r.messages = append(r.messages, spacetime.Message{
		From: int(e.Member), To: int(e.Peer), Sent: time.Duration(e.Time), Class: messageClass(e.Message),
	})
}

// recordStatus records that the in-flight message of event e was delivered or dropped, as status says.
func (r *Recorder) recordStatus(e *trace.Event, status spacetime.Status) {
	if i, ok := r.inFlight[e.N]; ok {
		r.messages[i].Ended = time.Duration(e.Time)
		r.messages[i].Status = status
		delete(r.inFlight, e.N)
	}
}

// recordMark saves e for the diagram, with an importance score, if it is a notable event such as a crash or an
// election.
func (r *Recorder) recordMark(e *trace.Event) {
	score := 0
	switch e.Kind {
	case trace.PropertyViolated:
		score = 10_000
	case trace.RoleChanged:
		if e.Role != raft.Leader {
			return
		}
		r.elections++
		score = 100
	case trace.MemberStarted:
		// N counts the member's starts, and the first is routine.
		if e.N == 1 {
			return
		}
		score = 50
	case trace.MemberCrashed, trace.StartFailed, trace.DiskFailed, trace.DataLossDetected, trace.DataLossUndetected,
		trace.BeyondModel, trace.SnapshotDamaged, trace.ActionDone, trace.MembersChanged, trace.AlarmRaised,
		trace.ReconfigureBlocked, trace.QuorumLost, trace.LivenessUnchecked,
		trace.DiskStalled, trace.MemberRemoved, trace.ClusterCreated, trace.OpLost, trace.ClusterSplit:
		score = 80
	case trace.OpUnknown, trace.OpRefused, trace.SnapshotInstalled, trace.Settled:
		score = 20
	default:
		return
	}

	// A violation is recorded even beyond the limit.
	if len(r.marks) < maxMarks || score >= 10_000 {
		text, _ := e.Sentence()
		drawn := spacetime.Mark{
			At: time.Duration(e.Time), Member: int(e.Member), Text: text, Sign: eventSymbols[e.Kind],
		}
		r.marks = append(r.marks, mark{Mark: drawn, kind: e.Kind, score: score})
	}
}

// changesMemberState reports whether an event of kind k can change a member's role or term, or whether it is running.
func changesMemberState(k trace.Kind) bool {
	switch k {
	case trace.RoleChanged, trace.MemberStarted, trace.MemberCrashed, trace.StartFailed,
		trace.MemberRemoved, trace.DiskFailed,
		trace.ActionDone, trace.MembersChanged, trace.PropertyViolated, trace.FaultSkipped:
		return true
	default:
		return false
	}
}
