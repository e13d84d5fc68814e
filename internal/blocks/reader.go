package blocks

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
)

// Reader reads and verifies a stream of checksummed blocks from a Writer. Errors are sticky: after the first, every
// read returns the zero value, so callers need to check Err only in loop conditions and at the end.
type Reader struct {
	// Version is the one in the stream's header.
	Version byte

	in   io.Reader
	kind string
	// block is the unread part of the current block.
	block []byte
	// buffer holds the current block, and blockLen is its length.
	buffer   []byte
	blockLen uint32
	crc      uint32
	// blockNumber is the position of the current block in the stream, counted from 1.
	blockNumber int64
	// offset is the byte offset in the stream at which the current block ends.
	offset int64
	ended  bool
	err    error
}

// NewReader returns a Reader for src. The Reader fails unless the stream's header matches formatName. If the header has
// none of the given versions, of which the last is the newest, the error wraps ErrUnknownVersion.
func NewReader(src io.Reader, formatName string, versions ...byte) *Reader {
	r := &Reader{in: src, kind: formatName}
	magic := make([]byte, len(formatName)+2)
	r.read(magic)

	// Fail does nothing if the read has already failed.
	r.Version = magic[len(magic)-1]
	switch name := magic[:len(magic)-1]; {
	case string(name) != formatName+"\n":
		r.Fail("begins with %q: this is not a %s", string(name), formatName)
	case !slices.Contains(versions, r.Version) && r.err == nil:
		r.err = say.Errorf("%s has format version %d instead of %d, so %w",
			formatName, r.Version, versions[len(versions)-1], ErrUnknownVersion)
	}
	r.crc = crc32.Checksum(magic, castagnoli)
	return r
}

// Err returns the first error, or nil.
func (r *Reader) Err() error { return r.err }

// Fail stops the reader with an error that wraps ErrDamaged and names the current offset.
func (r *Reader) Fail(format string, args ...any) {
	if r.err == nil {
		why := say.Sprintf(format, args...)
		r.err = say.Errorf("%s is %w: block %d, byte %d: %s",
			r.kind, ErrDamaged, r.blockNumber, r.offset-int64(len(r.block)), why)
	}
}

// Uvarint reads a variable-length integer. A value above limit fails the reader.
func (r *Reader) Uvarint(limit uint64) uint64 {
	// Collect the bytes one by one, because the integer may continue in the next block.
	var buffer [binary.MaxVarintLen64]byte
	for i := range buffer {
		if !r.fill() {
			return 0
		}
		buffer[i] = r.block[0]
		r.block = r.block[1:]
		if buffer[i] < 0x80 { // its last byte
			return r.decodeCanonical(buffer[:i+1], limit)
		}
	}
	r.Fail("an integer of more than 64 bits")
	return 0
}

// decodeCanonical decodes an integer and checks that it has the shortest encoding and is at most
// limit.
func (r *Reader) decodeCanonical(b []byte, limit uint64) uint64 {
	n, size := binary.Uvarint(b)
	switch {
	case size <= 0:
		r.Fail("an integer of more than 64 bits")
	case size > 1 && b[size-1] == 0:
		r.Fail("an integer that is longer than it needs to be")
	case n > limit:
		r.Fail("the number %d, expected at most %d", n, limit)
	default:
		return n
	}
	return 0
}

// maxPreallocatedBytes bounds the memory that a string gets before its bytes are read, because its length may be
// forged. It covers all values within etcd's default limit.
const maxPreallocatedBytes = 2 << 20

// Text reads a string of at most limit bytes.
func (r *Reader) Text(limit int) string {
	length := int(r.Uvarint(uint64(limit)))
	if r.err != nil || length == 0 {
		return ""
	}
	if length <= len(r.block) {
		s := string(r.block[:length])
		r.block = r.block[length:]
		return s
	}

	// The string continues in the next blocks.
	var text strings.Builder
	text.Grow(min(length, maxPreallocatedBytes))
	for text.Len() < length && r.fill() {
		n := min(length-text.Len(), len(r.block))
		text.Write(r.block[:n])
		r.block = r.block[n:]
	}

	switch {
	case r.err != nil:
		return ""
	case length > maxPreallocatedBytes: // growing has left spare capacity, which the string would keep alive
		return strings.Clone(text.String())
	}
	return text.String()
}

// More reports whether there is data before the end-of-stream marker.
func (r *Reader) More() bool { return r.err == nil && (len(r.block) > 0 || r.nextBlock()) }

// Close reads the end-of-stream marker and returns the reader's first error. Unread data before the marker is an
// error.
func (r *Reader) Close() error {
	if r.More() {
		r.Fail("%d bytes more than expected", len(r.block))
	}
	return r.err
}

// fill loads the next block if the current block is used up, and reports whether there are bytes to read. Reaching the
// end of the stream is an error.
func (r *Reader) fill() bool {
	if len(r.block) == 0 && !r.nextBlock() {
		r.Fail("ends too early")
	}
	return r.err == nil
}

// nextBlock reads and checks the next block. It returns false at the end mark and after an
// error.
func (r *Reader) nextBlock() bool {
	if r.err != nil || r.ended {
		return false
	}

	r.blockNumber++
	var head [headerSize]byte
	r.read(head[:])
	length := binary.LittleEndian.Uint32(head[:])
	switch {
	case length > BlockSize:
		r.Fail("a block of %d bytes, expected at most %d", length, BlockSize)
	case length > 0 && r.buffer != nil && r.blockLen < BlockSize:
		r.Fail("a block after one of %d bytes, which is not full", r.blockLen)
	}
	if r.err != nil {
		return false
	}

	if uint32(len(r.buffer)) < length {
		r.buffer = make([]byte, length)
	}
	r.read(r.buffer[:length])
	r.crc = crc32.Update(r.crc, castagnoli, head[:4])
	r.crc = crc32.Update(r.crc, castagnoli, r.buffer[:length])
	if want := binary.LittleEndian.Uint32(head[4:]); want != r.crc {
		r.Fail("the checksum is %08x, but the data hashes to %08x", want, r.crc)
	}
	if r.err != nil {
		return false
	}

	r.block = r.buffer[:length]
	r.blockLen = length
	r.ended = length == 0
	return !r.ended
}

// read fills b from the underlying stream. A short read sets r.err.
func (r *Reader) read(b []byte) {
	n, err := io.ReadFull(r.in, b)
	r.offset += int64(n)
	switch {
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		r.block = nil
		r.Fail("the stream ends here")
	case err != nil:
		r.err = say.Errorf("%s: block %d, byte %d: %w", r.kind, r.blockNumber, r.offset, err)
	}
}
