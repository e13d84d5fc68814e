package failure

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/stacks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Crash explains from a process's output why it exited: a panic, a fatal error of the runtime, or a data race. If
// there is none of these, the program must have called log.Fatal or os.Exit.
func Crash(output []byte) *trace.Finding {
	text := string(output)
	if message, dump, ok := stacks.LastPanic(text); ok {
		return explainPanic(markup.Clip(message, 200), dump)
	}
	if f := explainDataRace(text); f != nil {
		return f
	}
	f := &trace.Finding{Property: "Exit", Summary: "The program has ended the process without a panic."}
	if last := lastLine(text); last != "" {
		f.Summary = "The program has ended the process. It has printed: “" + last + "”."
	}
	return f
}

// explainPanic describes a panic by its message and the lines of the tested program that led to it.
func explainPanic(message, dump string) *trace.Finding {
	all := stacks.Parse([]byte(dump))
	f := &trace.Finding{Property: "NoPanic", Summary: "The program panics: " + message + "."}
	var lines []stacks.Frame
	if len(all) > 0 {
		lines = topUserFrames(all[0])
	}
	if len(lines) > 0 {
		f.Summary = fmt.Sprintf("%s panics: %s.", displayName(lines[0]), message)
	}
	source := ""
	for _, l := range lines {
		f.Locations = append(f.Locations, l.String())
		source += l.FuncName() + sourceText(l) + "\n"
	}
	for _, h := range panicHints {
		if h.pattern.MatchString(message + "\n" + source) {
			h.mistake.Explain(f)
			if h.mistake == dataRace {
				f.Property = "DataRace"
			}
			break
		}
	}
	return f
}

// topUserFrames returns the three innermost frames of the code under test, without repetitions from recursion.
func topUserFrames(g stacks.Goroutine) []stacks.Frame {
	var lines []stacks.Frame
	for _, f := range g.Frames {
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

// raceAccessLine matches the first line of each of the two accesses in a race report.
var raceAccessLine = regexp.MustCompile(`(?i)^(?:previous )?(?:atomic )?(read|write) at 0x`)

// explainDataRace describes the first race detector report in text, a process's output. It returns nil if there is
// none.
func explainDataRace(text string) *trace.Finding {
	_, text, ok := strings.Cut(text, "WARNING: DATA RACE\n")
	if !ok {
		return nil
	}
	text, _, _ = strings.Cut(text, "\n==================")
	f := &trace.Finding{
		Property: "DataRace",
		Summary:  "Two goroutines use the same data at the same time, and one of them changes it.",
	}
	dataRace.Explain(f)
	var sides []string
	for part := range strings.SplitSeq(text, "\n\n") {
		first, calls, _ := strings.Cut(part, "\n")
		side := raceAccessLine.FindStringSubmatch(first)
		if side == nil {
			continue
		}
		if line, ok := firstRaceFrame(calls); ok {
			sides = append(sides, fmt.Sprintf("%s %ss", displayName(line), strings.ToLower(side[1])))
			f.Locations = append(f.Locations, line.String())
		}
	}
	if len(sides) == 2 {
		f.Summary = fmt.Sprintf("%s data while %s it, without a lock.", sides[0], sides[1])
	}
	return f
}

// firstRaceFrame returns the innermost frame of the code under test in a stack from the race detector.
func firstRaceFrame(calls string) (f stacks.Frame, ok bool) {
	previous := ""
	for line := range strings.Lines(calls) {
		if strings.HasPrefix(line, "      ") {
			if f, ok := stacks.ParseFrame(previous, line); ok && isUserCode(f) {
				return f, true
			}
		}
		previous = line
	}
	return f, false
}
