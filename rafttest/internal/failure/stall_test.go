package failure

import (
	"os"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

func TestBlockedOnIO(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	var found *trace.Finding
	runInBubbleUntil(t, func() {
		go reader.Read(make([]byte, 1)) //nolint:errcheck // nobody writes before the end
	}, func(stacks []byte) bool {
		found = BlockedOnIO(stacks)
		return found != nil
	})
	checkLocations(t, found, []string{"go reader.Read("})
	if err := writer.Close(); err != nil {
		t.Error(err)
	}
}

func TestBlockedOnMutex(t *testing.T) {
	var found *trace.Finding
	var mu sync.Mutex
	runInBubbleUntil(t, func() {
		mu.Lock()
		go func() {
			mu.Lock() // waits
		}()
		time.Sleep(time.Millisecond)
	}, func(stacks []byte) bool {
		found = BlockedOnMutex(stacks)
		return found != nil
	})
	checkLocations(t, found, []string{"// waits"})
	if found.Property != "" {
		t.Errorf("a stall violates %s", found.Property)
	}
}
