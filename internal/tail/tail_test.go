package tail_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/internal/tail"
)

func TestBuffer(t *testing.T) {
	var b tail.Buffer
	var all []byte
	for i := range 50 {
		part := bytes.Repeat(fmt.Appendf(nil, "part %d\n", i), 100_000)
		all = append(all, part...)
		if n, err := b.Write(part); n != len(part) || err != nil {
			t.Fatalf("Write returned %d, %v", n, err)
		}
		if want := all[max(0, len(all)-tail.Size):]; !bytes.Equal(b.Bytes(), want) {
			t.Fatalf("after part %d, the last %d bytes are wrong", i, len(want))
		}
	}

	if len(all) < 2*tail.Size {
		t.Errorf("only %d bytes were written, so that none had to be dropped", len(all))
	}
}
