package raftplay

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Recorder advances a world, and records it turn by turn.
type Recorder struct {
	Options
	narrator
	world *raftsim.World
	// history has the last messages, if IsLive is set.
	history []Message
	// showsHeartbeats is set during StepAlone.
	showsHeartbeats bool
	// ops lists the operations of the clients with a card.
	ops  []int
	harm *Harm

	// beats are the finished beats of this turn. messages belong to the next, and the first of them has arrived at
	// firstArrival.
	beats        []Beat
	messages     []Message
	firstArrival unit.Time
	// start is the picture with which the turn began.
	start Cluster

	// shown is true for the AppendEntries that were drawn and are not to be drawn again, although a leader repeats them
	// with every heartbeat. Between turns, endBeats resets it for all but the lost ones.
	shown map[repetition]bool
	// awaited holds those whose reply is to be drawn, too.
	awaited map[appendID]bool
	// arrived holds the operations whose request has reached a member.
	arrived map[int]bool
}

// NewRecorder returns a recorder whose first turn begins now. From then on, nothing else may advance w.
func NewRecorder(w *raftsim.World, options Options) *Recorder {
	if options.Follows == nil {
		options.Follows = HasCard
	}
	r := &Recorder{
		Options:  options,
		narrator: newNarrator(w),
		world:    w,
		shown:    map[repetition]bool{},
		awaited:  map[appendID]bool{},
		arrived:  map[int]bool{},
	}
	r.EndTurn() // this draws the picture with which the first turn begins
	return r
}

// Clone returns a copy of r for w, a clone of its world. Only with IsLive may a turn be in progress.
func (r *Recorder) Clone(w *raftsim.World) *Recorder {
	c := *r
	c.world = w
	c.ops = slices.Clip(r.ops)
	c.narrator = r.clone()
	c.history = slices.Clip(r.history)
	c.arrived = maps.Clone(r.arrived)
	c.shown = maps.Clone(r.shown)
	c.awaited = maps.Clone(r.awaited)
	return &c
}

// Shows reports whether t is among the recorder's topics.
func (r *Recorder) Shows(t Topic) bool { return slices.Contains(r.Topics, t) }

// RunBefore records all steps before the time end.
func (r *Recorder) RunBefore(end unit.Time) {
	for r.world.HasStepBy(end - 1) {
		r.Step()
	}
	r.world.RunUntil(end - 1) // only the clock is left to advance
}

// SkipBefore runs all steps before the time end, discards their beats and sentences, and begins a new turn. To save
// time, it draws only the last heartbeat interval. That is enough to learn which messages the leader keeps repeating.
func (r *Recorder) SkipBefore(end unit.Time) {
	for r.world.HasStepBy(end - r.world.Config().Timing.Heartbeat - r.latency()) {
		r.world.Step()
		r.narrateStep()
		r.rememberState()
		for _, e := range r.world.Events() {
			r.trackClients(&e)
		}
	}

	r.RunBefore(end)
	r.EndTurn()
}

// trackClients records what e changes about the clients: a new request on a card, the arrival of a request at a member,
// or the first Harm of the run.
func (r *Recorder) trackClients(e *trace.Event) {
	switch {
	case e.Kind == trace.OpInvoked && HasCard(e.Client):
		r.ops = append(r.ops, e.Op)
	case e.Kind == trace.OpArrived:
		r.arrived[e.Op] = true
	case e.Kind == trace.OpCompleted && r.harm == nil:
		r.harm = harmOf(r.world, e.Op)
	}
}

// Step records the world's next step.
func (r *Recorder) Step() {
	if r.IsLive {
		r.world.Step()
		r.narrateStep()
		r.recordHistory()
	} else {
		r.drawStep()
		r.narrateStep()
	}
	r.rememberState()
}

