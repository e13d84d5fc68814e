package failure

import (
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/stacks"
)

// rafttestPath is the prefix of rafttest's own functions in stack traces.
const rafttestPath = "github.com/castaway-kv/castaway/rafttest"

// isUserCode reports whether a frame is in the code under test: not in the standard library, rafttest or labrpc.
func (f stackFrame) isUserCode() bool {
	switch {
	case stacks.Frame(f).IsStandard(), strings.Contains(f.Function, "(*ClientEnd)."):
		return false
	case strings.HasPrefix(f.Function, rafttestPath):
		return strings.HasSuffix(f.File, "_test.go") || strings.HasPrefix(f.Function, rafttestPath+"/internal/rafts/")
	default:
		return true
	}
}

// baseName returns the function's name without the receiver type: "ticker".
func (f stackFrame) baseName() string {
	name := f.funcName()
	return name[strings.LastIndexByte(name, '.')+1:]
}

// displayName returns the function's name for use in a sentence: "ticker()".
func (f stackFrame) displayName() string { return f.baseName() + "()" }

// receiverAddress returns the address of the method's receiver, or 0 if unknown.
func (f stackFrame) receiverAddress() uint64 {
	if stacks.Frame(f).IsFuncLiteral() || strings.Contains(f.Function, "[") { // other arguments come first
		return 0
	}
	first, _, _ := strings.Cut(f.Args, ", ")
	n, err := strconv.ParseUint(first, 0, 64)
	if err != nil { // such as "0xc000012008?"
		return 0
	}
	return n
}

// firstUserFrame returns the index of g's innermost frame in the code under test, or -1 if there is none. It skips
// lock wrappers such as rf.lock() if it can.
func (g *goroutine) firstUserFrame() int {
	found := -1
	for i, f := range g.Frames {
		switch {
		case !f.isUserCode():
		case lockDelta(f.baseName()) == 0:
			return i
		case found < 0:
			found = i
		}
	}
	return found
}

// inNewestBubble returns the goroutines of the newest synctest bubble, or all goroutines if there is no bubble. Older
// bubbles are left over from earlier runs.
func inNewestBubble(all []goroutine) []goroutine {
	bubble := 0
	for _, g := range all {
		bubble = max(bubble, g.Bubble)
	}
	var in []goroutine
	for _, g := range all {
		if g.Bubble == bubble {
			in = append(in, g)
		}
	}
	return in
}
