package failure

import (
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/stacks"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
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
			result, never := make(chan *trace.Finding), make(chan bool)
			go synctest.Test(t, func(*testing.T) {
				locks.BeginRun()
				locks.NewMember(func() {}).Enter()
				d.run(newRafts())
				time.Sleep(time.Minute)
				f, _ := Deadlock(allStacks(), locks.Stuck(time.Second))
				result <- f
				<-never
			})
			found := <-result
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
		frame, ok := stacks.ParseFrame("", strings.Fields(location)[0])
		if text := sourceText(frame); !ok || !strings.Contains(text, parts[i]) {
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
	if !strings.Contains(strings.Join(found.Locations, "\n"), "in (*raft).busy") {
		t.Errorf("the lines %q don't include the loop", found.Locations)
	}
}
