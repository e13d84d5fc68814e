package wal

import (
	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/raft"
)

// Recovery is the Raft state that Recover read from a WAL, with any torn tail or data loss that it found.
type Recovery struct {
	// Base is the checkpoint record from which replay starts. It is nil if nothing was ever synced.
	Base *raft.Base
	// Tail lists the records after the checkpoint, oldest first. If synced records were lost, it ends with the last
	// known raft.TermVote and a raft.Loss.
	Tail []raft.Record
	// Incarnation is the member's highest start count in any intact WAL record.
	Incarnation raft.Incarnation
	// CRCs holds the checksums of the replayed records, preceded by the one that Base gives for the record before it.
	// For an inserted checkpoint, that first value is synthetic and matches no real record (see Checkpoint.Encode). A
	// caller that keeps a checksum to compare must therefore advance it to the split before inserting the checkpoint.
	CRCs CRCs

	// Loss is non-nil if synced records are provably missing. The caller must then write a new checkpoint (raft.Base)
	// of the recovered state, in a new segment, instead of truncating.
	Loss *Loss
	// Lost is where the Raft log ended before the disk lost synced records. It is zero if no entries are missing.
	Lost raft.Position

	// Torn is set if a torn write left bytes after End. The caller must durably remove them before it appends.
	Torn bool
	// End is where the intact records end. After a torn write, the caller must truncate the WAL there.
	End LogEnd
	// Writer encodes new records so that they follow the recovered ones.
	Writer Writer
}

// CRCs holds the checksums of consecutive records.
type CRCs struct {
	first  uint64
	values []uint32
}

// First returns the number of the first of them.
func (c CRCs) First() uint64 { return c.first }

// Has reports whether the record with the given number is one of them, and has the checksum crc.
func (c CRCs) Has(number uint64, crc uint32) bool {
	return number >= c.first && number-c.first < uint64(len(c.values)) && c.values[number-c.first] == crc
}

// LogEnd is where the intact part of a WAL ends: after Size bytes of segment number Segment. Later data is discarded.
type LogEnd struct {
	Segment int
	Size    int64
}

// Loss identifies a synced WAL record that is damaged or missing, and the later record that proves it was synced.
type Loss struct {
	// Number identifies the first damaged or missing record, which should be at Location.
	Number uint64
	Location
	// Proof is the number of a later record whose header says that the missing record had been synced.
	Proof uint64
}

// Recover reads a log from its segments, oldest first. Segments before the last Base may be missing or damaged.
//
// It returns a *NoBaseError if too much is lost to start at all, a *VersionError or
// *ContradictionError for undamaged records that it can't use, and no error after a mere crash.
func Recover(segments [][]byte, rules Rules) (*Recovery, error) {
	scanned := make([]Segment, len(segments))
	for i, data := range segments {
		scanned[i] = Scan(i, data)
	}
	return RecoverScanned(scanned, rules)
}

// RecoverScanned is like Recover, for a caller that has passed each segment to Scan.
func RecoverScanned(segments []Segment, rules Rules) (*Recovery, error) {
	if rules.ProvesLoss == nil || rules.MayTruncateTail == nil {
		return nil, errRules
	}
	records, err := allRecords(segments)
	if err != nil {
		return nil, err
	}

	c := chain{records: records}
	for i := range records {
		c.recovery.Incarnation = max(c.recovery.Incarnation, records[i].incarnation)
	}

	if !c.findBase() {
		return c.recoverWithoutBase(segments, rules)
	}
	if err := c.replay(); err != nil {
		return nil, err
	}

	if proof := findLossProof(records, c.last.number+1, rules); proof != nil {
		return c.recoverAfterLoss(segments, proof)
	}
	return c.recoverIntact(segments, rules)
}

// findLossProof returns the first record whose header says that the unreadable record missingNumber had been synced,
// or nil. Such a record proves data loss rather than a torn write.
func findLossProof(records []*record, missingNumber uint64, rules Rules) *record {
	for _, r := range records {
		if r.number > missingNumber && rules.ProvesLoss(r.synced, missingNumber) {
			return r
		}
	}
	return nil
}

// chain replays the WAL from its newest checkpoint (raft.Base), for as long as record numbers and CRCs link up.
type chain struct {
	// records holds all intact WAL records, in file order.
	records []*record
	// base is the index of the newest checkpoint (raft.Base) in the records slice.
	base int
	// last is the newest record that has been replayed.
	last *record

	recovery Recovery
}

// findBase selects the WAL's newest checkpoint record as the start of replay, and reports whether there is one.
func (c *chain) findBase() bool {
	for i, r := range c.records {
		if r.kind == kindBase && (c.last == nil || r.number > c.last.number) {
			c.base = i
			c.last = r
		}
	}
	return c.last != nil
}

// replay adds the checkpoint record and the consecutive records after it to c.recovery.
func (c *chain) replay() error {
	if err := c.checkBase(); err != nil {
		return &ContradictionError{c.last.number, c.last.at, err}
	}
	c.recovery.Base = c.last.base
	c.recovery.CRCs = CRCs{c.last.number - 1, []uint32{c.last.previousCRC, c.last.crc}}

	for _, r := range c.records[c.base+1:] {
		if r.number != c.last.number+1 || r.previousCRC != c.last.crc {
			continue // not the successor of the last replayed record
		}
		if err := c.add(r); err != nil {
			return &ContradictionError{r.number, r.at, err}
		}
	}
	return nil
}

