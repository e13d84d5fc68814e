package cli

import (
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestCopiesOfASignalAreIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		signals := make(chan os.Signal, 2)
		signals <- syscall.SIGTERM
		time.AfterFunc(duplicatePeriod/2, func() { signals <- syscall.SIGTERM })
		time.AfterFunc(duplicatePeriod, func() { signals <- os.Interrupt })
		if s := nextSignal(signals); s != os.Interrupt {
			t.Errorf("signal = %v, want the later interrupt", s)
		}
	})
}
