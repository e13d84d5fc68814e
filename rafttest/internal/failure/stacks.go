// Package failure diagnoses failures of the code under test that are not specific to Raft: panics, deadlocks, busy
// loops and data races.
//
// It works from the stack traces that the Go runtime prints. These show which goroutines wait for a mutex, but not
// which one holds it. So the package parses the source of each frame, and replays the Lock and Unlock calls on the
// path to the frame's line. That gives a wait-for graph, which it follows to the goroutine that causes the stall.
package failure

import (
	"regexp"
	"strconv"
	"strings"
)

// goroutine is one goroutine in the output of runtime.Stack, or of a process that has panicked.
type goroutine struct {
	ID int
	// State is "running", "runnable", or the runtime's wait reason, such as "sync.Mutex.Lock" or "chan send
	// (durable)".
	State string
	// Bubble is the ID of the goroutine's testing/synctest bubble, or 0 if it is in none.
	Bubble int
	// Frames is the goroutine's call stack, innermost call first.
	Frames []stackFrame
	// Creator is the location of the go statement that started the goroutine.
	Creator stackFrame
}

// stackFrame is a call on the stack of a goroutine.
type stackFrame struct {
	// Function is the fully qualified name: "example.com/raft.(*Raft).ticker.func1".
	Function string
	File     string
	Line     int
	// Args holds the arguments as the runtime prints them: "0xc000012008, 0x3". A question mark follows a value that
	// may be inaccurate.
	Args string
}

// goroutineHeader matches the first line of a goroutine's stack trace, and captures its ID and state.
var goroutineHeader = regexp.MustCompile(`^goroutine (\d+) (?:[^\[]* )?\[(.*)\]:$`)

// parseStacks parses all goroutine stacks in text, and skips everything else.
func parseStacks(text []byte) []goroutine {
	var all []goroutine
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
func parseHeader(line string) (g goroutine, ok bool) {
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
func (g *goroutine) addFrame(call, location string) {
	if creator, ok := strings.CutPrefix(call, "created by "); ok {
		creator, _, _ = strings.Cut(creator, " in goroutine ")
		g.Creator, _ = parseFrame(creator, location)
	} else if f, ok := parseFrame(call, location); ok {
		g.Frames = append(g.Frames, f)
	}
}

// parseFrame reads a line such as "raft.(*Raft).send(0xc000012008, 0x3)" and the one below it, "/home/me/raft.go:7
// +0x91".
func parseFrame(call, location string) (f stackFrame, ok bool) {
	f.Function = strings.TrimSpace(call)
	if i := strings.LastIndexByte(f.Function, '('); i >= 0 && strings.HasSuffix(f.Function, ")") {
		f.Function, f.Args = f.Function[:i], f.Function[i+1:len(f.Function)-1]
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
