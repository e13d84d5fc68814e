package stall

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

func waitsForMutex(g goruntime.Goroutine) bool { return g.State == goruntime.OnMutex }

// deadlockSamples is how many looks at a program in real time, one per second, must show a deadlock. Stacks don't show
// timers, which may still release a mutex.
const deadlockSamples = 10

// AwaitDeadlock returns when a program in real time has done nothing but wait for a mutex for a while, and says where.
func AwaitDeadlock() string {
	for samples, last := 0, ""; ; samples++ {
		time.Sleep(time.Second)
		all, _ := goruntime.Goroutines() // without stacks, a deadlock ends at the time limit
		if where := at(locations(all, waitsForMutex)); !isDeadlock(all) || where != last {
			samples, last = 0, where
		} else if samples >= deadlockSamples {
			return "nothing releases the mutex" + where
		}
	}
}

// isDeadlock reports whether the program waits for a mutex that none of its goroutines can release. A mutex has no
// owner, so that takes one of two conditions: no goroutine can continue at all, or only the waiting ones are in
// functions that deal with locks, and only the test itself sleeps.
func isDeadlock(process []goruntime.Goroutine) bool {
	var hasWaiter, canContinue, mayHold bool
	for _, g := range process {
		if _, inProgram := ProgramFrame(g); !inProgram || g.Calls("testing.(*T).Run") {
			continue
		}

		caller := g.Frames[slices.IndexFunc(g.Frames, func(f goruntime.Frame) bool { return !f.IsStandard() })]
		switch {
		case !isProgram(caller) && !IsCastaway(caller), g.Calls(etcdClient), mentions(g, timerCall):
			return false // it waits for a response, which may still come, or a timer may act for it
		case waitsForMutex(g):
			hasWaiter = hasWaiter || isProgram(caller)
		default:
			canContinue = canContinue || (g.State != goruntime.OnWaitGroup && g.State != goruntime.OnSend)
			mayHold = mayHold || (g.State == goruntime.OnSleep && !g.IsTest()) || mentions(g, lockCall)
		}
	}
	return hasWaiter && (!canContinue || !mayHold)
}

var lockCall, timerCall = regexp.MustCompile(`(?i)lock|acquire|release|begin`), regexp.MustCompile(`^AfterFunc$`)

// mentions reports whether a function of the program on the stack of g has a matching name in its body, or can't be
// read.
func mentions(g goruntime.Goroutine, name *regexp.Regexp) bool {
	return slices.ContainsFunc(g.Frames, func(f goruntime.Frame) bool {
		if !isProgram(f) {
			return false
		}

		names := namesAround(f)
		return len(names) == 0 || slices.ContainsFunc(names, name.MatchString)
	})
}

// namesAround returns the identifiers in the function of a frame, without the functions on its other lines.
func namesAround(f goruntime.Frame) (names []string) {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, f.File, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}

	line := func(p token.Pos) int { return files.Position(p).Line }
	var innermost ast.Node = file
	for n := range ast.Preorder(file) {
		if body := bodyOf(n); body != nil && line(body.Pos()) < f.Line && f.Line < line(body.End()) {
			innermost = body
		}
	}

	ast.Inspect(innermost, func(n ast.Node) bool {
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
