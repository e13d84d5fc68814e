package virtual_test

import (
	"os"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest"
)

// In real time, to which an unknown Go may fall back, these tests would take minutes.
func init() {
	if !goruntime.IsKnown() {
		os.Exit(0)
	}
}

func TestMain(m *testing.M) { rafttest.VirtualTime(m) }

func sleep(t *testing.T) {
	t.Helper()
	began := time.Now()
	time.Sleep(time.Minute)
	if took := time.Since(began); took != time.Minute {
		t.Errorf("a minute took %v", took)
	}
}

// Students leak goroutines: some block forever, and others loop forever.
func TestLeakedGoroutines(t *testing.T) {
	go func() { select {} }()
	go func() {
		for {
			time.Sleep(time.Second)
		}
	}()
	sleep(t)
}

func TestSubtests(t *testing.T) {
	t.Run("one", sleep)
	t.Run("two", sleep)
}

func TestParallel(t *testing.T) {
	t.Parallel()
	sleep(t)
}

// Cleanups must run inside the bubble, because a bubble's channels can't be closed from outside.
func TestCleanup(t *testing.T) {
	stop := make(chan struct{})
	t.Cleanup(func() { close(stop) })
	t.Cleanup(func() { sleep(t) })
	context := t.Context()
	go func() {
		<-stop
		<-context.Done()
	}()
	sleep(t)
}
