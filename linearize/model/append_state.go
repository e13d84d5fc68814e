package model

import (
	"sort"
	"strings"
)

// appendState is the string value of a key. An append never copies the value. As long as some get in the history
// returns the value or an extension of it, the value is a slice of that result. After that, it grows as a linked list.
type appendState struct {
	// The value is text followed by rest, and has length bytes.
	text   string
	rest   *appendedText
	length int
	// from and to delimit the results in appendInput.reads that start with the value. If there are none, only a put can
	// lead to a value that is read. All such states are equivalent, which spares the search the orders of the appends
	// before that put.
	from, to int
	// unknownPrefix is set if no response has revealed the initial value yet, so that the state holds only what has
	// been appended to it.
	unknownPrefix bool
	hash          uint64
}

// appendedText is the argument of an append, linked to that of the previous one.
type appendedText struct {
	text     string
	previous *appendedText
}

// newAppendState returns the state with a known value. reads holds the results of all gets, sorted.
func newAppendState(value string, reads []string) appendState {
	return appendState{to: len(reads)}.append(value, reads)
}

// isRead reports whether a get returns the value or an extension of it. The whole value is then in s.text.
func (s appendState) isRead() bool { return s.from < s.to }

// append returns the state after text has been appended. reads holds the results of all gets, sorted.
func (s appendState) append(text string, reads []string) appendState {
	// Since the results that still match share the old value, they are also sorted by what follows it.
	follows := func(k int) string { return reads[s.from+k][s.length:] }
	s.from += sort.Search(s.to-s.from, func(k int) bool { return follows(k) >= text })
	s.to = s.from + sort.Search(s.to-s.from, func(k int) bool { return !strings.HasPrefix(follows(k), text) })
	s.length += len(text)

	switch {
	case s.isRead():
		s.text = reads[s.from][:s.length]
		s.hash = hashUint(uint64(s.from)<<32 + uint64(s.length))
		return s
	case s.unknownPrefix:
		for i := range len(text) { // byte by byte, because different appends can add up to the same value
			s.hash = s.hash*hashBase + uint64(text[i])
		}
	default:
		s.hash = 0
	}
	s.rest = &appendedText{text, s.rest}
	return s
}

// isSuffixOf reports whether text ends with the value.
func (s appendState) isSuffixOf(text string) bool {
	ok := len(text) >= s.length
	for piece := s.rest; ok && piece != nil; piece = piece.previous {
		text, ok = strings.CutSuffix(text, piece.text)
	}
	return ok && strings.HasSuffix(text, s.text)
}

// equal reports whether no responses can tell two states apart.
func (s appendState) equal(t appendState) bool {
	switch {
	case s.hash != t.hash, s.unknownPrefix != t.unknownPrefix, s.isRead() != t.isRead():
		return false
	case s.unknownPrefix:
		return s.length == t.length && (s.rest == t.rest || s.isSuffixOf(t.value()))
	case s.isRead():
		return s.from == t.from && s.length == t.length
	}
	return true
}

// value returns the known part of the value, which takes a full copy.
func (s appendState) value() string {
	value := make([]byte, s.length)
	end := s.length
	for piece := s.rest; piece != nil; piece = piece.previous {
		end -= copy(value[end-len(piece.text):], piece.text)
	}
	copy(value, s.text)
	return string(value)
}

// String returns the value, with "…" in place of an unknown prefix.
func (s appendState) String() string {
	if s.unknownPrefix {
		return "…" + s.value()
	}
	return s.value()
}