// drawStep advances the world by one step, and adds the messages that arrive or are lost in it to the current beat. It
// first ends that beat if a message may be a consequence of one in it, or if an event such as a crash begins a new one.
func (r *Recorder) drawStep() {
	w := r.world
	now, _ := w.NextStepTime()
	members := r.members()
	before := r.draw(members, now)
	w.Step()

	for _, e := range w.Events() {
		r.trackClients(&e)

		m, sent, isShown := r.describeEvent(&e, members)
		if !isShown && !beginsBeat(&e) {
			continue
		}

		// A message can share a beat only with those that were still on their way when it was sent. For example, the
		// replies of two followers share a beat, but a reply does not share one with its request.
		joinsBeat := isShown && len(r.messages) > 0 && sent < r.firstArrival
		if !joinsBeat {
			r.endBeat(before)
			r.firstArrival = unit.MaxDuration
		}
		if isShown {
			r.messages = append(r.messages, m)
			// A partition drops a message at once, but it is drawn with those that were sent at the same time.
			r.firstArrival = min(r.firstArrival, max(now, sent+r.latency()))
		}
		before = r.draw(r.members(), now)
	}
}

// StepAlone records the next step as a whole turn. It shows only the message that arrives in that step, even if it is a
// mere heartbeat.
func (r *Recorder) StepAlone() Turn {
	r.showsHeartbeats = true
	clear(r.saidOfElection)
	r.Step()
	r.showsHeartbeats = false

	turn := r.EndTurn()
	still := turn.Still()
	still.Messages = slices.DeleteFunc(still.Messages, func(m Message) bool { return m.Fate != delivered })
	for _, m := range still.Messages {
		detail := ""
		if len(m.Details) > 0 {
			detail = " (" + strings.Join(m.Details, ", ") + ")"
		}
		arrival := fmt.Sprintf("%s receives “%s”%s from %s.", m.To, m.Label, detail, m.From)
		turn.Narration = slices.Insert(turn.Narration, 0, Note{Text: arrival})
	}
	return Turn{[]Beat{still}, turn.Narration}
}

// beginsBeat reports whether e changes the picture without a message.
func beginsBeat(e *trace.Event) bool {
	switch e.Kind {
	case trace.MemberCrashed, trace.MemberStarted, trace.OpInvoked, trace.OpUnknown:
		return true
	case trace.ActionDone:
		fault, isFault := e.Action.(action.MessageFault)
		return !isFault || fault.Fault != action.Drop // a dropped message is drawn
	default:
		return e.Kind == trace.RoleChanged && e.Role == raft.Candidate
	}
}

// latency returns the least time that a message takes.
func (r *Recorder) latency() unit.Time { return r.world.Config().Network.Latency.Min }

// endBeat finishes the current beat with the picture c, unless nothing has happened in it.
func (r *Recorder) endBeat(c Cluster) {
	previous := r.start
	if len(r.beats) > 0 {
		previous = r.beats[len(r.beats)-1].Cluster
	}
	if len(r.messages) > 0 || !reflect.DeepEqual(c, previous) {
		r.beats = append(r.beats, Beat{r.messages, c})
	}
	r.messages = nil
}

// EndTurn returns what has happened since the last call, and begins the next turn.
func (r *Recorder) EndTurn() Turn {
	r.conclude(!r.IsLive)
	if !r.IsLive {
		r.endBeats()
	}

	turn := Turn{r.beats, r.notes()}
	r.beats = nil
	r.thisTurn = thisTurn{turnStart: r.world.Now(), commitAtStart: r.world.Inspector().CommitIndex()}
	return turn
}

// endBeats adds the last beat of a turn, which includes the messages that are still in flight. It then resets r.start
// and r.shown for the next turn.
func (r *Recorder) endBeats() {
	members := r.members()
	end := r.draw(members, r.world.Now())
	r.messages = append(r.messages, r.inFlight(members)...)
	r.endBeat(end)
	if len(r.beats) == 0 {
		r.beats = []Beat{{Cluster: end}}
	}

	r.start = end
	// The next turn may draw the same AppendEntries again, except for the lost ones: a partition would otherwise repeat
	// them in every turn.
	for m := range r.shown {
		r.shown[m] = m.fate == Lost
	}
}

// memberViews is the state of all members at one moment.
type memberViews map[raft.ID]raftsim.MemberView

// members returns the present state of all members.
func (r *Recorder) members() memberViews {
	views := memberViews{}
	for _, id := range r.world.MemberIDs() {
		views[id] = r.world.Member(id)
	}
	return views
}
