// Package locks provides mutexes that work in virtual time, and substitutes them into the code under test.
//
// In a synctest bubble, time stands still while a goroutine waits for a sync.Mutex, so its holder can neither sleep
// nor wait for an RPC. The mutexes here wait on a sync.Cond instead, which lets time advance. They also record their
// holder, to explain deadlocks, and let the simulation pause a goroutine before it locks, to explore schedules.
// [Rewrite] makes the build overlay that substitutes them, and the timers of package shim.
package locks

import (
	"context"
	"encoding/json"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// Substituted is set if this program was built with the overlay of Rewrite.
var Substituted bool

var (
	// currentRun numbers the runs of this process.
	currentRun atomic.Uint64
	// members maps the address of a goroutine's profiler labels to its *Member.
	members sync.Map
	// waits is the set of each *waiter of the current run.
	waits sync.Map
)

// BeginRun forgets the previous run, whose goroutines must never run again. The caller becomes a goroutine of the
// simulation itself, which is neither paused nor diagnosed.
func BeginRun() {
	currentRun.Add(1)
	members.Clear()
	waits.Clear()
	currentCounter.Store(&lockCounter{counts: map[lockSite]int{}, resumed: map[Stack]time.Time{}})
	NewMember(-1, nil).Enter()
}

// Member identifies the goroutines of one incarnation of a cluster member.
type Member struct {
	ID int
	// OnLock, if set, is called just after a goroutine has locked a mutex, and just before it unlocks one.
	OnLock func(isUnlock bool)
	// OnPoll, if set, is called again and again by a goroutine that loops without waiting. It must sleep.
	OnPoll func(at Stack)
	// Schedule, if set, is called before a goroutine locks a mutex, and again if it has had to wait.
	Schedule func(goroutine int)

	labels context.Context // only a container of labels
	pause  func()
}

// NewMember returns a member whose goroutines call pause before they take a lock. Their stack traces show id.
func NewMember(id int, pause func()) *Member {
	labels := pprof.WithLabels(context.Background(), pprof.Labels("member", strconv.Itoa(id)))
	return &Member{ID: id, labels: labels, pause: pause}
}

// Enter assigns the calling goroutine, and all that it starts, to m.
func (m *Member) Enter() {
	pprof.SetGoroutineLabels(m.labels)
	members.LoadOrStore(goruntime.Labels(), m)
}

// Adopt returns f as a function of the caller's member, for time.AfterFunc, whose goroutines inherit nothing.
func Adopt(f func()) func() {
	m := currentMember()
	if m == nil {
		return f
	}
	return func() {
		m.Enter()
		f()
	}
}

// currentMember returns the member of the calling goroutine, or nil.
func currentMember() *Member {
	found, _ := members.Load(goruntime.Labels())
	m, _ := found.(*Member)
	return m
}

// WithCaller appends the caller's stack to the name of an RPC, if its member is observed with OnLock. The name is all
// that labrpc passes on from the goroutine that calls.
func WithCaller(method string) string {
	if m := currentMember(); m == nil || m.OnLock == nil {
		return method
	}
	stack, _ := json.Marshal(Callers()) // can't fail
	return method + " " + string(stack)
}

// CutCaller reverses WithCaller. The stack is empty if there is none.
func CutCaller(name string) (method string, stack Stack) {
	method, caller, ok := strings.Cut(name, " ")
	if !ok || json.Unmarshal([]byte(caller), &stack) != nil {
		return name, Stack{}
	}
	return method, stack
}
