package failure

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// InUserCode reports whether g is in a call of the code under test.
func InUserCode(g goruntime.Goroutine) bool { return slices.ContainsFunc(g.Frames, isUserCode) }

// FormatStall says where and why virtual time stalls. No stall proves a bug.
func FormatStall(s goruntime.Stall) string {
	if s.Cause == goruntime.Unknown {
		return "Virtual time is blocked at an unknown line: " + goruntime.ErrUnreadable.Error() + "."
	}
	if i := slices.IndexFunc(s.Culprits, InUserCode); s.Cause == goruntime.Busy && i >= 0 {
		return "Virtual time is blocked at " +
			strings.Join(userLines(s.Culprits[i].Frames), ", called from ") +
			". A goroutine keeps the CPU busy. Look for a loop that never sleeps or waits."
	}

	var lines []string
	for _, g := range s.Culprits {
		lines = append(lines, userFrame(g).String())
	}
	reason := "A goroutine is waiting for a network, a file, another process, or a channel from outside the test. " +
		"Virtual time advances only while all goroutines are waiting for each other."
	if s.Cause == goruntime.Mutex {
		reason = "A goroutine is waiting for a sync.Mutex whose holder is sleeping, is waiting, or never released " +
			"it. Virtual time can't advance during that wait, so the test can't tell whether this is a deadlock."
	}
	// Any of the lines will do, but the choice must not depend on the order of goroutines.
	return "Virtual time is blocked at " + slices.Min(lines) + ". " + reason
}
