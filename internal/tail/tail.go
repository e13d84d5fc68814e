// Package tail keeps the end of a program's output, which may be endless.
package tail

// Size is the number of bytes that a Buffer keeps: enough for the stacks of thousands of goroutines.
const Size = 16 << 20

// Buffer is an io.Writer that keeps only the last Size bytes.
type Buffer struct{ bytes []byte }

// Write appends p, discarding the oldest bytes if needed. It never fails.
func (b *Buffer) Write(p []byte) (int, error) {
	b.bytes = append(b.bytes, p...)
	if len(b.bytes) > 2*Size { // amortize the copy
		b.bytes = append(b.bytes[:0], b.Bytes()...)
	}
	return len(p), nil
}

// Bytes returns the last Size bytes written. The result is valid until the next Write.
func (b *Buffer) Bytes() []byte { return b.bytes[max(0, len(b.bytes)-Size):] }
