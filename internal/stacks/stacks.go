// Package stacks parses the stack traces that the Go runtime prints, to diagnose tests that panic or hang.
package stacks

import (
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// Goroutine is one goroutine in the output of runtime.Stack, or of a process that has panicked.
type Goroutine struct {
	ID int
	// State is "running", "runnable", or the runtime's wait reason, such as "sync.Mutex.Lock" or "chan send
	// (durable)".
	State string
	// Bubble is the ID of the goroutine's testing/synctest bubble, or 0 if it is in none.
	Bubble int
	// Frames is the goroutine's call stack, innermost call first.
	Frames []Frame
	// Creator is the location of the go statement that started the goroutine.
	Creator Frame
}

// Frame is a call on the stack of a goroutine.
type Frame struct {
	// Function is the fully qualified name: "example.com/raft.(*Raft).ticker.func1".
	Function string
	File     string
	Line     int
}

// goroutineHeader matches the first line of a goroutine's stack trace, and captures its ID and state.
var goroutineHeader = regexp.MustCompile(`^goroutine (\d+) (?:[^\[]* )?\[(.*)\]:$`)

// Parse parses all goroutine stacks in text, and skips everything else.
func Parse(text []byte) []Goroutine {
	var all []Goroutine
	open := false // whether lines belong to the last goroutine
	previous := ""
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		if g, ok := parseHeader(line); ok {
			all = append(all, g)
			open = true
		} else if line == "" {
			open = false
		} else if open && strings.HasPrefix(line, "\t") {
			all[len(all)-1].addFrame(previous, line)
		}
		previous = line
	}
	return all
}

// parseHeader reads a line such as "goroutine 7 [chan send (durable), 2 minutes, synctest bubble 1]:".
func parseHeader(line string) (g Goroutine, ok bool) {
	m := goroutineHeader.FindStringSubmatch(line)
	if m == nil {
		return g, false
	}
	g.ID, _ = strconv.Atoi(m[1])
	state, rest, _ := strings.Cut(m[2], ", ")
	g.State = state
	switch s := strings.TrimSuffix(state, " (durable)"); s {
	case "running", "runnable", "syscall", "preempted", "copystack":
		g.State = s // Go 1.25 keeps the suffix from the goroutine's last wait
	}
	if _, number, ok := strings.Cut(rest, "synctest bubble "); ok {
		number, _, _ = strings.Cut(number, " ")
		g.Bubble, _ = strconv.Atoi(number)
	}
	return g, true
}

// addFrame parses one frame of a stack trace, given as its function line and its file:line line, and adds it to g.
func (g *Goroutine) addFrame(call, location string) {
	if creator, ok := strings.CutPrefix(call, "created by "); ok {
		creator, _, _ = strings.Cut(creator, " in goroutine ")
		g.Creator, _ = ParseFrame(creator, location)
	} else if f, ok := ParseFrame(call, location); ok {
		g.Frames = append(g.Frames, f)
	}
}

// ParseFrame reads a line such as "raft.(*Raft).send(0xc000012008, 0x3)" and the one below it, "/home/me/raft.go:7
// +0x91".
func ParseFrame(call, location string) (f Frame, ok bool) {
	f.Function = strings.TrimSpace(call)
	if i := strings.LastIndexByte(f.Function, '('); i >= 0 && strings.HasSuffix(f.Function, ")") {
		f.Function = f.Function[:i]
	}
	location = strings.TrimSpace(location)
	if i := strings.LastIndex(location, " +0x"); i >= 0 {
		location = location[:i]
	}
	i := strings.LastIndexByte(location, ':')
	if i < 0 {
		return f, false
	}
	line, err := strconv.Atoi(location[i+1:])
	f.File, f.Line = location[:i], line
	return f, err == nil
}

// All returns the stacks of all goroutines.
func All() []byte {
	for size := 1 << 20; ; size *= 2 {
		text := make([]byte, size)
		if n := runtime.Stack(text, true); n < size {
			return text[:n]
		}
	}
}

// panicLine matches the start of the Go runtime's message for a panic or fatal error.
var panicLine = regexp.MustCompile(`(?m)^(?:panic|fatal error): `)

// BeforePanic returns the output of a process up to its first panic, or all of it if there is none.
func BeforePanic(text string) string { return panicLine.Split(text, 2)[0] }

// LastPanic finds the last panic in text, a process's output, and returns its message and the stack traces that
// follow. ok is false if there is no panic.
func LastPanic(text string) (message, stacks string, ok bool) {
	places := panicLine.FindAllStringIndex(text, -1)
	for i := len(places) - 1; i >= 0; i-- {
		rest := text[places[i][1]:]
		message, stacks, ok := strings.Cut(rest, "\ngoroutine ")
		if ok {
			message, _, _ = strings.Cut(message, "\n")
			message, _, _ = strings.Cut(message, " [recovered")
			return strings.TrimPrefix(message, "runtime error: "), "goroutine " + stacks, true
		}
	}
	return "", "", false
}
