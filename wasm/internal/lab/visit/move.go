package visit

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// maxMoves limits the moves that a visitor adds.
const maxMoves = 1000

// Joins reports whether a move that is made now would belong to the current step of the story, because at most a tick
// has been played since that step's last line. No move joins the start of the cluster.
func (r *Run) Joins() bool { return len(r.played) > 1 && r.world.Now() <= r.currentStep().last+tick }

// Move adds m to the script just after the position, and removes any later moves. It returns the time to seek to in
// order to see the move: for a typed command, that is when it has sent its request.
func (r *Run) Move(m protocol.Move) (unit.Time, error) {
	at := r.moveTime()
	switch {
	case at >= r.Limit():
		return 0, errors.New("this run has ended: undo an action or start over")
	case len(r.steps) > maxMoves && r.HasMoves() && !r.isCrowded:
		return 0, fmt.Errorf("this run already has %d actions: undo one or start over", maxMoves)
	case len(m.Text) > scenario.MaxInputBytes:
		return 0, fmt.Errorf("the command is too long: the limit is %d KiB", scenario.MaxInputBytes>>10)
	}

	s := r.Script().until(r.world.Now())
	var err error
	switch m.Kind {
	case protocol.MoveTraffic:
		s = r.withTraffic(s, at)
	case protocol.MoveAction:
		s, err = r.withAction(s, at, m.Text)
	default:
		s, err = r.withInput(s, at, m)
	}
	if err != nil {
		return 0, err
	}

	if m.Kind == protocol.MoveType {
		at = roundUp(at, tick)
	}
	return at, r.SetScript(s)
}

// withInput returns s with a move that the simulator doesn't execute, such as a typed command.
func (r *Run) withInput(s Script, at unit.Time, m protocol.Move) (Script, error) {
	if m.Kind == protocol.MoveType && r.Terminal(m.Client).Prompt != shell.CommandPrompt {
		m.Kind = protocol.MoveInput // it continues a command
	}

	l, ok := scenario.InputAt(at, scenario.Input{Kind: string(m.Kind), Client: m.Client, Text: m.Text})
	switch {
	case !ok:
		return s, fmt.Errorf("%.40q is not an action", l.String())
	case m.Kind != protocol.MoveWait && !slices.Contains(r.actors, m.Client):
		return s, fmt.Errorf("the client %.40q has no shell", m.Client)
	}
	return s.with(l), nil
}

// withAction returns s with the action in text as a move.
func (r *Run) withAction(s Script, at unit.Time, text string) (Script, error) {
	l, err := r.scenario.ParseActionAt(at, text)
	if err != nil {
		return s, err
	}
	if general := r.generalize(l.Action); general != nil {
		l = r.scenario.ActionAt(at, general)
	}
	return r.keepAdditions(s, l).with(l.WithComment(scenario.MoveComment)), nil
}

// keepAdditions prepares s for the action l. If l names a member that a shell has added, it copies that shell's request
// into s, as a move. For example, "crash S6" may follow a typed "member add". A script omits what the shells send, so
// without the copy it would name an unknown member, and be invalid.
func (r *Run) keepAdditions(s Script, l scenario.Statement) Script {
	isNamed := func(member action.Target) bool { return slices.Contains(action.Targets(l.Action), member) }
	for _, sent := range r.sent.requests {
		if sent.At < l.At && slices.ContainsFunc(addedMembers(sent), isNamed) {
			s = s.with(sent.WithComment(scenario.MoveComment))
		}
	}
	return s
}

// moveTime returns the time for a new move, which is after the position and before the next event. To keep the scenario
// readable, it is the next multiple of 10 ms, or of a tick if the move joins the current step. If that is too late, it
// is the next multiple of a tenth of that, and so on.
//
// The instant of the next event is too late: a move that drops one message would also deliver the others.
func (r *Run) moveTime() unit.Time {
	now := r.world.Now()
	next, hasNext := r.world.NextStepTime()
	step := 10 * unit.Millisecond
	if r.Joins() {
		step = tick
	}
	for step > 1 && hasNext && roundUp(now, step) >= next {
		step /= 10
	}
	return roundUp(now, step)
}

