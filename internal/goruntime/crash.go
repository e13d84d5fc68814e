package goruntime

import (
	"regexp"
	"slices"
	"strings"
)

// Panic is a panic, or a fatal error of the runtime.
type Panic struct {
	Message string
	// LaterMessages has the messages of the panics and fatal errors in the deferred calls that this panic has run. It
	// omits a message that repeats an earlier one, or that wraps the message of the panic just recovered.
	LaterMessages []string
	// isFromRuntime is set for a fatal error, or a panic such as that of a nil pointer. It misses some, such as that of
	// a closed channel.
	isFromRuntime bool
	// Goroutine has no frames if its stack trace can't be read.
	Goroutine Goroutine
}

// IsExplicit reports whether code outside the standard library has called panic or log.Panic. If the source of that
// code can't be read, IsExplicit goes by the message, and may also be true of an error such as a closed channel.
func (p Panic) IsExplicit() bool {
	// Drop the earliest call of panic and all frames above it, so that frames[0] is the function that has panicked.
	frames := p.Goroutine.Frames
	for i, f := range slices.Backward(frames) {
		if f.Function == "panic" { // the frames above it are deferred calls
			frames = frames[i+1:]
			break
		}
	}

	switch {
	case p.isFromRuntime:
		return false
	case len(frames) == 0: // only the message is known
		return true
	case frames[0].IsStandard():
		return strings.HasPrefix(frames[0].Function, "log.")
	}
	source := frames[0].Source()
	return source == "" || strings.Contains(source, "panic(")
}

// CrossesBubble reports whether the cause is something shared across the border of a synctest bubble, such as a
// channel. The program may be correct in real time.
func (p Panic) CrossesBubble() bool { return strings.Contains(p.Message, "synctest") }

// IsForbiddenInBubble reports whether the cause is a method of testing.T, such as Run, that a bubble does not support.
func (p Panic) IsForbiddenInBubble() bool {
	return p.CrossesBubble() && strings.HasPrefix(p.Message, "testing: ")
}

// panicLine matches the start of the runtime's message for a panic or fatal error.
var panicLine = regexp.MustCompile(`(?m)^(?:panic|fatal error): `)

// laterPanicLine is like panicLine, for a panic during an earlier one.
var laterPanicLine = regexp.MustCompile(`\n\t(?:panic|fatal error): `)

// BeforePanic returns the output of a process up to its first panic, or all of it if there is none.
func BeforePanic(output string) string { return panicLine.Split(output, 2)[0] }

// LastPanic returns the last panic in the output of a process, and whether there is one.
func LastPanic(output string) (Panic, bool) {
	for _, place := range slices.Backward(panicLine.FindAllStringIndex(output, -1)) {
		text, dump, hasDump := strings.Cut(output[place[1]:], "\ngoroutine ")
		first, _, _ := strings.Cut(dump, "\n\n")
		message, isRuntimeError := parsePanicMessage(text)
		isFatal := strings.HasPrefix(output[place[0]:], "fatal")
		p := Panic{
			Message: message, LaterMessages: parseLaterMessages(text), isFromRuntime: isRuntimeError || isFatal,
			Goroutine: parseGoroutine("goroutine " + first),
		}

		// Without a dump, the program may have printed the line itself. But a verdict depends on CrossesBubble, so that
		// must not need a readable dump.
		if hasDump || p.CrossesBubble() {
			return p, true
		}
	}
	return Panic{}, false
}

// parseLaterMessages returns Panic.LaterMessages, given the text after the first "panic: ".
func parseLaterMessages(text string) []string {
	panics := laterPanicLine.Split(text, -1)
	first, _ := parsePanicMessage(panics[0])

	messages := []string{first}
	for i := 1; i < len(panics); i++ {
		previous, _ := parsePanicMessage(panics[i-1])
		message, _ := parsePanicMessage(panics[i])
		isRethrown := strings.Contains(panics[i-1], recoveredMark) && strings.Contains(message, previous)
		if !isRethrown && !slices.Contains(messages, message) {
			messages = append(messages, message)
		}
	}
	return messages[1:]
}

// recoveredMark begins what the runtime appends to the message of a panic that a deferred call has recovered.
const recoveredMark = " [recovered"

// parsePanicMessage returns the first line of the text after "panic: ", without what the runtime has added.
func parsePanicMessage(text string) (message string, isRuntimeError bool) {
	message, _, _ = strings.Cut(text, "\n")
	message, _, _ = strings.Cut(message, recoveredMark)
	return strings.CutPrefix(message, "runtime error: ")
}

const raceWarning = "WARNING: DATA RACE\n"

// HasRace reports whether the output of a process has a report of the race detector.
func HasRace(output string) bool { return strings.Contains(output, raceWarning) }

// IsRaceMessage reports whether a message of a test is the one that package testing adds after a data race.
func IsRaceMessage(message string) bool {
	return strings.HasSuffix(message, "race detected during execution of test")
}

// Race is a report of the race detector.
type Race struct {
	Report string
	// Accesses has the two sides of the race, as far as they can be read.
	Accesses []Access
}

// Access is one side of a data race.
type Access struct {
	// Kind is "read" or "write".
	Kind   string
	Frames []Frame
}

// accessLine matches the first line of each of the two accesses in a race report.
var accessLine = regexp.MustCompile(`(?i)^(?:previous )?(?:atomic )?(read|write) at 0x`)

// Races returns the reports of the race detector in the output of a process.
func Races(output string) (races []Race) {
	for _, text := range strings.Split(output, raceWarning)[1:] {
		var race Race
		race.Report, _, _ = strings.Cut(text, "\n==================")
		for paragraph := range strings.SplitSeq(race.Report, "\n\n") {
			if match := accessLine.FindStringSubmatch(paragraph); match != nil {
				race.Accesses = append(race.Accesses, Access{strings.ToLower(match[1]), parseFrames(paragraph)})
			}
		}
		races = append(races, race)
	}
	return races
}
