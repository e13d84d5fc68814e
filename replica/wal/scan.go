package wal

import (
	"bytes"
	"encoding/binary"
)

// Location is a byte position in a log.
type Location struct {
	// Segment is the index of a WAL segment, from 0, and Offset the byte offset within that segment.
	Segment int
	Offset  int64
}

// record is an intact record and its location.
type record struct {
	header
	crc  uint32
	at   Location
	data []byte
}

// end returns the offset just after the record.
func (r *record) end() int64 { return r.at.Offset + int64(len(r.data)) }

// payload returns the WAL record's bytes after its header. It undoes the XOR mask that keeps the record magic out of
// stored payloads.
func (r *record) payload() []byte {
	b := r.data[headerSize:]
	if m := binary.LittleEndian.Uint32(r.data[maskOffset:]); m != 0 {
		b = bytes.Clone(b)
		applyMask(b, m)
	}
	return b
}

// scan returns all intact records in file order. It returns a *VersionError if there is a record of another version.
func scan(segments [][]byte) ([]record, error) {
	var found []record
	for s, data := range segments {
		for at := 0; ; {
			i := bytes.Index(data[at:], magicBytes)
			if i < 0 {
				break
			}
			at += i
			frame := frameAt(data[at:])
			if frame == nil {
				at++ // the record is damaged, so its length can't be trusted
				continue
			}

			place := Location{s, int64(at)}
			if v := binary.LittleEndian.Uint16(frame[versionOffset:]); v != Version {
				return nil, &VersionError{place, v}
			}
			if len(frame) < headerSize {
				return nil, &ContradictionError{0, place, errHeader}
			}

			crc := binary.LittleEndian.Uint32(frame[crcOffset:])
			found = append(found, record{decodeHeader(frame), crc, place, frame})
			at += len(frame)
		}
	}
	return found, nil
}

// frameAt returns the intact record, of any version, at the start of data, or nil if there is none.
func frameAt(data []byte) []byte {
	if len(data) < frameSize {
		return nil
	}
	length := binary.LittleEndian.Uint32(data[lengthOffset:])
	if uint64(length) > uint64(len(data)-frameSize) {
		return nil
	}
	frame := data[:frameSize+int(length)]
	if binary.LittleEndian.Uint32(frame[crcOffset:]) != checksum(frame) {
		return nil
	}
	return frame
}

// IsPartialRecord reports whether b can be a proper prefix of a record of the given length.
func IsPartialRecord(b []byte, length uint64) bool {
	n := min(len(b), len(magic))
	if uint64(len(b)) >= length || string(b[:n]) != magic[:n] {
		return false
	}

	hasLengthField := len(b) >= crcOffset
	return !hasLengthField || uint64(binary.LittleEndian.Uint32(b[lengthOffset:]))+frameSize == length
}
