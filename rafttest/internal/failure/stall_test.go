package failure

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestBlockedOnIO(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}

	s := awaitStall(t, func() {
		go reader.Read(make([]byte, 1)) //nolint:errcheck // nobody writes before the end
	}, func(s goruntime.Stall) bool {
		return s.Cause == goruntime.Outside && s.Culprits[0].State == goruntime.OnIO
	})
	checkStall(t, s, "go reader.Read(", "is waiting for a network")
	if err := writer.Close(); err != nil {
		t.Error(err)
	}
}

func TestBlockedOnMutex(t *testing.T) {
	var mu sync.Mutex
	s := awaitStall(t, func() {
		mu.Lock()
		go func() {
			mu.Lock() // waits
		}()
		time.Sleep(time.Millisecond)
	}, func(s goruntime.Stall) bool { return s.Cause == goruntime.Mutex })
	checkStall(t, s, "// waits", "is waiting for a sync.Mutex")
}

// checkStall checks that the description of s has the line with the given code, and the reason.
func checkStall(t *testing.T, s goruntime.Stall, code, reason string) {
	t.Helper()
	text := strings.TrimPrefix(FormatStall(s), "Virtual time is blocked at ")
	checkLine(t, &trace.Event{Code: []string{text}}, code)
	if !strings.Contains(text, reason) {
		t.Errorf("got %q, want %q", text, reason)
	}
}

// Explaining a deadlock of many goroutines takes long, and must not look like a busy loop of the code under test.
func TestOwnWorkIsNoBusyLoop(t *testing.T) {
	for function, want := range map[string]bool{
		"github.com/castaway-kv/castaway/internal/goruntime.Frame.String":    false,
		"github.com/castaway-kv/castaway/rafttest/internal/failure.Deadlock": false,
		"example.com/raft.(*Raft).ticker":                                    true,
	} {
		g := goruntime.Goroutine{Frames: []goruntime.Frame{{Function: function, File: "example.com/x.go"}}}
		if InUserCode(g) != want {
			t.Errorf("%s: want %t", function, want)
		}
	}
}
