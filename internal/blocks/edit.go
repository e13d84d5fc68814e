package blocks

import (
	"bytes"
	"io"
)

// Edit copies the next stream of src to dst, with the contents that edit returns and with valid checksums. So a
// fuzzer can reach the code that validates the contents.
func Edit(dst io.Writer, src *bytes.Buffer, edit func(contents []byte) []byte) error {
	name, rest, _ := bytes.Cut(src.Bytes(), []byte("\n"))
	if len(rest) == 0 {
		return ErrDamaged
	}

	version := rest[0]
	r := NewReader(src, string(name), version)
	w := NewWriter(dst, string(name), version)

	var contents []byte
	for r.nextBlock() {
		contents = append(contents, r.block...)
	}
	if r.err != nil {
		return r.err
	}

	w.write(edit(contents))
	return w.Close()
}
