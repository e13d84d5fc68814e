package mvcc

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// segmentSize is the number of changes in a segment of the changelog.
const segmentSize = 128

// changelog is the list of all changes that are kept, in order. Watchers read it. Full
// segments never change and only refer to earlier ones. So clones share them, and cloning
// the log means copying this struct.
//
//	newest ─► segment 3 ─► segment 2 ─► segment 1 ─► segment 0
//	   tail       │ jump                    ▲ │          ▲
//	[· · ·    ]   └─────────────────────────┘ └──────────┘
//
// Each segment also has a link that jumps over many others, so that any old segment is
// found in a logarithmic number of steps (E. W. Myers, "An applicative random-access
// stack", 1983).
type changelog struct {
	newest *segment
	// tail holds the changes after the last full segment, at most segmentSize.
	tail []*version
	// shared reports whether a clone may use the same array as tail.
	shared bool
}

type segment struct {
	changes [segmentSize]*version
	number  int
	// older is the previous segment, and jump that one or an earlier one. In segment 0,
	// both point to the segment itself.
	older, jump *segment
}

// clone returns a second log with the same contents.
func (l *changelog) clone() changelog {
	l.shared = true
	return *l
}

// len returns the number of changes.
func (l *changelog) len() int { return l.sealedLen() + len(l.tail) }

// sealedLen returns the number of changes in full segments.
func (l *changelog) sealedLen() int {
	if l.newest == nil {
		return 0
	}
	return (l.newest.number + 1) * segmentSize
}

// append adds a change at the end.
func (l *changelog) append(v *version) {
	if len(l.tail) == segmentSize {
		l.seal()
	}
	if l.shared {
		l.tail = append(make([]*version, 0, segmentSize), l.tail...)
		l.shared = false
	}
	l.tail = append(l.tail, v)
}

// seal turns the tail into a segment.
func (l *changelog) seal() {
	s := &segment{changes: [segmentSize]*version(l.tail)}
	if previous := l.newest; previous == nil {
		s.older, s.jump = s, s
	} else {
		s.number, s.older, s.jump = previous.number+1, previous, previous
		// Two jumps of equal length make one of twice the length.
		if far := previous.jump; previous.number-far.number == far.number-far.jump.number {
			s.jump = far.jump
		}
	}
	l.newest = s
	if l.shared {
		l.tail = nil
		l.shared = false
		return
	}
	clear(l.tail)
	l.tail = l.tail[:0]
}

// segment returns the full segment with a number.
func (l *changelog) segment(number int) *segment {
	s := l.newest
	for s.number > number {
		if s.jump.number >= number {
			s = s.jump
		} else {
			s = s.older
		}
	}
	return s
}

// sliceFrom returns consecutive changes beginning with change i. It is empty at the end of the
// log.
func (l *changelog) sliceFrom(i int) []*version {
	if full := l.sealedLen(); i >= full {
		return l.tail[i-full:]
	}
	return l.segment(i / segmentSize).changes[i%segmentSize:]
}

// search returns the number of the first change at or after a revision.
func (l *changelog) search(revision kv.Revision) int {
	if l.newest == nil || len(l.tail) > 0 && l.tail[0].mod < revision {
		return l.sealedLen() + searchChanges(l.tail, revision)
	}
	// Go back to a segment that begins before the revision.
	s := l.newest
	for s.changes[0].mod >= revision {
		switch {
		case s.number == 0:
			return 0
		case s.jump.changes[0].mod >= revision:
			s = s.jump
		default:
			s = s.older
		}
	}
	return s.number*segmentSize + searchChanges(s.changes[:], revision)
}

func searchChanges(changes []*version, revision kv.Revision) int {
	i, _ := slices.BinarySearchFunc(changes, revision, func(v *version, revision kv.Revision) int {
		if v.mod < revision {
			return -1
		}
		return 1
	})
	return i
}
