// Package stall describes, in lines of the program under test, why virtual time does not pass and where a test waits.
package stall

import (
	"context"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// Stall says why virtual time does not pass.
type Stall struct {
	// Busy is set if a goroutine never blocks. Otherwise all are blocked, and the program may be correct in real time.
	Busy bool
	// Text describes the cause, with lines of the program.
	Text string
}

// maxBusyCPU is the CPU time that one instant of virtual time may take.
const maxBusyCPU = 5 * time.Second

// Await returns when the only bubble of the process has stalled. now returns its virtual time, or any other number that
// changes with it. Once isOver returns true, the bubble has only moments to end. Await must be called outside the
// bubble.
func Await(now func() int64, isOver func() bool) Stall {
	w := goruntime.Watchdog{Progress: now, MaxWait: 2 * time.Second, MaxCPU: maxBusyCPU, IsLoop: isLoop, IsOver: isOver}
	s, _ := w.Await(context.Background())

	where := at(locations(s.Culprits, func(goruntime.Goroutine) bool { return true }))
	switch s.Cause {
	case goruntime.Busy:
		return Stall{true, fmt.Sprintf("a goroutine has computed for %v without waiting%s", maxBusyCPU, where)}
	case goruntime.Mutex:
		if holders := locations(s.Bubble, waitsForResponse); len(holders) > 0 {
			where += ", while another waits for a response at " + strings.Join(holders[:min(len(holders), 3)], " or ")
		}
		return Stall{Text: "a goroutine waits for a mutex" + where}
	case goruntime.Outside:
		return Stall{Text: "a goroutine waits for I/O, or for a channel that was made outside the test" + where}
	default:
		return Stall{Text: fmt.Sprintf("a goroutine waits or computes somewhere (%v)", goruntime.ErrUnreadable)}
	}
}

// isLoop reports whether g has computed for too long. The checker may take any time. A loop inside a library gets more
// time, in the hope of seeing the line of the program that drives it.
func isLoop(g goruntime.Goroutine, cpu time.Duration) bool {
	_, inProgram := ProgramFrame(g)
	inChecker := g.Calls(project + "internal/etcdtest/simserver.(*Cluster).")
	return !inChecker && (inProgram || cpu > 3*maxBusyCPU)
}

func waitsForMutex(g goruntime.Goroutine) bool { return g.State == goruntime.OnMutex }

// deadlockSamples is how many looks at a program in real time, one per second, must show a deadlock. Stacks don't show
// timers, which may still release a mutex.
const deadlockSamples = 10

// AwaitDeadlock returns when a program in real time has done nothing but wait for a mutex for a while, and says where.
func AwaitDeadlock() string {
	for samples, last := 0, ""; ; samples++ {
		time.Sleep(time.Second)
		all, _ := goruntime.Goroutines() // without stacks, a deadlock ends at the time limit
		if where := at(locations(all, waitsForMutex)); !isDeadlock(all) || where != last {
			samples, last = 0, where
		} else if samples >= deadlockSamples {
			return "nothing releases the mutex" + where
		}
	}
}

// isDeadlock reports whether the program waits for a mutex of its own, and for nothing else that could end.
func isDeadlock(process []goruntime.Goroutine) (found bool) {
	for _, g := range process {
		_, inProgram := ProgramFrame(g)
		caller := slices.IndexFunc(g.Frames, func(f goruntime.Frame) bool { return !f.IsStandard() })
		switch {
		case !inProgram, g.Calls("testing.(*T).Run"):
			// This goroutine is not the program's, or only waits for a subtest.
		case !isProgram(g.Frames[caller]):
			// It waits inside a library, for example for a response, which may still come.
			return false
		case waitsForMutex(g):
			found = true
		case g.State != goruntime.OnWaitGroup:
			return false
		}
	}
	return found
}

func waitsForResponse(g goruntime.Goroutine) bool { return !waitsForMutex(g) && g.Calls(etcdClient) }

// at formats the first of some locations as the end of a clause.
func at(locations []string) string {
	if len(locations) == 0 {
		return ""
	}
	return " at " + locations[0]
}

// Waiting returns the lines at which the program waits: the calls in the goroutine that runs function, and then the
// innermost line of some other goroutines. function is the prefix of a qualified name.
func Waiting(function string) (lines []string) {
	const maxOthers = 5
	all, err := goruntime.Goroutines()
	if err != nil {
		return []string{"an unknown line: " + err.Error()}
	}

	for _, g := range all {
		for _, f := range g.Frames {
			// Frames are innermost first, so those before function are the calls that it has made.
			if strings.HasPrefix(f.Function, function) || !g.Calls(function) {
				break
			}
			if isProgram(f) {
				lines = append(lines, formatFrame(f))
			}
		}
	}

	others := locations(all, func(g goruntime.Goroutine) bool { return !g.IsTest() })
	for _, line := range others[:min(len(others), maxOthers)] {
		lines = append(lines, "another goroutine: "+line)
	}
	return lines
}

// Caller returns the innermost line of the program in the calling goroutine, or "" if there is none.
func Caller() string { return fileAndLine(current()) }

// IsInKeepAliveOnce reports whether the calling goroutine is in that method of clientv3.
func IsInKeepAliveOnce() bool { return current().Calls(etcdClient + "v3.(*lessor).KeepAliveOnce") }

// current returns the stack of the calling goroutine.
func current() (g goruntime.Goroutine) {
	counters := make([]uintptr, 64)
	for frames, more := runtime.CallersFrames(counters[:runtime.Callers(1, counters)]), true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		g.Frames = append(g.Frames, goruntime.Frame{Function: f.Function, File: f.File, Line: f.Line})
	}
	return g
}

