package locks

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// Mutex replaces sync.Mutex.
type Mutex struct{ rw RWMutex }

// Lock is like sync.Mutex.Lock.
func (m *Mutex) Lock() { m.rw.Lock() }

// TryLock is like sync.Mutex.TryLock.
func (m *Mutex) TryLock() bool { return m.rw.TryLock() }

// Unlock is like sync.Mutex.Unlock.
func (m *Mutex) Unlock() { m.rw.Unlock() }

// RWMutex replaces sync.RWMutex. Waiters get the lock in the order of their arrival.
//
// Without contention, goroutines synchronize only through inner, so that the race detector sees no additional order.
type RWMutex struct {
	inner sync.RWMutex
	// holder is the writer or one of the readers. It is nil if that is unknown.
	holder *Call
	// member is the first member of this run that used the lock.
	member atomic.Pointer[Member]
	run    atomic.Uint64
	// external is set once the lock was used outside the bubble. Such a goroutine can't wake one inside, so everybody
	// then waits for inner.
	external atomic.Bool
	waiting  atomic.Int32 // len(queue)

	mu    sync.Mutex
	queue []*waiter
}

// Lock is like sync.RWMutex.Lock.
func (m *RWMutex) Lock() { m.acquire(m.inner.TryLock, m.inner.Lock) }

// RLock is like sync.RWMutex.RLock.
func (m *RWMutex) RLock() { m.acquire(m.inner.TryRLock, m.inner.RLock) }

// TryLock is like sync.RWMutex.TryLock.
func (m *RWMutex) TryLock() bool { return m.acquire(m.inner.TryLock, nil) }

// TryRLock is like sync.RWMutex.TryRLock.
func (m *RWMutex) TryRLock() bool { return m.acquire(m.inner.TryRLock, nil) }

// Unlock is like sync.RWMutex.Unlock.
func (m *RWMutex) Unlock() { m.release(m.inner.Unlock) }

// RUnlock is like sync.RWMutex.RUnlock.
func (m *RWMutex) RUnlock() { m.release(m.inner.RUnlock) }

// RLocker is like sync.RWMutex.RLocker.
func (m *RWMutex) RLocker() sync.Locker { return (*readLocker)(m) }

type readLocker RWMutex

func (r *readLocker) Lock()   { (*RWMutex)(r).RLock() }
func (r *readLocker) Unlock() { (*RWMutex)(r).RUnlock() }

// acquire takes m.inner with try or block, and reports whether it did. If block is nil, it does not wait.
func (m *RWMutex) acquire(try func() bool, block func()) bool {
	var call *Call
	if member := m.identify(); member != nil && member.pause != nil {
		// The simulation may delay a member's goroutine here, so that others get the lock first. That explores
		// schedules.
		member.pause()
		call = newCall(member)
		call.schedule()
		if counter := currentCounter.Load(); member.OnPoll != nil && counter.add(member, call.Stack) {
			member.OnPoll(call.Stack)
			counter.resume(call.Stack)
			call.schedule()
		}
	}

	// Don't overtake the queue, unless the lock is external: used outside the synctest bubble, so that callers don't
	// queue.
	if (m.waiting.Load() > 0 && !m.external.Load()) || !try() {
		if block == nil {
			return false
		}
		m.wait(call, try, block)
		call.schedule()
	}
	m.setHolder(call)
	m.notify(false)
	return true
}

// notify calls the OnLock of the caller's member.
func (m *RWMutex) notify(isUnlock bool) {
	if member := m.identify(); member != nil && member.OnLock != nil {
		member.OnLock(isUnlock)
	}
}

