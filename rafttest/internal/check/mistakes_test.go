package check

import "testing"

// mistaken has a story with each mistake, and one that is nearly the same and right. There are five members.
var mistaken = map[Mistake]struct{ wrong, right func(story) }{
	VoteNotSaved: {
		func(s story) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 1, "", 1) },
		func(s story) { s.elect(0, 1, "", 1); s.restart(1); s.elect(2, 2, "", 1) },
	},
	VotesTwice: {
		func(s story) { s.elect(0, 1, "", 1); s.elect(2, 1, "", 1) },
		func(s story) { s.elect(0, 1, "", 1); s.elect(0, 1, "", 1) }, // the same request arrives again
	},
	CandidateVotes: {
		func(s story) { s.elect(0, 1, ""); s.elect(1, 1, "", 0) },
		func(s story) { s.elect(0, 1, ""); s.elect(1, 2, "", 0) },
	},
	TermNotSaved: {
		func(s story) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 1, "") },
		func(s story) { s.elect(0, 5, ""); s.restart(0); s.elect(0, 6, "") },
	},
	TermGoesBack: {
		func(s story) { s.elect(1, 7, ""); s.elect(0, 6, "", 1) },
		func(s story) { s.elect(1, 7, ""); s.elect(0, 8, "", 1) },
	},
	LogNotSaved: {
		func(s story) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "") },
		func(s story) { s.replicate("a1", 1); s.restart(1); s.elect(1, 2, "a1") },
	},
	EntriesLost: {
		func(s story) { s.replicate("a1", 1); s.elect(1, 2, "") },
		func(s story) { s.replicate("a1", 1); s.elect(1, 2, "a1") },
	},
	OldVotes: {
		func(s story) { s.elect(0, 1, "", 1, 2); s.elect(0, 2, ""); s.send(0, 2, "", 0, 0) },
		func(s story) { s.elect(0, 1, ""); s.elect(0, 2, "", 1, 2); s.send(0, 2, "", 0, 0) },
	},
	OldTermAccepted: {
		func(s story) {
			s.replicate("a1")
			s.elect(1, 2, "")
			s.call(0, 1, entriesAfter(1, "a1", 0, 0), accepted(2))
		},
		func(s story) {
			s.replicate("a1")
			s.elect(1, 2, "")
			s.call(0, 1, entriesAfter(1, "a1", 0, 0), refused(2))
		},
	},
	LogsNotCompared: {
		func(s story) { s.replicate("a1", 1); s.elect(2, 2, "", 1) },
		func(s story) { s.replicate("a1", 1); s.elect(1, 2, "a1", 2) },
	},
	PreviousNotCompared: {
		func(s story) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.take(2, "b2")
			s.send(2, 2, "b2 c2", 1, 0, 1)
		},
		func(s story) {
			s.replicate("a1", 1)
			s.elect(2, 2, "", 3, 4)
			s.take(2, "b2")
			s.send(2, 2, "b2 c2", 0, 0, 1)
		},
	},
	TruncateAlways: {
		func(s story) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1") },
		func(s story) { s.replicate("a1 b1", 1); s.send(0, 1, "a1", 0, 0, 1); s.elect(1, 2, "a1 b1") },
	},
	OldTermCommit: {
		func(s story) {
			s.replicate("a1", 1)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1", 0, 0, 2)
			s.send(0, 2, "a1", 1, 1)
		},
		func(s story) {
			s.replicate("a1", 1)
			s.elect(0, 2, "a1", 1, 2)
			s.send(0, 2, "a1 b2", 0, 0, 1, 2)
			s.send(0, 2, "a1 b2", 2, 2)
		},
	},
	CommitWithoutMajority: {
		func(s story) { s.replicate("a1", 1); s.send(0, 1, "a1", 1, 1) },
		func(s story) { s.replicate("a1", 1, 2); s.send(0, 1, "a1", 1, 1) },
	},
	CommitBeyondMatch: {
		func(s story) {
			s.replicate("a1 b1", 1, 2)
			s.send(0, 1, "a1 b1", 1, 1, 1)
			s.apply("a1 b1", 1, 1)
			s.apply("a1 b1", 2, 1)
		},
		func(s story) {
			s.replicate("a1 b1", 1, 2)
			s.send(0, 1, "a1 b1", 2, 2, 1)
			s.apply("a1 b1", 1, 1)
			s.apply("a1 b1", 2, 1)
		},
	},
	SnapshotIndex: {
		func(s story) { s.compacted("a1 b1 c1", 2, 1); s.elect(1, 2, "a1") },
		func(s story) { s.compacted("a1 b1 c1", 2, 1); s.elect(1, 2, "a1 b1 c1") },
	},
}

// replicate lets member 0 win term 1, take all commands of a log, and send it to others. An entry without a command is written as "-1".
func (s story) replicate(log string, followers ...int) {
	s.elect(0, 1, "", 1, 2)
	for i, e := range entries(log) {
		if e.Command != "-" {
			s.Proposed(0, i+1, e.Term, e.Command)
		}
	}
	s.send(0, 1, log, 0, 0, followers...)
}

// compacted lets a follower have a log whose first entries are only in its snapshot.
func (s story) compacted(log string, index, follower int) {
	s.replicate(log, 1, 2)
	s.send(0, 1, log, len(entries(log)), index, follower)
	for i := range index {
		s.apply(log, i+1, follower)
	}
	s.SnapshotTaken(follower, index)
}

func TestMistakes(t *testing.T) {
	for m, x := range mistakes {
		if m == TimerReset {
			continue // no message shows it
		}
		t.Run(x.words, func(t *testing.T) {
			wrong := story{New(5)}
			mistaken[m].wrong(wrong)
			if f := wrong.cause(); f == nil || f.Mistake != x.words {
				t.Errorf("the mistake is not seen: %+v", f)
			}
			right := story{New(5)}
			mistaken[m].right(right)
			right.silent(t)
		})
	}
}

// silent checks that a judge has found nothing, not even a hint.
func (s story) silent(t *testing.T) {
	t.Helper()
	if s.Broken() != nil {
		t.Errorf("wrong alarm: %+v", *s.Broken())
	}
	if f := s.cause(); f != nil {
		t.Errorf("wrong alarm: %+v", *f)
	}
}
