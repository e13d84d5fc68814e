package wal

import (
	"fmt"

	"github.com/castaway-kv/castaway/raft"
)

// Recovery is the content of a log after a restart.
type Recovery struct {
	// Base is the record that the log starts with. It is nil if the log contains nothing that
	// was ever synced.
	Base *raft.Base
	// Tail lists the records after Base, oldest first. After a loss, it ends with the last
	// known TermVote and a Loss with Lost.
	Tail []raft.Record
	// Incarnation is the highest one that was started.
	Incarnation raft.Incarnation

	// Loss is nil unless synced records are provably missing. In that case the next record,
	// except for a Start, must be a Base with the content of Base and Tail, in a new segment.
	// Nothing is cut.
	Loss *Loss
	// Lost is the last position that the log once reached, if Loss is set. It is zero if Base
	// and Tail still reach it: then only term and vote were lost, or the entries had been
	// truncated.
	Lost raft.Position

	// Torn means that there are bytes after Cut. The driver must durably remove them before it
	// writes anything.
	Torn bool
	// End is the end of the log. If Torn is set, the driver must cut it there.
	End LogEnd
	// Writer continues the log at its end.
	Writer Writer
}

// LogEnd is the end of a log: earlier segments are kept, Segment is cut to Size bytes, and later
// ones are deleted.
type LogEnd struct {
	Segment int
	Size    int64
}

// Loss is the proof that synced records are missing.
type Loss struct {
	// Number is that of the first damaged or missing record, which should be at Place.
	Number uint64
	Location
	// Proof is the number of a later record that was written when Number was known to be
	// synced.
	Proof uint64
}

// Recover reads a log from its segments, oldest first. Segments before the last Base may be
// missing or damaged.
//
// It returns a *NoBaseError if too much is lost to start at all, a *VersionError or
// *ContradictionError for undamaged records that it can't use, and no error after a mere crash.
func Recover(segments [][]byte, rules Rules) (*Recovery, error) {
	if rules.ProvesLoss == nil || rules.MayTruncateTail == nil {
		return nil, errRules
	}
	records, err := scan(segments)
	if err != nil {
		return nil, err
	}
	c := chain{records: records}
	if !c.findBase() {
		return c.withoutBase(segments, rules)
	}
	if err := c.follow(); err != nil {
		return nil, err
	}
	if proof := provesLoss(records, c.last.number+1, rules); proof != nil {
		return c.lost(segments, proof)
	}
	return c.whole(segments, rules)
}

// provesLoss is the first record that proves that record bad is lost, nil if none does.
func provesLoss(records []record, bad uint64, rules Rules) *record {
	for i := range records {
		if r := &records[i]; r.number > bad && rules.ProvesLoss(r.through, bad) {
			return r
		}
	}
	return nil
}

// chain is the log from its last Base on.
type chain struct {
	// records are all good ones; base is the index of the last Base among them.
	records []record
	base    int
	// last record of the chain so far.
	last *record

	recovery Recovery
}

// findBase looks for the Base with the highest number.
func (c *chain) findBase() bool {
	for i := range c.records {
		if r := &c.records[i]; r.kind == kindBase && (c.last == nil || r.number > c.last.number) {
			c.base, c.last = i, r
		}
	}
	return c.last != nil
}

// follow takes over the Base and the records that follow it one by one.
func (c *chain) follow() error {
	base, err := decodeBase(c.last.payload(), c.last.state)
	if err == nil {
		err = c.checkBase(base)
	}
	if err != nil {
		return &ContradictionError{c.last.number, c.last.at, err}
	}
	c.recovery.Base = &base
	for i := c.base + 1; i < len(c.records); i++ {
		r := &c.records[i]
		if r.number != c.last.number+1 || r.previous != c.last.crc {
			continue
		}
		if err := c.add(r); err != nil {
			return &ContradictionError{r.number, r.at, err}
		}
	}
	return nil
}

func (c *chain) checkBase(base raft.Base) error {
	switch {
	case baseState(base, c.last.incarnation) != c.last.state:
		return errState
	case c.last.through >= c.last.number:
		return errThrough
	}
	return nil
}