// identify prepares m for the calling goroutine, and returns that goroutine's member, or nil.
func (m *RWMutex) identify() *Member {
	member := currentMember()
	if member == nil && (currentRun.Load() == 0 || !InBubble()) {
		m.external.Store(true)
		return nil
	}

	if run := currentRun.Load(); m.run.Load() != run {
		m.mu.Lock()
		// A run of 0 means that no run has used the lock yet.
		if old := m.run.Load(); old != run && old != 0 && !m.external.Load() {
			// A package-level lock outlives a run, whose abandoned goroutines may still hold it or wait for it.
			m.inner = sync.RWMutex{}
			m.queue = nil
			m.waiting.Store(0)
			m.member.Store(nil)
		}
		m.run.Store(run)
		m.mu.Unlock()
	}

	switch first := m.member.Load(); {
	case member == nil: // the goroutines of a library's time.AfterFunc inherit no labels
		return first
	case first == nil && member.pause != nil:
		// Without a pause function, the goroutine belongs to the simulation itself.
		m.member.Store(member)
	}
	return member
}

// InBubble reports whether the caller is in a synctest bubble, whose clock starts in 2000.
func InBubble() bool {
	// The first use of local time reads the time zone from a file. The first Lock would then wait for I/O.
	return time.Now().UTC().Year() <= 2020
}

// wait queues the caller until it has taken m.inner.
func (m *RWMutex) wait(call *Call, try func() bool, block func()) {
	// An external lock is also used outside the synctest bubble, from where a waiter in the queue can't be woken.
	if m.external.Load() {
		block()
		return
	}

	w := &waiter{call: call, lock: m, wake: sync.NewCond(&m.mu)}
	waits.Store(w, nil)
	defer waits.Delete(w)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.queue = append(m.queue, w)
	m.waiting.Add(1)

	for m.queue[0] != w || !try() {
		if m.queue[0] == w && m.external.Load() {
			m.mu.Unlock()
			block()
			m.mu.Lock()
			break
		}
		w.since = time.Now()
		w.wake.Wait()
	}

	m.queue = m.queue[1:]
	if m.waiting.Add(-1) > 0 {
		m.queue[0].wake.Signal() // it may be a reader, too
	}
}

// release calls unlock, and wakes the first waiter.
func (m *RWMutex) release(unlock func()) {
	if m.inner.TryLock() { // the runtime's fatal error would hide the message of a panic that is in progress
		panic("sync: unlock of unlocked mutex")
	}
	m.notify(true)
	m.setHolder(nil)
	unlock()

	// A goroutine outside the synctest bubble can't wake one inside.
	if m.waiting.Load() > 0 && InBubble() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if len(m.queue) > 0 {
			m.queue[0].wake.Signal()
		}
	}
}

// setHolder is not synchronized, because an order between readers would hide a write under RLock from the race
// detector. Whichever reader stores last, the result is a reader that holds the lock, or nil.
//
//go:norace
func (m *RWMutex) setHolder(c *Call) { m.holder = c }

// Call is a call of Lock or RLock.
type Call struct {
	Member    *Member
	Goroutine int // 0 if it is unknown
	Stack     Stack
}

// schedule calls the Schedule of the member, if there is one. c may be nil.
func (c *Call) schedule() {
	if c != nil && c.Member.Schedule != nil {
		c.Member.Schedule(c.Goroutine)
	}
}

// Stack holds the program counters of a goroutine's innermost calls.
type Stack [12]uintptr

// Callers returns the stack of its caller's caller.
func Callers() (s Stack) {
	runtime.Callers(3, s[:])
	return s
}

// newCall describes the calling goroutine, which belongs to member.
func newCall(member *Member) *Call { return &Call{member, goruntime.CurrentID(), Callers()} }

// waiter is a goroutine in the queue of a lock.
type waiter struct {
	call *Call
	lock *RWMutex
	wake *sync.Cond
	// since is when the goroutine last found the lock taken.
	since time.Time
}

// Wait is an edge of the wait-for graph. Holder is nil if it is unknown.
type Wait struct{ Waiter, Holder *Call }

// Stuck returns the members' waits for locks that nobody has released for d. All other goroutines must be blocked.
func Stuck(d time.Duration) (list []Wait) {
	for key := range waits.Range {
		w := key.(*waiter)
		w.lock.mu.Lock()
		// call is nil for a goroutine of no member. A release wakes only the first waiter, so only its time is current.
		if w.call != nil && time.Since(w.lock.queue[0].since) >= d {
			list = append(list, Wait{w.call, w.lock.holder})
		}
		w.lock.mu.Unlock()
	}
	return list
}
