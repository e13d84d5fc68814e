package blocks

import (
	"encoding/binary"
	"hash/crc32"
	"io"
)

// Writer writes values as blocks. After the first error of the stream it writes nothing
// more, and Close returns that error.
type Writer struct {
	out io.Writer
	// block begins with space for its header, and grows up to BlockSize after it.
	block []byte
	crc   uint32
	err   error
}

// initialCapacity is the initial capacity of a block, because most streams in a simulated run are
// short.
const initialCapacity = 512

// NewWriter returns a writer for a stream of a certain kind, such as "castaway store", and
// version.
func NewWriter(out io.Writer, kind string, version byte) *Writer {
	w := &Writer{out: out, block: make([]byte, headerSize, initialCapacity)}
	magic := append([]byte(kind), '\n', version)
	w.crc = crc32.Checksum(magic, castagnoli)
	_, w.err = out.Write(magic)
	return w
}

// Uvarint writes a variable-length integer.
func (w *Writer) Uvarint(n uint64) {
	var buffer [binary.MaxVarintLen64]byte
	write(w, binary.AppendUvarint(buffer[:0], n))
}

// Text writes the length of a string and its bytes.
func (w *Writer) Text(s string) {
	w.Uvarint(uint64(len(s)))
	write(w, s)
}

// Close writes the remaining data and the end mark. It does not close the stream.
func (w *Writer) Close() error {
	if len(w.block) > headerSize {
		w.flush()
	}
	w.flush()
	return w.err
}

func write[T string | []byte](w *Writer, s T) {
	for len(s) > 0 && w.err == nil {
		n := min(len(s), headerSize+BlockSize-len(w.block))
		w.block, s = append(w.block, s[:n]...), s[n:]
		if len(w.block) == headerSize+BlockSize {
			w.flush()
		}
	}
}

func (w *Writer) flush() {
	if w.err != nil {
		return
	}
	binary.LittleEndian.PutUint32(w.block, uint32(len(w.block)-headerSize))
	w.crc = crc32.Update(w.crc, castagnoli, w.block[:4])
	w.crc = crc32.Update(w.crc, castagnoli, w.block[headerSize:])
	binary.LittleEndian.PutUint32(w.block[4:], w.crc)
	_, w.err = w.out.Write(w.block)
	w.block = w.block[:headerSize]
}
