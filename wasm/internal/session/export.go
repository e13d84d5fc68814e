package session

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/check"
)

// maxExportBytes is the maximum length of an exported history, in bytes.
const maxExportBytes = 32 << 20

// export writes the history up to the head as JSON lines.
func (s *Session) export() error {
	w, err := s.timeline.WorldOf(s.timeline.Branch(), s.timeline.Head(), maxEvents)
	if err != nil {
		return err
	}
	if w.NumOps() == 0 {
		return errors.New("the history is empty: no client has sent a request yet")
	}
	var out exportBuffer
	if err := check.WriteHistory(w, &out); err != nil {
		return err
	}
	s.result.history = out.text.String()
	return nil
}

// exportBuffer is a writer that fails beyond maxExportBytes bytes.
type exportBuffer struct{ text strings.Builder }

func (b *exportBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxExportBytes {
		return 0, fmt.Errorf("the history is longer than %d MiB: export it with `castaway run --json`", maxExportBytes>>20)
	}
	return b.text.Write(p)
}
