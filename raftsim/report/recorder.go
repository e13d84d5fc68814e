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
	maxMessages = 400_000
	maxStory    = 3000
	maxMarks    = 5000
)

// Recorder records a run while it continues, and writes a page about it.
type Recorder struct {
	messages []spacetime.Message
	// flying maps the numbers of messages in flight to their indices in messages.
	flying map[uint64]int
	// unkept is the number of messages beyond the limit.
	unkept int
	spans  []spacetime.Span
	// present is the index of each member's current span, plus one.
	present []int
	bands   []band
	cuts    map[link]bool
	marks   []mark
	story   []line
	// untold is the number of lines beyond the limit.
	untold int
	// elections counts those that were won.
	elections int
}

// New returns a recorder for one run.
func New() *Recorder { return &Recorder{flying: map[uint64]int{}, cuts: map[link]bool{}} }

// mark is an event, at a member or at none.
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

// line is a line of the story.
type line struct {
	at   time.Duration
	kind trace.Kind
	text string
	// said reports whether the line is a caption of the scenario and not an event.
	said bool
}

// Look records the state of the world. Call it after every event, for example as
// scenario.Options.Look.
func (r *Recorder) Look(w *raftsim.World) {
	changed, links := w.Steps() == 1, false
	events := w.Events()
	for i := range events {
		e := &events[i]
		r.see(e)
		changed = changed || changesMembers(e.Kind)
		links = links || e.Kind == trace.ActionDone || e.Kind == trace.LinkFlapped
	}
	if changed {
		r.lookAtMembers(w)
	}
	if links {
		r.lookAtLinks(w)
	}
}

// see records an event.
func (r *Recorder) see(e *trace.Event) {
	switch e.Kind {
	case trace.MessageSent:
		r.sent(e)
	case trace.MessageDelivered:
		r.ended(e, spacetime.Arrived)
	case trace.MessageDropped:
		r.ended(e, spacetime.Lost)
	default:
		r.mark(e)
	}
	if _, ok := scenario.FormatEvent(e); !ok {
		return
	}
	if len(r.story) == maxStory {
		r.untold++
		return
	}
	text, _ := e.Sentence()
	r.story = append(r.story, line{at: time.Duration(e.Time), kind: e.Kind, text: text})
}

func (r *Recorder) sent(e *trace.Event) {
	if len(r.messages) == maxMessages {
		r.unkept++
		return
	}
	r.flying[e.N] = len(r.messages)
	r.messages = append(r.messages, spacetime.Message{From: int(e.Member), To: int(e.Peer), Sent: time.Duration(e.Time), Class: classOf(e.Message)})
}

func (r *Recorder) ended(e *trace.Event, f spacetime.Fate) {
	if i, ok := r.flying[e.N]; ok {
		r.messages[i].Ended, r.messages[i].Fate = time.Duration(e.Time), f
		delete(r.flying, e.N)
	}
}

// mark records an event that the picture shows.
func (r *Recorder) mark(e *trace.Event) {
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
		trace.BeyondModel, trace.SnapshotDamaged, trace.ActionDone, trace.MembersChanged, trace.AlarmRaised, trace.ReconfigureBlocked, trace.QuorumLost,
		trace.DiskStalled, trace.MemberRemoved, trace.ClusterCreated, trace.OpLost, trace.ClusterSplit:
		score = 80
	case trace.OpUnknown, trace.OpRefused, trace.SnapshotInstalled, trace.Settled:
		score = 20
	default:
		return
	}
	if len(r.marks) < maxMarks || score >= 10_000 {
		text, _ := e.Sentence()
		r.marks = append(r.marks, mark{at: time.Duration(e.Time), member: e.Member, kind: e.Kind, text: text, score: score})
	}
}

// changesMembers reports whether an event of this kind can change the state of a member.
func changesMembers(k trace.Kind) bool {
	switch k {
	case trace.RoleChanged, trace.MemberStarted, trace.MemberCrashed, trace.StartFailed, trace.MemberRemoved, trace.DiskFailed,
		trace.ActionDone, trace.MembersChanged, trace.PropertyViolated, trace.FaultSkipped:
		return true
	default:
		return false
	}
}
