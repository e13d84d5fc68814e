package virtual_test

import (
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest"
)

// In real time, these tests would take months.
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

// Students leave goroutines behind that wait for ever, and others that never stop.
func TestLeftovers(t *testing.T) {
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

// What a test does at its end belongs to its bubble: nobody outside may close the channels that were made there.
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

// Tests that fail must fail outside as well. They run in another process, so that these ones pass.
func TestFailure(t *testing.T) {
	inOtherProcess(t, func() {
		time.Sleep(time.Hour)
		t.Fatal("an hour is over")
	}, "an hour is over", "1h0m0s of virtual time", "--- FAIL: TestFailure")
}

// While a goroutine waits for a lock, time stands still, and whoever holds the lock sleeps for ever.
func TestLock(t *testing.T) {
	inOtherProcess(t, func() {
		var r locked
		go r.sleep()
		time.Sleep(time.Millisecond)
		r.get()
	}, "sleep() holds a lock while it sleeps, and get() waits for this lock.", "--- FAIL: TestLock")
}

type locked struct{ mu sync.Mutex }

func (l *locked) sleep() {
	l.mu.Lock()
	defer l.mu.Unlock()
	time.Sleep(time.Second)
}

func (l *locked) get() {
	l.mu.Lock()
	defer l.mu.Unlock()
}

// inOtherProcess runs test there, and checks that the process fails and prints some texts.
func inOtherProcess(t *testing.T, test func(), texts ...string) {
	t.Helper()
	const variable = "CASTAWAY_TEST_FAILS"
	if os.Getenv(variable) != "" {
		test()
		return
	}
	again := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$") //nolint:gosec // it is this test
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