// WatchCaller is like Caller, for a request that clientv3 sends on behalf of a goroutine that is in its method Watch.
// If there are several, it names them all.
func WatchCaller() string {
	var lines []string
	all, _ := goruntime.Goroutines() // without stacks, there is no line
	for _, g := range all {
		if g.Calls(etcdClient + "v3.(*watcher).Watch") {
			lines = append(lines, fileAndLine(g))
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), " or ")
}

func fileAndLine(g goruntime.Goroutine) string {
	if f, ok := ProgramFrame(g); ok {
		return fmt.Sprint(path.Base(f.File), ":", f.Line)
	}
	return ""
}

// locations returns the innermost lines of the program in the goroutines that match, sorted and without duplicates.
func locations(all []goruntime.Goroutine, matches func(goruntime.Goroutine) bool) (list []string) {
	for _, g := range all {
		if !matches(g) {
			continue
		}
		if f, ok := ProgramFrame(g); ok {
			list = append(list, formatFrame(f))
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Prefixes of the names of functions that are not part of the program under test.
const (
	project    = "github.com/castaway-kv/castaway/"
	etcdClient = "go.etcd.io/etcd/client/"
)

var libraries = []string{etcdClient, "go.etcd.io/etcd/api/", "google.golang.org/", "golang.org/x/", "go.uber.org/"}

// IsCastaway reports whether f is in this project, other than in its tests and sample programs.
func IsCastaway(f goruntime.Frame) bool {
	return strings.HasPrefix(f.Function, project) &&
		!strings.HasPrefix(f.Function, project+"etcdtest/internal/programs") &&
		!strings.HasSuffix(f.File, "_test.go")
}

func isProgram(f goruntime.Frame) bool {
	return !f.IsStandard() && !IsCastaway(f) &&
		!slices.ContainsFunc(libraries, func(prefix string) bool { return strings.HasPrefix(f.Function, prefix) })
}

// ProgramFrame returns the innermost frame of g that belongs to the program under test, and whether there is one.
func ProgramFrame(g goruntime.Goroutine) (goruntime.Frame, bool) {
	if i := slices.IndexFunc(g.Frames, isProgram); i >= 0 {
		return g.Frames[i], true
	}
	return goruntime.Frame{}, false
}

// formatFrame returns the location of f and, if its file can be read, the code there.
func formatFrame(f goruntime.Frame) string {
	if code := f.Source(); code != "" {
		return fmt.Sprintf("%v (%s)", f, code)
	}
	return f.String()
}
