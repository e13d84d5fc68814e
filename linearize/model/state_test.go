package model

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

// Each case has two different states whose hashes have been made equal.
func TestEqualHashesDontMakeStatesEqual(t *testing.T) {
	list := func(first string) listState {
		s := emptyList(false).insert(first).insert("z")
		s.hash = 0
		return s
	}
	wideMap := func(value string) stateMap {
		var m stateMap
		for i := range 200 {
			m = m.with(fmt.Sprint(i), nil)
		}
		m = m.with("7", value)
		m.hash = 0
		return m
	}
	set := func(n int) elementSet { return elementSet{bits: new(bitSet).with(n, true)} }
	text := func(start appendState, value string) appendState {
		s := start.append(value, []string{"a", "b"})
		s.hash = 0
		return s
	}
	known, unknown := appendState{to: 2}, appendState{unknownPrefix: true}

	for name, areEqual := range map[string]func(a, b string) bool{
		"list":           func(a, b string) bool { return list(a).equal(list(b)) },
		"map":            func(a, b string) bool { return wideMap(a).equal(wideMap(b)) },
		"set":            func(a, b string) bool { return set(1000 + int(a[0])).equal(set(1000 + int(b[0]))) },
		"text":           func(a, b string) bool { return text(known, a).equal(text(known, b)) },
		"unknown prefix": func(a, b string) bool { return text(unknown, a).equal(text(unknown, b)) },
	} {
		if areEqual("a", "b") || !areEqual("a", "a") {
			t.Errorf("%s: a equals b: %t, a equals a: %t", name, areEqual("a", "b"), areEqual("a", "a"))
		}
	}
}

// A list holds the same elements as a slice, and equals one that was built directly from them.
func TestListState(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, isStack := range []bool{false, true} {
		s := emptyList(isStack)
		var want []any
		for range 2000 {
			var removed, wantRemoved any
			switch value := any(r.Int64N(5)); {
			case r.IntN(5) < 3 || len(want) == 0:
				s, want = s.insert(value), append(want, value)
			case isStack:
				s, removed = s.remove()
				want, wantRemoved = want[:len(want)-1], want[len(want)-1]
			case r.IntN(10) == 0 && slices.Contains(want, value):
				s, _ = s.after(value)
				want = want[slices.Index(want, value)+1:]
			default:
				s, removed = s.remove()
				want, wantRemoved = want[1:], want[0]
			}

			direct := emptyList(isStack)
			for _, value := range want {
				direct = direct.insert(value)
			}
			if removed != wantRemoved || !s.equal(direct) {
				t.Fatalf("removed %v and kept %v, want %v and %v", removed, s, wantRemoved, direct)
			}
		}
	}
}

// A map holds the same entries as Go's, and equals one that was built directly from them. Older versions don't change.
func TestStateMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var m stateMap
	want := map[string]any{}
	for i := range 600 {
		key := fmt.Sprint(r.IntN(400))
		next := m.with(key, int64(i))

		var entries sortedMap
		for _, key := range slices.Sorted(maps.Keys(want)) {
			entries = append(entries, mapEntry{key, want[key]})
		}
		value, _ := m.get(key)
		if value != want[key] || !slices.Equal(m.sorted(), entries) || !m.equal(newStateMap(entries)) || m.equal(next) {
			t.Fatalf("got %v, want %v", m.sorted(), entries)
		}
		m, want[key] = next, int64(i)
	}
}

// A set holds the same elements as a map, and equals one that was built directly from them.
func TestBitSet(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	var s *bitSet
	want := map[int]bool{}
	for range 1000 {
		n := 37 * r.IntN(200)
		old := s
		s = s.with(n, !want[n])
		smaller, larger := old, s
		if want[n] {
			smaller, larger = s, old
			delete(want, n)
		} else {
			want[n] = true
		}

		var direct *bitSet
		elements := slices.Sorted(maps.Keys(want))
		for _, n := range elements {
			direct = direct.addInPlace(n)
		}
		if s.has(n) != want[n] || !slices.Equal(s.without(nil), elements) || !s.equal(direct) {
			t.Fatalf("got %v, want %v", s.without(nil), elements)
		}

		single := new(bitSet).with(n, true)
		if !larger.includes(smaller) || smaller.includes(larger) || !smaller.isDisjoint(single) || larger.isDisjoint(single) {
			t.Fatalf("wrong relations between %v and the same set without %d", larger.without(nil), n)
		}
	}
}
