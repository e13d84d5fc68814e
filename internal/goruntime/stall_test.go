package goruntime

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// Each stall is detected, whatever a new version of Go does to stack dumps.
func TestWatchdog(t *testing.T) {
	SkipIfUnknown(t)
	for name, test := range map[string]struct {
		// renamed is the part of the dump that has changed.
		renamed     string
		cause, want Cause
	}{
		"mutex":             {"?", Mutex, Mutex},
		"outside":           {"?", Outside, Outside},
		"busy":              {"?", Busy, Busy},
		"unreadable mutex":  {"goroutine", Mutex, Unknown},
		"unreadable loop":   {"goroutine", Busy, Unknown},
		"unreadable bubble": {"synctest bubble", Outside, Unknown},
		"new wait state":    {"[sync.Mutex", Mutex, Unknown},
		"renamed mutex":     {"sync.Mutex", Mutex, Outside},
	} {
		t.Run(name, func(t *testing.T) {
			changeDumps(t, test.renamed, "?")
			var mu sync.Mutex
			var bubble sync.WaitGroup
			var stop atomic.Bool
			started, outside := make(chan bool), make(chan bool)
			mu.Lock()
			bubble.Go(func() {
				synctest.Test(t, func(*testing.T) {
					close(started)
					switch test.cause {
					case Mutex:
						mu.Lock()
					case Outside:
						<-outside
					default:
						for !stop.Load() {
						}
					}
				})
			})

			<-started

			s, ok := Watchdog{
				Progress: func() int64 { return 0 }, MaxWait: gracePeriod, MaxCPU: interval,
				IsLoop: func(Goroutine, time.Duration) bool { return test.cause == Busy },
			}.Await(t.Context())
			if !ok || s.Cause != test.want || (test.want != Unknown && len(s.Culprits) != 1) {
				t.Errorf("got %+v, want the cause %d", s, test.want)
			}

			stop.Store(true)
			mu.Unlock()
			close(outside)
			bubble.Wait()
		})
	}
}

func TestProgressIsNoStall(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var looks int64
	w := Watchdog{Progress: func() int64 {
		if looks++; looks == 10 {
			cancel()
		}
		return looks
	}}
	if s, ok := w.Await(ctx); ok {
		t.Errorf("got %+v", s)
	}
}
