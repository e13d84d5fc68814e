package cli

import (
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

// exitGracePeriod is how long a signal waits for a write to finish. The write may block forever if no
// process reads the pipe.
const exitGracePeriod = 50 * time.Millisecond

// exitMu is locked forever when a signal ends the process. Writes that must be complete hold
// the read lock.
var exitMu sync.RWMutex

var gracefulShutdown atomic.Bool

// SetGracefulShutdown sets whether the first SIGINT or SIGTERM cancels the command's context instead of ending the
// process, and returns the previous setting. A second signal always ends the process.
func SetGracefulShutdown(enabled bool) bool { return gracefulShutdown.Swap(enabled) }

// exitOnSignal makes SIGINT and SIGTERM end the process at any time, because reads and simulated
// runs can't be canceled. It first writes the lines that out has buffered.
func exitOnSignal(cancel func(), out *Output) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		s := <-signals
		if gracefulShutdown.Load() {
			cancel()
			s = <-signals
		}
		status := statusSignal + int(s.(syscall.Signal))
		time.AfterFunc(exitGracePeriod, func() { os.Exit(status) })
		exitMu.Lock()
		out.writeLines()
		os.Exit(status)
	}()
}
