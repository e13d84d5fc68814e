package failure

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/stacks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// BusyLoop searches stackDump for code under test that is running, and so stalls virtual time. It returns nil if there
// is none. Correct programs run too, so call it only after a long time without progress.
func BusyLoop(stackDump []byte) *trace.Finding {
	for _, g := range inNewestBubble(stacks.Parse(stackDump)) {
		if lines := topUserFrames(g); len(lines) > 0 && (g.State == "running" || g.State == "runnable") {
			f := &trace.Finding{
				Summary:     "A goroutine runs without ever waiting.",
				Mistake:     "a loop never waits",
				Consequence: "Either the loop never ends, or it waits for a change without sleeping or blocking.",
			}
			for _, l := range lines {
				f.Locations = append(f.Locations, l.String())
			}
			return f
		}
	}
	return nil
}

// BlockedOnIO searches stackDump for I/O or a system call that stalls virtual time, perhaps only briefly. It returns
// nil if there is none, or if any goroutine is running.
func BlockedOnIO(stackDump []byte) *trace.Finding {
	var found *trace.Finding
	for _, g := range inNewestBubble(stacks.Parse(stackDump)) {
		switch g.State {
		case "running", "runnable":
			return nil
		case "IO wait", "syscall":
			f := userFrame(&g)
			found = &trace.Finding{
				Summary:     displayName(f) + " waits for a network, a file or another process.",
				Consequence: "Virtual time passes only while all goroutines wait for each other.",
				Locations:   []string{f.String()},
			}
		}
	}
	return found
}

// BlockedOnMutex searches stackDump for a wait for a standard mutex that stalls virtual time for good, because all
// other goroutines are blocked. It returns nil if there is none. In real time, the holder might well continue.
func BlockedOnMutex(stackDump []byte) *trace.Finding {
	var lines []string
	for _, g := range inNewestBubble(stacks.Parse(stackDump)) {
		if strings.HasPrefix(g.State, "sync.Mutex.") || strings.HasPrefix(g.State, "sync.RWMutex.") {
			lines = append(lines, userFrame(&g).String())
		} else if !strings.HasSuffix(g.State, "(durable)") {
			return nil
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return &trace.Finding{
		Summary:     "A goroutine waits for a sync.Mutex whose holder sleeps, waits or has not released it.",
		Consequence: "Virtual time can't pass during that wait, so the test can't tell whether it is a deadlock.",
		Locations:   []string{slices.Min(lines)},
	}
}
