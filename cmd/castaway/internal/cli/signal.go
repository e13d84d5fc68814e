package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// statusSignal plus the signal's number is the exit status after a signal: 130 for SIGINT, 143
// for SIGTERM.
const statusSignal = 128

// exitGracePeriod is how long the signal handler waits for writes in progress before it exits. The wait is bounded
// because a write to a full pipe may block forever.
const exitGracePeriod = 50 * time.Millisecond

// duplicatePeriod is how long further signals count as copies of the first. For example, timeout(1) sends
// one to its child and another to its process group.
const duplicatePeriod = 100 * time.Millisecond

// exitMu keeps the signal handler from exiting in the middle of a write. Writers hold the read lock. The handler takes
// the write lock and never releases it.
var exitMu sync.RWMutex

// gracefulShutdown is set if the first signal should cancel the command's context instead of exiting.
var gracefulShutdown atomic.Bool

// SetGracefulShutdown sets whether the first signal cancels the command's context instead of ending the process, and
// returns the previous setting. A later signal ends the process.
func SetGracefulShutdown(enabled bool) bool { return gracefulShutdown.Swap(enabled) }

// exitOnSignal installs a handler for SIGINT, SIGTERM and SIGHUP that flushes the complete lines buffered in stdout and
// exits. After SetGracefulShutdown(true), the first signal only calls cancel.
func exitOnSignal(cancel func(cause error), stdout *Output, found *failureMark) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // as under nohup
		signal.Notify(signals, syscall.SIGHUP)
	}

	go func() {
		s := <-signals
		if gracefulShutdown.Load() {
			cancel(errors.Join(context.Canceled, ExitStatus(statusSignal+s.(syscall.Signal))))
			s = nextSignal(signals)
		}

		status := statusSignal + int(s.(syscall.Signal))
		// The timer ends the process if a blocked write holds exitMu.
		time.AfterFunc(exitGracePeriod, func() { os.Exit(found.override(status)) })
		exitMu.Lock()
		stdout.writeLines()
		os.Exit(found.override(status))
	}()
}

// nextSignal waits for a signal that is not a copy of the one that has just arrived.
func nextSignal(signals <-chan os.Signal) os.Signal {
	for began := time.Now(); ; {
		s := <-signals
		if time.Since(began) >= duplicatePeriod {
			return s
		}
	}
}
