package session

import (
	"errors"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/check"
)

// maxExport is the maximum length of an exported history, in bytes.
const maxExport = 32 << 20

// export writes the history up to the head as JSON lines.
func (s *Session) export() error {
	w, err := s.timeline.WorldOf(s.timeline.Branch(), s.timeline.Head(), maxEvents)
	if err != nil {
		return err
	}
	if w.Ops() == 0 {
		return errors.New("no client has asked for anything yet")
	}
	var out exportBuffer
	if err := check.WriteHistory(w, &out); err != nil {
		return err
	}
	s.answer.history = out.text.String()
	return nil
}

// exportBuffer is a writer that fails beyond maxExport bytes.
type exportBuffer struct{ text strings.Builder }

func (b *exportBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxExport {
		return 0, fmt.Errorf("the history is longer than %d MiB: let `castaway run --json` write it", maxExport>>20)
	}
	return b.text.Write(p)
}
