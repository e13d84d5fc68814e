package failure

import (
	"go/ast"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
)

// findLeak searches the package of waiterFrame for a function that returns without unlocking wantedLock. It returns
// the location of that return, and whether it found one.
func (s *sourceCache) findLeak(wantedLock lockRef, waiterFrame stackFrame) (f stackFrame, ok bool) {
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(waiterFrame.File), "*.go"))
	for _, name := range files {
		file := s.file(name)
		if file == nil {
			continue
		}
		for _, d := range file.Decls {
			d, ok := d.(*ast.FuncDecl)
			if !ok || d.Body == nil || strings.Contains(strings.ToLower(d.Name.Name), "lock") {
				continue
			}
			fn := newFuncSource(d)
			if line := s.leakingReturn(fn, wantedLock); line > 0 {
				name := "." + d.Name.Name
				if fn.typ != "" {
					name = ".(*" + fn.typ + ")" + name
				}
				return stackFrame{Function: name, File: s.set.Position(d.Pos()).Filename, Line: line}, true
			}
		}
	}
	return f, false
}

// leakingReturn returns the first line at which f returns while still holding wantedLock, or 0 if there is none.
func (s *sourceCache) leakingReturn(f funcSource, wantedLock lockRef) int {
	ends := []int{s.line(f.body.Rbrace)}
	released := false // whether a deferred call may release the lock
	ast.Inspect(f.body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit, *ast.GoStmt:
			return false
		case *ast.DeferStmt:
			_, isLiteral := n.Call.Fun.(*ast.FuncLit)
			isUnlock := strings.HasSuffix(strings.ToLower(types.ExprString(n.Call.Fun)), "unlock")
			released = released || isLiteral || isUnlock
		case *ast.ReturnStmt:
			ends = append(ends, s.line(n.Pos()))
		}
		return true
	})
	if released {
		return 0
	}
	if s.exitsEarly(f.body, nil, 0) {
		ends = ends[1:]
	}
	slices.Sort(ends)
	for _, line := range ends {
		first := 0 // negative if f only releases its caller's lock temporarily
		s.visitLockCalls(f, line, func(l lockRef, delta int) {
			if first == 0 && l.mayAlias(wantedLock) {
				first = delta
			}
		})
		if first > 0 && slices.ContainsFunc(s.locksHeldAt(f, line, 0, nil), wantedLock.mayAlias) {
			return line
		}
	}
	return 0
}
