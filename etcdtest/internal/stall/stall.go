// Package stall finds out why the virtual time of a testing/synctest bubble does not pass, and where a test waits.
//
// Virtual time passes only while every goroutine of the bubble is durably blocked: on a channel of the bubble, a timer,
// a sync.Cond or a sync.WaitGroup. A goroutine that waits for a mutex, for I/O or for a channel from outside stops the
// clock. If what it waits for takes virtual time, as a response does, the bubble is stuck although the program is
// correct. A goroutine that never blocks stops the clock too. The stacks of all goroutines tell these cases apart.
package stall

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/internal/stacks"
)

// Stall says why virtual time does not pass.
type Stall struct {
	// Busy is set if a goroutine never blocks. Otherwise all are blocked, and the program may be correct in real time.
	Busy bool
	// Text describes the cause, with lines of the program.
	Text string
}

const (
	// interval is the real time between two looks at the bubble.
	interval = 50 * time.Millisecond
	// A wait for a mutex is a stall if it is seen mutexSamples times in a row. Other waits, which may end by
	// themselves, take otherSamples.
	mutexSamples, otherSamples = 3, 40
	// maxBusyCPU is the CPU time that one instant of virtual time may take. A limit on real time would blame a correct
	// program for an overloaded machine.
	maxBusyCPU = 5 * time.Second
)

// Await returns when the only bubble of the process has stalled. now returns its virtual time, or any other number that
// changes with it. Once isOver returns true, the bubble has only moments to end. Await must be called outside the
// bubble.
func Await(now func() int64, isOver func() bool) Stall {
	last, cpu, blockedSamples, lateSamples := now(), cputime.Used(), 0, 0
	for {
		time.Sleep(interval)
		if t := now(); t != last {
			last, cpu, blockedSamples = t, cputime.Used(), 0
			continue
		}
		all := slices.DeleteFunc(stacks.Parse(stacks.All()), func(g stacks.Goroutine) bool { return g.Bubble == 0 })
		if isOver() && slices.ContainsFunc(all, waitsForOutside) {
			if lateSamples++; lateSamples >= mutexSamples {
				return Stall{Text: "a goroutine continues after the test"}
			}
		}
		if slices.ContainsFunc(all, isActive) {
			blockedSamples = 0
			// A loop inside a library gets more time, in the hope of seeing the line of the program that drives it.
			loops, used := locations(all, isLooping), cputime.Used()-cpu
			if len(loops) > 0 && used > maxBusyCPU || used > 3*maxBusyCPU && slices.ContainsFunc(all, isLooping) {
				return Stall{Busy: true, Text: fmt.Sprintf("a goroutine has computed for %v without waiting%s",
					maxBusyCPU, at(loops))}
			}
			continue
		}
		blockedSamples++
		switch {
		case blockedSamples >= mutexSamples && slices.ContainsFunc(all, waitsForMutex):
			return Stall{Text: describeMutex(all)}
		case blockedSamples >= otherSamples && slices.ContainsFunc(all, waitsForOutside):
			return Stall{Text: "a goroutine waits for I/O, or for a channel that was made outside the test" +
				at(locations(all, waitsForOutside))}
		}
	}
}

func isActive(g stacks.Goroutine) bool {
	return g.State == "running" || g.State == "runnable" || g.State == "preempted" || g.State == "copystack" ||
		strings.HasPrefix(g.State, "GC ")
}

// isLooping reports whether g computes for the program. The checker may take longer.
func isLooping(g stacks.Goroutine) bool {
	return isActive(g) && !calls(g, project+"internal/etcdtest/simserver.(*Cluster).")
}

func waitsForMutex(g stacks.Goroutine) bool {
	return strings.HasPrefix(g.State, "sync.Mutex.") || strings.HasPrefix(g.State, "sync.RWMutex.")
}

// deadlockSamples is how many looks at a program in real time, one per second, must show a deadlock. Stacks don't show
// timers, which may still release a mutex.
const deadlockSamples = 10

