package failure

import (
	"os"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/stacks"
)

// rafttestPath is the prefix of rafttest's own functions in stack traces.
const rafttestPath = "github.com/castaway-kv/castaway/rafttest"

// isUserCode reports whether a frame is in the code under test: not in the standard library, rafttest or labrpc.
func isUserCode(f stacks.Frame) bool {
	switch {
	case f.IsStandard(), strings.Contains(f.Function, "(*ClientEnd)."):
		return false
	case strings.HasPrefix(f.Function, rafttestPath):
		return strings.HasSuffix(f.File, "_test.go") || strings.HasPrefix(f.Function, rafttestPath+"/internal/rafts/")
	default:
		return true
	}
}

// baseName returns the function's name without the receiver type: "ticker".
func baseName(f stacks.Frame) string {
	name := f.FuncName()
	return name[strings.LastIndexByte(name, '.')+1:]
}

// displayName returns the function's name for use in a sentence: "ticker()".
func displayName(f stacks.Frame) string { return baseName(f) + "()" }

// sourceText returns the text of the frame's line, or "" if the source is unavailable.
func sourceText(f stacks.Frame) string {
	text, _ := os.ReadFile(f.File)
	if lines := strings.Split(string(text), "\n"); f.Line >= 1 && f.Line <= len(lines) {
		return lines[f.Line-1]
	}
	return ""
}

// userFrame returns g's innermost frame in the code under test, or else the line that started g. It skips lock
// wrappers such as rf.lock() if it can.
func userFrame(g *stacks.Goroutine) stacks.Frame {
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

// inNewestBubble returns the goroutines of the newest synctest bubble, or all goroutines if there is no bubble. Older
// bubbles are left over from earlier runs.
func inNewestBubble(all []stacks.Goroutine) []stacks.Goroutine {
	bubble := 0
	for _, g := range all {
		bubble = max(bubble, g.Bubble)
	}
	return slices.DeleteFunc(all, func(g stacks.Goroutine) bool { return g.Bubble != bubble })
}
