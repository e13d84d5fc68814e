package blocks

import (
	"bytes"
	"errors"
	"io"
	"testing"
)

func TestEdit(t *testing.T) {
	var src, dst bytes.Buffer
	w := NewWriter(&src, "test", 3)
	w.Uvarint(1)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}

	src.WriteString("rest")
	increment := func(contents []byte) []byte { return []byte{contents[0] + 1} }
	if err := Edit(&dst, &src, increment); err != nil || src.String() != "rest" {
		t.Fatalf("%v, with %q left", err, src.String())
	}

	r := NewReader(&dst, "test", 3)
	if n, err := r.Uvarint(9), r.Close(); n != 2 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
	if err := Edit(io.Discard, &src, increment); !errors.Is(err, ErrDamaged) {
		t.Errorf("without a stream: %v", err)
	}
}
