package wal

import "slices"

// Extend returns what [Recover] would return after data has been appended to the log that r came from, without reading
// that log again. It handles only the usual case, and returns nil if the log has any damage or data contains a
// checkpoint. It doesn't change r.
func (r *Recovery) Extend(data []byte) *Recovery {
	segment := Scan(r.End.Segment, data)
	if r.Base == nil || r.Torn || r.Loss != nil || segment.err != nil {
		return nil
	}

	last := header{number: r.Writer.number, memberState: r.Writer.state}
	c := chain{recovery: *r, last: &record{header: last, crc: r.Writer.crc}}
	next := &c.recovery
	next.Tail = slices.Clip(r.Tail)
	next.CRCs.values = slices.Clip(r.CRCs.values)

	for i := range segment.records {
		x := &segment.records[i]
		if x.number != c.last.number+1 || x.previousCRC != c.last.crc || c.add(x) != nil {
			return nil
		}
		next.Incarnation = max(next.Incarnation, x.incarnation)
		next.End.Size += x.size
	}
	if next.End.Size != r.End.Size+segment.Size {
		return nil
	}

	next.Writer = c.writer()
	return next
}
