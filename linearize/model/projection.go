package model

import (
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// projection reduces a history to one aspect of the state, such as one element of a set. If the history is
// linearizable, so is its projection, under the same model.
//
// Timeouts that change different parts of a state multiply its possible values: 20 adds to a set give a million. A
// projection drops most of them, so it can prove a violation where the search gives up.
type projection[Event any] struct {
	// subject names the aspect, such as "the key x". It is not needed if the adapter has formatMismatch.
	subject string
	// apply reduces a copy of an operation to the aspect. It returns false if the operation is irrelevant to it.
	apply func(*Event) bool
}

// opsPerStep is the charge for projecting, without which a history with many elements would take quadratic time.
const opsPerStep = 16

// checkProjections looks for a violation in the projections of p's history, and stores it in the undecided verdict v.
// It has as many steps as the search had.
func (p *prepared[S, I, O]) checkProjections(v *linearize.Verdict, opts linearize.Options) {
	opts.Steps = max(opts.Steps, v.Steps)
	for i, x := range p.projections(p.ops) {
		if opts.Steps <= 0 || (opts.Poll != nil && !opts.Poll(v.Steps)) {
			return
		}

		ops, indices := x.project(p.ops)
		found := linearize.CheckModel(p.model, ops, opts)
		v.Steps += found.Steps
		opts.Steps -= found.Steps + int64(len(p.ops)/opsPerStep)
		if found.Result != linearize.Violation {
			continue
		}

		core := linearize.FindModelCore(p.modelForSubset(), ops, found, opts)
		for _, k := range slices.Concat(found.Conflict, core.Operations) {
			if !slices.Contains(v.Conflict, indices[k]) {
				v.Conflict = append(v.Conflict, indices[k])
			}
		}

		blamed := v.Conflict[0]
		client := format.Client(p.ops[blamed].Client, opts.ClientName)
		v.Result = linearize.Violation
		v.Rule = found.Rule
		v.Algorithm = found.Algorithm
		v.Rationale = "the whole history has too many orders to try, but one part of it has no valid order"
		reason := " contradicts what other operations show about " + x.subject
		if p.formatMismatch != nil {
			reason = " can't be right: " + p.formatMismatch(i, &p.ops[blamed])
		}
		v.Reason = format.Operation(blamed, client, p.Describe(blamed)) + reason
		return
	}
}

// addMismatch extends the reason of violation v, which a search has found, if one projection alone refutes the same
// response. A search only lists whole states, and abbreviates large ones.
func (p *prepared[S, I, O]) addMismatch(v *linearize.Verdict, opts linearize.Options) {
	if opts.Steps <= 0 {
		opts.Steps = linearize.DefaultModelSteps(len(p.ops))
	}

	blamed := v.Conflict[0]
	for i, x := range p.projections(p.ops) {
		if opts.Steps <= 0 || (opts.Poll != nil && !opts.Poll(v.Steps)) {
			return
		}

		ops, indices := x.project(p.ops)
		found := linearize.CheckModel(p.model, ops, opts)
		opts.Steps -= found.Steps + int64(len(p.ops)/opsPerStep)
		if found.Result == linearize.Violation && indices[found.Conflict[0]] == blamed {
			v.Reason += "; " + p.formatMismatch(i, &p.ops[blamed])
			return
		}
	}
}

// project returns the projection of history, and the index in history of each of its operations.
func (x *projection[Event]) project(history []Event) (ops []Event, indices []int) {
	var op Event // outside the loop, so that it is allocated once
	for i := range history {
		op = history[i]
		if x.apply(&op) {
			ops = append(ops, op)
			indices = append(indices, i)
		}
	}
	return ops, indices
}
