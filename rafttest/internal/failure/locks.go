package failure

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// lockRef identifies a mutex by its name in the source: "rf.mu" in a method of Raft has the type Raft and the field
// mu. Either is empty if unknown.
type lockRef struct {
	typ, field string
	// frame and line say where the lock was acquired: an index into the stack, and a source line.
	frame, line int
	// conditional is set if the lock is acquired or released in a branch that may not have run.
	conditional bool
}

// mayAlias reports whether l and m can be the same lock. An unknown type or field, as with a wrapper such as
// rf.lock(), matches any.
func (l lockRef) mayAlias(m lockRef) bool {
	return (l.typ == m.typ || l.typ == "" || m.typ == "") && (l.field == m.field || l.field == "" || m.field == "")
}

// lockDelta returns 1 if a method with this name takes a lock, -1 if it releases one, and otherwise 0.
func lockDelta(method string) int {
	switch strings.ToLower(method) {
	case "lock", "rlock":
		return 1
	case "unlock", "runlock":
		return -1
	default:
		return 0
	}
}

// heldLocks returns the locks that a goroutine holds, as far as the source shows. It follows the calls on the stack
// from the outermost one: a function can release what its caller has taken.
func (s *sourceCache) heldLocks(g *goroutine) []lockRef {
	var held []lockRef
	for i, f := range slices.Backward(g.Frames) {
		if f.isUserCode() {
			held = s.locksHeldAt(s.enclosingFunc(f), f.Line, i, held)
		}
	}
	return held
}

// locksHeldAt returns the locks held when f reaches line, given those held on entry. frame is f's index in the stack.
func (s *sourceCache) locksHeldAt(f funcSource, line, frame int, held []lockRef) []lockRef {
	s.visitLockCalls(f, line, func(l lockRef, delta int) {
		if l.line == line {
			return // this call is still in progress
		}
		if delta < 0 && l.conditional {
			for i := range held {
				held[i].conditional = held[i].conditional || held[i].mayAlias(l)
			}
			return
		}
		held = slices.DeleteFunc(held, l.mayAlias)
		if delta > 0 {
			l.frame = frame
			held = append(held, l)
		}
	})
	return held
}

// wantedLock returns the lock that is being acquired on the source line of stack frame f.
func (s *sourceCache) wantedLock(f stackFrame) (wanted lockRef) {
	s.visitLockCalls(s.enclosingFunc(f), f.Line, func(l lockRef, delta int) {
		if l.line == f.Line && delta > 0 {
			wanted = l
		}
	})
	return wanted
}

// visitLockCalls calls fn for each Lock (delta +1) and Unlock (delta -1) on the path from the start of f through the
// given line.
func (s *sourceCache) visitLockCalls(f funcSource, line int, fn func(l lockRef, delta int)) {
	if f.body == nil {
		return
	}
	ast.PreorderStack(f.body, nil, func(n ast.Node, stack []ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit, *ast.GoStmt, *ast.DeferStmt:
			return false
		case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
			// Skip branches that can't have run on the way to the target line: those that exit early, and the
			// alternatives to the branch that contains that line.
			return len(stack) == 0 || s.containsLine(n, line) ||
				!s.exitsEarly(n, stack, line) && !s.containsLine(stack[len(stack)-1], line)
		case *ast.CallExpr:
			if sel, ok := n.Fun.(*ast.SelectorExpr); ok && lockDelta(sel.Sel.Name) != 0 && s.line(n.Pos()) <= line {
				l := f.resolveLock(sel.X)
				l.line = s.line(n.Pos())
				l.conditional = slices.ContainsFunc(stack, func(n ast.Node) bool {
					return isBranch(n) && !s.containsLine(n, line)
				})
				fn(l, lockDelta(sel.Sel.Name))
			}
		}
		return true
	})
}

// resolveLock returns the lock to which an expression such as rf.mu refers.
func (f funcSource) resolveLock(x ast.Expr) lockRef {
	parts := strings.Split(types.ExprString(x), ".")
	l := lockRef{field: parts[len(parts)-1]}
	if parts[0] == f.receiver && len(parts) <= 2 {
		l.typ = f.typ
		l.field = strings.Join(parts[1:], "")
	}
	return l
}

// exitsEarly reports whether block ends with a return, a panic, or a break or continue in a loop that contains line.
// stack holds block's ancestors in the syntax tree.
func (s *sourceCache) exitsEarly(block ast.Node, stack []ast.Node, line int) bool {
	var list []ast.Stmt
	switch b := block.(type) {
	case *ast.BlockStmt:
		list = b.List
	case *ast.CaseClause:
		list = b.Body
	case *ast.CommClause:
		list = b.Body
	}
	if len(list) == 0 {
		return false
	}
	switch last := list[len(list)-1].(type) {
	case *ast.ReturnStmt:
		return true
	case *ast.BranchStmt:
		return slices.ContainsFunc(stack, func(n ast.Node) bool { return isLoop(n) && s.containsLine(n, line) })
	case *ast.ExprStmt:
		call, ok := last.X.(*ast.CallExpr)
		return ok && types.ExprString(call.Fun) == "panic"
	default:
		return false
	}
}

// isBranch reports whether n is an if statement, or a case of a switch or select.
func isBranch(n ast.Node) bool {
	switch n.(type) {
	case *ast.IfStmt, *ast.CaseClause, *ast.CommClause:
		return true
	default:
		return false
	}
}

// isLoop reports whether n is a for or range statement.
func isLoop(n ast.Node) bool {
	switch n.(type) {
	case *ast.ForStmt, *ast.RangeStmt:
		return true
	default:
		return false
	}
}
