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

// stacks returns what all goroutines of this process do.
func stacks() []byte {
	text := make([]byte, 1<<20)
	return text[:runtime.Stack(text, true)]
}

// inBubble lets a program run in a bubble until look is satisfied. The bubble stays as it is, like that of a tested Raft.
func inBubble(t *testing.T, run func(), look func(stacks []byte) bool) {
	t.Helper()
	started := make(chan struct{})
	go synctest.Test(t, func(*testing.T) {
		close(started)
		run()
		time.Sleep(time.Hour)
	})
	<-started
	for !look(stacks()) {
		runtime.Gosched()
	}
}

func TestDeadlock(t *testing.T) {
	for _, d := range deadlocks {
		t.Run(d.name, func(t *testing.T) {
			var found *trace.Finding
			a, b := newRafts()
			inBubble(t, func() {
				a.applyCh, a.votes = make(chan int), make(chan int)
				d.run(a, b)
			}, func(stacks []byte) (sure bool) {
				found, sure = Deadlock(stacks)
				return sure
			})
			t.Logf("%+v", found)
			if found.Property != "Liveness" || found.Mistake != d.mistake {
				t.Errorf("got the mistake %q, want %q", found.Mistake, d.mistake)
			}
			checkCode(t, found, d.code)
		})
	}
}

// checkCode checks that a finding names lines of these tests with these parts.
func checkCode(t *testing.T, f *trace.Finding, parts []string) {
	t.Helper()
	if len(f.Code) != len(parts) {
		t.Fatalf("got the lines %q, want %q", f.Code, parts)
	}
	for i, place := range f.Code {
		frame, ok := readFrame("", strings.Fields(place)[0])
		if text := newSources().text(frame); !ok || !strings.Contains(text, parts[i]) {
			t.Errorf("line %d is %s: %q, want %q", i, place, text, parts[i])
		}
	}
}

func TestSpinning(t *testing.T) {
	var found *trace.Finding
	a, _ := newRafts()
	defer a.dead.Store(true)
	inBubble(t, func() { go a.busy() }, func(stacks []byte) bool {
		found = Spinning(stacks)
		return found != nil
	})
	t.Logf("%+v", found)
	checkCode(t, found, []string{"for !rf.dead.Load() {"})
}

// TestWithoutSource reads stacks of a program whose files are elsewhere.
func TestWithoutSource(t *testing.T) {
	a, b := newRafts()
	inBubble(t, func() {
		go a.startElection()
		go b.startElection()
	}, func(stacks []byte) bool {
		stacks = bytes.ReplaceAll(stacks, []byte("programs_test.go"), []byte("missing_test.go"))
		f, sure := Deadlock(stacks)
		if sure && (f.Mistake != "the lock is held during an RPC" || !strings.HasSuffix(f.Code[0], "in (*raft).sendRequestVote")) {
			t.Errorf("got %+v", f)
		}
		return sure
	})
}

// TestAllAsleep has the stacks of a real deadlock. The runtime only notices one itself if the program is built without cgo.
func TestAllAsleep(t *testing.T) {
	a, _ := newRafts()
	inBubble(t, func() { go a.becomeLeader() }, func(stacks []byte) bool {
		_, sure := Deadlock(stacks)
		if !sure {
			return false
		}
		f := Crash(append([]byte("fatal error: all goroutines are asleep - deadlock!\n\n"), stacks...))
		if f.Property != "Liveness" || f.Mistake != "the lock is taken twice by the same goroutine" {
			t.Errorf("got %+v", f)
		}
		return true
	})
}
