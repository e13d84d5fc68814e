//go:build unix

package cli

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
)

// A second signal ends the process without a report, so one that reaches both processes must not count twice.
func TestMergeSignals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own, forwarded := make(chan os.Signal), make(chan os.Signal)
		defer close(own)
		defer close(forwarded)
		merged := mergeSignals(own, forwarded)
		for i, step := range []struct {
			source chan os.Signal
			counts bool
		}{{own, true}, {forwarded, false}, {forwarded, true}, {forwarded, true}, {own, false}} {
			step.source <- syscall.SIGINT
			synctest.Wait()
			counted := false
			select {
			case <-merged:
				counted = true
			default:
			}
			if counted != step.counts {
				t.Fatalf("signal %d: counted = %v", i, counted)
			}
		}
	})
}
