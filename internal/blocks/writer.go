package blocks

import (
	"encoding/binary"
	"hash/crc32"
	"io"
)

// Writer writes integers and strings as a stream of checksummed blocks. After the first write error it writes nothing
// more, and Close returns that error.
type Writer struct {
	out io.Writer
	// block is the block being filled: headerSize bytes reserved for its header, then up to BlockSize bytes of
	// contents.
	block []byte
	crc   uint32
	err   error

	// size counts the bytes that have been written, and marks lists the results of Mark, as Index describes them.
	size  uint64
	marks []uint64
	// isMarked is set once the current block has a mark.
	isMarked bool
}

// initialCapacity is the initial size in bytes of a Writer's buffer. It is far below BlockSize because most streams in
// a simulated run are short.
const initialCapacity = 512

// NewWriter writes a stream header to dst, and returns a Writer for the contents. The header holds version and
// formatName, such as "castaway store".
func NewWriter(dst io.Writer, formatName string, version byte) *Writer {
	w := &Writer{out: dst, block: make([]byte, headerSize, initialCapacity)}
	magic := append([]byte(formatName), '\n', version)
	w.crc = crc32.Checksum(magic, castagnoli)
	_, w.err = dst.Write(magic)
	w.size = uint64(len(magic))
	return w
}

// Uvarint writes a variable-length integer.
func (w *Writer) Uvarint(n uint64) {
	var buffer [binary.MaxVarintLen64]byte
	w.write(binary.AppendUvarint(buffer[:0], n))
}

// Text writes the length of a string and its bytes.
func (w *Writer) Text(s string) {
	w.Uvarint(uint64(len(s)))
	w.write(s)
}

// Close writes the buffered data and the end-of-stream marker. It does not close the underlying io.Writer.
func (w *Writer) Close() error {
	if len(w.block) > headerSize {
		w.flush()
	}
	w.flush() // an empty block marks the end
	return w.err
}

// write appends the bytes of s to w, flushing each block that becomes full.
func (w *Writer) write[T string | []byte](s T) {
	for len(s) > 0 && w.err == nil {
		n := min(len(s), headerSize+BlockSize-len(w.block))
		w.block = append(w.block, s[:n]...)
		s = s[n:]
		if len(w.block) == headerSize+BlockSize {
			w.flush()
		}
	}
}

// flush writes the current block with its length and checksum. An empty block is the end-of-stream marker.
func (w *Writer) flush() {
	if w.err != nil {
		return
	}

	binary.LittleEndian.PutUint32(w.block, uint32(len(w.block)-headerSize))
	w.crc = crc32.Update(w.crc, castagnoli, w.block[:4])
	w.crc = crc32.Update(w.crc, castagnoli, w.block[headerSize:])
	binary.LittleEndian.PutUint32(w.block[4:], w.crc)

	_, w.err = w.out.Write(w.block)
	w.size += uint64(len(w.block))
	w.block, w.isMarked = w.block[:headerSize], false
}
