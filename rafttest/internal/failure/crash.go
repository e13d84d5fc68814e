package failure

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Crash quotes from a process's output why it exited: a panic, a fatal error of the runtime, or a data race. If there
// is none of these, it quotes the last line.
func Crash(output string) *trace.Finding {
	event := func(kind trace.Kind, quote string, frames []goruntime.Frame) *trace.Event {
		return &trace.Event{Kind: kind, Member: -1, Value: markup.Clip(quote, 200), Code: userLines(frames)}
	}

	if p, ok := goruntime.LastPanic(output); ok {
		e := event(trace.Panicked, p.Message, p.Goroutine.Frames)
		if creator := p.Goroutine.Creator; creator.Line > 0 && isUserCode(creator) {
			e.Code = append(e.Code, "the go statement at "+creator.String())
		}
		// The goroutine's header ends with the label from locks.NewMember.
		label := regexp.MustCompile(fmt.Sprintf(`(?m)^goroutine %d .*\{member: (\d+)}`, p.Goroutine.ID))
		if match := label.FindStringSubmatch(output); match != nil {
			e.Member, _ = strconv.Atoi(match[1])
		}
		return trace.NewFinding(trace.NoPanic, e)
	}

	if races := goruntime.Races(output); len(races) > 0 {
		var accesses []*trace.Event
		for _, a := range races[0].Accesses {
			accesses = append(accesses, event(trace.Raced, a.Kind, a.Frames))
		}
		if len(accesses) == 0 {
			accesses = append(accesses, event(trace.Raced, "race", nil))
		}
		return trace.NewFinding(trace.NoDataRace, accesses...)
	}
	return trace.NewFinding(trace.NoPanic, event(trace.Exited, lastLine(output), nil))
}

// userLines returns the three innermost lines of the code under test, without repetitions from recursion.
func userLines(frames []goruntime.Frame) (lines []string) {
	for _, f := range frames {
		if isUserCode(f) && len(lines) < 3 && !slices.Contains(lines, f.String()) {
			lines = append(lines, f.String())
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
	return last
}
