package failure

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Crash explains from a process's output why it exited: a panic, a fatal error of the runtime, or a data race. If
// there is none of these, the program must have called log.Fatal or os.Exit.
func Crash(output []byte) *trace.Finding {
	text := string(output)
	if p, ok := goruntime.LastPanic(text); ok {
		return explainPanic(markup.Clip(p.Message, 200), topUserFrames(p.Goroutine.Frames))
	}
	if goruntime.HasRace(text) {
		return explainDataRace(goruntime.FirstRace(text))
	}

	f := &trace.Finding{Property: "Exit", Summary: "The program has ended the process without a panic."}
	if last := lastLine(text); last != "" {
		f.Summary = "The program has ended the process. It has printed: “" + last + "”."
	}
	return f
}

// explainPanic describes a panic by its message and the lines of the tested program that led to it.
func explainPanic(message string, lines []goruntime.Frame) *trace.Finding {
	f := &trace.Finding{Property: "NoPanic", Summary: "The program panics: " + message + "."}
	if len(lines) > 0 {
		f.Summary = fmt.Sprintf("%s panics: %s.", displayName(lines[0]), message)
	}
	f.Locations = locations(lines...)

	switch { // these messages of the runtime state a mistake
	case strings.HasPrefix(message, "concurrent map"):
		f.Property = "DataRace"
		dataRace.Explain(f)
	case strings.Contains(strings.ToLower(message), "unlock of unlocked"):
		unlockWithoutLock.Explain(f)
	case strings.HasPrefix(message, "stack overflow"):
		stackOverflow.Explain(f)
	}
	return f
}

// topUserFrames returns the three innermost frames of the code under test, without repetitions from recursion.
func topUserFrames(frames []goruntime.Frame) []goruntime.Frame {
	var lines []goruntime.Frame
	for _, f := range frames {
		recursive := len(lines) > 0 && lines[len(lines)-1].String() == f.String()
		if isUserCode(f) && !recursive && len(lines) < 3 {
			lines = append(lines, f)
		}
	}
	return lines
}

// lastLine returns the last non-empty line of output that was not printed by package testing.
func lastLine(text string) string {
	last := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		fromTesting := line == "FAIL" || strings.HasPrefix(line, "exit status ") || strings.HasPrefix(line, "=== ")
		if line != "" && !fromTesting {
			last = line
		}
	}
	return markup.Clip(last, 200)
}

// explainDataRace describes a report of the race detector.
func explainDataRace(accesses []goruntime.Access) *trace.Finding {
	f := &trace.Finding{
		Property: "DataRace",
		Summary:  "Two goroutines use the same data at the same time, and one of them changes it.",
	}
	dataRace.Explain(f)

	var sides []string
	for _, access := range accesses {
		if lines := topUserFrames(access.Frames); len(lines) > 0 {
			sides = append(sides, fmt.Sprintf("%s %ss", displayName(lines[0]), access.Kind))
			f.Locations = append(f.Locations, lines[0].String())
		}
	}
	if len(sides) == 2 {
		f.Summary = fmt.Sprintf("%s data while %s it, without a lock.", sides[0], sides[1])
	}
	return f
}
