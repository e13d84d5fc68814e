package linearize

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// registerModel is cellModel without its lock, and with the functions that checkRegister needs.
func registerModel(initial int) Model[int, cellInput, int] {
	m := cellModel(true)
	m.Init = initial
	m.Value = func(s int) (any, bool) { return s, true }
	m.Access = func(in cellInput, out *int) Access {
		switch in.f {
		case cellWrite:
			return Access{Writes: true, Written: in.arg}
		case cellSwap:
			if out != nil && *out == 0 {
				return Access{Mismatch: true, Read: in.old}
			}
			return Access{Reads: true, Read: in.old, Writes: true, Written: in.arg}
		}
		if out == nil {
			return Access{}
		}
		return Access{Reads: true, Read: *out}
	}
	return m
}

// registerHistory returns a random history of a register in which nearly all written values are unique.
func registerHistory(choose chooser, initial int) []Event[cellInput, int] {
	var h []Event[cellInput, int]
	s := initial
	m := cellModel(false)
	written := 0
	resolution := int64(1 + 15*choose(2)) // a coarse clock makes times equal
	for i := range 1 + choose(7) {
		moment := int64(10 * i)
		in := cellInput{f: choose(3)}
		if in.f != cellRead {
			written++
			in.arg = written
			in.old = s
		}
		if choose(4) == 0 {
			in.old = choose(4)
		}
		if choose(20) == 0 {
			in.arg = choose(4)
		}

		e := Event[cellInput, int]{
			Client:  i,
			Call:    (moment - int64(choose(25))) / resolution,
			Return:  (moment + int64(choose(25))) / resolution,
			Input:   in,
			Outcome: Completed,
		}

		switch {
		case in.f == cellRead:
			e.Output = s
		case in.f == cellSwap && s == in.old:
			e.Output = 1
		}
		if choose(5) == 0 {
			e.Outcome = Unknown
		}
		if e.Outcome == Completed || choose(2) == 0 {
			s, _ = m.Step(s, in, &e.Output)
		}
		if choose(5) == 0 {
			e.Output = choose(4)
			if in.f == cellSwap {
				e.Output %= 2
			}
		}
		h = append(h, e)
	}
	return h
}

// verifyRegisterChecker checks that checkRegister agrees with brute force whenever it decides.
func verifyRegisterChecker(t tester, choose chooser) (decided bool, want Result) {
	t.Helper()
	initial := choose(3)
	h := registerHistory(choose, initial)
	m := registerModel(initial)
	want = Violation
	if bruteForceModel(m, h, make([]bool, len(h)), make([]bool, len(h)), initial) {
		want = Linearizable
	}

	mc := newModelChecker(m, h, Options{})
	for _, part := range mc.partitions() {
		order, wrong := mc.checkRegister(segment[int]{start: initial, ops: part})
		switch {
		case order != nil:
			if want != Linearizable {
				t.Fatalf("order %v, brute force found none\n%+v", order, h)
			}
			verifyOrder(t, m, h, order)
		case wrong != nil && want != Violation:
			t.Fatalf("operation %d is blamed, but brute force found an order\n%+v", wrong[0].index, h)
		}
		decided = order != nil || wrong != nil
	}

	if v := CheckModel(m, h, Options{}); v.Result != want {
		t.Fatalf("brute force says %v, the check %v\n%+v", want, v, h)
	}
	return decided, want
}

func TestRegistersAgainstBruteForce(t *testing.T) {
	decided := 0
	results := [3]int{}
	for seed := range uint64(30_000) {
		ok, want := verifyRegisterChecker(t, seeded(seed))
		if ok {
			decided++
			results[want]++
		}
	}
	if decided < 20_000 || results[Violation] < 2500 || results[Linearizable] < 2500 {
		t.Errorf("%d decided: %v", decided, results)
	}
}

func FuzzRegisters(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) { verifyRegisterChecker(t, rapidChooser(t)) }))
}

// A value that was never written is found among values that were written often.
func TestUnwrittenValueAmongRepeatedOnes(t *testing.T) {
	m := registerModel(0)
	var h []Event[cellInput, int]
	for i := range 2000 {
		e := Event[cellInput, int]{Client: i % 40, Call: int64(10 * i), Return: int64(10*i + 395), Outcome: Completed}
		e.Input = (cellInput{f: cellWrite, arg: i % 5})
		if i%2 == 0 {
			e.Input = cellInput{f: cellRead}
			e.Output = i / 2 % 5
		}
		h = append(h, e)
	}

	h[1990].Output = 77
	if v := CheckModel(m, h, Options{}); v.Result != Violation || len(v.Conflict) != 1 || v.Conflict[0] != 1990 {
		t.Errorf("%v, conflict %v; want a violation by operation 1990", v, v.Conflict)
	}
}

// concurrentWrites returns n writes of the values from 100 on, of which 40 are in flight at any time from 10 on.
func concurrentWrites(n int) (h []Event[cellInput, int]) {
	for i := range n {
		h = append(h, Event[cellInput, int]{
			Call: int64(10 + i), Return: int64(50 + i), Outcome: Completed, Input: cellInput{f: cellWrite, arg: 100 + i},
		})
	}
	return h
}

// The check of unique values sees only a segment, so it can't claim that a value was never written.
func TestValueFromBeforeTheSegment(t *testing.T) {
	h := append(concurrentWrites(40), []Event[cellInput, int]{
		{Call: 1, Return: 2, Outcome: Completed, Input: cellInput{f: cellWrite, arg: 8}},
		{Call: 3, Return: 4, Outcome: Completed, Input: cellInput{f: cellWrite, arg: 9}},
		{Call: 99, Return: 99, Outcome: Completed, Output: 8},
	}...)
	if v := CheckModel(registerModel(0), h, Options{}); !strings.HasSuffix(v.Reason, fitsNowhere) {
		t.Error(v)
	}
}

// A partition that has been decided leaves the steps for windows to the others.
func TestWindowsSkipDecidedPartitions(t *testing.T) {
	const unknown = -1
	m := registerModel(0)
	m.Partition = func(in cellInput) string { return map[bool]string{true: "unique"}[in.arg >= 100] }
	relaxed := m
	relaxed.Init = unknown
	relaxed.ReadOnly = nil
	relaxed.Access = nil
	relaxed.Step = func(s int, in cellInput, out *int) (int, bool) {
		if s == unknown && in.f == cellRead {
			return s, true
		}
		return m.Step(s, in, out)
	}

	m.FromAnyState = &relaxed

	// Concurrent writes of repeated values are too hard to search. They are followed by "write 8, write 9, read 8".
	h := concurrentWrites(2000)
	for i, e := range concurrentWrites(30) {
		e.Input.arg = i % 9
		h = append(h, e)
	}

	for i, value := range []int{1, 2, 3, 4, 8, 9} {
		at := int64(100 + 2*i)
		h = append(h, Event[cellInput, int]{Call: at, Return: at, Outcome: Completed, Input: cellInput{f: cellWrite, arg: value}})
	}

	h = append(h, Event[cellInput, int]{Call: 200, Return: 200, Outcome: Completed, Output: 8})
	if v := CheckModel(m, h, Options{Steps: 500_000}); !strings.Contains(v.Rationale, "whatever came before") {
		t.Error(v)
	}
}
