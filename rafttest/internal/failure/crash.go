package failure

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Crash explains why a process has ended, from all that it has printed: a panic, an error of the Go runtime, or a data race. If it finds
// none, the program has ended the process itself, with log.Fatal or os.Exit.
func Crash(output []byte) *trace.Finding {
	text := string(output)
	if message, stacks, ok := lastPanic(text); ok {
		return explainPanic(message, stacks)
	}
	if f := dataRace(text); f != nil {
		return f
	}
	f := &trace.Finding{
		Property: "Exit",
		Sentence: "The program has ended the process without a panic.",
		Mistake:  "log.Fatal or os.Exit ends all members",
		Why:      "A member that finds an error can't go on, but the others can.",
	}
	if last := lastLine(text); last != "" {
		f.Sentence = "The program has ended the process. It has printed: “" + last + "”."
	}
	return f
}

var panicLine = regexp.MustCompile(`(?m)^(?:panic|fatal error): `)

// lastPanic returns the message of the panic that has ended a process, and the stacks after it.
func lastPanic(text string) (message, stacks string, ok bool) {
	places := panicLine.FindAllStringIndex(text, -1)
	for i := len(places) - 1; i >= 0; i-- {
		rest := text[places[i][1]:]
		message, stacks, ok := strings.Cut(rest, "\ngoroutine ")
		if ok {
			message, _, _ = strings.Cut(message, "\n")
			message, _, _ = strings.Cut(message, " [recovered")
			return shorten(strings.TrimPrefix(message, "runtime error: ")), "goroutine " + stacks, true
		}
	}
	return "", "", false
}

// explainPanic describes a panic by its message and the lines of the tested program that led to it.
func explainPanic(message, stacks string) *trace.Finding {
	all := Stacks([]byte(stacks))
	if strings.HasPrefix(message, "all goroutines are asleep") {
		if f, _ := Deadlock([]byte(stacks)); f != nil {
			return f
		}
	}
	f := &trace.Finding{Property: "NoPanic", Sentence: "The program panics: " + message + "."}
	var lines []Frame
	answers := false
	if len(all) > 0 {
		lines = all[0].lines()
		answers = slices.ContainsFunc(all[0].Frames, func(f Frame) bool {
			return f.Function == engine+".(*member).handle" || strings.HasSuffix(f.Function, ").AppendEntries")
		})
	}
	if len(lines) > 0 {
		f.Sentence = fmt.Sprintf("%s panics: %s.", lines[0].call(), message)
	}
	source, src := "", newSources()
	for _, l := range lines {
		f.Code = append(f.Code, l.String())
		source += l.name() + src.text(l) + "\n"
	}
	for _, h := range hints {
		if h.message.MatchString(message) && (h.source == nil || h.source.MatchString(source)) && (!h.sending || !answers) {
			h.explain(f)
			break
		}
	}
	return f
}

// lines returns the last calls of the tested program. Three are enough to see how it got there.
func (g *Goroutine) lines() []Frame {
	var lines []Frame
	for _, f := range g.Frames {
		recursive := len(lines) > 0 && lines[len(lines)-1].String() == f.String()
		if f.tested() && !recursive && len(lines) < 3 {
			lines = append(lines, f)
		}
	}
	return lines
}

// lastLine returns the last line that says something, without the summary of package testing.
func lastLine(text string) string {
	last := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line != "FAIL" && !strings.HasPrefix(line, "exit status ") && !strings.HasPrefix(line, "=== ") {
			last = line
		}
	}
	return shorten(last)
}

func shorten(text string) string {
	const most = 200
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "…"
	}
	return text
}

// access matches the beginning of one side of a data race.
var access = regexp.MustCompile(`(?i)^(?:previous )?(?:atomic )?(read|write) at 0x`)

// dataRace explains the first data race that the race detector has reported, or returns nil.
func dataRace(text string) *trace.Finding {
	_, text, ok := strings.Cut(text, "WARNING: DATA RACE\n")
	if !ok {
		return nil
	}
	text, _, _ = strings.Cut(text, "\n==================")
	f := &trace.Finding{
		Property: "DataRace",
		Sentence: "Two goroutines use the same data at the same time, and one of them changes it.",
	}
	sharedData.explain(f)
	var sides []string
	for part := range strings.SplitSeq(text, "\n\n") {
		first, calls, _ := strings.Cut(part, "\n")
		side := access.FindStringSubmatch(first)
		if side == nil {
			continue
		}
		if line, ok := firstCall(calls); ok {
			sides = append(sides, fmt.Sprintf("%s %ss", line.call(), strings.ToLower(side[1])))
			f.Code = append(f.Code, line.String())
		}
	}
	if len(sides) == 2 {
		f.Sentence = fmt.Sprintf("%s data while %s it, without a lock.", sides[0], sides[1])
	}
	return f
}

// firstCall returns the first line of the tested program in a stack of the race detector.
func firstCall(calls string) (f Frame, ok bool) {
	previous := ""
	for line := range strings.Lines(calls) {
		if strings.HasPrefix(line, "      ") {
			if f, ok := readFrame(previous, line); ok && f.tested() {
				return f, true
			}
		}
		previous = line
	}
	return f, false
}
