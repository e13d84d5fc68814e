package mvcc

import (
	"iter"
	"sort"

	"github.com/castaway-kv/castaway/kv"
)

// segmentSize is the number of changes in a segment of the changelog.
const segmentSize = 128

// changelog lists all retained versions in revision order, for watchers and compaction. It consists of immutable
// segments that link only backward, plus a tail, so a clone shares the segments and only copies this struct.
//
//	newest ─► segment 3 ─► segment 2 ─► segment 1 ─► segment 0
//	   tail       │ jump                    ▲ │          ▲
//	[· · ·    ]   └─────────────────────────┘ └──────────┘
//
// Each segment also has a link that jumps over many others, so that any old segment is found in a logarithmic number of
// steps (E. W. Myers, "An applicative random-access stack", 1983).
type changelog struct {
	newest *segment
	// tail holds the newest changes, which have not been moved into an immutable block yet (at most segmentSize).
	tail []*version
	// shared is set if a clone may use the backing array of the tail field, so that an append must copy it first.
	shared bool
	// garbage is the sum of version.garbage over all changes.
	garbage int64
}

// segment is a full, immutable block of the changelog. Segments are numbered from 0, oldest first.
type segment struct {
	changes [segmentSize]*version
	number  int
	// garbage is the sum of version.garbage over the changes up to the end of this segment.
	garbage int64
	// older is the previous segment, and jump a skip pointer further back, for lookups in logarithmic time. In
	// segment 0, both point to the segment itself.
	older, jump *segment
}

// clone returns a second log with the same contents.
func (l *changelog) clone() changelog {
	l.shared = true
	return *l
}

// len returns the number of changes.
func (l *changelog) len() int { return l.sealedLen() + len(l.tail) }

// sealedLen returns the number of changes in the changelog's full, immutable blocks, excluding its growing tail.
func (l *changelog) sealedLen() int {
	if l.newest == nil {
		return 0
	}
	return (l.newest.number + 1) * segmentSize
}

// append adds v to the changelog as its newest change.
func (l *changelog) append(v *version) {
	if len(l.tail) == segmentSize {
		l.seal()
	}
	if l.shared {
		// A clone may append to the same array, so copy it first.
		l.tail = append(make([]*version, 0, segmentSize), l.tail...)
		l.shared = false
	}

	l.tail = append(l.tail, v)
	l.garbage += v.garbage()
}

// seal moves the full tail of the changelog into a new immutable segment.
func (l *changelog) seal() {
	s := &segment{changes: [segmentSize]*version(l.tail), garbage: l.garbage}
	if previous := l.newest; previous == nil {
		s.older, s.jump = s, s
	} else {
		s.number = previous.number + 1
		s.older = previous
		s.jump = previous
		// If the two preceding skip pointers span equal distances, this one spans both (a skew-binary list).
		if far := previous.jump; previous.number-far.number == far.number-far.jump.number {
			s.jump = far.jump
		}
	}
	l.newest = s

	// Reuse the tail's array, unless a clone still reads it.
	if l.shared {
		l.tail = nil
		l.shared = false
		return
	}
	clear(l.tail)
	l.tail = l.tail[:0]
}

// segment returns the changelog's full block at segmentIndex, where 0 is the oldest, in logarithmic time.
func (l *changelog) segment(segmentIndex int) *segment {
	s := l.newest
	for s.number > segmentIndex {
		if s.jump.number >= segmentIndex {
			s = s.jump
		} else {
			s = s.older
		}
	}
	return s
}

// sliceFrom returns the key versions from changelog position i to the end of the fixed-size block that contains i. The
// result is empty if i is the changelog's length.
func (l *changelog) sliceFrom(i int) []*version {
	if full := l.sealedLen(); i >= full {
		return l.tail[i-full:]
	}
	return l.segment(i / segmentSize).changes[i%segmentSize:]
}

// from iterates over the changes from position i on.
func (l *changelog) from(i int) iter.Seq[*version] {
	return func(yield func(*version) bool) {
		for i := i; i < l.len(); {
			run := l.sliceFrom(i)
			for _, v := range run {
				if !yield(v) {
					return
				}
			}
			i += len(run)
		}
	}
}

// garbageBefore returns the sum of version.garbage over the changes before position i.
func (l *changelog) garbageBefore(i int) int64 {
	// Start with the running sum at the end of i's block, and subtract the changes from i to there.
	bytes := l.garbage
	if i < l.sealedLen() {
		bytes = l.segment(i / segmentSize).garbage
	}
	for _, v := range l.sliceFrom(i) {
		bytes -= v.garbage()
	}
	return bytes
}

// search returns the position of the first change at or after revision.
func (l *changelog) search(revision kv.Revision) int {
	// If the tail starts at revision itself, earlier changes of that revision may be in a segment.
	tailStartsEarlier := len(l.tail) > 0 && l.tail[0].mod < revision
	if l.newest == nil || tailStartsEarlier {
		return l.sealedLen() + searchChanges(l.tail, revision)
	}

	// Walk back to the newest segment whose first change precedes revision.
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

// searchChanges returns the index of the first of changes whose mod revision is at least revision.
func searchChanges(changes []*version, revision kv.Revision) int {
	// After a write, the search is for its changes, and most writes make only one.
	if last := len(changes) - 1; last > 0 && changes[last].mod >= revision && changes[last-1].mod < revision {
		return last
	}
	return sort.Search(len(changes), func(i int) bool { return changes[i].mod >= revision })
}
