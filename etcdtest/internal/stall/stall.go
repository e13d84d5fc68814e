// Package stall describes, in lines of the program under test, why virtual time does not pass and where a test waits.
package stall

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Stall says why virtual time does not pass.
type Stall struct {
	// Cause is Busy if a goroutine never blocks. Otherwise the program may be correct in real time.
	Cause goruntime.Cause
	// IsDeadlock is set if the stacks show nothing that could release a mutex.
	IsDeadlock bool
	// Text describes the cause, with lines of the program.
	Text string
	// Loop identifies a busy goroutine by its outermost function. Its line in Text depends on when it was seen.
	Loop string
	// IsCrawling is set if a busy goroutine does wait, but so briefly that virtual time hardly passes.
	IsCrawling bool
}

// maxBusyCPU is the CPU time that one instant of virtual time may take.
const maxBusyCPU = 5 * time.Second

// Await returns when the only bubble of the process has stalled. now returns its virtual time, or any other number that
// changes with it. Once isOver returns true, the bubble has only moments to end. Await must be called outside the
// bubble. It returns false if ctx ends first.
func Await(ctx context.Context, now func() int64, isOver func() bool) (Stall, bool) {
	w := goruntime.Watchdog{Progress: now, MaxWait: 2 * time.Second, MaxCPU: maxBusyCPU, IsLoop: isLoop, IsOver: isOver}
	s, ok := w.Await(ctx)

	mayBeHeldInside := s.Cause == goruntime.Mutex && !goruntime.HasDurableMutexes()
	return Stall{s.Cause, mayBeHeldInside && isDeadlock(s.Bubble), describe(s), loopOf(s), s.IsCrawling}, ok
}

func loopOf(s goruntime.Stall) (function string) {
	if s.Cause != goruntime.Busy || len(s.Culprits) == 0 {
		return ""
	}
	for _, f := range s.Culprits[0].Frames {
		if isProgram(f) {
			function = f.Function
		}
	}
	return function
}

// Remedy is the advice for something that goroutines inside and outside of virtual time share.
const Remedy = "Create it, and start the goroutines that use it, inside the function that Run or Explore calls"

func describe(s goruntime.Stall) string {
	where := at(locations(s.Culprits, func(goruntime.Goroutine) bool { return true }))
	switch s.Cause {
	case goruntime.Busy:
		if s.IsCrawling {
			return "virtual time passes too slowly, because a goroutine polls with a tiny timer" + where +
				". Make it wait at least a millisecond"
		}
		return fmt.Sprintf("a goroutine computed for %v without waiting%s", maxBusyCPU, where)
	case goruntime.Mutex:
		if goruntime.HasDurableMutexes() {
			return "a goroutine waits for a mutex" + where +
				", which a goroutine outside the test holds or is waiting for. " + Remedy
		}
		if holders := locations(s.Bubble, waitsForResponse); len(holders) > 0 {
			where += ", while another waits for a response at " + strings.Join(lists.First(holders, 3), " or ")
		} else {
			where += ", and no request is in flight"
		}
		return "a goroutine waits for a mutex" + where
	case goruntime.Outside:
		if slices.ContainsFunc(s.Culprits, func(g goruntime.Goroutine) bool { return g.Calls("net.") }) {
			return "a goroutine waits for the real network" + where +
				". Use an in-memory one, such as httptest.NewTestServer (Go 1.27), net.Pipe, or gRPC's bufconn"
		}
		return "a goroutine waits for I/O, or for a channel that was made outside the test" + where + ". " + Remedy
	default:
		return fmt.Sprintf("a goroutine waits or computes somewhere (%v)", goruntime.ErrUnreadable)
	}
}

// isLoop reports whether g has computed for too long. The checker may take any time. A loop inside a library gets more
// time, in the hope of seeing the line of the program that drives it.
func isLoop(g goruntime.Goroutine, cpu time.Duration) bool {
	_, inProgram := ProgramFrame(g)
	inChecker := g.Calls(project + "etcdtest/simserver.(*Cluster).")
	return !inChecker && (inProgram || cpu > 3*maxBusyCPU)
}

