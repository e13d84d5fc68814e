// Package shim replaces the mutexes and timers of the code under test, when
// [github.com/castaway-kv/castaway/rafttest.Run] rebuilds a test. Don't import it yourself: it is public only because
// other modules can't import an internal package.
//
// The mutexes work in virtual time. The timers fire about a millisecond late, as real ones do. Those of
// testing/synctest are exact, so a program that sleeps until its deadline would never find the clock past it.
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
	jitter := time.Duration(mix.Bits(uint64(time.Now().Add(d).UnixNano())) % 100_000) //nolint:gosec // any bits do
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
	if t := virtual.Current(); t != nil {
		f = t.Adopt(f)
	}
	return (*Timer)(time.AfterFunc(late(d), f))
}

func Now() time.Time {
	if t := virtual.Current(); t != nil {
		return t.Now()
	}
	return time.Now()
}

// GOMAXPROCS ignores a course's tester that asks for more CPUs, with which a seed would not repeat.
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

// Call is called when labrpc's Call begins, and its result when that returns. So a report can name the line that has
// sent a request.
func Call(end any, method *string, args, reply any) (returned func(ok *bool)) {
	if t := virtual.Current(); t != nil {
		return t.Call(end, *method, args, reply)
	}
	*method = locks.WithCaller(*method)
	return func(*bool) {}
}

// Observe is called when some other functions of labrpc begin.
func Observe(function string, args ...any) {
	if t := virtual.Current(); t != nil {
		t.Observe(function, args...)
	}
}