// checkBase returns an error if the checkpoint record c.last is malformed, or its payload contradicts its header.
func (c *chain) checkBase() error {
	switch {
	case c.last.isMalformed:
		return errPayload
	case baseState(*c.last.base, c.last.incarnation) != c.last.memberState:
		return errState
	case c.last.synced >= c.last.number:
		return errSyncedTooEarly
	}
	return nil
}

// add replays the intact WAL record r. It returns an error if r contradicts the records replayed before it.
func (c *chain) add(r *record) error {
	s := c.last.memberState

	// Derive the member's state after r, to compare it with the one in r's header.
	switch r.kind {
	case kindStart:
		if r.incarnation <= s.incarnation {
			return errIncarnation
		}
		s.incarnation = r.incarnation
	case kindTermVote:
		if r.term < s.term {
			return errTerm
		}
		s.term = r.term
		s.vote = r.vote
		c.appendTail(r.termVote())
	case kindAppend:
		if r.isMalformed {
			return errPayload
		}
		s.last = r.entries[len(r.entries)-1].Position()
		c.appendTail(&raft.Append{Entries: r.entries})
	case kindTruncate:
		s.last = r.last
		c.appendTail(raft.Truncate{Last: r.last})
	case kindLoss:
		s.lost = r.lost
		c.appendTail(raft.Loss{Last: r.lost})
	default:
		return say.Errorf("its kind %d is unknown", r.kind)
	}

	switch {
	case r.isMalformed:
		return errPayload
	case s != r.memberState:
		return errState
	case r.synced >= r.number:
		return errSyncedTooEarly
	}
	c.last = r
	c.recovery.CRCs.values = append(c.recovery.CRCs.values, r.crc)
	return nil
}

// appendTail adds r to Recovery.Tail, the records that Raft replays on top of the WAL's newest checkpoint.
func (c *chain) appendTail(r raft.Record) { c.recovery.Tail = append(c.recovery.Tail, r) }

// recoverIntact completes the recovery of a log that has lost at most a torn tail.
func (c *chain) recoverIntact(segments []Segment, rules Rules) (*Recovery, error) {
	r := &c.recovery
	if err := r.setEnd(segments, LogEnd{c.last.at.Segment, c.last.end()}, c.last.number+1, rules); err != nil {
		return nil, err
	}

	r.Writer = c.writer()
	return r, nil
}

// writer returns a Writer that continues after the last replayed record.
func (c *chain) writer() Writer {
	return Writer{
		number: c.last.number, crc: c.last.crc, hasBase: true, synced: c.last.number, state: c.last.memberState,
	}
}

// recoverAfterLoss completes the recovery of a log that has provably lost records. The member's state comes from the
// header of the newest surviving record. Numbering continues after that record, so that no number is reused.
func (c *chain) recoverAfterLoss(segments []Segment, proof *record) (*Recovery, error) {
	newest := c.last
	for _, x := range c.records {
		if x.number > newest.number {
			newest = x
		}
	}
	if newest.term < c.last.term {
		return nil, &ContradictionError{newest.number, newest.at, errTerm}
	}

	r := &c.recovery
	r.Loss = &Loss{Number: c.last.number + 1, Location: Location{c.last.at.Segment, c.last.end()}, Proof: proof.number}
	if furthest := newest.furthestPosition(); !raft.UpToDate(c.last.last, furthest) {
		r.Lost = furthest
	}
	c.appendTail(newest.termVote())
	c.appendTail(raft.Loss{Last: r.Lost})

	// Nothing is truncated: the caller continues with a Base in a new segment.
	r.End = LogEnd{len(segments) - 1, segments[len(segments)-1].Size}
	r.Writer = Writer{number: newest.number, crc: newest.crc, synced: newest.number, state: newest.memberState}
	return r, nil
}

// recoverWithoutBase recovers a WAL without a checkpoint record. The result is an empty log if nothing was ever
// synced, and otherwise a *NoBaseError.
func (c *chain) recoverWithoutBase(segments []Segment, rules Rules) (*Recovery, error) {
	if findLossProof(c.records, 1, rules) != nil {
		first := c.records[0]
		return nil, &NoBaseError{len(c.records), first.number, first.at}
	}

	if err := c.recovery.setEnd(segments, LogEnd{}, 1, rules); err != nil {
		return nil, err
	}
	return &c.recovery, nil
}

// setEnd records that the intact log stops at logEnd, and sets Torn if any bytes follow. missingNumber identifies the
// first unreadable record in the returned error.
func (r *Recovery) setEnd(segments []Segment, logEnd LogEnd, missingNumber uint64, rules Rules) error {
	r.End = logEnd
	for i := logEnd.Segment; i < len(segments); i++ {
		size := segments[i].Size
		isLaterSegmentWithData := i > logEnd.Segment && size > 0
		if size > logEnd.Size || isLaterSegmentWithData {
			r.Torn = true
		}
	}

	if r.Torn && !rules.MayTruncateTail() { // only with an injected bug
		return say.Errorf("wal: record %d at byte %d of segment %d is torn", missingNumber, logEnd.Size, logEnd.Segment)
	}
	return nil
}