// generalize rewrites an action so that it names a role instead of a member. It has the same effect now, but also does
// what the visitor has meant in a run with another seed. "crash S2" becomes "crash leader" if S2 leads, and "restart
// S2" becomes "restart" if only S2 is down. It returns nil if the action should stay as it is.
func (r *Run) generalize(a action.Action) action.Action {
	if isTask := len(r.scenario.Goals()) > 0; isTask {
		return nil // a task lists the actions that it allows
	}

	w := r.world
	leader := action.Target(w.Leader())
	switch a := a.(type) {
	case action.Crash, action.Kill, action.Pause, action.Partition:
		if slices.Equal(action.Targets(a), []action.Target{leader}) {
			return action.Retarget(a, func(action.Target) action.Target { return action.Leader })
		}
	case action.Restart:
		down := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return w.Replica(id) != nil })
		if len(down) == 1 && a.Member == action.Target(down[0]) && !w.Member(down[0]).Removed {
			return action.Restart{}
		}
	}
	return nil
}

// withTraffic returns s with moves that toggle the traffic at a time: they pause all workloads if any is running, and
// otherwise resume them. If the run has no workloads, it first gets two, which are paused from the time 0.
func (r *Run) withTraffic(s Script, at unit.Time) Script {
	pause := func(name string) action.Action { return action.PauseClient{Client: name, For: unit.MaxDuration} }
	var names []string
	for i, c := range r.clients {
		if r.world.Inspector().Client(i).Workload != "" {
			names = append(names, c.Name)
		}
	}
	if names == nil {
		// They come last, because a client's random choices depend on its index.
		names = []string{"Cy", "Di"}
		s.clients = append(s.clients, shellClients("Cy Di cas-counter n think 200ms..600ms"))
		for _, name := range names {
			s = s.with(r.scenario.ActionAt(0, pause(name)))
		}
	}

	var lines []scenario.Statement
	for _, name := range names {
		var toggle action.Action = action.ResumeClient{Client: name}
		if r.HasTraffic() {
			toggle = pause(name)
		}
		lines = append(lines, r.scenario.ActionAt(at, toggle).WithComment(scenario.TrafficComment))
	}
	return s.with(lines...)
}

// WithoutLastMove returns the script without its last move and the other moves of that step. It also returns the time
// to seek to: just before those moves, or the position if that is earlier. The run must have moves.
func (r *Run) WithoutLastMove() (Script, unit.Time) {
	first := r.script.lastMove()
	next := sort.Search(len(r.steps), func(i int) bool { return r.steps[i].at > first })
	if step := r.steps[next-1]; first <= step.last { // the moves of one step are undone together
		first = step.at
	}

	s := r.Script().until(first - 1)
	// A workload or a task needs the scenario's length. Otherwise, that only says how far the visitor had played.
	if !r.hasWorkloads && len(r.scenario.Goals()) == 0 {
		s.draft.Length = min(s.draft.Length, max(1, first-1))
	}
	return s, min(r.world.Now(), max(0, first-1))
}

// Offers returns the moves that a visitor is likely to want next: to heal the network, to restart the members that are
// down, and to wait for the next deadline, in whole seconds.
func (r *Run) Offers() (list []protocol.Offer) {
	w := r.world
	offer := func(label, text string) {
		list = append(list, protocol.Offer{Label: label, Move: protocol.Move{Kind: protocol.MoveAction, Text: text}})
	}
	if len(display.BlockedLinks(w)) > 0 {
		offer("Reconnect all", "heal")
	}

	down := slices.DeleteFunc(w.MemberIDs(), func(id raft.ID) bool { return w.Replica(id) != nil || w.Member(id).Dead })
	if len(down) == 1 {
		offer("Restart "+raft.Name(down[0]), "restart "+raft.Name(down[0]))
	} else if len(down) > 1 {
		offer("Restart all", "restart")
	}

	if at, event := r.nextDeadline(); event != "" && !r.IsLive {
		wait := roundUp(at-w.Now()-1, unit.Second)
		move := protocol.Move{Kind: protocol.MoveWait, Text: wait.String()}
		label := english.Capitalize(describeWait(wait)) + ": " + event
		list = append(list, protocol.Offer{Label: label, Move: move})
	}
	return list
}

