package core

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"time"
	"unsafe"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

var errDisk = errors.New("input/output error")

// testingT is what testing.T and rapid.T have in common.
type testingT interface {
	Helper()
	Fatalf(format string, args ...any)
}

// host runs a core on a simulated disk and clock. Its jobs pause before each operation on the disk.
type host struct {
	*Core
	t      testingT
	config Config
	disk   *simdisk.Disk
	// now is the true time, and skew is how far the system clock is ahead of it.
	now    time.Time
	skew   time.Duration
	wakeAt time.Time

	jobs [numLanes]*pausedJob
	// pause suspends the job that is running.
	pause func(struct{}) bool
	// operations lists those that the disk was asked for. The one with the number failAt fails.
	operations []string
	failAt     int
	// lacking maps kinds of operations, such as "mkdir", to the error with which they fail for now.
	lacking map[string]error

	lastID uint64
	// pending has a function for each call that has no reply yet.
	pending map[uint64]func(kv.Response, error)
	onWatch func(watch.Response)
}

type pausedJob struct {
	job    *Job
	resume func() (struct{}, bool)
	stop   func()
}

func newHost(t testingT, config Config) *host {
	h := &host{t: t, disk: simdisk.New(), now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
	config.Dir, config.Now, config.Random = "/data", h.systemTime, rand.New(rand.NewPCG(1, 2)).Uint64
	h.config = config
	h.start()
	return h
}

// systemTime returns a reading like that of time.Now: the system clock, together with a monotonic one that follows the
// true time. Package time has no way to set the two apart.
func (h *host) systemTime() time.Time {
	type layout struct {
		wall      uint64
		monotonic time.Duration
	}
	reading := time.Now()
	reading = reading.Add(h.now.Add(h.skew).Sub(reading))
	(*layout)(unsafe.Pointer(&reading)).monotonic = time.Duration(h.now.UnixNano())
	return reading
}

// fill leaves the given number of bytes free, as another program might.
func (h *host) fill(free int64) { h.disk.Capacity = h.disk.Used() + free + 1 }

// start replaces the core by a new one on the same disk.
func (h *host) start() {
	h.disk.Hook = func(operation string) error {
		if !h.pause(struct{}{}) {
			return errDisk // its process is gone
		}
		if h.operations = append(h.operations, operation); len(h.operations) == h.failAt {
			return errDisk
		}
		kind, _, _ := strings.Cut(operation, " ")
		return h.lacking[kind]
	}
	h.config.Disk = h.disk
	h.Core, h.pending = New(h.config), map[uint64]func(kv.Response, error){}
	h.drain()
}

// losePower abandons the core and its calls, and keeps what choose picks of the data that wasn't synced.
func (h *host) losePower(choose func(n int) int) {
	survivor := h.disk.Crash(choose)
	h.abandon()
	h.disk = survivor
}

// abandon ends the coroutines of the core.
func (h *host) abandon() {
	h.pause = func(struct{}) bool { return false }
	for lane, job := range h.jobs {
		if job != nil {
			job.stop()
		}
		h.jobs[lane] = nil
	}
	h.Close()
	h.endTasks()
}

func (h *host) drain() {
	e := h.Drain()
	h.wakeAt = h.now.Add(min(e.Wake, 1000*time.Hour))
	for _, r := range e.WatchResponses {
		h.onWatch(r.Response)
	}
	for _, r := range e.Replies {
		done := h.pending[r.ID]
		if done == nil {
			h.t.Fatalf("an unexpected reply: %+v", r)
		}
		delete(h.pending, r.ID)
		done(r.Finish(Finisher(0)))
	}
}

// call starts a call with a new ID.
func (h *host) call(start func(id uint64), done func(kv.Response, error)) {
	h.lastID++
	h.pending[h.lastID] = done
	start(h.lastID)
	h.drain()
}

func (h *host) submit(request kv.Request, done func(kv.Response, error)) {
	h.call(func(id uint64) { h.Submit(id, auth.Caller{}, request) }, done)
}

// step takes the job of a lane to its next operation, and reports whether there is such a job.
func (h *host) step(lane Lane) bool {
	if h.jobs[lane] == nil {
		job := h.NextJob(lane)
		if job == nil {
			return false
		}
		var pause func(struct{}) bool
		next, stop := iter.Pull(func(yield func(struct{}) bool) {
			pause, h.pause = yield, yield
			job.Run()
		})
		h.jobs[lane] = &pausedJob{job, func() (struct{}, bool) { h.pause = pause; return next() }, stop}
	}

	p := h.jobs[lane]
	if _, isPaused := p.resume(); !isPaused {
		h.jobs[lane] = nil
		h.Finish(p.job)
		h.drain()
	}
	return true
}

// wakeIfDue reports whether the core wanted to be woken.
func (h *host) wakeIfDue() bool {
	if h.wakeAt.After(h.now) {
		return false
	}
	h.Wake()
	h.drain()
	return true
}

// sleep lets time pass while the disk stands still.
func (h *host) sleep(d time.Duration) {
	for end, wakes := h.now.Add(d), 0; h.wakeIfDue() || h.now.Before(end); wakes++ {
		if wakes > 100_000 {
			h.t.Fatalf("the core never rests in phase %d", h.phase)
		}
		if h.wakeAt.After(h.now) {
			h.now = h.now.Add(min(h.wakeAt.Sub(h.now), end.Sub(h.now)))
		}
	}
}

// runUntil runs the jobs and the timers until isDone.
func (h *host) runUntil(isDone func() bool) {
	h.t.Helper()
	for steps := 0; !isDone(); steps++ {
		if steps > 100_000 {
			h.t.Fatalf("the core is stuck in phase %d, with %d calls", h.phase, len(h.pending))
		}
		if hasLog, hasSnapshot := h.step(LogLane), h.step(SnapshotLane); !hasLog && !hasSnapshot && !h.wakeIfDue() {
			h.now = h.wakeAt
		}
	}
}

// settle runs until the core has stopped, or is open and has nothing left to do for its callers.
func (h *host) settle() {
	h.t.Helper()
	h.runUntil(func() bool { return h.IsStopped() || (h.IsOpen() && h.IsIdle() && len(h.pending) == 0) })
}

// do executes a request that must succeed.
func (h *host) do(request kv.Request) (response kv.Response) {
	h.t.Helper()
	err := fmt.Errorf("no reply to %v", request)
	h.submit(request, func(r kv.Response, e error) { response, err = r, e })
	h.settle()
	if err != nil {
		h.t.Fatalf("%v", err)
	}
	return response
}
