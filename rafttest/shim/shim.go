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
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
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
	return max(d, d+time.Millisecond+jitter)                                          // the sum may overflow
}

func Sleep(d time.Duration)                      { time.Sleep(late(d)) }
func After(d time.Duration) <-chan time.Time     { return time.After(late(d)) }
func AfterFunc(d time.Duration, f func()) *Timer { return (*Timer)(time.AfterFunc(late(d), f)) }
func NewTimer(d time.Duration) *Timer            { return (*Timer)(time.NewTimer(late(d))) }
func (t *Timer) Reset(d time.Duration) bool      { return (*time.Timer)(t).Reset(late(d)) }
func (t *Timer) Stop() bool                      { return (*time.Timer)(t).Stop() }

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

// WithCaller is called by labrpc's Call, so that a report can name the line that has sent a request.
func WithCaller(method string) string { return locks.WithCaller(method) }
