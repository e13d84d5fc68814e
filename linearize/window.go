package linearize

import "slices"

const (
	// minWindowSize and maxWindowSize bound the responses in a window. Each round has four times as many as the last.
	minWindowSize, maxWindowSize = 4, 64
	// windowStepsPerOp limits the check of a window. One that takes more is skipped.
	windowStepsPerOp = 64
)

// checkWindows looks for a violation among neighboring operations of segments whose search has not ended, and stores
// it in v. It has as many steps as the search had. See "Windows" in the package documentation.
func (mc *modelChecker[S, I, O]) checkWindows(v *Verdict, segments []*segment[S]) {
	if mc.budget.Poll != nil && !mc.budget.Poll(mc.budget.Steps) {
		return
	}
	mc.budget.Limit += mc.budget.Steps
	mc.budget.Exhausted = false
	defer func() { v.Steps = mc.budget.Steps }()

	for size := minWindowSize; size <= maxWindowSize; size *= 4 {
		for _, seg := range segments {
			if mc.slideWindow(v, seg, size) {
				return
			}
		}
	}
}

// slideWindow checks overlapping windows of size responses in seg, and reports whether it has found a violation.
func (mc *modelChecker[S, I, O]) slideWindow(v *Verdict, seg *segment[S], size int) bool {
	// The search has ordered everything before seg.reached, apart from the operations that were in flight there.
	first := seg.reached - 2*maxWindowSize

	// inFlight holds the operations before the current one that had not returned when it was called.
	var inFlight []int
	for k, i := range seg.ops {
		if k >= first && k%(size/4) == 0 && mc.history[i].Outcome == Completed {
			inFlight = slices.DeleteFunc(inFlight, func(j int) bool { return mc.returnTime(j) < mc.history[i].Call })
			if mc.checkWindow(v, inFlight, seg.ops[k:], size) {
				return true
			}
		}
		if mc.budget.Exhausted {
			return false
		}
		inFlight = append(inFlight, i)
	}
	return false
}

// checkWindow checks the first size responses in later from any state, and reports whether they prove a violation. The
// operations in inFlight, and others that overlap the window, may take effect in it or not.
func (mc *modelChecker[S, I, O]) checkWindow(v *Verdict, inFlight, later []int, size int) bool {
	var window []Event[I, O]
	var indices []int
	add := func(i int, outcome Outcome) {
		mc.budget.Spend()
		window = append(window, mc.history[i])
		window[len(window)-1].Outcome = outcome
		indices = append(indices, i)
	}

	for _, i := range inFlight {
		add(i, Unknown)
	}
	end := mc.history[later[0]].Return
	for _, i := range later {
		if op := &mc.history[i]; size > 0 && op.Outcome == Completed {
			add(i, Completed)
			end = max(end, op.Return)
			size--
		} else if size > 0 || op.Call <= end {
			add(i, Unknown)
		} else {
			break
		}
	}

	// The check has no Poll of its own, because it is short. Its steps are charged afterwards.
	opts := Options{Steps: windowStepsPerOp * int64(len(window)), ClientName: mc.clientName}
	local := newModelChecker(*mc.FromAnyState, window, opts)
	local.historyIndices = indices
	var found Verdict
	local.run(&found)
	for range found.Steps {
		mc.budget.Spend()
	}
	if found.Result != Violation {
		return false
	}

	v.Result, v.Rule, v.Reason, v.Algorithm = Violation, found.Rule, found.Reason, found.Algorithm
	v.Rationale = "the whole history has too many orders, but a few operations fit none, whatever came before them"
	for _, k := range slices.Concat(found.Conflict, FindModelCore(*mc.FromAnyState, window, found, opts).Operations) {
		if !slices.Contains(v.Conflict, indices[k]) {
			v.Conflict = append(v.Conflict, indices[k])
		}
	}
	return true
}
