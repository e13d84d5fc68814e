package failure

import (
	"cmp"
	"go/ast"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// BusyLoop searches stackDump for a loop that stalls virtual time by never blocking. It returns nil if no running
// goroutine is in a loop. Correct programs run loops too, so call it only after a long time without progress.
func BusyLoop(stackDump []byte) *trace.Finding {
	src := newSourceCache()
	var loops []stackFrame
	for _, g := range inNewestBubble(parseStacks(stackDump)) {
		if g.State == "running" || g.State == "runnable" {
			if f, ok := src.enclosingLoop(&g); ok {
				loops = append(loops, f)
			}
		}
	}
	if len(loops) == 0 {
		return nil
	}
	f := slices.MinFunc(loops, func(a, b stackFrame) int { return cmp.Compare(a.String(), b.String()) })
	return &trace.Finding{
		Property:    "Liveness",
		Summary:     f.displayName() + " runs without ever waiting, so virtual time stalls.",
		Mistake:     "a loop never waits",
		Rule:        "A loop that waits for a change sleeps a little each time, or uses a channel or a sync.Cond.",
		Consequence: "In real time, it takes a whole CPU from the other members. They then miss heartbeats.",
		Locations:   []string{f.String()},
	}
}

// enclosingLoop returns the location of the innermost for loop that g is in, and whether there is one. It ignores
// range and counting loops, which terminate.
func (s *sourceCache) enclosingLoop(g *goroutine) (f stackFrame, ok bool) {
	for _, f := range g.Frames {
		if !f.isUserCode() {
			continue
		}
		body := s.enclosingFunc(f).body
		if body == nil {
			return f, true // there is no source
		}
		line := 0
		ast.Inspect(body, func(n ast.Node) bool {
			if n, ok := n.(*ast.ForStmt); ok && n.Post == nil && s.containsLine(n, f.Line) {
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

// BlockedOnIO searches stackDump for I/O or a system call that stalls virtual time, perhaps only briefly. It returns
// nil if there is none, or if any goroutine is running.
func BlockedOnIO(stackDump []byte) *trace.Finding {
	var found *trace.Finding
	for _, g := range inNewestBubble(parseStacks(stackDump)) {
		switch g.State {
		case "running", "runnable":
			return nil
		case "IO wait", "syscall":
			f := g.Creator
			if i := g.firstUserFrame(); i >= 0 {
				f = g.Frames[i]
			}
			found = &trace.Finding{
				Property:    "Liveness",
				Summary:     f.displayName() + " waits for a network, a file or another process.",
				Mistake:     "not everything happens within the process",
				Consequence: "Virtual time passes only while all goroutines wait for each other.",
				Locations:   []string{f.String()},
			}
		}
	}
	return found
}
