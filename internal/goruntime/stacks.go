package goruntime

import (
	"bytes"
	"encoding/json"
	"errors"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/petermattis/goid"
)

// Goroutine is one goroutine in a stack dump.
type Goroutine struct {
	ID    int
	State State
	// Frames is the goroutine's call stack, innermost call first.
	Frames []Frame
	// Creator is the location of the go statement that started the goroutine.
	Creator Frame

	origins []Frame
	// bubble is the ID of the goroutine's testing/synctest bubble, or 0 if it is in none.
	bubble int
	// durable is set if the goroutine is blocked in a way that lets virtual time pass.
	durable bool
}

// State is what a goroutine is doing.
type State int

// A goroutine is running, which includes waiting for a CPU, or it is blocked on something.
const (
	OnOther State = iota
	Running
	OnMutex
	OnIO
	OnSleep
	OnWaitGroup
	OnSend
)

// states maps the beginning of the runtime's name for a state to its meaning.
var states = map[string]State{
	"running": Running, "runnable": Running, "preempted": Running, "copystack": Running, "GC ": Running,
	"sync.Mutex.": OnMutex, "sync.RWMutex.": OnMutex, "IO wait": OnIO, "syscall": OnIO,
	"sleep": OnSleep, "sync.WaitGroup.": OnWaitGroup, "chan send": OnSend,
}

// Calls reports whether g is in a function whose qualified name has the given prefix.
func (g Goroutine) Calls(prefix string) bool {
	return slices.ContainsFunc(g.Frames, func(f Frame) bool { return strings.HasPrefix(f.Function, prefix) })
}

// IsTest reports whether package testing has started g to run a test.
func (g Goroutine) IsTest() bool { return g.Calls("testing.tRunner") }

// ErrUnreadable means that a stack dump has an unknown format.
var ErrUnreadable = errors.New("this version of Castaway can't read the stack traces of " + runtime.Version())

var (
	writeDump    = runtime.Stack
	mayUseFastID = sync.OnceValue(isFastIDRight)
)

// SetDump replaces runtime.Stack, so that a test can imitate another version of Go.
func SetDump(stack func(buffer []byte, all bool) int) {
	writeDump = stack
	mayUseFastID = sync.OnceValue(isFastIDRight)
}

// Goroutines returns all goroutines of this process, or none and [ErrUnreadable].
func Goroutines() ([]Goroutine, error) {
	var dump string
	for size := 1 << 20; dump == ""; size *= 2 {
		buffer := make([]byte, size)
		if n := writeDump(buffer, true); n < size {
			dump = string(buffer[:n])
		}
	}

	all := Parse(dump)
	if len(all) < 2 || len(all) != strings.Count(dump, "\n\n")+1 { // a test has at least two goroutines
		return nil, ErrUnreadable
	}
	// The first goroutine is this one, so we know what the dump must say about it.
	own := all[0]
	if own.ID != CurrentID() || own.State != Running || len(own.Frames) == 0 {
		return nil, ErrUnreadable
	}
	return all, nil
}

// CurrentID returns the ID of the calling goroutine, or 0 if it can't be read.
func CurrentID() int {
	if mayUseFastID() {
		return int(goid.Get())
	}
	return idFromDump()
}

// isFastIDRight reports whether package goid knows where this version of Go keeps the ID. rafttest needs the ID at each
// call of Lock, where a stack dump is too slow.
func isFastIDRight() bool {
	id := idFromDump()
	return id != 0 && int64(id) == goid.Get()
}

func idFromDump() int {
	header := make([]byte, 32) // "goroutine 7 [running]:"
	writeDump(header, false)
	number, _, _ := bytes.Cut(bytes.TrimPrefix(header, []byte("goroutine ")), []byte(" "))
	id, _ := strconv.Atoi(string(number))
	return id
}

// FromCallers returns a goroutine with the frames of a result of runtime.Callers. It skips unused counters.
func FromCallers(counters []uintptr) (g Goroutine) {
	for frames, more := runtime.CallersFrames(counters), true; more; {
		var f runtime.Frame
		if f, more = frames.Next(); f.Function != "" {
			g.Frames = append(g.Frames, Frame{f.Function, f.File, f.Line})
		}
	}
	return g
}

