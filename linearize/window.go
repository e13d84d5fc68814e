package linearize

import "slices"

const (
	// minWindowSize and maxWindowSize bound the responses in a window. Each round has four times as many as the last.
	minWindowSize, maxWindowSize = 4, 64
	// windowStepsPerPair limits the check of a window, in which each timeout may be tried after each other one. A
	// window that takes more is skipped.
	windowStepsPerPair = 8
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

	// Of the operations before the current one, inFlight holds those that return after its call, and timeouts those
	// that never return.
	var inFlight, timeouts []int
	for k, i := range seg.ops {
		if mc.history[i].Outcome == Unknown {
			timeouts = append(timeouts, i)
			continue
		}

		if k >= first && k%(size/4) == 0 {
			inFlight = slices.DeleteFunc(inFlight, func(j int) bool { return mc.returnTime(j) < mc.history[i].Call })
			if mc.checkWindow(v, timeouts, inFlight, seg.ops[k:], size) {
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

// checkWindow reports whether the first size responses in later prove a violation, and then stores it in v.
func (mc *modelChecker[S, I, O]) checkWindow(v *Verdict, timeouts, inFlight, later []int, size int) bool {
	// Timeouts make the check expensive, and most windows have an order without them.
	window := mc.newWindow(inFlight, later, size)
	window.resultOnly = true
	if mc.runWindow(window).Result != Violation {
		return false
	}

	window = mc.newWindow(slices.Concat(timeouts, inFlight), later, size)
	found := mc.runWindow(window)
	if found.Result != Violation {
		return false
	}

	v.Result = Violation
	v.Rule = found.Rule
	v.Reason = found.Reason
	v.Algorithm = found.Algorithm
	v.Rationale = "the whole history has too many orders, but a few operations conflict whatever came before them"
	core := FindModelCore(window.Model, window.history, found, Options{Poll: mc.budget.Poll})
	for _, k := range slices.Concat(found.Conflict, core.Operations) {
		v.Conflict = appendMissing(v.Conflict, window.historyIndices[k])
	}
	return true
}

// newWindow returns a checker of the first size responses in later, from any state. The operations in earlier, and
// later ones that overlap the window, may take effect in it or not.
func (mc *modelChecker[S, I, O]) newWindow(earlier, later []int, size int) *modelChecker[S, I, O] {
	window := newModelChecker(*mc.FromAnyState, nil, Options{ClientName: mc.clientName})
	window.SequentialClients = mc.SequentialClients
	add := func(i int, outcome Outcome) {
		mc.budget.Spend()
		op := mc.history[i]
		op.Outcome = outcome
		window.history = append(window.history, op)
		window.historyIndices = append(window.historyIndices, i)
	}

	for _, i := range earlier {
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
	return window
}

// runWindow returns the verdict on a window, which spends the steps of mc up to a lower limit.
func (mc *modelChecker[S, I, O]) runWindow(window *modelChecker[S, I, O]) (v Verdict) {
	n := int64(len(window.history))
	window.budget = mc.budget
	window.budget.Limit = min(mc.budget.Limit, mc.budget.Steps+windowStepsPerPair*n*n)
	window.run(&v)
	mc.budget.Steps = window.budget.Steps

	// A budget that is exhausted although steps are left has been canceled by Poll.
	if window.budget.Exhausted && window.budget.Steps < window.budget.Limit {
		mc.budget.Exhausted = true
	}
	return v
}
