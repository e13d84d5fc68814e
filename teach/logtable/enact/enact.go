// Package enact performs the plans of package logtable on the simulator, and records them as scenarios. So no "can"
// rests on the solver alone. It serves castaway logs and the playground.
//
// This package is not a supported API, and may change in any release.
//
// A scenario uses only ordinary actions. Members are killed and restarted to choose who hears a leader, so there are no
// partitions. The timers are the usual ones, but a follower is never up for long enough that its timer fires.
package enact

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/logtable"
)

// ErrBug is wrapped by every error of this package, because a plan of the solver must never fail.
var ErrBug = errors.New("this is a bug in Castaway: the simulator has not followed the solver's plan")

// Run is a scenario that leads to a table, and perhaps beyond.
type Run struct {
	Scenario *scenario.Scenario
	// Position is the time at which the members have the table's logs.
	Position unit.Time
}

// History returns a run that ends in the table of s, which must be possible.
func History(s *logtable.Solution) (*Run, error) { return perform(s, nil) }

// Future returns a run that reaches the table of s, and goes on until a member has won and has copied its log to
// everybody. The member must have one of s.Futures.
func Future(s *logtable.Solution, member int) (*Run, error) { return perform(s, s.Futures[member]) }

// perform plays the history of s and then the steps of future, which may be nil, and returns the verified scenario.
func perform(s *logtable.Solution, future []logtable.Step) (*Run, error) {
	d, err := newDirector(&s.Table)
	if err != nil {
		return nil, fmt.Errorf("%w for %v: %w", ErrBug, s.Table, err)
	}

	for _, step := range s.History {
		d.performTerm(step)
	}
	position := d.arrive(s.Leader)
	for _, step := range future {
		d.performTerm(step)
	}

	sc, err := d.verify()
	if err != nil {
		return nil, fmt.Errorf("%w for %v: %w", ErrBug, s.Table, err)
	}
	return &Run{sc, position}, nil
}

// settings lets a leader send one entry at a time, so that a follower can be stopped after any entry. A new leader
// writes no empty entry, as in the paper's figures.
const settings = `castaway 1
# How these logs arise: %v. Each entry writes its own term and index to x. After a restart, a
# member knows of no committed entry until a leader commits one of its own term.
members %d
rules paper stop-and-wait forward
batch 1
network latency 1ms
disk write 10us sync 100us
client Ann Bob manual timeout 5s
at 0s say 'All logs are empty.'
`

// These durations follow from the settings.
const (
	// drainTime is longer than any message needs, so that none from a killed member is left.
	drainTime = 2 * unit.Millisecond
	// pollInterval is shorter than a round trip, so that the director sees each entry arrive.
	pollInterval = 500 * unit.Microsecond
	// maxWait is far more than any term needs.
	maxWait = unit.Second
)

// director chooses actions while it watches a simulation, and writes them down.
type director struct {
	world *raftsim.World
	text  strings.Builder
	// err is the first error. From then on, the director's actions don't matter.
	err error
	// now is the time of the next action. The world has run until just before that.
	now unit.Time

	all, running []int
	// logs are those at the end of the last term.
	logs []logtable.Log
	// checkpoints has the logs that the plan wants at some times, in order.
	checkpoints []checkpoint
}

type checkpoint struct {
	at   unit.Time
	logs []logtable.Log
}

// newDirector starts a simulation of the members of t, with empty logs.
func newDirector(t *logtable.Table) (*director, error) {
	d := &director{logs: make([]logtable.Log, len(t.Logs))}
	for m := range t.Logs {
		d.all = append(d.all, m)
	}
	d.running = d.all
	fmt.Fprintf(&d.text, settings, t, len(t.Logs))

	sc, err := scenario.Parse(d.text.String() + "run 1s\n")
	if err != nil {
		return nil, err
	}
	if d.world, err = raftsim.New(sc.Config()); err != nil {
		return nil, err
	}
	d.wait(unit.Millisecond)
	return d, nil
}

// performTerm runs one term: the election, the leader's writes, and the copies.
func (d *director) performTerm(s logtable.Step) {
	d.elect(s.Leader, s.Term)

	final := s.Logs[s.Leader]
	requested := len(d.logs[s.Leader]) // the length of the leader's log once it has the writes that were sent so far
	d.waitUntil(func() bool {
		// Kill each follower as soon as it has its planned entries, so that it gets no more. One that is to get the
		// leader's whole log can't get too many, and keeps running.
		logs := logsOf(d.world)
		mustStop := func(m int) bool {
			getsWholeLog := s.Logs[m] == final && d.logs[m] != final
			return m != s.Leader && logs[m] == s.Logs[m] && !getsWholeLog
		}
		d.runOnly(lists.Without(d.all, mustStop))

		// Send the next write once the leader has appended the previous one.
		if len(logs[s.Leader]) == requested && requested < len(final) {
			requested++
			d.act("disconnect Ann") // from her previous write, which may never be committed
			d.act("client Ann@%s put x %d.%d", logtable.Name(s.Leader), s.Term, requested)
		}
		return slices.Equal(logs, s.Logs)
	})
	d.wait(pollInterval) // for the last fsync

	d.write(fmt.Sprintf("say %q", s.Describe(d.logs)))
	d.logs = s.Logs
	d.checkpoints = append(d.checkpoints, checkpoint{d.now, s.Logs})
}

