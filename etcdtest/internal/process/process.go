// Package process lets a group of goroutines crash like a process.
//
// Go can't kill a goroutine. Canceling its context or closing its client would make it clean up, which a dead process
// does not. So after a crash, each goroutine blocks at its next contact with the outside: a call of one of its clients,
// or [Process.BlockIfDead]. Until then it can still compute and sleep.
package process

import (
	"context"
	"fmt"
	"runtime"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// Process is one incarnation of a program. It is safe for concurrent use.
type Process struct {
	config Config
	// untilCrash ends with a crash. exited is closed if the main function ends before that.
	untilCrash context.Context // a signal, not the context of a request
	kill       context.CancelFunc
	exited     chan struct{}
	// restart is closed when the downtime is over.
	restart chan struct{}
	// hasEnded is set after a crash or an exit, and isDead only after a crash. Unlike the channels, they can also be
	// read from outside the bubble.
	hasEnded, isDead atomic.Bool

	mu    sync.Mutex
	conns map[*grpc.ClientConn]bool
}

// Config configures a process.
type Config struct {
	// TestEnd is closed before the test's cleanup, which must not block on a dead client.
	TestEnd <-chan struct{}
	// Unwind is closed when the blocked goroutines of a dead process should exit. They then run their deferred calls,
	// which release their mutexes, but still can't reach the outside.
	Unwind <-chan struct{}
	// OnReuse is called if a living process uses a client of this one after its crash.
	OnReuse func()
}

// New returns a process that has no goroutine yet.
func New(config Config) *Process {
	untilCrash, kill := context.WithCancel(context.Background())
	return &Process{
		config: config, untilCrash: untilCrash, kill: kill, conns: map[*grpc.ClientConn]bool{},
		exited: make(chan struct{}), restart: make(chan struct{}),
	}
}

// byLabels maps the address of a goroutine's profiler labels to its process. New goroutines inherit the labels, and so
// belong to the same process. Entries are never removed, so an address can't be reused for other labels.
var byLabels sync.Map

// Current returns the process of the calling goroutine, or nil.
func Current() *Process { return WithLabels(goruntime.Labels()) }

// WithLabels returns the process of a goroutine with that result of goruntime.Labels, or nil.
func WithLabels(labels unsafe.Pointer) *Process {
	found, _ := byLabels.Load(labels)
	p, _ := found.(*Process)
	return p
}

const labelKey = "etcdtest"

func (p *Process) label() string { return fmt.Sprintf("process %p", p) }

// DeadGoroutines returns the goroutines of all processes that have crashed.
func DeadGoroutines() (list []goruntime.Goroutine) {
	byLabel := goruntime.GoroutinesByLabel(labelKey)
	for _, found := range byLabels.Range {
		if p := found.(*Process); p.IsDead() {
			list = append(list, byLabel[p.label()]...)
		}
	}
	return list
}

// HasConnected reports whether a client of p has made a call.
func (p *Process) HasConnected() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.conns) > 0
}

// Run calls main in the first goroutine of p. It returns false when main has returned, or true after a crash and its
// downtime. If main calls runtime.Goexit, as t.Fatal does, the goroutine that has called Run exits too.
func (p *Process) Run(main func()) (hasCrashed bool) {
	hasReturned := false
	go func() {
		defer p.end(func() { close(p.exited) })
		pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels(labelKey, p.label())))
		byLabels.Store(goruntime.Labels(), p)
		main()
		hasReturned = true
	}()

	select {
	case <-p.restart:
		return true
	case <-p.exited:
		if !hasReturned {
			runtime.Goexit()
		}
		return false
	}
}

// end marks p as ended, calls signal, and returns true. If p has already crashed or exited, end only returns false.
func (p *Process) end(signal func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.IsRunning() {
		return false
	}

	p.hasEnded.Store(true)
	signal()
	return true
}

// IsRunning reports whether p exists and can crash.
func (p *Process) IsRunning() bool { return p != nil && !p.hasEnded.Load() }

// IsDead reports whether p exists and has crashed.
func (p *Process) IsDead() bool { return p != nil && p.isDead.Load() }

// Crash kills p and closes its connections. Run returns after the downtime, or earlier when ctx ends. Crash does not
// wait for that, and does nothing unless p is running.
func (p *Process) Crash(ctx context.Context, downtime time.Duration) {
	if !p.end(func() { p.isDead.Store(true) }) {
		return
	}

	p.kill()
	for conn := range p.conns { // a dead process adds none
		_ = conn.Close() // fails if the program has closed it
	}
	go func() {
		select {
		case <-time.After(downtime):
		case <-ctx.Done():
		}
		close(p.restart)
	}()
}

// BlockIfDead returns at once unless p has crashed. p may be nil. After a crash, it blocks until Config.Unwind is
// closed, and then exits the calling goroutine. The exception is a goroutine outside any process after Config.TestEnd:
// BlockIfDead returns then, so that the test's cleanup can use a client of p.
func (p *Process) BlockIfDead() {
	if p.awaitUnwinding() {
		runtime.Goexit()
	}
}

// awaitUnwinding is like BlockIfDead, but returns true instead of exiting the goroutine.
func (p *Process) awaitUnwinding() bool {
	if !p.IsDead() {
		return false
	}

	caller := Current()
	if caller.IsRunning() {
		p.config.OnReuse()
	}
	select {
	case <-p.config.TestEnd:
		if caller == nil {
			return false
		}
	default:
	}

	<-p.config.Unwind
	return true
}