// labelledStack captures the program counters and the labels of a stack in a profile.
var labelledStack = regexp.MustCompile(`(?m)^\d+ @ (.*)\n# labels: (.*)`)

// GoroutinesByLabel returns the frames of the goroutines that have a profiler label, by its value. Goroutines with
// equal stacks count as one.
func GoroutinesByLabel(key string) map[string][]Goroutine {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a strings.Builder does not fail

	found := map[string][]Goroutine{}
	for _, match := range labelledStack.FindAllStringSubmatch(profile.String(), -1) {
		var counters []uintptr
		for word := range strings.FieldsSeq(match[1]) {
			counter, _ := strconv.ParseUint(word, 0, 64)
			counters = append(counters, uintptr(counter))
		}
		var labels map[string]string
		if json.Unmarshal([]byte(match[2]), &labels) == nil {
			found[labels[key]] = append(found[labels[key]], FromCallers(counters))
		}
	}
	return found
}

// Parse returns the goroutines in the output of a process. It skips what it can't read, so a goroutine's absence from
// the result proves nothing.
func Parse(output string) (all []Goroutine) {
	for paragraph := range strings.SplitSeq(output, "\n\n") {
		if g := parseGoroutine(paragraph); g.ID != 0 {
			all = append(all, g)
		}
	}
	return all
}

// goroutineHeader captures the ID and the state in a line such as "goroutine 7 [sleep (durable), synctest bubble 1]:".
// Profiler labels may follow the brackets.
var goroutineHeader = regexp.MustCompile(`^goroutine (\d+) [^\[]*\[(.+?)]`)

// parseGoroutine reads one goroutine's stack trace. It returns the zero value if text is something else.
func parseGoroutine(text string) (g Goroutine) {
	header, body, _ := strings.Cut(text, "\n")
	match := goroutineHeader.FindStringSubmatch(header)
	if match == nil {
		return g
	}

	g.ID, _ = strconv.Atoi(match[1])
	status, bubble, _ := strings.Cut(match[2], ", synctest bubble ")
	g.bubble, _ = strconv.Atoi(bubble)
	g.durable = strings.Contains(status, "(durable)")
	for prefix, state := range states {
		if strings.HasPrefix(status, prefix) {
			g.State = state
		}
	}

	calls, creation, _ := strings.Cut(body, "\ncreated by ")
	g.Frames = parseFrames(calls)
	if creators := parseFrames(creation); len(creators) > 0 {
		g.Creator = creators[0]
		g.origins = append(g.origins, creators[1:]...)
	}
	return g
}

// Origins returns the calls that led to the go statement of g, with GODEBUG=tracebackancestors.
func (g Goroutine) Origins() (frames []Frame) {
	callee := g.Creator
	for _, f := range g.origins {
		frames = append(frames, atCallOf(callee, f))
		callee = f
	}
	return frames
}

// atCallOf corrects the line of an ancestor's frame. The runtime prints that of the return address, which is often the
// statement after the call.
func atCallOf(callee, f Frame) Frame {
	const maxDistance = 5
	call := callee.Function[strings.LastIndex(callee.Function, ".")+1:] + "("
	for earlier := f; earlier.Line >= f.Line-maxDistance; earlier.Line-- {
		if strings.Contains(earlier.Source(), call) {
			return earlier
		}
	}
	return f
}

// parseFrames reads pairs of lines such as "raft.(*Raft).send(0xc000012008, 0x3)" and "/home/me/raft.go:7 +0x91".
func parseFrames(text string) (frames []Frame) {
	lines := strings.Split(text, "\n")
	for i := 1; i < len(lines); i++ {
		location, _, _ := strings.Cut(strings.TrimSpace(lines[i]), " +0x")
		file, number, _ := strings.CutLast(location, ":")
		line, err := strconv.Atoi(number)
		if err != nil {
			continue
		}

		function, _, _ := strings.Cut(strings.TrimSpace(lines[i-1]), " in goroutine ")
		if strings.HasSuffix(function, ")") {
			function, _, _ = strings.CutLast(function, "(")
		}
		frames = append(frames, Frame{function, file, line})
	}
	return frames
}
