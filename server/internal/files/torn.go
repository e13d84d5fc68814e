package files

import (
	"bytes"
	"encoding/binary"

	"github.com/castaway-kv/castaway/replica/wal"
)

// sector is the least that a disk writes at once.
const sector = 512

// IsTorn reports whether what a log holds after its end can be what a crash has left of a write: some of its sectors are
// on the disk, and the others are missing or zero. Otherwise it was written to its end and damaged later.
func IsTorn(segments [][]byte, end wal.LogEnd) bool {
	for i := end.Segment; i < len(segments); i++ {
		from := int64(0)
		if i == end.Segment {
			from = end.Size
		}
		if rest := segments[i][from:]; len(rest) > 0 {
			return isCutShort(rest) || hasEmptySector(segments[i], from)
		}
	}
	return true
}

// isCutShort reports whether the file ends within a record. The library writes the length of each record before it.
func isCutShort(b []byte) bool {
	length, n := binary.Uvarint(b)
	return n == 0 || n > 0 && wal.IsPartialRecord(b[n:], length)
}

// hasEmptySector reports whether the part of some sector that is in data[from:] is zero.
func hasEmptySector(data []byte, from int64) bool {
	for from < int64(len(data)) {
		to := min(int64(len(data)), (from/sector+1)*sector)
		if len(bytes.Trim(data[from:to], "\x00")) == 0 {
			return true
		}
		from = to
	}
	return false
}
