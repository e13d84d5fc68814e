package model

import (
	"math/bits"
	"slices"
)

// bitSet is an immutable set of small non-negative numbers. It's a tree of 64-bit words, and shares all but one path
// with the set that it came from. Each word has a fixed place and empty subtrees are nil, so equal sets have the same
// shape. The nil *bitSet is empty.
type bitSet struct {
	// word is the first word of this subtree. The following ones are dealt out to the children in turn.
	word     uint64
	children [bitSetFanout]*bitSet
}

const bitSetFanout = 4

// childOfWord returns the child that holds word i > 0 of a subtree, and the word's index in that child.
func childOfWord(i int) (child, index int) { return (i - 1) % bitSetFanout, (i - 1) / bitSetFanout }

// root returns a copy of the first node of s, which may be empty.
func (s *bitSet) root() bitSet {
	if s == nil {
		return bitSet{}
	}
	return *s
}

// has reports whether s contains n.
func (s *bitSet) has(n int) bool {
	for i := n / 64; s != nil; {
		if i == 0 {
			return s.word>>(n%64)&1 == 1
		}
		child, index := childOfWord(i)
		s, i = s.children[child], index
	}
	return false
}

// with returns a set like s that contains n if isPresent is set, and otherwise doesn't.
func (s *bitSet) with(n int, isPresent bool) *bitSet {
	next := s.root()
	switch {
	case n >= 64:
		child, index := childOfWord(n / 64)
		next.children[child] = next.children[child].with(index*64+n%64, isPresent)
	case isPresent:
		next.word |= 1 << n
	default:
		next.word &^= 1 << n
	}

	if next == (bitSet{}) {
		return nil
	}
	return &next
}

// addInPlace adds n to a set that is still being built, and returns that set.
func (s *bitSet) addInPlace(n int) *bitSet {
	if s == nil {
		s = new(bitSet)
	}
	if n < 64 {
		s.word |= 1 << n
		return s
	}

	child, index := childOfWord(n / 64)
	s.children[child] = s.children[child].addInPlace(index*64 + n%64)
	return s
}

// equal reports whether two sets have the same elements. It compares only the nodes that they don't share.
func (s *bitSet) equal(t *bitSet) bool {
	if s == t || s == nil || t == nil {
		return s == t
	}
	return s.word == t.word && slices.EqualFunc(s.children[:], t.children[:], (*bitSet).equal)
}

// includes reports whether s contains every element of t.
func (s *bitSet) includes(t *bitSet) bool {
	if s == nil || t == nil {
		return t == nil
	}
	return t.word&^s.word == 0 && slices.EqualFunc(s.children[:], t.children[:], (*bitSet).includes)
}

// isDisjoint reports whether s contains no element of t.
func (s *bitSet) isDisjoint(t *bitSet) bool {
	if s == nil || t == nil {
		return true
	}
	return s.word&t.word == 0 && slices.EqualFunc(s.children[:], t.children[:], (*bitSet).isDisjoint)
}

// without lists the elements of s that t lacks, in ascending order.
func (s *bitSet) without(t *bitSet) (elements []int) {
	// The subtrees a and b hold the words first, first+stride, first+2*stride, and so on.
	var walk func(a, b *bitSet, first, stride int)
	walk = func(a, b *bitSet, first, stride int) {
		if a == nil || a == b {
			return
		}

		other := b.root()
		for word := a.word &^ other.word; word != 0; word &= word - 1 {
			elements = append(elements, 64*first+bits.TrailingZeros64(word))
		}
		for k := range bitSetFanout {
			walk(a.children[k], other.children[k], first+(k+1)*stride, stride*bitSetFanout)
		}
	}

	walk(s, t, 0, 1)
	slices.Sort(elements)
	return elements
}
