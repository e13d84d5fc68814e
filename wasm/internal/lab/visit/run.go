package visit

import (
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/lab/verdict"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

const (
	// maxSteps is the work of one call of Seek, in steps of the simulator.
	maxSteps = 4000
	// answerSteps is the work that an answer to a shell counts as, and inputSteps that of a typed line.
	answerSteps = 20
	inputSteps  = 200
	// checkpointSteps is the distance between the first checkpoints of a run, in steps of the simulator.
	checkpointSteps = 500
	// maxOps bounds the memory of a run.
	maxOps = 250_000
)

// position is a moment of a run, with its narration so far.
type position struct {
	world    *raftsim.World
	recorder *raftplay.Recorder
	finder   stopFinder
	// played has an element for each step of the story that has begun.
	played []playedStep
}

func (p position) clone() position {
	w := p.world.Clone()
	return position{w, p.recorder.Clone(w), p.finder.clone(), slices.Clone(p.played)}
}

// Run plays a Script. Call Close to end its goroutines.
type Run struct {
	position
	script Script
	// scenario is as of the last change of the script. schedule and clients also have what the shells have added since.
	scenario *scenario.Scenario
	schedule []action.Scheduled
	clients  []raftsim.Client
	cast
	steps    []step
	timeline timeline

	checkpoints []position
	checker     *verdict.Checker

	// head is the last instant that the shells have seen.
	head      unit.Time
	shells    *simshell.Shells
	awaitIdle func()
	sent      shellLines
	// issued says when a shell has issued each of sent.requests. It is shorter than that list while a link is being
	// replayed; see expectedRequests. sentBytes is the length of the issued requests' text.
	issued    []unit.Time
	sentBytes int
	// hasDiverged is set if the shells have sent another request than the expected one, or have not sent it in time.
	hasDiverged bool

	// IsLive is set if the script grows with a cluster outside the browser. Notice is for the visitor to see once.
	IsLive bool
	Notice string
}

// New returns a run of sc at the time 0. awaitIdle is as in [simshell.New].
func New(sc *scenario.Scenario, isLive bool, awaitIdle func()) (*Run, error) {
	r := &Run{IsLive: isLive, awaitIdle: awaitIdle}
	if isLive {
		return r, r.start(withoutShells(sc), shellLines{})
	}
	return r, r.start(splitVisit(sc))
}

// start resets r to the time 0 of the script s, with a new world and new shells. The shells are expected to send the
// requests in sent again. After an error, r is unchanged.
func (r *Run) start(s Script, sent shellLines) error {
	whole := s.join(sent)
	sc, err := whole.Parse()
	if err != nil {
		return err
	}
	w, err := raftsim.New(sc.Config())
	if err != nil {
		return err
	}
	sc.TrackGoals(w)

	r.Close()
	*r = Run{
		IsLive: r.IsLive, awaitIdle: r.awaitIdle, head: -1, sent: sent,
		world: w, clients: w.Config().Clients, played: []playedStep{{}}, timeline: timeline{until: -1},
		checker: verdict.NewChecker(sc.Length(), s.typography...),
		shells:  simshell.New(host{r}, r.awaitIdle),
		cast:    newCast(sc, whole.Timed, r.IsLive),
	}
	r.adopt(s, sc, whole.Timed)

	for _, name := range r.actors {
		_ = host{r}.AddConnection(name, unit.Time(ctl.DefaultTimeout)) // fails if the scenario has that client
	}

	r.recorder = raftplay.NewRecorder(w, raftplay.LabOptions(r.follows))
	r.checkpoints = []position{r.clone()}
	r.Seek(0)
	return nil
}

// adopt makes s the script, and rebuilds the world's schedule and the story's steps from it. It does not move the
// position. sc and lines come from s.join, so they include the requests of the shells.
func (r *Run) adopt(s Script, sc *scenario.Scenario, lines []scenario.Statement) {
	r.script = s
	r.scenario = sc
	r.schedule = sc.Config().Schedule
	r.world.Driver().ShareSchedule(r.schedule)
	r.steps = []step{{}}
	r.addSteps(lines)
}

// Close ends the shells, and any check in progress.
func (r *Run) Close() {
	if r.shells != nil {
		r.shells.Close()
		r.checker.Stop()
	}
}

// World returns the cluster at the position. The caller must not change it.
func (r *Run) World() *raftsim.World { return r.world }

// Recorder returns the narration and the pictures at the position.
func (r *Run) Recorder() *raftplay.Recorder { return r.recorder }

// Checker returns the checker of the run's history.
func (r *Run) Checker() *verdict.Checker { return r.checker }

// Script returns the script of the run.
func (r *Run) Script() Script {
	s := r.script
	s.clients = slices.Clip(r.sent.clients)
	return s
}

// Settings returns a scenario with the run's settings and goals. It may lack recent requests.
func (r *Run) Settings() *scenario.Scenario { return r.scenario }

// HasMoves reports whether a visitor has added anything to the scenario.
func (r *Run) HasMoves() bool { return r.script.lastMove() >= 0 }

// LastMove returns the time of the last move, or -1.
func (r *Run) LastMove() unit.Time { return r.script.lastMove() }

// End returns the latest time that the run has reached, or that its script mentions.
func (r *Run) End() unit.Time { return max(r.head, r.script.draft.Length, r.script.lastMove()) }

// IsComplete reports whether Text has the requests of all typed commands. A command sends its requests only when it is
// simulated, so if the result is false, seek to End first.
func (r *Run) IsComplete() bool { return !r.HasMoves() || r.head >= r.End() }

// Text returns the visit as a scenario.
func (r *Run) Text() string {
	if r.script.source != "" && !r.HasMoves() {
		return r.script.source
	}
	whole := r.script.join(r.sent)
	whole.Length = max(whole.Length, r.head)
	return whole.String()
}

// SetScript replaces the script by s. It keeps what has happened before the first difference between the two, and
// forgets the rest. If the position is later, it moves to a checkpoint before that difference, so the caller has to
// Seek. After an error, r is unchanged.
func (r *Run) SetScript(s Script) error {
	same := r.script.sameUntil(s)
	if same < 0 || r.addsMemberAt(same+1, s) {
		return r.start(s, shellLines{clients: s.clients})
	}

	kept := sort.Search(len(r.issued), func(i int) bool { return r.issued[i] > same })
	sent := shellLines{r.sent.clients, r.sent.requests[:kept]}
	whole := s.join(sent)
	sc, err := whole.Parse()
	if err != nil {
		return err
	}

	for _, l := range r.sent.requests[kept:len(r.issued)] {
		r.sentBytes -= len(l.Args())
	}
	r.sent = sent
	r.issued = r.issued[:kept]

	r.forgetAfter(same, sc.Length())
	r.adopt(s, sc, whole.Timed)
	return nil
}

// addsMemberAt reports whether the present script or s adds a member at the time t.
//
// If the scripts begin to differ at such a line, the run must start over. The line may be a shell's request that
// keepAdditions has turned into a move, or the reverse. The shell has issued it before t, so keeping everything before
// t would leave the addition in the schedule twice, or not at all.
func (r *Run) addsMemberAt(t unit.Time, s Script) bool {
	isAddition := func(l scenario.Statement) bool { return l.At == t && len(addedMembers(l)) > 0 }
	return slices.ContainsFunc(r.script.draft.Timed, isAddition) || slices.ContainsFunc(s.draft.Timed, isAddition)
}

// forgetAfter discards what has been simulated after the time t: in the position, the timeline, the shells, the
// checkpoints and the checker. length is that of the scenario with which the run continues.
func (r *Run) forgetAfter(t, length unit.Time) {
	if r.world.Now() > t {
		r.restore(t)
	}
	r.timeline.forgetAfter(t)

	if r.head > t {
		r.head = t
		r.shells.Rewind(t)
		r.checkpoints = r.checkpoints[:r.checkpointAt(t)+1]
		r.checker.Stop()
		r.checker = verdict.NewChecker(length, r.script.typography...)
	}
}

// Extend adds what a live cluster has done since the end of the script. part is a recording of that cluster, of which
// the lines up to that end are ignored. It is an error if part has another size or seed, or ends before the script.
func (r *Run) Extend(part *scenario.Scenario) error {
	config := part.Config()
	known := r.world.Config()
	if config.Members != known.Members || config.Seed != known.Seed || part.Length() < r.script.draft.Length {
		return errors.New("this part does not belong to the run")
	}

	end := r.script.draft.Length
	s := withoutShells(part)
	lines := slices.DeleteFunc(s.draft.Timed, func(l scenario.Statement) bool { return l.At <= end })
	actions := slices.DeleteFunc(config.Schedule, func(a action.Scheduled) bool { return a.At <= end })
	r.script.draft.Timed = append(r.script.draft.Timed, lines...)
	s.draft.Timed = r.script.draft.Timed
	r.script = s
	r.schedule = append(r.schedule, actions...)
	r.addSteps(lines)

	for _, c := range config.Clients {
		_ = r.world.Driver().AddClient(c) // most are known already
	}
	r.clients = r.world.Config().Clients
	r.world.Driver().ShareSchedule(r.schedule)
	return nil
}

// Limit returns the latest time that can be simulated. That is unit.MaxDuration, unless the run has ended, has used up
// its memory, or is live and has to wait for Extend.
func (r *Run) Limit() unit.Time {
	switch {
	case r.world.HasEnded() || r.world.Record().NumOps() >= maxOps:
		return r.world.Now()
	case r.shells.IsFull():
		return r.head
	case r.IsLive:
		return r.script.draft.Length
	}
	return unit.MaxDuration
}

// Seek moves the position, forwards or backwards, to the end of the instant t, or of Limit if that is earlier. One call
// does only about maxSteps of work, so that the engine stays responsive. It returns false if it has to be called again.
func (r *Run) Seek(t unit.Time) (isDone bool) {
	// A busy run saves time by not labelling messages that nobody will see, so a checkpoint may lack the labels. Those
	// that can be on screen at t are therefore simulated again, from shownFrom on.
	shownFrom := t
	if r.isCrowded || r.hasWorkloads {
		shownFrom = max(0, t-2*r.world.Config().Timing.Heartbeat)
	}
	isBackwards := t < r.world.Now()
	isCheckpointCloser := r.checkpoints[r.checkpointAt(shownFrom)].world.Now() > r.world.Now()
	if isBackwards || isCheckpointCloser {
		r.restore(shownFrom)
	}

	for budget := maxSteps; budget > 0; {
		r.recorder.SkipsHistory = r.recorder.IsBusy && r.world.Now() < shownFrom
		budget -= r.runInstant(min(t, r.Limit()), budget)
		if r.hasDiverged {
			r.dropCommands()
			return false
		}
		if end := min(t, r.Limit()); r.world.Now() >= end && !r.world.HasStepBy(end) {
			return true
		}
	}
	return false
}

// runInstant simulates the next instant at which anything happens, or advances to limit if that is earlier. If the
// instant is after the head, it becomes the head, and the shells run. runInstant returns the work done, in steps of the
// simulator. If the budget does not suffice, it stops within the instant, and the next call continues there.
func (r *Run) runInstant(limit unit.Time, budget int) (work int) {
	w := r.world
	unseen := r.linesAfterHead()
	at := r.nextInstant(limit, unseen)
	if next, ok := r.nextStep(); ok && next <= at {
		at = next
		r.beginStep()
	}

	actionsDone := w.Driver().ActionsDone()
	for work = 1; w.HasStepBy(at); work++ {
		if work > budget {
			return work
		}
		r.advance(&r.position)
		r.timeline.record(&r.position, r.follows)
	}
	w.RunUntil(at)
	r.timeline.until = max(r.timeline.until, w.Now())
	if hasRunAction := w.Driver().ActionsDone() > actionsDone; at == 0 || hasRunAction {
		// The action may have paused or resumed the traffic.
		r.recorder.IsBusy = r.IsBusy()
	}

	if w.HasEnded() {
		r.head = max(r.head, w.Now())
	} else if at > r.head {
		r.head = at
		work += r.runShells(unseen)
		r.saveCheckpoint()
	}
	return work
}

// nextInstant returns the earliest of these times: a shell wakes, the world has an event, the first of the unseen lines
// is due, and limit.
func (r *Run) nextInstant(limit unit.Time, unseen []scenario.Statement) unit.Time {
	at := r.shells.NextWake(limit)
	if next, ok := r.world.NextStepTime(); ok {
		at = min(at, next)
	}
	if len(unseen) > 0 {
		at = min(at, unseen[0].At)
	}
	return at
}

// linesAfterHead returns the lines of the script that the shells have not seen yet.
func (r *Run) linesAfterHead() []scenario.Statement {
	lines := r.script.draft.Timed
	return lines[sort.Search(len(lines), func(i int) bool { return lines[i].At > r.head }):]
}

// runShells lets the shells act at the head, which has just advanced. They get the move that is due, if any, and then
// the answers that they are waiting for. unseen has the lines after the previous head. It returns the work done.
func (r *Run) runShells(unseen []scenario.Statement) (work int) {
	if l, ok := r.dueShellMove(unseen); ok {
		switch kindOf(l) {
		case protocol.MoveType, protocol.MoveInput:
			r.shells.Type(l.Input.Client, l.Input.Text)
			work += inputSteps
		case protocol.MoveStop:
			job, _ := strconv.Atoi(l.Input.Text)
			r.shells.Interrupt(l.Input.Client, job)
		default:
		}
	}
	work += answerSteps * r.shells.Poll()

	expected := r.expectedRequests()
	if isOverdue := len(expected) > 0 && expected[0].At <= r.head; isOverdue {
		r.hasDiverged = true
	}
	return work
}

// dueShellMove returns the first of unseen that is due at the head and is an input. ok is false if there is
// none, or if its client has no shell. Further moves of the same instant are ignored: only an edited link can have
// them, and they could keep the engine busy.
func (r *Run) dueShellMove(unseen []scenario.Statement) (move scenario.Statement, ok bool) {
	for _, l := range unseen {
		if l.At > r.head {
			break
		}
		if l.IsInput() {
			return l, slices.Contains(r.actors, l.Input.Client)
		}
	}
	return move, false
}

// expectedRequests returns the requests that came with a link, and that the shells have yet to send again.
func (r *Run) expectedRequests() []scenario.Statement { return r.sent.requests[len(r.issued):] }

// dropCommands starts the run again without its typed commands, because they have not sent the requests that the
// scenario lists. Those requests stay, as the scenario's own lines.
func (r *Run) dropCommands() {
	if err := r.start(withoutShells(r.scenario), shellLines{}); err != nil {
		panic(fmt.Sprint("visit: a scenario is invalid without its comments: ", err))
	}
	r.Notice = "The typed commands in this scenario’s comments no longer match its requests, so only the requests run."
}

// checkpointAt returns the index of the last checkpoint that is not after t.
func (r *Run) checkpointAt(t unit.Time) int {
	return max(0, sort.Search(len(r.checkpoints), func(i int) bool { return r.checkpoints[i].world.Now() > t })-1)
}

// restore moves the position to the last checkpoint that is not after t.
func (r *Run) restore(t unit.Time) { r.position = r.revive(r.checkpoints[r.checkpointAt(t)]) }

// revive returns a copy of a checkpoint from which the run can continue. The copy gets the clients and the scheduled
// actions that were added after the checkpoint was saved.
func (r *Run) revive(checkpoint position) position {
	p := checkpoint.clone()
	for _, c := range r.clients[len(p.world.Config().Clients):] {
		_ = p.world.Driver().AddClient(c) // a later world has accepted it
	}
	p.world.Driver().ShareSchedule(r.schedule)
	return p
}

// WorldAt returns a copy of the cluster at the time t, or nil if the run has not got there.
func (r *Run) WorldAt(t unit.Time) *raftsim.World {
	if t > max(r.head, r.world.Now()) {
		return nil
	}
	w := r.revive(r.checkpoints[r.checkpointAt(t)]).world
	w.RunUntil(t)
	return w
}

// saveCheckpoint saves the position if enough simulator steps have passed since the last checkpoint. That interval
// grows with the run, by a thousandth of its steps.
func (r *Run) saveCheckpoint() {
	last := r.checkpoints[len(r.checkpoints)-1]
	interval := checkpointSteps + r.world.Steps()/1000
	if r.world.Steps() < last.world.Steps()+interval {
		return
	}

	r.checkpoints = append(r.checkpoints, r.clone())
	for len(r.checkpoints) > maxCheckpoints(r.world.Record().NumOps()) {
		r.dropCheckpoint()
	}
}

// maxCheckpoints returns how many checkpoints a run with that many operations may keep. Rewinding replays from the last
// one, so more are faster. But checkpoints that are far apart share little memory, so a long run gets fewer.
func maxCheckpoints(ops int) int {
	const most, fewest = 192, 48
	const shortRunOps = 36_000 // ten minutes of three busy clients
	return max(fewest, most*shortRunOps/max(shortRunOps, ops))
}

// dropCheckpoint removes the checkpoint that leaves the smallest gap, in simulator steps. It spares the first one, and
// the latest few, because most rewinding happens near the head.
func (r *Run) dropCheckpoint() {
	const spared = 8
	gapWithout := func(i int) int64 { return r.checkpoints[i+1].world.Steps() - r.checkpoints[i-1].world.Steps() }

	victim := 1
	for i := 2; i < len(r.checkpoints)-1-spared; i++ {
		if gapWithout(i) < gapWithout(victim) {
			victim = i
		}
	}
	r.checkpoints = slices.Delete(r.checkpoints, victim, victim+1)
}
