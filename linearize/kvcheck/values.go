package kvcheck

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// CheckValues checks a history and ignores revisions and versions. Use it for stores that
// don't have etcd's revisions, or to see whether a violation shows in the values alone. If
// no request spans several keys, each key is checked separately.
func CheckValues(h linearize.History, opts linearize.Options) linearize.Verdict {
	if grantsLeases(h) { // only the model in crosscheck lets leases expire at any time
		v := crosscheck.ForValues(h).Check(opts)
		v.Rationale = "only values are compared, and leases can expire at any time"
		return v
	}
	v := linearize.Verdict{ValuesOnly: true}
	if err := h.ValidateValues(); err != nil {
		v.Err, v.Reason = err, err.Error()
		return v
	}
	p := newReplayPlan(h, &v)
	m, events, indices := valuesModel(p)
	found := linearize.CheckModel(m, events, opts)
	found.Renumber(indices)
	v.Result, v.Algorithm, v.Rule, v.Reason = found.Result, found.Algorithm, found.Rule, found.Reason
	v.Steps, v.Order, v.Conflict = found.Steps, found.Order, found.Conflict
	v.Rationale = "only values are compared"
	if m.Partition != nil {
		v.Rationale += ", key by key"
	}
	return v
}

// grantsLeases reports whether h contains a lease grant that may have taken effect.
func grantsLeases(h linearize.History) bool {
	return slices.ContainsFunc(h, func(op linearize.Operation) bool {
		_, grant := op.Request.(kv.LeaseGrantRequest)
		return grant && op.Outcome != linearize.Refused
	})
}

// valuesModel returns a model of the store that ignores revisions, p's operations as events of that model, and the
// history index of each event.
func valuesModel(p *replayPlan) (linearize.Model[*stateNode, int, struct{}], []linearize.Event[int, struct{}], []int) {
	tree := newStateTree(p.history, spec.Options{ValuesOnly: true})
	events, indices := tree.events(p, false)
	m := tree.model()
	if allSingleKey(p) {
		tree.partitionByKey(&m)
	}
	return m, events, indices
}

// findValuesCore returns operations of h whose responses contradict each other, for a violation v that CheckValues
// found.
func findValuesCore(h linearize.History, v linearize.Verdict, opts linearize.Options) linearize.Contradiction {
	if grantsLeases(h) {
		return linearize.Contradiction{Operations: v.Conflict}
	}
	m, events, indices := valuesModel(newReplayPlan(h, new(linearize.Verdict)))
	event := make(map[int]int, len(indices))
	for k, i := range indices {
		event[i] = k
	}
	in := func(list []int) []int {
		events := make([]int, len(list))
		for k, i := range list {
			events[k] = event[i]
		}
		return events
	}
	v.Order, v.Conflict = in(v.Order), in(v.Conflict)
	c := linearize.FindModelCore(m, events, v, opts)
	for k, i := range c.Operations {
		c.Operations[k] = indices[i]
	}
	return sortedCore(c)
}

// partitionByKey changes m so that each key is checked separately, on its own store.
func (tree *stateTree) partitionByKey(m *linearize.Model[*stateNode, int, struct{}]) {
	m.Partition = func(i int) string { return spec.SingleKey(tree.history[i].Request) }
	roots := map[string]*stateNode{}
	step := m.Step
	m.Step = func(s *stateNode, i int, out *struct{}) (*stateNode, bool) {
		if s == tree.path[0] {
			key := spec.SingleKey(tree.history[i].Request)
			if roots[key] == nil {
				roots[key] = newStateTree(tree.history, spec.Options{ValuesOnly: tree.valuesOnly}).path[0]
			}
			s = roots[key]
		}
		return step(s, i, out)
	}
}

// allSingleKey reports whether each request in p accesses only one key.
func allSingleKey(p *replayPlan) bool {
	for _, list := range [][]int32{p.order, p.unknownWrites} {
		for _, i := range list {
			if spec.SingleKey(p.history[i].Request) == "" {
				return false
			}
		}
	}
	return true
}
