package refute

import (
	"math"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Evaluation is a use of the student's expression, with another result than the paper's rule has.
type Evaluation struct {
	Arguments rule.Arguments
	Member    raft.ID
	// Step is the number of simulator steps up to and including the evaluation.
	Step int64
}

// Culprit returns the evaluation that seals the violation: if the paper's rule takes over before it, the run passes.
// That can always save a stopped cluster, so there it is the first after the faults have ended, or else the very first.
func (v *Verdict) Culprit() Evaluation {
	all, _ := v.replay(math.MaxInt)
	if v.Outcome.Property != property.Liveness {
		// The run passes with none of them and fails with all, so bisection ends at one that makes the difference.
		return all[sort.Search(len(all)-1, func(i int) bool {
			_, violated := v.replay(i + 1)
			return violated
		})]
	}

	c := v.Counterexample
	var lastFault int64
	for _, s := range c.Config.Schedule {
		if _, ok := s.Action.(action.Settle); ok {
			lastFault = c.Replay(func(w *raftsim.World) { w.RunUntil(s.At) }).Steps()
		}
	}
	return all[max(0, slices.IndexFunc(all, func(e Evaluation) bool { return e.Step > lastFault }))]
}

// replay runs the counterexample with the student's expression for the first limit evaluations on which it differs,
// and with the paper's rule afterwards. It returns those evaluations, and whether a property is violated.
func (v *Verdict) replay(limit int) (used []Evaluation, violated bool) {
	config := v.Counterexample.WithBugApplied().Config
	paper := v.Rule.Paper()
	v.Rule.Install(&config.Rules.Raft, func(a rule.Arguments) int64 {
		if len(used) == limit || v.Func(a) == paper(a) {
			return paper(a)
		}
		used = append(used, Evaluation{Arguments: a})
		return v.Func(a)
	})

	w, _ := raftsim.New(config) // the counterexample is valid
	for w.HasStepBy(v.Counterexample.Length) {
		first := len(used)
		w.Step()
		for i := first; i < len(used); i++ {
			used[i].Member = w.Inspector().LastStepped()
			used[i].Step = w.Steps()
		}
	}
	return used, w.Violation() != nil
}

// topics are what the figure of a counterexample shows.
var topics = []raftplay.Topic{
	raftplay.Leaders, raftplay.Logs, raftplay.Commits, raftplay.Elections, raftplay.Terms,
	raftplay.LastEntry, raftplay.PreviousEntry, raftplay.NoOps, raftplay.Indexes,
}

// Narrate runs c, and returns a turn with a single beat for each of its moves. The simulator step with the number
// culprit, unless that is 0, gets a turn of its own, whose index is returned too.
func Narrate(c *fuzz.Case, culprit int64) (turns []raftplay.Turn, culpritTurn int) {
	w, _ := raftsim.New(c.WithBugApplied().Config) // a counterexample is valid
	r := raftplay.NewRecorder(w, raftplay.Options{Topics: topics, DoubtsRules: true})
	endTurn := func() {
		if t := r.EndTurn(); len(t.Narration) > 0 {
			turns = append(turns, raftplay.Turn{Beats: []raftplay.Beat{t.Still()}, Narration: t.Narration})
		}
	}

	for _, end := range append(moveTimes(c.Config.Schedule), c.Length+1) {
		for w.HasStepBy(end - 1) {
			if w.Steps()+1 != culprit {
				r.Step()
				continue
			}
			endTurn()
			culpritTurn = len(turns)
			turns = append(turns, r.StepAlone())
		}
		endTurn()
	}
	return turns, culpritTurn
}

// moveTimes returns when the moves of a schedule begin, except for the first. A move is an action, with the changes
// of the network before it, and with its repetitions.
func moveTimes(schedule []action.Scheduled) (times []unit.Time) {
	current := ""
	for _, s := range schedule {
		next := s.Action.String()
		switch s.Action.(type) {
		case action.Heal, action.Partition, action.MultiPartition:
			next = ""
		case action.Disconnect, action.MessageFault:
			continue
		}
		if current != "" && next != current {
			times = append(times, s.At)
		}
		current = next
	}
	return times
}
