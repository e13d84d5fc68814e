package refute

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/raftsim/rule"
	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/internal/teach/raftplay"
	"github.com/castaway-kv/castaway/internal/teach/view"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
)

// Harm says what a client loses in the counterexample, with **bold** text and `code`. It is "" if the search has found
// no such loss.
func (v *Verdict) Harm() string {
	c := v.Counterexample
	return harm(c.Replay(func(w *raftsim.World) { w.RunUntil(c.Length) }))
}

// harm describes a write that a client has seen, as OK or in a read, and that a leader of the newest term lacks.
func harm(w *raftsim.World) string {
	for i := range w.NumOps() {
		op := w.Op(i)
		put, isPut := op.Request.(kv.PutRequest)
		read, _ := op.Response.(kv.RangeResponse)
		response, outcome := raftplay.FormatResult(&op)
		if outcome != view.Succeeded || !isPut && len(read.KVs) == 0 {
			continue
		}

		key := put.Key
		if !isPut {
			key = read.KVs[0].Key
		}
		writesKey := func(e raft.Entry) bool {
			put, _ := state.Put(&e)
			return put.Key == key
		}
		for _, id := range w.MemberIDs() {
			m := w.Member(id)
			isNewest := m.Role == raft.Leader && int(m.Term) == state.HighestTerm(w)
			if isNewest && !slices.ContainsFunc(state.Log(w, id), writesKey) {
				return fmt.Sprintf("`%v` at %s → **%s**. But %s leads term %d, and its log has no %s.",
					op.Request, raft.Name(op.Member), response, raft.Name(id), m.Term, key)
			}
		}
	}
	return ""
}

// Evaluation is a use of the student's expression, with another result than the paper's rule has.
type Evaluation struct {
	Arguments rule.Arguments
	Member    raft.ID
	// Step is the number of simulator steps up to and including the evaluation.
	Step int64
}

// Culprit returns the evaluation that seals the violation: if the paper's rule takes over before it, the run passes.
// If the paper's rule can always save the run, as with a stopped cluster, it is the first after the last fault.
func (v *Verdict) Culprit() Evaluation {
	const maxTried = 100
	all, _ := v.replay(maxTried)
	for n := 1; n <= len(all) && v.Outcome.Property != "Liveness"; n++ {
		if used, violated := v.replay(n); violated {
			return used[n-1]
		}
	}

	c := v.Counterexample
	lastFault := c.Replay(func(w *raftsim.World) { w.RunUntil(c.Config.Schedule[len(c.Config.Schedule)-1].At) }).Steps()
	return all[max(0, slices.IndexFunc(all, func(e Evaluation) bool { return e.Step > lastFault }))]
}

// replay runs the counterexample with the student's expression for the first limit evaluations on which it differs,
// and with the paper's rule afterwards. It returns those evaluations, and whether a property is violated.
func (v *Verdict) replay(limit int) (used []Evaluation, violated bool) {
	config, paper := v.Counterexample.WithBugApplied().Config, v.Rule.Paper()
	v.Rule.Install(&config.Rules.Raft, func(a rule.Arguments) int64 {
		if len(used) == limit || v.Func(a) == paper(a) {
			return paper(a)
		}
		used = append(used, Evaluation{Arguments: a})
		return v.Func(a)
	})

	w, _ := raftsim.New(config) // the counterexample is valid
	for w.HasStepBy(v.Counterexample.Length) {
		w.Step()
		for i := range used {
			if used[i].Step == 0 {
				used[i].Member, used[i].Step = w.LastStepped(), w.Steps()
			}
		}
	}
	return used, w.Violation() != nil
}
