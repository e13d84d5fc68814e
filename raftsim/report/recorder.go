package report

import (
	"time"

	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Limits on what is recorded of a run.
const (
	maxMessages   = 400_000
	maxTraceLines = 3000
	maxMarks      = 5000
)

// Recorder records a run while it continues, and writes a page about it.
type Recorder struct {
	messages []spacetime.Message
	// inFlight maps the numbers of messages in flight to their indices in messages.
	inFlight map[uint64]int
	// omittedMessages is the number of messages over the limit.
	omittedMessages int
	spans           []spacetime.Span
	// currentSpans is the index of each member's current span, plus one.
	currentSpans []int
	bands        []band
	blocked      map[link]bool
	marks        []mark
	lines        []traceLine
	// omittedLines is the number of lines over the limit.
	omittedLines int
	// elections counts the elections that were won.
	elections int
}

// New returns a recorder for one run.
func New() *Recorder { return &Recorder{inFlight: map[uint64]int{}, blocked: map[link]bool{}} }

// mark is a notable event. member is 0 if it concerns the whole cluster.
type mark struct {
	at     time.Duration
	member raft.ID
	kind   trace.Kind
	text   string
	// score is the importance of the event. named reports whether the scenario gave it a
	// name.
	score int
	named bool
}

// traceLine is a line of the trace.
type traceLine struct {
	at   time.Duration
	kind trace.Kind
	text string
	// isCaption reports whether the line is a caption of the scenario and not an event.
	isCaption bool
}

// Observe records the state of the world. Call it after every event, for example as
// scenario.Options.Look.
func (r *Recorder) Observe(w *raftsim.World) {
	changed, links := w.Steps() == 1, false
	events := w.Events()
	for i := range events {
		e := &events[i]
		r.recordEvent(e)
		changed = changed || changesMembers(e.Kind)
		links = links || e.Kind == trace.ActionDone || e.Kind == trace.LinkFlapped
	}
	if changed {
		r.recordMemberStates(w)
	}
	if links {
		r.recordPartitions(w)
	}
}

// recordEvent records an event.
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
	if _, ok := scenario.FormatEvent(e); !ok {
		return
	}
	if len(r.lines) == maxTraceLines {
		r.omittedLines++
		return
	}
	text, _ := e.Sentence()
	r.lines = append(r.lines, traceLine{at: time.Duration(e.Time), kind: e.Kind, text: text})
}

func (r *Recorder) recordSend(e *trace.Event) {
	if len(r.messages) == maxMessages {
		r.omittedMessages++
		return
	}
	r.inFlight[e.N] = len(r.messages)
	r.messages = append(r.messages, spacetime.Message{
		From: int(e.Member), To: int(e.Peer), Sent: time.Duration(e.Time), Class: classOf(e.Message),
	})
}

func (r *Recorder) recordStatus(e *trace.Event, f spacetime.Status) {
	if i, ok := r.inFlight[e.N]; ok {
		r.messages[i].Ended, r.messages[i].Status = time.Duration(e.Time), f
		delete(r.inFlight, e.N)
	}
}

// recordMark records an event that the picture shows.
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
		if e.N == 1 {
			return
		}
		score = 50
	case trace.MemberCrashed, trace.StartFailed, trace.DiskFailed, trace.DataLossDetected, trace.DataLossUndetected,
		trace.BeyondModel, trace.SnapshotDamaged, trace.ActionDone, trace.MembersChanged, trace.AlarmRaised,
		trace.ReconfigureBlocked, trace.QuorumLost,
		trace.DiskStalled, trace.MemberRemoved, trace.ClusterCreated, trace.OpLost, trace.ClusterSplit:
		score = 80
	case trace.OpUnknown, trace.OpRefused, trace.SnapshotInstalled, trace.Settled:
		score = 20
	default:
		return
	}
	if len(r.marks) < maxMarks || score >= 10_000 {
		text, _ := e.Sentence()
		r.marks = append(r.marks, mark{
			at: time.Duration(e.Time), member: e.Member, kind: e.Kind, text: text, score: score,
		})
	}
}

// changesMembers reports whether an event of this kind can change the state of a member.
func changesMembers(k trace.Kind) bool {
	switch k {
	case trace.RoleChanged, trace.MemberStarted, trace.MemberCrashed, trace.StartFailed,
		trace.MemberRemoved, trace.DiskFailed,
		trace.ActionDone, trace.MembersChanged, trace.PropertyViolated, trace.FaultSkipped:
		return true
	default:
		return false
	}
}