// nextDeadline returns the time of the next thing that happens if the visitor only waits, and a phrase for it, such as
// "Ann’s lease expires". That may be the end of a sleep, a client's timeout, a lease's expiry, or the arrival of a slow
// message. The phrase is "" if there is none.
//
// Playback does not skip to that time by itself, because a lease would then expire before it can be used.
func (r *Run) nextDeadline() (first unit.Time, event string) {
	w := r.world
	if w.Now() < r.shells.LastActive() {
		return 0, "" // the visitor has rewound, and the shells' timers are those of a later time
	}
	consider := func(at unit.Time, client, text string) {
		isAhead := at > w.Now() && at < unit.MaxDuration
		if isAhead && (event == "" || at < first) {
			first = at
			event = raftplay.DisplayName(client) + text
		}
	}

	for _, t := range r.shells.Timers() {
		if isSleep(t) {
			consider(t.At, t.Client, " continues")
		} else if !renewsLease(t) {
			consider(t.At, t.Client, " times out")
		}
	}

	for i, c := range r.clients {
		op, isPending := r.pendingOp(i)
		if _, isRenewal := op.Request.(kv.LeaseKeepAliveRequest); isPending && !isRenewal {
			consider(op.Called+c.Timeout, c.Name, " times out")
		}
	}

	owners := r.recorder.Leases()
	isKeptAlive := r.leasesKeptAlive()
	for _, id := range slices.Sorted(maps.Keys(owners)) {
		if !isKeptAlive[id] && w.Inspector().HasWorkingLeader() {
			consider(w.Now()+unit.Time(w.Inspector().LeaseRemaining(id)), owners[id], "’s lease expires")
		}
	}

	for _, m := range w.Inspector().InFlight() {
		if isSlow := m.Arrives > w.Now()+unit.Second/2; isSlow {
			consider(m.Arrives, "", "a message arrives")
		}
	}
	return first, event
}

// leasesKeptAlive is true for each lease that won't expire, because a client renews it and can reach the leader. Such a
// client either sleeps until its next renewal, or waits for the response to one.
func (r *Run) leasesKeptAlive() map[kv.LeaseID]bool {
	isKeptAlive := map[kv.LeaseID]bool{}
	for _, t := range r.shells.Timers() {
		if renewsLease(t) && r.reachesLeader(t.Client) {
			isKeptAlive[t.Renewed] = true
		}
	}
	for i, c := range r.clients {
		op, isPending := r.pendingOp(i)
		renewal, isRenewal := op.Request.(kv.LeaseKeepAliveRequest)
		if isPending && isRenewal && r.reachesLeader(ownerOf(c.Name)) {
			isKeptAlive[renewal.ID] = true
		}
	}
	return isKeptAlive
}

// pendingOp returns the operation whose response client i is waiting for. ok is false if there is none, if the client
// is paused, or if the story does not follow it.
func (r *Run) pendingOp(i int) (op record.Op, ok bool) {
	name := r.clients[i].Name
	op, hasOp := r.world.Inspector().LastOp(i)
	return op, hasOp && !op.Ended && r.follows(name) && !simshell.IsPaused(r.world, name)
}

// reachesLeader reports whether there is a leader, and no partition blocks messages to it from the client's endpoint.
func (r *Run) reachesLeader(client string) bool {
	leader := r.world.Leader()
	return leader != 0 && !r.world.Inspector().IsBlocked(r.Endpoint(client), leader)
}
