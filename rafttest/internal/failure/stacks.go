// Package failure diagnoses failures of the code under test that are not specific to Raft: panics, deadlocks, busy
// loops and data races.
//
// It works from the stack traces that the Go runtime prints. For a deadlock, package locks supplies the wait-for
// graph, and the stack of each holder shows what it waits for.
package failure

import "github.com/castaway-kv/castaway/internal/stacks"

// goroutine is a stacks.Goroutine with frames that know which code is under test.
type goroutine struct {
	ID, Bubble int
	State      string
	Frames     []stackFrame
	Creator    stackFrame
}

// stackFrame is a call on the stack of a goroutine.
type stackFrame stacks.Frame

func (f stackFrame) funcName() string { return stacks.Frame(f).FuncName() }
func (f stackFrame) String() string   { return stacks.Frame(f).String() }

// parseStacks parses all goroutine stacks in text, and skips everything else.
func parseStacks(text []byte) (all []goroutine) {
	for _, g := range stacks.Parse(text) {
		x := goroutine{ID: g.ID, Bubble: g.Bubble, State: g.State, Creator: stackFrame(g.Creator)}
		for _, f := range g.Frames {
			x.Frames = append(x.Frames, stackFrame(f))
		}
		all = append(all, x)
	}
	return all
}
