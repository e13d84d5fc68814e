package files

import (
	"bytes"
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/replica/wal"
)

// sectorSize is the smallest unit that a disk writes atomically.
const sectorSize = 512

// Tail is what follows the intact records of a log.
type Tail struct {
	// files holds the file in which the records end at offset, and all later files.
	files  [][]byte
	offset int64
}

// ReadTail reads what follows end in the log's files.
func (l *Log) ReadTail(end wal.LogEnd) (Tail, error) {
	t := Tail{offset: end.Size}
	for _, file := range l.Files[end.Segment:] {
		data, err := l.disk.ReadFile(file, nil)
		if err != nil {
			return Tail{}, err
		}
		t.files = append(t.files, data)
	}
	return t, nil
}

// IsTorn reports whether t looks like a torn write, in which some sectors are missing or zero. Otherwise the record
// was written completely and damaged later.
func (t Tail) IsTorn() bool {
	from := t.offset
	for _, file := range t.files {
		// The first file with data after the end decides.
		if data := trimAllocated(file); from < int64(len(data)) {
			return endsMidRecord(data[from:]) || hasEmptySector(data, from)
		}
		from = 0
	}
	return true
}

// WrittenBytes returns the size of t, without the zeros that were only allocated.
func (t Tail) WrittenBytes() (size int64) {
	from := t.offset
	for _, file := range t.files {
		size += max(0, int64(len(bytes.TrimRight(file, "\x00")))-from)
		from = 0
	}
	return size
}

// trimAllocated returns a file without the empty sectors at its end, which a crash leaves in the newest one.
func trimAllocated(data []byte) []byte {
	sectors := (len(bytes.TrimRight(data, "\x00")) + sectorSize - 1) / sectorSize
	return lists.First(data, sectors*sectorSize)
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
