package files

import (
	"bytes"
	"encoding/binary"

	"github.com/castaway-kv/castaway/replica/wal"
)

// sectorSize is the smallest unit that a disk writes atomically.
const sectorSize = 512

// IsTorn reports whether the bytes after the end of a log look like a torn write, in which some sectors are missing
// or zero. Otherwise the record was written completely and damaged later.
func IsTorn(segments [][]byte, end wal.LogEnd) bool {
	for i := end.Segment; i < len(segments); i++ {
		from := int64(0)
		if i == end.Segment {
			from = end.Size
		}
		// The first file with data after the end decides.
		if data := trimAllocated(segments[i]); from < int64(len(data)) {
			return endsMidRecord(data[from:]) || hasEmptySector(data, from)
		}
	}
	return true
}

// TornBytes returns the size of what was written after the end of a log, without the zeros that were only allocated.
func TornBytes(segments [][]byte, end wal.LogEnd) (size int64) {
	for i := end.Segment; i < len(segments); i++ {
		rest := segments[i]
		if i == end.Segment {
			rest = rest[end.Size:]
		}
		size += int64(len(bytes.TrimRight(rest, "\x00")))
	}
	return size
}

// trimAllocated returns a file without the empty sectors at its end, which a crash leaves in the newest one.
func trimAllocated(data []byte) []byte {
	sectors := (len(bytes.TrimRight(data, "\x00")) + sectorSize - 1) / sectorSize
	return data[:min(len(data), sectors*sectorSize)]
}

// endsMidRecord reports whether b, the tail of a file, is an incomplete record after tidwall/wal's length prefix.
func endsMidRecord(b []byte) bool {
	length, n := binary.Uvarint(b)
	// n is 0 if the length prefix itself is incomplete, and negative if it is invalid.
	return n == 0 || (n > 0 && wal.IsPartialRecord(b[n:], length))
}

// hasEmptySector reports whether data[from:] has a disk sector, or a partial one at either end, that is all zeros.
func hasEmptySector(data []byte, from int64) bool {
	for from < int64(len(data)) {
		to := min(int64(len(data)), (from/sectorSize+1)*sectorSize)
		if len(bytes.Trim(data[from:to], "\x00")) == 0 {
			return true
		}
		from = to
	}
	return false
}
