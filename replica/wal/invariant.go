package wal

import "github.com/castaway-kv/castaway/raft"

// The checks in this file run only in simulations. They are needed because a simulation undoes a loss of data that
// recovery does not detect, so that a log that proves too little would otherwise pass.

// CheckState panics unless the header of w's next record would describe s, and say that records are synced up to the
// given number.
func (w *Writer) CheckState(s *raft.State, synced uint64) {
	want := memberState{incarnation: s.Incarnation, term: s.Term, vote: s.Vote, last: s.Last, lost: s.Lost}
	assert(w.state == want, "headers repeat the member's state")
	assert(w.synced == synced, "headers say which records are synced")
}

// Check panics if r, the result of Recover, ignores what an intact record in segments proves.
func (r *Recovery) Check(segments [][]byte) {
	records, _ := scan(segments)

	// missing is the first record that was not replayed, and end is where it would start.
	missing := r.Writer.number + 1
	end := Location{r.End.Segment, r.End.Size}
	if r.Loss != nil {
		missing, end = r.Loss.Number, r.Loss.Location
	}

	// Find the last replayed record, the newest of all, and whether any says that the missing one was synced.
	var replayed, newest record
	proven := false
	for i := range records {
		x := &records[i]
		assert(x.incarnation <= r.Incarnation, "no incarnation is used twice")
		proven = proven || x.synced >= missing
		if end == (Location{x.at.Segment, x.end()}) {
			replayed = *x
		}
		if x.number > newest.number {
			newest = *x
		}
	}

	assert(replayed.number+1 == missing, "the log ends after its last replayed record")
	assert(proven == (r.Loss != nil), "a loss is reported if and only if a record proves it")
	if r.Loss != nil {
		knows := func(p raft.Position) bool { return raft.UpToDate(replayed.last, p) || raft.UpToDate(r.Lost, p) }
		assert(knows(newest.last) && knows(newest.lost), "a member knows how far its log has reached")
		assert(r.Writer.number == newest.number, "no record number is used again after a loss")
		return
	}

	rest := -end.Offset
	for _, s := range segments[end.Segment:] {
		rest += int64(len(s))
	}
	assert(r.Torn == (rest > 0), "a log is torn if and only if bytes follow its end")
}

// assert panics if an invariant does not hold.
func assert(holds bool, invariant string) {
	if !holds {
		panic("wal: an invariant is violated: " + invariant)
	}
}
