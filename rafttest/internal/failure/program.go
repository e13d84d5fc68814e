package failure

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// The prefixes in stack traces of rafttest's own functions, and of the packages that it shares with other harnesses.
const (
	rafttestPath = "github.com/castaway-kv/castaway/rafttest"
	helperPath   = "github.com/castaway-kv/castaway/internal/"
)

// isUserCode reports whether a frame is in the code under test: not in the standard library, rafttest or labrpc.
func isUserCode(f goruntime.Frame) bool {
	switch {
	case f.IsStandard(), strings.Contains(f.Function, "(*ClientEnd)."), strings.HasPrefix(f.Function, helperPath):
		return false
	case strings.Contains(f.Function, ".(*Clnt).Call"): // the clerks of 2025 call labrpc through this
		return false
	case strings.HasPrefix(f.Function, rafttestPath):
		// rafttest's own tests and sample Rafts count as code under test.
		return strings.HasSuffix(f.File, "_test.go") || strings.HasPrefix(f.Function, rafttestPath+"/internal/rafts/")
	default:
		return true
	}
}

// baseName returns the function's name without the receiver type: "ticker".
func baseName(f goruntime.Frame) string {
	name := f.FuncName()
	return name[strings.LastIndexByte(name, '.')+1:]
}

// userFrame returns g's innermost frame in the code under test, or else the line that started g. It skips lock
// wrappers such as rf.lock() if it can.
func userFrame(g goruntime.Goroutine) goruntime.Frame {
	found := g.Creator
	for _, f := range g.Frames {
		if isUserCode(f) {
			found = f
			if name := strings.ToLower(baseName(f)); name != "lock" && name != "rlock" {
				break
			}
		}
	}
	return found
}
