package virtual_test

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest"
)

// In real time, to which an unknown Go may fall back, these tests would take months.
func init() {
	if !goruntime.IsKnown() {
		os.Exit(0)
	}
}

func TestMain(m *testing.M) { rafttest.VirtualTime(m) }

const month = 30 * 24 * time.Hour

func sleep(t *testing.T) {
	t.Helper()
	began := time.Now()
	time.Sleep(month)
	if took := time.Since(began); took != month {
		t.Errorf("a month took %v", took)
	}
}

// Students leak goroutines: some block forever, and others loop forever.
func TestLeakedGoroutines(t *testing.T) {
	go func() { select {} }()
	go func() {
		for {
			time.Sleep(time.Hour)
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

// A failure inside the bubble must fail the test binary.
func TestFailure(t *testing.T) {
	expectChildFailure(t, func() {
		time.Sleep(time.Hour)
		t.Fatal("an hour is over")
	}, "an hour is over", "1h0m0s of virtual time", "--- FAIL: TestFailure")
}

// Time can't advance while a goroutine waits for a lock, so a holder that sleeps never wakes up.
func TestLock(t *testing.T) {
	expectChildFailure(t, func() {
		var r lockHolder
		go r.sleep()
		time.Sleep(time.Millisecond)
		r.get()
	}, "in (*lockHolder).get. A goroutine waits for a sync.Mutex", "--- FAIL: TestLock")
}

type lockHolder struct{ mu sync.Mutex }

func (l *lockHolder) sleep() {
	l.mu.Lock()
	defer l.mu.Unlock()
	time.Sleep(time.Second)
}

func (l *lockHolder) get() {
	l.mu.Lock()
	defer l.mu.Unlock()
}

// expectChildFailure runs test in a child process, which must fail and print all of the texts.
func expectChildFailure(t *testing.T, test func(), texts ...string) {
	t.Helper()
	const variable = "CASTAWAY_TEST_FAILS"
	if os.Getenv(variable) != "" {
		test()
		return
	}

	again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // this test binary
	again.Env = append(os.Environ(), variable+"=1")
	output, err := again.CombinedOutput()
	if err == nil {
		t.Error("the other process has passed")
	}

	for _, text := range texts {
		if !strings.Contains(string(output), text) {
			t.Errorf("the other process does not print %q:\n%s", text, output)
		}
	}
}