// elect makes a member the leader of a term. Restarting all members first ends the previous leader's reign.
func (d *director) elect(leader, term int) {
	name := logtable.Name(leader)
	id := raft.ID(leader + 1)
	d.runOnly(nil)
	d.wait(drainTime)

	// Each timeout raises the candidate's term by one. It runs alone until the next timeout gives the wanted term.
	d.runOnly([]int{leader})
	d.wait(unit.Millisecond)
	for range term - 1 - int(d.world.Member(id).Term) {
		d.act("timeout %s", name)
	}
	d.wait(drainTime)

	d.runOnly(d.all)
	d.act("timeout %s", name)
	d.wait(unit.Millisecond)
	d.waitUntil(func() bool { return d.world.Member(id).Role == raft.Leader })
}

// arrive ends the history, and returns the time at which the members have the table's logs. Every member but the
// table's leader, which may be logtable.Nobody, restarts, so that no earlier leader is left.
func (d *director) arrive(leader int) unit.Time {
	d.runOnly(lists.Filter(d.all, func(m int) bool { return m == leader }))
	d.wait(drainTime)
	d.act("disconnect Ann")

	// The members get time to start, but no message of the leader may reach them yet.
	d.waitUntil(func() bool { return len(d.world.Inspector().InFlight()) == 0 })
	d.runOnly(d.all)
	d.wait(pollInterval)
	d.write("mark " + scenario.PositionMark)

	position := d.now
	d.wait(unit.Microsecond)
	d.checkpoints = append(d.checkpoints, checkpoint{d.now, d.logs})
	return position
}

// runOnly kills and restarts members, so that exactly these run. A killed member keeps all its entries.
func (d *director) runOnly(members []int) {
	except := func(list, others []int) string {
		list = lists.Without(list, func(m int) bool { return slices.Contains(others, m) })
		return strings.Join(logtable.Names(list), " ")
	}
	if names := except(d.running, members); names != "" {
		d.act("kill %s", names)
	}
	if names := except(members, d.running); names != "" {
		d.act("restart %s", names)
	}
	d.running = members
}

// act adds an action to the scenario, and to the simulation.
func (d *director) act(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	d.write(text)

	a, err := scenario.ParseAction(text, len(d.all))
	if err == nil {
		err = d.world.Schedule(action.Scheduled{At: d.now, Action: a})
	}
	d.err = cmp.Or(d.err, err)
}

// write adds a statement to the scenario at the present time, without running it.
func (d *director) write(statement string) { fmt.Fprintf(&d.text, "at %v %s\n", d.now, statement) }

// wait advances d.now, and runs the world until just before it, so that an action can still be scheduled at d.now.
func (d *director) wait(duration unit.Time) {
	d.now += duration
	d.world.RunUntil(d.now - 1)
}

// waitUntil advances the simulation until isDone returns true, which it calls every pollInterval. It gives up silently
// after maxWait, and verify then reports the failure.
func (d *director) waitUntil(isDone func() bool) {
	for limit := d.now + maxWait; !isDone() && d.now < limit; {
		d.wait(pollInterval)
	}
}

// verify parses the recorded scenario, runs it in a new world, and returns it. It is an error if an action has failed,
// if the logs at a checkpoint are not the planned ones, or if one of Raft's properties is violated.
func (d *director) verify() (*scenario.Scenario, error) {
	if d.err != nil {
		return nil, d.err
	}
	text := fmt.Sprintf("%srun %v\n", &d.text, d.now)
	isCompleted := func(op linearize.Operation) bool { return op.Outcome == linearize.Completed }
	if history := d.world.History(); len(history) > 0 && !slices.ContainsFunc(history, isCompleted) {
		text += "expect count op-completed 0\n" // the scenario is about the logs, so it can pass without a response
	}
	sc, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}

	fresh, err := raftsim.New(sc.Config())
	if err != nil {
		return nil, err
	}
	for _, want := range d.checkpoints {
		fresh.RunUntil(want.at - 1)
		if logs := logsOf(fresh); !slices.Equal(logs, want.logs) {
			return nil, fmt.Errorf("at %v, the logs are %q, not %q", want.at, logs, want.logs)
		}
	}
	if v := fresh.Violation(); v != nil {
		return nil, v
	}
	return sc, nil
}

func logsOf(w *raftsim.World) (logs []logtable.Log) {
	for _, id := range w.MemberIDs() {
		var log logtable.Log
		for e, ok := w.Inspector().Entry(id, 1); ok; e, ok = w.Inspector().Entry(id, e.Index+1) {
			log = log.With(int(e.Term))
		}
		logs = append(logs, log)
	}
	return logs
}
