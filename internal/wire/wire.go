// Package wire decodes the integers and strings in logs and messages. The input may be corrupt or hostile: a read
// never panics, and never allocates more than the size of the input.
package wire

import (
	"encoding/binary"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
)

// Reader reads values from bytes. After the first error every read returns the zero value, so
// that callers can check Err once at the end.
type Reader struct {
	// The input is either data or source, and the other one is empty.
	data   []byte
	source string
	offset int
	// malformed is the caller's sentinel error, which every decoding error wraps.
	malformed error
	err       error
}

// NewReader returns a Reader for data. Its errors wrap errMalformed and include the byte offset.
func NewReader(data []byte, errMalformed error) Reader {
	return Reader{data: data, malformed: errMalformed}
}

// NewStringReader is like NewReader, but reads a string. A long value that makes up most of data shares its memory.
// Other values are copied, so that they don't keep all of data alive.
func NewStringReader(data string, errMalformed error) Reader {
	return Reader{source: data, malformed: errMalformed}
}

// minSharedLen is the minimum length in bytes at which a decoded string may share the input's memory instead of being
// copied.
const minSharedLen = 512

// Err returns the first error.
func (r *Reader) Err() error { return r.err }

func (r *Reader) size() int { return len(r.data) + len(r.source) }

// Remaining returns the number of bytes that were not read yet.
func (r *Reader) Remaining() int { return r.size() - r.offset }

// Fail records an error at the current offset, unless there is one already.
func (r *Reader) Fail(format string, args ...any) {
	if r.err == nil {
		r.err = say.Errorf("%w: byte %d of %d: %s", r.malformed, r.offset, r.size(), say.Sprintf(format, args...))
	}
}

// Uvarint reads a variable-length integer, and rejects encodings that are longer than necessary.
func (r *Reader) Uvarint() uint64 {
	if r.err != nil {
		return 0
	}

	var rest []byte
	if r.source == "" {
		rest = r.data[r.offset:]
	} else { // a conversion of so few bytes does not allocate
		rest = []byte(r.source[r.offset:min(r.offset+binary.MaxVarintLen64+1, len(r.source))])
	}

	n, size := binary.Uvarint(rest)
	switch {
	case size == 0:
		r.Fail("ends too early")
	case size < 0:
		r.Fail("an integer of more than 64 bits")
	case size > 1 && rest[size-1] == 0:
		r.Fail("an integer that is longer than it needs to be")
	default:
		r.offset += size
		return n
	}
	return 0
}

// Text reads a string of the given length.
func (r *Reader) Text(length uint64) string {
	if r.err != nil {
		return ""
	}
	if length > uint64(r.Remaining()) {
		r.Fail("a string of %d bytes, only %d left", length, r.Remaining())
		return ""
	}

	start := r.offset
	r.offset += int(length)
	switch {
	case r.source == "":
		return string(r.data[start:r.offset])
	case int(length) >= max(minSharedLen, len(r.source)/4*3):
		return r.source[start:r.offset]
	}
	return strings.Clone(r.source[start:r.offset])
}

// End finishes decoding and returns the first error, if any. Unread bytes count as an error.
func (r *Reader) End() error {
	if r.Remaining() > 0 {
		r.Fail("%d bytes after its end", r.Remaining())
	}
	return r.err
}
