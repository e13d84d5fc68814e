package cli

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

// writeRecorder records the argument of each call to Write.
type writeRecorder []string

func (w *writeRecorder) Write(b []byte) (int, error) {
	*w = append(*w, string(b))
	return len(b), nil
}

// Each write consists of complete lines, and is small enough to be atomic on a pipe.
func TestOutput(t *testing.T) {
	var got writeRecorder
	out := Buffered(&got)
	var want strings.Builder
	for i := range 2000 {
		line := fmt.Sprintf("%d %s\n", i, strings.Repeat("x", i%100))
		want.WriteString(line)
		io.WriteString(out, line[:i%len(line)]) //nolint:errcheck // Flush returns the error
		io.WriteString(out, line[i%len(line):]) //nolint:errcheck // as above
	}

	io.WriteString(out, "half a line") //nolint:errcheck // as above
	out.writeLines()
	if text := strings.Join(got, ""); text != want.String() {
		t.Errorf("%d bytes are written, want %d: all lines, and not the half one", len(text), want.Len())
	}

	for _, text := range got {
		if len(text) > maxAtomicWrite || !strings.HasSuffix(text, "\n") {
			t.Errorf("a write of %d bytes ends with %q", len(text), text[len(text)-1:])
		}
	}
	if err := out.Flush(); err != nil || got[len(got)-1] != "half a line" {
		t.Errorf("after Flush, the last write is %q, %v", got[len(got)-1], err)
	}
}
