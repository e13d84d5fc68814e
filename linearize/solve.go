package linearize

// Solution is the result of Model.Solve. Its indices refer to the operations that Solve received.
type Solution struct {
	Result Result
	// Order is the linearization, if there is one.
	Order []int
	// Conflict lists the operations that show a violation. The first must have a response.
	Conflict []int
	// Reason is a sentence about the first operation in Conflict, without its subject: "can't be right: …".
	Reason string
}

// solve checks the partition at opIndices with Model.Solve, if there is one. The result has history indices.
func (mc *modelChecker[S, I, O]) solve(opIndices []int) Solution {
	if mc.Solve == nil {
		return Solution{}
	}
	for range opIndices {
		if !mc.budget.Spend() {
			return Solution{}
		}
	}

	// Leave half of the steps to the other algorithms and partitions.
	limit := mc.budget.Steps + (mc.budget.Limit-mc.budget.Steps)/2
	spend := func() bool { return mc.budget.Steps < limit && mc.budget.Spend() }

	opIndices = mc.sortedByCall(opIndices)
	ops := mc.events(opIndices)
	found := mc.Solve(mc.InitialState(ops[0].Input), ops, spend)

	s := Solution{Result: found.Result, Reason: found.Reason}
	for _, k := range found.Order {
		s.Order = append(s.Order, opIndices[k])
	}
	for _, k := range found.Conflict {
		s.Conflict = appendMissing(s.Conflict, opIndices[k])
	}
	return s
}
