package cli

import (
	"bytes"
	"io"
)

// atomicWrite is the maximum size of an atomic write to a pipe (PIPE_BUF on Linux).
const atomicWrite = 4096

// Output is the standard output. It contains only complete lines, however the process ends:
// each atomic write consists of complete lines, as long as they fit.
type Output struct {
	to io.Writer
	// buffered: lines are collected until there are enough for a write, or Flush is called.
	buffered bool
	buffer   []byte
	// err is the first error of a write. Nothing is written after it.
	err error
}

// Buffered returns w with a buffer. The caller must call Flush at the end.
func Buffered(w io.Writer) *Output {
	o, ok := w.(*Output)
	if !ok {
		o = &Output{to: w}
	}
	o.buffered = true
	return o
}

// Write implements io.Writer. It returns the first error of all writes so far.
func (o *Output) Write(b []byte) (int, error) {
	ending.RLock()
	defer ending.RUnlock()
	for line := range bytes.Lines(b) {
		if len(o.buffer)+len(line) > atomicWrite {
			o.writeLines()
		}
		o.buffer = append(o.buffer, line...)
	}
	if !o.buffered {
		o.write(len(o.buffer))
	}
	if o.err != nil {
		return 0, o.err
	}
	return len(b), nil
}

// Flush writes the rest of the buffer and returns the first error of all writes.
func (o *Output) Flush() error {
	ending.RLock()
	defer ending.RUnlock()
	o.write(len(o.buffer))
	return o.err
}

// writeLines writes the complete lines in the buffer.
func (o *Output) writeLines() { o.write(bytes.LastIndexByte(o.buffer, '\n') + 1) }

// write writes the first n bytes of the buffer.
func (o *Output) write(n int) {
	if n > 0 && o.err == nil {
		_, o.err = o.to.Write(o.buffer[:n])
	}
	o.buffer = append(o.buffer[:0], o.buffer[n:]...)
}
