package failure

import (
	"bytes"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// allStacks returns the stacks of all goroutines.
func allStacks() []byte {
	text := make([]byte, 1<<20)
	return text[:runtime.Stack(text, true)]
}

// runInBubbleUntil runs a program in a bubble until done accepts the stacks. The bubble is then abandoned.
func runInBubbleUntil(t *testing.T, run func(), done func(stacks []byte) bool) {
	t.Helper()
	started := make(chan struct{})
	go synctest.Test(t, func(*testing.T) {
		close(started)
		run()
		time.Sleep(time.Hour)
	})
	<-started
	for !done(allStacks()) {
		runtime.Gosched()
	}
}

func TestDeadlock(t *testing.T) {
	for _, d := range deadlockCases {
		t.Run(d.name, func(t *testing.T) {
			var found *trace.Finding
			a, b := newRafts()
			runInBubbleUntil(t, func() {
				a.applyCh, a.votes = make(chan int), make(chan int)
				d.run(a, b)
			}, func(stacks []byte) (certain bool) {
				found, certain = Deadlock(stacks)
				return certain
			})
			t.Logf("%+v", found)
			if found.Property != "Liveness" || found.Mistake != d.mistake {
				t.Errorf("got the mistake %q, want %q", found.Mistake, d.mistake)
			}
			checkLocations(t, found, d.code)
		})
	}
}

// checkLocations checks that the i-th source line in a finding contains parts[i].
func checkLocations(t *testing.T, f *trace.Finding, parts []string) {
	t.Helper()
	if len(f.Locations) != len(parts) {
		t.Fatalf("got the lines %q, want %q", f.Locations, parts)
	}
	for i, location := range f.Locations {
		frame, ok := parseFrame("", strings.Fields(location)[0])
		if text := newSourceCache().lineText(frame); !ok || !strings.Contains(text, parts[i]) {
			t.Errorf("line %d is %s: %q, want %q", i, location, text, parts[i])
		}
	}
}

func TestBusyLoop(t *testing.T) {
	var found *trace.Finding
	a, _ := newRafts()
	defer a.dead.Store(true)
	runInBubbleUntil(t, func() { go a.busy() }, func(stacks []byte) bool {
		found = BusyLoop(stacks)
		return found != nil
	})
	t.Logf("%+v", found)
	checkLocations(t, found, []string{"for !rf.dead.Load() {"})
}

// TestWithoutSource reads stacks of a program whose files are elsewhere.
func TestWithoutSource(t *testing.T) {
	a, b := newRafts()
	runInBubbleUntil(t, func() {
		go a.startElection()
		go b.startElection()
	}, func(stacks []byte) bool {
		stacks = bytes.ReplaceAll(stacks, []byte("programs_test.go"), []byte("missing_test.go"))
		f, certain := Deadlock(stacks)
		if certain && (f.Mistake != "the lock is held during an RPC" || !strings.HasSuffix(f.Locations[0], "in (*raft).sendRequestVote")) {
			t.Errorf("got %+v", f)
		}
		return certain
	})
}

// TestAllAsleep adds the runtime's message to the stacks of a deadlock. The runtime prints it only without cgo.
func TestAllAsleep(t *testing.T) {
	a, _ := newRafts()
	runInBubbleUntil(t, func() { go a.becomeLeader() }, func(stacks []byte) bool {
		_, certain := Deadlock(stacks)
		if !certain {
			return false
		}
		f := Crash(append([]byte("fatal error: all goroutines are asleep - deadlock!\n\n"), stacks...))
		if f.Property != "Liveness" || f.Mistake != "the lock is taken twice by the same goroutine" {
			t.Errorf("got %+v", f)
		}
		return true
	})
}
