package model

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// setSolver decides the history of a set without removes. See "Sets that only grow" in the package documentation.
// An operation is its index in ops. These are in call order, so an index also stands for the time of that call.
type setSolver struct {
	ops   []setEvent
	start setState
	// byElement holds each element's adds and calls of contains.
	byElement map[int][]int
	// lastRead is the last read that has been placed, or noOp. It returned present, and took effect at the call of
	// the operation now.
	lastRead, now int
	present       *bitSet
	effects       []effect
}

// solveSet implements Model.Solve.
func solveSet(start setState, ops []setEvent, _ func() bool) linearize.Solution {
	s := &setSolver{ops: ops, start: start, byElement: map[int][]int{}, lastRead: noOp, present: start.present.bits}
	var reads []int
	var mentioned *bitSet
	for i, op := range ops {
		switch {
		case op.Input.f == "remove", op.Output.isTested, start.isPartial:
			return linearize.Solution{}
		case op.Input.f == "read":
			reads = append(reads, i)
		default:
			s.byElement[op.Input.element] = append(s.byElement[op.Input.element], i)
			mentioned = mentioned.addInPlace(op.Input.element)
		}
	}
	size := func(read int) int { return ops[read].Output.all.size }
	slices.SortStableFunc(reads, func(a, b int) int { return cmp.Compare(size(a), size(b)) })

	for _, e := range start.present.bits.without(nil) {
		for _, i := range s.byElement[e] {
			if s.denies(i) {
				return *s.wrongAbout(e, i)
			}
			s.place(i, i)
		}
	}
	for _, i := range reads {
		if v := s.placeRead(i); v != nil {
			return *v
		}
	}
	for _, e := range mentioned.without(s.present) {
		if _, v := s.placeElement(e); v != nil {
			return *v
		}
	}
	return linearization(s.effects)
}

// placeRead places read i after the previous one, with the adds of its new elements in between. It returns a
// violation if that is impossible.
func (s *setSolver) placeRead(i int) *linearize.Solution {
	all := s.ops[i].Output.all.bits
	lost := s.present.without(all)
	gained := all.without(s.present)
	for _, e := range gained {
		if add := s.firstAdd(e); add == noOp || s.ops[add].Call > s.ops[i].Return {
			return s.wrongAbout(e, i)
		}
	}

	switch {
	case len(lost) == 0:
	case s.lastRead == noOp, s.ops[s.lastRead].Return < s.ops[i].Call:
		return s.wrongAbout(lost[0], i, s.lastRead)
	default:
		// The previous read is no larger than this one, so another element is gained.
		return violation([]int{i, s.lastRead, s.firstAdd(gained[0]), s.firstAdd(lost[0])},
			"has %s without %s, but another read has %[2]s without %[1]s", s.name(gained[0]), s.name(lost[0]))
	}

	now := max(s.now, i)
	for _, e := range gained {
		added, v := s.placeElement(e)
		if v != nil {
			return v
		}
		now = max(now, added)
	}
	if !s.place(i, now) {
		// The read has an element that was still missing at the call of the operation now.
		if s.ops[now].Input.f != "read" {
			return s.wrongAbout(s.ops[now].Input.element, i, now)
		}
		return s.wrongAbout(all.without(s.ops[now].Output.all.bits)[0], now, i)
	}
	s.lastRead = i
	s.now = now
	s.present = all
	return nil
}

// placeElement places the operations on element e, which appears as soon after the last read as possible. It returns
// the operation at whose call that is, or a violation.
func (s *setSolver) placeElement(e int) (added int, _ *linearize.Solution) {
	add := s.firstAdd(e)
	added = max(s.now, add)
	for _, i := range s.byElement[e] {
		if s.denies(i) {
			s.place(i, i)
			added = max(added, i)
		}
	}

	// All other responses need the element, so its first add goes before them.
	for n, i := range slices.Concat([]int{add}, s.byElement[e]) {
		switch {
		case i == noOp, s.denies(i), n > 0 && (i == add || s.ops[i].Outcome == linearize.Unknown):
		case add == noOp, s.ops[i].Outcome == linearize.Completed && s.ops[add].Call > s.ops[i].Return:
			return 0, s.wrongAbout(e, i)
		case s.place(i, max(added, i)):
		case added != s.now, s.ops[added].Input.f == "read":
			return 0, s.wrongAbout(e, added, i)
		default:
			// The last read lacks e, but has an element that came later.
			return 0, s.wrongAbout(e, s.lastRead, i, added)
		}
	}
	return added, nil
}

// place lets operation i take effect at the call of the operation at. It returns false if i has returned by then.
func (s *setSolver) place(i, at int) bool {
	s.effects = append(s.effects, effect{i, s.ops[at].Call})
	return s.ops[i].Outcome == linearize.Unknown || s.ops[at].Call <= s.ops[i].Return
}

// firstAdd returns the first add of element e, or noOp.
func (s *setSolver) firstAdd(e int) int {
	for _, i := range s.byElement[e] {
		if s.ops[i].Input.f == "add" {
			return i
		}
	}
	return noOp
}

// denies reports whether operation i is a contains that returned false.
func (s *setSolver) denies(i int) bool {
	return s.ops[i].Input.f == "contains" && !s.ops[i].Output.isPresent
}

// wrongAbout returns the violation in which the first operation of conflict contradicts the others about element e.
func (s *setSolver) wrongAbout(e int, conflict ...int) *linearize.Solution {
	mismatch := s.start.elements.formatMismatch(e, &s.ops[conflict[0]])
	return violation(append(conflict, s.firstAdd(e)), "can't be right: %s", mismatch)
}

// name formats element e.
func (s *setSolver) name(e int) string { return history.Text(s.start.elements.values[e]) }
