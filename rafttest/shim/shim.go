// Package shim provides the mutexes and timers that [github.com/castaway-kv/castaway/rafttest.Run] substitutes for the
// standard ones when it rebuilds a test. Don't import shim yourself. It is public only because the rebuilt code is in
// your module, which can't import Castaway's internal packages.
//
// Most names replace the same name in package sync, time or context. The mutexes let virtual time advance while a
// goroutine waits for them. The timers fire about a millisecond late, as real ones do. With the exact timers of
// testing/synctest, a program that sleeps until a deadline would wake up to find time.Now().After(deadline) false.
//
//nolint:revive // the standard library documents each name
package shim

import (
	"context"
	"runtime"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

func init() { locks.Substituted = true }

type (
	Mutex   = locks.Mutex
	RWMutex = locks.RWMutex
	Loop    = locks.Loop
	Timer   time.Timer
	Ticker  time.Ticker
)

// late adds 1 to 1.1 ms to a positive duration: enough for a program that counts whole milliseconds.
func late(d time.Duration) time.Duration {
	if d <= 0 {
		return d
	}
	jitter := time.Duration(mix.Bits(uint64(time.Now().Add(d).UnixNano())) % 100_000)
	if t := virtual.Current(); t != nil {
		jitter = t.Jitter(100_000)
	}
	return max(d, d+time.Millisecond+jitter) // the sum may overflow
}

func Sleep(d time.Duration)                  { time.Sleep(late(d)) }
func After(d time.Duration) <-chan time.Time { return time.After(late(d)) }
func NewTimer(d time.Duration) *Timer        { return (*Timer)(time.NewTimer(late(d))) }
func (t *Timer) Reset(d time.Duration) bool  { return (*time.Timer)(t).Reset(late(d)) }
func (t *Timer) Stop() bool                  { return (*time.Timer)(t).Stop() }

func AfterFunc(d time.Duration, f func()) *Timer {
	return (*Timer)(time.AfterFunc(late(d), locks.Adopt(f)))
}

func Now() time.Time {
	if t := virtual.Current(); t != nil {
		return t.Now()
	}
	return time.Now()
}

// GOMAXPROCS replaces [runtime.GOMAXPROCS]. Under rafttest.VirtualTime, it leaves the setting unchanged. Some courses'
// tests ask for more CPUs, but a run wouldn't be reproducible if goroutines ran in parallel.
func GOMAXPROCS(n int) int {
	if virtual.Current() != nil {
		n = 0
	}
	return runtime.GOMAXPROCS(n)
}

// period is like late, but adds at most 1%, because the delays of a ticker add up.
func period(d time.Duration) time.Duration { return max(d, min(late(d), d+d/100)) }

func Tick(d time.Duration) <-chan time.Time { return time.Tick(period(d)) }
func NewTicker(d time.Duration) *Ticker     { return (*Ticker)(time.NewTicker(period(d))) }
func (t *Ticker) Reset(d time.Duration)     { (*time.Ticker)(t).Reset(period(d)) }
func (t *Ticker) Stop()                     { (*time.Ticker)(t).Stop() }

func WithTimeout(parent context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return WithTimeoutCause(parent, d, nil)
}

func WithTimeoutCause(parent context.Context, d time.Duration, cause error) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(parent, late(d), cause)
}

func WithDeadline(parent context.Context, t time.Time) (context.Context, context.CancelFunc) {
	return WithTimeoutCause(parent, time.Until(t), nil)
}

func WithDeadlineCause(parent context.Context, t time.Time, cause error) (context.Context, context.CancelFunc) {
	return WithTimeoutCause(parent, time.Until(t), cause)
}

// Call records an RPC so that a report can show the line that sent it. The rebuilt test calls Call at the start of
// labrpc's ClientEnd.Call and calls the returned function at the end.
func Call(end any, method *string, args, reply any) (returned func(ok *bool)) {
	if t := virtual.Current(); t != nil {
		return t.Call(end, *method, args, reply)
	}
	*method = locks.WithCaller(*method)
	return func(*bool) {}
}

// Observe records a call to one of labrpc's other functions, for use in rafttest.VirtualTime's reports. The rebuilt
// test calls Observe at the start of that function.
func Observe(function string, args ...any) {
	if t := virtual.Current(); t != nil {
		t.Observe(function, args...)
	}
}
