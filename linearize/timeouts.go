package linearize

import "slices"

// maxReplayedWrites limits how far before a response its timeouts are looked for, which takes quadratic time.
const maxReplayedWrites = 1000

// seenTimeouts returns operations with an unknown outcome that explain the responses of the listed operations, and
// are not listed themselves. It includes those that the verdict has blamed. All are history indices.
func (c *modelMinimizer[S, I, O]) seenTimeouts(listed, blamed []int) []int {
	isTimeout := func(i int) bool { return c.history[i].Outcome == Unknown }
	if !slices.ContainsFunc(c.partition, isTimeout) {
		return nil
	}

	c.stepsLeft = maxCoreSteps
	var seen []int
	for _, i := range listed {
		if isTimeout(i) {
			continue
		}
		seen = append(seen, c.neededTimeouts(c.writesBefore(i), i)...)
		for _, k := range blamed {
			if c.history[k].Call <= c.history[i].Return {
				seen = append(seen, k)
			}
		}
	}

	slices.Sort(seen)
	return slices.DeleteFunc(slices.Compact(seen), func(i int) bool {
		return !isTimeout(i) || slices.Contains(listed, i)
	})
}

// writesBefore returns a sequence of writes after which operation i has its response, or nil if it finds none. If
// possible, the sequence fits all earlier responses too.
func (c *modelMinimizer[S, I, O]) writesBefore(i int) []int {
	end := c.history[i].Return
	for _, responses := range [][]int{c.responsesUntil(end), {i}} {
		mc := c.relaxedChecker(end, responses)
		v := c.run(mc)
		if v.Result != Linearizable {
			continue
		}

		var writes []int
		for _, k := range v.Order {
			if mc.historyIndices[k] == i {
				return writes
			}
			if !mc.isReadOnly(&mc.history[k]) {
				writes = append(writes, mc.historyIndices[k])
			}
		}
	}
	return nil
}

// neededTimeouts returns the writes with an unknown outcome without which the sequence would not lead to the response
// of operation i. It returns nil if they are too many to explain anything, as for the last read of a large set.
func (c *modelMinimizer[S, I, O]) neededTimeouts(writes []int, i int) (needed []int) {
	apply := func(state S, ops []int) S {
		for _, k := range ops {
			if next, ok := c.step(state, k); ok {
				state = next
			}
		}
		return state
	}

	op := &c.history[i]
	state := c.InitialState(op.Input)
	for n, k := range writes {
		if c.history[k].Outcome == Unknown && n >= len(writes)-maxReplayedWrites {
			if _, fits := c.Step(apply(state, writes[n+1:]), op.Input, &op.Output); fits {
				continue
			}
			needed = append(needed, k)
		}
		if len(needed) > maxCoreSize {
			return nil
		}
		state = apply(state, writes[n:n+1])
	}
	return needed
}