// AwaitDeadlock returns when a program in real time has done nothing but wait for a mutex for a while, and says where.
func AwaitDeadlock() string {
	for samples, last := 0, ""; ; samples++ {
		time.Sleep(time.Second)
		all := stacks.Parse(stacks.All())
		if where := at(locations(all, waitsForMutex)); !isDeadlock(all) || where != last {
			samples, last = 0, where
		} else if samples >= deadlockSamples {
			return "nothing releases the mutex" + where
		}
	}
}

// isDeadlock reports whether the program waits for a mutex of its own, and for nothing else that could end.
func isDeadlock(process []stacks.Goroutine) (found bool) {
	for _, g := range process {
		_, inProgram := ProgramFrame(g)
		caller := slices.IndexFunc(g.Frames, func(f stacks.Frame) bool { return !f.IsStandard() })
		switch {
		case !inProgram, calls(g, "testing.(*T).Run"):
		case !isProgram(g.Frames[caller]):
			return false
		case waitsForMutex(g):
			found = true
		case !strings.HasPrefix(g.State, "sync.WaitGroup.Wait"):
			return false
		}
	}
	return found
}

// waitsForOutside reports whether g keeps the clock from advancing.
func waitsForOutside(g stacks.Goroutine) bool { return !strings.HasSuffix(g.State, "(durable)") }

func waitsForResponse(g stacks.Goroutine) bool { return !waitsForMutex(g) && calls(g, etcdClient) }

// calls reports whether g is in a function whose name has the given prefix.
func calls(g stacks.Goroutine, prefix string) bool {
	return slices.ContainsFunc(g.Frames, func(f stacks.Frame) bool { return strings.HasPrefix(f.Function, prefix) })
}

func describeMutex(all []stacks.Goroutine) string {
	text := "a goroutine waits for a mutex" + at(locations(all, waitsForMutex))
	if holders := locations(all, waitsForResponse); len(holders) > 0 {
		text += ", while another waits for a response" + at(holders)
	}
	return text
}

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
	all := stacks.Parse(stacks.All())
	for _, g := range all {
		for _, f := range g.Frames {
			if strings.HasPrefix(f.Function, function) || !calls(g, function) {
				break
			}
			if isProgram(f) {
				lines = append(lines, f.String()+sourceLine(f))
			}
		}
	}
	others := locations(all, func(g stacks.Goroutine) bool { return !calls(g, "testing.tRunner") })
	for _, line := range others[:min(len(others), maxOthers)] {
		lines = append(lines, "another goroutine: "+line)
	}
	return lines
}

// locations returns the innermost lines of the program in the goroutines that match, sorted and without duplicates.
func locations(all []stacks.Goroutine, matches func(stacks.Goroutine) bool) (list []string) {
	for _, g := range all {
		if !matches(g) {
			continue
		}
		if f, ok := ProgramFrame(g); ok {
			list = append(list, f.String()+sourceLine(f))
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
func IsCastaway(f stacks.Frame) bool {
	return strings.HasPrefix(f.Function, project) &&
		!strings.HasPrefix(f.Function, project+"etcdtest/internal/programs") &&
		!strings.HasSuffix(f.File, "_test.go")
}

func isProgram(f stacks.Frame) bool {
	return !f.IsStandard() && !IsCastaway(f) &&
		!slices.ContainsFunc(libraries, func(prefix string) bool { return strings.HasPrefix(f.Function, prefix) })
}

// ProgramFrame returns the innermost frame of g that belongs to the program under test, and whether there is one.
func ProgramFrame(g stacks.Goroutine) (stacks.Frame, bool) {
	if i := slices.IndexFunc(g.Frames, isProgram); i >= 0 {
		return g.Frames[i], true
	}
	return stacks.Frame{}, false
}

// sourceLine returns the code at f in parentheses, or "" if its file can't be read.
func sourceLine(f stacks.Frame) string {
	text, _ := os.ReadFile(f.File)
	if lines := strings.Split(string(text), "\n"); len(text) > 0 && f.Line >= 1 && f.Line <= len(lines) {
		return " (" + strings.TrimSpace(lines[f.Line-1]) + ")"
	}
	return ""
}
