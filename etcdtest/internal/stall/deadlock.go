package stall

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

func waitsForMutex(g goruntime.Goroutine) bool { return g.State == goruntime.OnMutex }

// deadlockSamples is how many looks at a program in real time, one per second, must show a deadlock. Stacks don't show
// timers, which may still release a mutex.
const deadlockSamples = 10

// AwaitDeadlock reports where a program in real time has done nothing but wait for a mutex for a while, unless ctx
// ends first.
func AwaitDeadlock(ctx context.Context, report func(text string)) {
	for samples, last := 0, ""; ; samples++ {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return
		}

		all, _ := goruntime.Goroutines() // without stacks, a deadlock ends at the time limit
		if where := at(locations(all, waitsForMutex)); !isDeadlock(all) || where != last {
			samples = 0
			last = where
		} else if samples >= deadlockSamples {
			report("nothing releases the mutex" + where)
			return
		}
	}
}

// isDeadlock reports whether the program waits for a mutex, and none of its goroutines can continue. A mutex has no
// owner, so any goroutine that a timer could wake might release it.
func isDeadlock(process []goruntime.Goroutine) (hasWaiter bool) {
	for _, g := range process {
		if _, inProgram := ProgramFrame(g); !inProgram || g.Calls("testing.(*T).Run") {
			continue
		}

		caller := g.Frames[slices.IndexFunc(g.Frames, func(f goruntime.Frame) bool { return !f.IsStandard() })]
		isInLibrary := (!isProgram(caller) && !IsCastaway(caller)) || g.Calls(etcdClient)
		needsOthers := waitsForMutex(g) || g.State == goruntime.OnWaitGroup || g.State == goruntime.OnSend
		if isInLibrary || !needsOthers || slices.ContainsFunc(g.Frames, mayHaveTimer) {
			return false
		}
		hasWaiter = hasWaiter || (waitsForMutex(g) && isProgram(caller))
	}
	return hasWaiter
}

// mayHaveTimer reports whether a function of the program calls AfterFunc, which no stack shows, or can't be read.
func mayHaveTimer(f goruntime.Frame) bool {
	if !isProgram(f) {
		return false
	}

	names := namesAround(f)
	return len(names) == 0 || slices.Contains(names, "AfterFunc")
}

// functionsAround returns the file of a frame, followed by the bodies of the functions that contain its line, the
// innermost last. line returns the line of a position. The list is empty if the file can't be read.
func functionsAround(f goruntime.Frame) (list []ast.Node, line func(token.Pos) int) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, f.File, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil
	}

	line = func(p token.Pos) int { return files.Position(p).Line }
	list = []ast.Node{file}
	for n := range ast.Preorder(file) {
		if body := bodyOf(n); body != nil && line(body.Pos()) < f.Line && f.Line < line(body.End()) {
			list = append(list, body)
		}
	}
	return list, line
}

// deferredBefore returns the lines before a frame at which its function has a defer statement.
func deferredBefore(f goruntime.Frame) (list []goruntime.Frame) {
	functions, line := functionsAround(f)
	if len(functions) == 0 {
		return nil
	}

	ast.Inspect(functions[len(functions)-1], func(n ast.Node) bool {
		if _, isDefer := n.(*ast.DeferStmt); isDefer && line(n.Pos()) < f.Line {
			list = append(list, goruntime.Frame{Function: f.Function, File: f.File, Line: line(n.Pos())})
		}
		return bodyOf(n) == nil
	})
	return list
}

// namesAround returns the identifiers in the function of a frame, without the functions on its other lines.
func namesAround(f goruntime.Frame) (names []string) {
	functions, line := functionsAround(f)
	if len(functions) == 0 {
		return nil
	}

	ast.Inspect(functions[len(functions)-1], func(n ast.Node) bool {
		if name, ok := n.(*ast.Ident); ok {
			names = append(names, name.Name)
		}
		return bodyOf(n) == nil || line(n.Pos()) == f.Line || line(n.End()) == f.Line
	})
	return names
}

// bodyOf returns nil unless n is a function.
func bodyOf(n ast.Node) *ast.BlockStmt {
	switch n := n.(type) {
	case *ast.FuncDecl:
		return n.Body
	case *ast.FuncLit:
		return n.Body
	}
	return nil
}