func waitsForResponse(g goruntime.Goroutine) bool { return !waitsForMutex(g) && g.Calls(etcdClient) }

// at formats the first of some locations as the end of a clause.
func at(locations []string) string {
	if len(locations) == 0 {
		return ""
	}
	return " at " + locations[0]
}

// Waiting returns the lines at which the program waits: the calls in the goroutine that runs function and in its
// subtests, and then the innermost line of some other goroutines. function is the prefix of a qualified name.
func Waiting(function string) (lines []string) {
	all, err := goruntime.Goroutines()
	if err != nil {
		return []string{"an unknown line: " + err.Error()}
	}

	for _, g := range all {
		isSubtest := g.IsTest() && !g.Calls("testing.(*T).Run") && !g.Calls("testing.(*T).Parallel")
		for _, f := range g.Frames {
			// Frames are innermost first, so those before function are the calls that it has made.
			if strings.HasPrefix(f.Function, function) || (!g.Calls(function) && !isSubtest) {
				break
			}
			if isProgram(f) {
				lines = append(lines, formatFrame(f))
			}
		}
	}

	for _, line := range besideTest(all) {
		lines = append(lines, "another goroutine: "+line)
	}
	return lines
}

// WaitingBesideTest returns the innermost line of some goroutines of the program, other than the test's own.
func WaitingBesideTest() []string {
	all, _ := goruntime.Goroutines() // a report can do without them
	return besideTest(all)
}

func besideTest(all []goruntime.Goroutine) []string {
	const maxLines = 5
	lines := locations(all, func(g goruntime.Goroutine) bool {
		return !g.IsTest() && !g.Calls(project+"etcdtest/internal/process.(*Process).BlockIfDead")
	})
	return lists.First(lines, maxLines)
}

// TimerLoops returns the lines of the goroutines that will continue without a response from etcd: those that sleep, or
// wait in a function that has a timer.
func TimerLoops(all []goruntime.Goroutine) []string {
	isTimer := func(name string) bool { return slices.Contains([]string{"After", "Tick", "C"}, name) }
	return locations(all, func(g goruntime.Goroutine) bool {
		i := slices.IndexFunc(g.Frames, func(f goruntime.Frame) bool { return !f.IsStandard() })
		if i < 0 || !isProgram(g.Frames[i]) {
			return false
		}
		return g.Calls("time.Sleep") || slices.ContainsFunc(namesAround(g.Frames[i]), isTimer)
	})
}

// PendingDefers returns the defer statements of the program whose calls the goroutines have yet to run. It omits those
// that only release a context, a timer, a mutex or something in etcd, as a real crash would too.
func PendingDefers(all []goruntime.Goroutine) (lines []string) {
	for _, g := range all {
		for _, f := range programFrames(g.Frames) {
			for _, statement := range deferredBefore(f) {
				if !releasesResource.MatchString(statement.Source()) {
					lines = append(lines, formatFrame(statement))
				}
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

var releasesResource = regexp.MustCompile(`([cC]ancel\w*|\.(Stop|Close|Orphan|R?Unlock|Resign|Revoke))\(`)

// MutexWaits returns the lines of the program in the durable waits that match, or "" if there are none.
func MutexWaits(matches func(*goruntime.MutexWait) bool) string {
	var lines []string
	for _, w := range goruntime.MutexWaits() {
		if !matches(w) {
			continue
		}
		g := w.Goroutine()
		if f, ok := ProgramFrame(g); ok {
			lines = append(lines, fmt.Sprintf("%s (%s)", formatLines(g.Frames), cmp.Or(f.Source(), f.FuncName())))
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), " and ")
}

// locations returns the innermost lines of the program in the goroutines that match, sorted and without duplicates.
func locations(all []goruntime.Goroutine, matches func(goruntime.Goroutine) bool) (list []string) {
	for _, g := range all {
		if !matches(g) {
			continue
		}
		g.Frames = slices.Concat(g.Frames, g.Origins())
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
