package failure

import (
	"cmp"
	"go/ast"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Spinning explains why virtual time stands still although no goroutine waits for a lock: one of them runs and never waits. Every program
// has running goroutines now and then, so call it only when nothing else has happened for long. It returns nil if none is in a loop.
func Spinning(stacks []byte) *trace.Finding {
	src := newSources()
	var loops []Frame
	for _, g := range newest(Stacks(stacks)) {
		if g.State == "running" || g.State == "runnable" {
			if f, ok := src.loop(&g); ok {
				loops = append(loops, f)
			}
		}
	}
	if len(loops) == 0 {
		return nil
	}
	f := slices.MinFunc(loops, func(a, b Frame) int { return cmp.Compare(a.String(), b.String()) })
	return &trace.Finding{
		Property: "Liveness",
		Sentence: f.call() + " runs without ever waiting, so virtual time stands still.",
		Mistake:  "a loop never waits",
		Rule:     "A loop that waits for a change sleeps a little each time, or uses a channel or a sync.Cond.",
		Why:      "In real time, it takes a whole processor from the other members. They then miss heartbeats.",
		Code:     []string{f.String()},
	}
}

// loop returns the line of the loop that a goroutine is in. That is the innermost one that does not count: the others end by themselves.
func (s *sources) loop(g *Goroutine) (f Frame, ok bool) {
	for _, f := range g.Frames {
		if !f.tested() {
			continue
		}
		body := s.function(f).body
		if body == nil {
			return f, true // there is no source
		}
		line := 0
		ast.Inspect(body, func(n ast.Node) bool {
			if n, ok := n.(*ast.ForStmt); ok && n.Post == nil && s.spans(n, f.Line) {
				line = s.line(n.Pos())
			}
			return true
		})
		if line > 0 {
			f.Line = line
			return f, true
		}
	}
	return f, false
}

// Outside explains why virtual time stands still although no goroutine waits for a lock and none runs: one waits for something outside
// the process. That may end at any time. It returns nil if there is no such goroutine.
func Outside(stacks []byte) *trace.Finding {
	var found *trace.Finding
	for _, g := range newest(Stacks(stacks)) {
		switch g.State {
		case "running", "runnable":
			return nil
		case "IO wait", "syscall":
			f := g.Creator
			if i := g.first(); i >= 0 {
				f = g.Frames[i]
			}
			found = &trace.Finding{
				Property: "Liveness",
				Sentence: f.call() + " waits for a network, a file or another process.",
				Mistake:  "not everything happens within the process",
				Why:      "Virtual time passes only while all goroutines wait for each other.",
				Code:     []string{f.String()},
			}
		}
	}
	return found
}
