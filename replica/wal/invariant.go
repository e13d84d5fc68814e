package wal

import "github.com/castaway-kv/castaway/raft"

// The check in this file runs only in simulations. It is needed because a simulation undoes a loss of data that
// recovery does not detect, so that a log that proves too little would otherwise pass.

// CheckState panics unless the header of w's next record would describe s, and say that records are synced up to the
// given number.
func (w *Writer) CheckState(s *raft.State, synced uint64) {
	want := memberState{incarnation: s.Incarnation, term: s.Term, vote: s.Vote, last: s.Last, lost: s.Lost}
	assert(w.state == want, "headers repeat the member's state")
	assert(w.synced == synced, "headers say which records are synced")
}

// assert panics if an invariant does not hold.
func assert(holds bool, invariant string) {
	if !holds {
		panic("wal: an invariant is violated: " + invariant)
	}
}
