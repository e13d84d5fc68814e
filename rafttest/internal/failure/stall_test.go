package failure

import (
	"os"
	"testing"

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