// add takes a good record over.
func (c *chain) add(r *record) error {
	payload := r.payload()
	s := c.last.state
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
		s.term, s.vote = r.term, r.vote
		c.keep(r.termVote())
	case kindAppend:
		entries, err := raft.DecodeEntries(payload)
		if err != nil || len(entries) == 0 {
			return errPayload
		}
		payload = nil // all of it is read
		s.last = entries[len(entries)-1].Position()
		c.keep(&raft.Append{Entries: entries})
	case kindTruncate:
		s.last = r.last
		c.keep(raft.Truncate{Last: r.last})
	case kindLoss:
		s.lost = r.lost
		c.keep(raft.Loss{Last: r.lost})
	default:
		return fmt.Errorf("its kind %d is unknown", r.kind)
	}
	switch {
	case len(payload) > 0:
		return errPayload
	case s != r.state:
		return errState
	case r.through >= r.number:
		return errThrough
	}
	c.last = r
	return nil
}

func (c *chain) keep(r raft.Record) { c.recovery.Tail = append(c.recovery.Tail, r) }

// whole is the recovery of a log that has lost nothing but perhaps a torn tail.
func (c *chain) whole(segments [][]byte, rules Rules) (*Recovery, error) {
	r := &c.recovery
	if err := r.cut(segments, c.end(), c.last.number+1, rules); err != nil {
		return nil, err
	}
	r.Incarnation = c.newestIncarnation()
	r.Writer = Writer{number: c.last.number, crc: c.last.crc, based: true, through: c.last.number, state: c.last.state}
	return r, nil
}

// lost is the recovery of a log that has provably lost records: what they added
// up to stands in the last one that is left. Numbers go on behind it, so that
// none is used twice.
func (c *chain) lost(segments [][]byte, proof *record) (*Recovery, error) {
	newest := c.last
	for i := range c.records {
		if x := &c.records[i]; x.number > newest.number {
			newest = x
		}
	}
	if newest.term < c.last.term {
		return nil, &ContradictionError{newest.number, newest.at, errTerm}
	}
	r := &c.recovery
	r.Loss = &Loss{c.last.number + 1, Location{c.last.at.Segment, c.last.end()}, proof.number}
	if promised := newest.promised(); !raft.UpToDate(c.last.last, promised) {
		r.Lost = promised
	}
	c.keep(newest.termVote())
	c.keep(raft.Loss{Last: r.Lost})
	r.Incarnation = c.newestIncarnation()
	r.End = LogEnd{len(segments) - 1, int64(len(segments[len(segments)-1]))}
	r.Writer = Writer{number: newest.number, crc: newest.crc, through: newest.number, state: newest.state}
	return r, nil
}

// withoutBase is for a log without any Base: either nothing was ever synced, or
// what was is lost.
func (c *chain) withoutBase(segments [][]byte, rules Rules) (*Recovery, error) {
	if provesLoss(c.records, 1, rules) != nil {
		first := &c.records[0]
		return nil, &NoBaseError{len(c.records), first.number, first.at}
	}
	if err := c.recovery.cut(segments, LogEnd{}, 1, rules); err != nil {
		return nil, err
	}
	c.recovery.Incarnation = c.newestIncarnation()
	return &c.recovery, nil
}

// cut notes that the log ends at c, where record bad is torn if anything follows.
func (r *Recovery) cut(segments [][]byte, c LogEnd, bad uint64, rules Rules) error {
	r.End = c
	for i := c.Segment; i < len(segments); i++ {
		size := int64(len(segments[i]))
		r.Torn = r.Torn || size > c.Size || size > 0 && i > c.Segment
	}
	if r.Torn && !rules.MayTruncateTail() {
		return &TornTailError{bad, Location{c.Segment, c.Size}}
	}
	return nil
}

// end is where the last record of the chain ends.
func (c *chain) end() LogEnd { return LogEnd{c.last.at.Segment, c.last.end()} }

// newestIncarnation returns the highest incarnation in any record.
func (c *chain) newestIncarnation() raft.Incarnation {
	var incarnation raft.Incarnation
	for i := range c.records {
		incarnation = max(incarnation, c.records[i].incarnation)
	}
	return incarnation
}
