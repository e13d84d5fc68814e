package visit

import (
	"cmp"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// The stops of a run are the instants between which the buttons Step and Back move.
//
// News is a step of the simulator that the visitor should see, such as the arrival of a vote. Most news is the end of a
// wait, which is a message in flight, an fsync or a timeout. These are not news: the renewal of a lease, a lost
// message, and a heartbeat or timeout that changes nothing.
//
// The stops are placed so that the visitor sees each wait that ends in news while it is in progress, and sees its
// effects at a later stop. If such a wait began after the previous stop, the visitor has not seen it yet. The run then
// stops at the last news before that wait ends. Each move, the end of a "Wait", and each answer to a command are stops
// too. For example, these are the waits of a write:
//
//	request   ├──────┤
//	entry            ├──────┤
//	fsync            ├─┤    ├─┤
//	"got it"                  ├──────┤
//	stops     ▲      ▲      ▲ ▲      ▲
//
// A stop is only known to be one when a later wait ends. So the search for the next stop runs a clone of the world
// ahead; see [Run.lookAhead].

// stopFinder finds the stops while a run is simulated. The zero value is ready to use.
type stopFinder struct {
	// stops has the latest stops, in order. Those of the story's steps are not among them; see [step.stop].
	stops []unit.Time
	// lastNews is the latest instant with news, and previousNews the one before that.
	lastNews, previousNews unit.Time
	// isLastNewsAnswer is set if a client of the story has got an answer at lastNews.
	isLastNewsAnswer bool
	// progress has the state of each member after its last input.
	progress map[raft.ID]memberProgress
}

// keptStops is the number of stops that a stopFinder keeps. One simulator step can add two, and lookAhead has to see
// those and the stop before the position. Going back replays the run, and so finds the earlier ones again.
const keptStops = 4

// memberProgress is the part of a member's state whose changes are news. It leaves out the timers, which every
// heartbeat resets.
type memberProgress struct {
	role             raft.Role
	term             raft.Term
	vote, leader     raft.ID
	last             raft.Position
	commit, snapshot raft.Index
	votes, reads     int
	// matched is the sum of a leader's match indexes.
	matched raft.Index
}

func progressOf(s *raft.State) memberProgress {
	p := memberProgress{
		role: s.Role, term: s.Term, vote: s.Vote, leader: s.Leader, last: s.Last, commit: s.Commit,
		snapshot: s.Snapshot, votes: len(s.Granted), reads: s.Reads,
	}
	for _, f := range s.Followers {
		p.matched += f.Match
	}
	return p
}

// clone returns a copy of f that can advance independently.
func (f stopFinder) clone() stopFinder {
	f.progress = maps.Clone(f.progress)
	return f // addStop never changes the elements of stops
}

// news describes a step of the simulator that the visitor should see, and the wait that has ended in it.
type news struct {
	// isBeginKnown is set if a message has arrived or an fsync has ended in the step. Otherwise the step is a timeout,
	// an action or a new request.
	isBeginKnown bool
	// began is when that message was sent, or that fsync was started.
	began unit.Time
	// messageID is the ID of the Raft message that has arrived, or 0.
	messageID int64
	// isAnswer is set if a client of the story has got an answer.
	isAnswer bool
}

// advance makes one simulator step at p, and records its narration and its stops. The step is news if classify says so,
// or if the narration counts it as a change.
func (r *Run) advance(p *position) (n news, isNews bool) {
	lastChange := p.recorder.LastChange()
	p.recorder.Step()

	n, isNews = p.finder.classify(p.world, r.follows)
	isNews = isNews || p.recorder.LastChange() > lastChange
	if isNews {
		p.finder.record(n, p.world.Now(), r.currentStep().stop())
	}
	return n, isNews
}

// classify describes the last step of w, and reports whether it is news. It is if the memberProgress of the member that
// has made the step has changed, or if one of the step's events is news. classify also updates f.progress. follows
// selects the clients of the story.
func (f *stopFinder) classify(w *raftsim.World, follows func(client string) bool) (n news, isNews bool) {
	isNews = f.updateProgress(w, w.Inspector().LastStepped())

	events := w.Events()
	for i := range events {
		switch e := &events[i]; e.Kind {
		case trace.MessageDelivered:
			n.noteEndOf(e)
			n.messageID = int64(e.N)
			isNews = isNews || f.isNewsInItself(e)
		case trace.MessageSent:
			isNews = isNews || isRefusal(e.Message) // a heartbeat is news if its receiver rejects it
		case trace.DiskSynced:
			n.noteEndOf(e)
			isNews = true
		case trace.MemberStarted:
			f.updateProgress(w, e.Member)
			isNews = true
		case trace.ActionDone:
			_, isRequest := e.Action.(action.Invoke) // OpInvoked follows, and names the client
			isNews = isNews || !isRequest
		case trace.OpInvoked, trace.OpArrived, trace.OpCompleted, trace.OpRefused, trace.OpUnknown,
			trace.WatchDelivered:
			if follows(e.Client) && !isRenewalOrEmptyWatchResponse(e) {
				n.addClientEvent(e)
				isNews = true
			}
		default:
		}
	}
	return n, isNews
}

// noteEndOf notes that e ends a message or an fsync.
func (n *news) noteEndOf(e *trace.Event) {
	n.isBeginKnown = true
	n.began = e.Sent
}

// addClientEvent records whether the client's event e is the arrival of a request or a response, and whether it is an
// answer. An answer is anything that a shell can react to: a response, a watch response, or the client giving up.
func (n *news) addClientEvent(e *trace.Event) {
	// No message arrives when a client sends a request, or gives up on it.
	if isArrival := e.Kind != trace.OpInvoked && e.Kind != trace.OpUnknown; isArrival {
		n.noteEndOf(e)
	}
	if isRequest := e.Kind == trace.OpInvoked || e.Kind == trace.OpArrived; !isRequest {
		n.isAnswer = true
	}
}

// updateProgress stores the memberProgress of a member, and reports whether it differs from the one stored before. It
// returns false if id is 0 or the member is down.
func (f *stopFinder) updateProgress(w *raftsim.World, id raft.ID) (hasChanged bool) {
	if id == 0 || w.Replica(id) == nil {
		return false
	}
	if f.progress == nil {
		f.progress = map[raft.ID]memberProgress{}
	}

	now := progressOf(new(w.Replica(id).Node().State()))
	hasChanged = now != f.progress[id]
	f.progress[id] = now
	return hasChanged
}

// isNewsInItself reports whether the arrival of the message in e is news even if it does not change the receiver's
// memberProgress. That is so for all messages but those that also flow in an idle cluster.
//
// An AppendEntries is treated alike with and without entries. If it brings new ones, it changes the receiver's log, and
// classify counts it as news for that reason.
func (f *stopFinder) isNewsInItself(e *trace.Event) bool {
	sender, receiver := e.Member, e.Peer
	// A leader confirms reads with a round of messages to its followers, so a client is waiting for that round.
	isConfirmingReads := func(leader raft.ID) bool { return f.progress[leader].reads != 0 }

	switch m := e.Message.(type) {
	case *raft.AppendEntries, *raft.Ping:
		return isConfirmingReads(sender)
	case *raft.AppendEntriesReply:
		return !m.Success || isConfirmingReads(receiver)
	case *raft.PingReply:
		return isConfirmingReads(receiver)
	case *raft.ReadIndex:
		isAboutLease := m.Query != "" // it forwards a request such as a renewal, and not a read
		return !isAboutLease
	case *raft.ReadIndexReply:
		isAboutLease := m.Result != ""
		return !isAboutLease
	}
	return true
}

// isRefusal reports whether m rejects an AppendEntries.
func isRefusal(m raft.Message) bool {
	reply, ok := m.(*raft.AppendEntriesReply)
	return ok && !reply.Success
}

// isRenewalOrEmptyWatchResponse reports whether e belongs to the renewal of a lease, or is a watch response without
// events. Neither is news.
func isRenewalOrEmptyWatchResponse(e *trace.Event) bool {
	if e.Kind == trace.WatchDelivered {
		return len(e.WatchResponse.Events) == 0
	}
	_, isRenewal := e.Request.(kv.LeaseKeepAliveRequest)
	return isRenewal
}

// record notes the news n, which has happened at the time now. If no stop has shown the wait that ends in n, record
// adds one at which that wait was in progress. So the stops that it adds usually lie before now.
//
// moveStop is the stop of the story's current step. It is not in f.stops, but counts as one of them.
func (f *stopFinder) record(n news, now, moveStop unit.Time) {
	if now > f.lastNews {
		f.beginInstant(now, moveStop)
	}
	f.isLastNewsAnswer = f.isLastNewsAnswer || n.isAnswer

	began := f.previousNews // a timeout counts from the previous news
	if n.isBeginKnown {
		began = n.began
	}
	if isUnseen := began > max(f.lastStop(), moveStop); isUnseen {
		f.addStop(f.previousNews, moveStop)
		// That stop shows the wait, and the next call does nothing, unless the wait began after the previous news. An
		// example is a heartbeat that turns out to matter.
		f.addStop(began, moveStop)
	}
}

// beginInstant makes now the latest instant with news. The one before it becomes a stop if it had an answer.
func (f *stopFinder) beginInstant(now, moveStop unit.Time) {
	// A shell may react to an answer, which a clone of the world can't foresee. With a stop at every answer, Step and
	// Back agree whatever the shell does. That stop is added only now, because other news at the same instant may have
	// needed an earlier one.
	if f.isLastNewsAnswer {
		f.addStop(f.lastNews, moveStop)
	}

	f.previousNews = f.lastNews
	f.lastNews = now
	f.isLastNewsAnswer = false
}

// stopAtLastNews makes the latest news a stop. It is for when no later news will do that, because the search has ended
// or the next step of the story begins.
func (f *stopFinder) stopAtLastNews(moveStop unit.Time) { f.addStop(f.lastNews, moveStop) }

// addStop makes t a stop, unless moveStop or one of f.stops is at t or later. It keeps only the last keptStops stops,
// in a new array, because clones share the old one.
func (f *stopFinder) addStop(t, moveStop unit.Time) {
	if t > max(f.lastStop(), moveStop) {
		kept := lists.Last(f.stops, keptStops-1)
		f.stops = append(slices.Clip(kept), t)
	}
}

// lastStop returns the latest of f.stops, or 0 if there is none.
func (f *stopFinder) lastStop() unit.Time {
	if len(f.stops) == 0 {
		return 0
	}
	return f.stops[len(f.stops)-1]
}

// outlook is what will happen after the position, unless the visitor or a shell does something. A time is 0 if the
// search has not found it.
type outlook struct {
	// previousStop is the latest stop before the position, and nextStop the first one after the position.
	previousStop, nextStop unit.Time
	// nextNews is the first instant with news.
	nextNews unit.Time
	// isChanging is set if something will happen that is worth playing; see Recorder.LastChange.
	isChanging bool
	// hasPendingNews is set if a message or an fsync will end in news, and had begun by the last such change.
	hasPendingNews bool
	// newsMessages has the IDs of the Raft messages in flight whose arrival will be news.
	newsMessages map[int64]bool
	// reached is the time at which the search has ended.
	reached unit.Time
}

// lookAhead simulates a clone of the position, and returns what it finds. It ends early once it has found the next stop
// and a change worth playing, and the messages now in flight have had time to arrive. Otherwise it ends at limit, or
// after maxSteps.
func (r *Run) lookAhead(limit unit.Time) outlook {
	now, lastChange := r.world.Now(), r.recorder.LastChange()
	p := r.clone()
	p.recorder.SkipsHistory = true
	o := outlook{newsMessages: map[int64]bool{}, reached: limit}
	o.noteStops(p.finder.stops, now)

	// To keep a frame cheap, the search waits only for messages with about the usual latency. The factor covers a
	// jitter of 1 to 20 ms. A slower message keeps the label that its content suggests.
	lastArrival := now + 4*r.latency()
	for steps := 0; p.world.HasStepBy(limit); steps++ {
		isKnown := o.nextStop > 0 && o.isChanging && p.world.Now() > lastArrival
		if isKnown || steps == maxSteps {
			o.reached = p.world.Now()
			break
		}

		if n, isNews := r.advance(&p); isNews {
			o.noteNews(n, p.world.Now())
			o.noteStops(p.finder.stops, now)
			o.isChanging = p.recorder.LastChange() > lastChange
			wasPending := n.isBeginKnown && n.began <= lastChange
			o.hasPendingNews = o.hasPendingNews || wasPending
		}
	}

	p.finder.stopAtLastNews(r.currentStep().stop())
	o.noteStops(p.finder.stops, now)
	return o
}

// noteNews records that the search has found n at a time. The calls must be in the order of time.
func (o *outlook) noteNews(n news, at unit.Time) {
	if o.nextNews == 0 {
		o.nextNews = at
	}
	if n.messageID != 0 {
		o.newsMessages[n.messageID] = true
	}
}

// noteStops updates previousStop and nextStop with the stops nearest to the position now. stops must be in order.
func (o *outlook) noteStops(stops []unit.Time, now unit.Time) {
	for _, stop := range stops {
		if stop < now {
			o.previousStop = max(o.previousStop, stop)
		} else if stop > now && o.nextStop == 0 {
			o.nextStop = stop
		}
	}
}

// TargetKind says what Step finds at the time that it seeks to.
type TargetKind int

// The kinds of targets.
const (
	// AtStop is the next stop.
	AtStop TargetKind = iota
	// OnTheWay is as far as the search has got without finding a stop. Step has to go on from there.
	OnTheWay
	// AtRest is the next heartbeat of a run that has no more stops.
	AtRest
)

// StepTarget returns the time to seek to for the button Step, and what is there. That is the next stop, if the search
// finds one. If it finds none but there may be more, the target is the end of the search. In a run without further
// stops, it is the next heartbeat.
func (r *Run) StepTarget() (unit.Time, TargetKind) {
	now := r.world.Now()
	if stop := r.currentStep().stop(); now < stop {
		return stop, AtStop
	}

	o := r.lookAhead(r.reach())
	unsearched := o.reached + 1 // the first instant that the search has not covered
	next, hasNext := r.nextStep()
	waitsUntil := r.currentStep().waitsUntil
	isWaiting := now < waitsUntil
	mayHaveStops := hasNext || isWaiting || r.isSleeping() || r.HasTraffic() || r.isBeforeEndOfScenario()
	waitEndsFirst := isWaiting && waitsUntil <= cmp.Or(o.nextStop, unsearched)
	hasReachedNextStep := hasNext && next <= unsearched

	switch {
	case waitEndsFirst:
		return waitsUntil, AtStop
	case o.nextStop > 0:
		return o.nextStop, AtStop
	case hasReachedNextStep:
		return r.steps[len(r.played)].stop(), AtStop
	case mayHaveStops && unsearched < r.Limit():
		return unsearched, OnTheWay
	}

	return r.nextHeartbeat(unsearched), AtRest
}

// nextHeartbeat returns when a timer next makes a member send a message, which in an idle cluster is a heartbeat. It
// returns limit if that does not happen by then, or within maxSteps.
func (r *Run) nextHeartbeat(limit unit.Time) unit.Time {
	isUnprompted := func(e trace.Event) bool { return e.Kind == trace.TimerFired }
	isSent := func(e trace.Event) bool { return e.Kind == trace.MessageSent }

	w := r.world.Clone()
	for steps := 0; steps < maxSteps && w.HasStepBy(limit); steps++ {
		w.Step()
		if slices.ContainsFunc(w.Events(), isUnprompted) && slices.ContainsFunc(w.Events(), isSent) {
			return w.Now()
		}
	}
	return limit
}

// BackTarget returns the time to seek to for the button Back: the latest stop before the position, or 0 if there is
// none. In the lab's own cluster, it does not go back across Opening.
func (r *Run) BackTarget() unit.Time {
	now := r.world.Now()
	stop := r.lookAhead(r.reach()).previousStop

	// The outlook lacks the stops of the story's steps, and the ends of their "Wait" moves. consider makes such a time
	// t the result if it is the latest so far, and earlier than before.
	consider := func(t, before unit.Time) {
		if t < before {
			stop = max(stop, t)
		}
	}

	current := r.currentStep()
	consider(current.stop(), now)
	consider(current.waitsUntil, now)
	if len(r.played) > 1 {
		previous := &r.steps[len(r.played)-2]
		consider(previous.stop(), now)
		consider(previous.waitsUntil, current.at) // the current step may have cut the wait short
	}

	// The lab's own cluster has started before the visitor arrives.
	if r.IsOwn() && now >= Opening {
		return max(stop, Opening)
	}
	return stop
}
