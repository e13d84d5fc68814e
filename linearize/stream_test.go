package linearize

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// verifyModelStream checks that a stream gives the same verdict as CheckModel, and keeps the operations of its core.
func verifyModelStream(t tester, choose chooser) Result {
	t.Helper()
	initial := choose(3)
	var h []Event[cellInput, int]
	if choose(2) == 0 {
		h = cellHistory(choose)
	} else {
		h = registerHistory(choose, initial)
	}
	slices.SortStableFunc(h, func(a, b Event[cellInput, int]) int { return cmp.Compare(a.Call, b.Call) })
	m := cellModel(choose(2) == 0)
	m.Init = initial
	if choose(2) == 0 {
		m.Partition = func(in cellInput) string { return string(rune('a' + in.f%2)) }
	}
	whole := CheckModel(m, h, Options{})
	s := NewModelStream(m, Options{})
	s.windowSize, s.checker.maxConfigs = 1+choose(4), 1+choose(4)
	for _, op := range h {
		more, err := s.Add(op)
		if err != nil {
			t.Fatalf("%v", err)
		}
		if !more {
			break
		}
	}
	v, core := s.Finish()
	if v.Result != whole.Result || v.Result == Linearizable && v.Operations != whole.Operations {
		t.Fatalf("as a whole %v, while reading %v\n%+v", whole, v, h)
	}
	if v.Result == Violation && len(core.Operations) == 0 {
		t.Fatalf("%v is not explained", v)
	}
	around := maps.Collect(s.AroundViolation())
	for _, i := range core.Operations {
		if around[i] != h[i] {
			t.Fatalf("operation %d is %+v, not %+v", i, h[i], around[i])
		}
	}
	return v.Result
}

func TestModelStreamMatchesCheckModel(t *testing.T) {
	results := [3]int{}
	for seed := range uint64(20_000) {
		results[verifyModelStream(t, seeded(seed))]++
	}
	if results[Linearizable] < 5000 || results[Violation] < 2000 {
		t.Error(results)
	}
}

func FuzzModelStream(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) { verifyModelStream(t, rapidChooser(t)) }))
}

// A stream forgets old operations, but can still explain a violation at the end.
func TestModelStreamForgets(t *testing.T) {
	s := NewModelStream(registerModel(0), Options{})
	at := int64(0)
	add := func(in cellInput, out int) {
		at += 2
		if _, err := s.Add(Event[cellInput, int]{Call: at, Return: at + 1, Input: in, Outcome: Completed, Output: out}); err != nil {
			t.Fatal(err)
		}
	}
	const writes = 50_000
	for i := range writes {
		add(cellInput{f: cellWrite, arg: i + 1}, 0)
	}
	for _, p := range s.partitions {
		if held := len(p.older.ops) + len(p.newer.ops); held > 3*defaultWindowSize {
			t.Errorf("%d operations are remembered", held)
		}
	}
	add(cellInput{f: cellRead}, writes-10)
	v, core := s.Finish()
	want := []int{writes - 11, writes - 10, writes}
	if v.Result != Violation || !slices.Equal(core.Operations, want) {
		t.Errorf("%v, because of %v, want %v", v, core.Operations, want)
	}
}

// A search that runs out of budget must not report a pass.
func TestModelStreamOutOfBudget(t *testing.T) {
	s := NewModelStream(cellModel(true), Options{})
	for i := range 2000 {
		op := Event[cellInput, int]{Client: i % 40, Call: int64(10 * i), Return: int64(10*i + 395), Outcome: Completed}
		if op.Input = (cellInput{f: cellWrite, arg: i % 5}); i%2 == 0 {
			op.Input, op.Output = cellInput{f: cellRead}, i/2%5
		}
		if i == 1990 {
			op.Output = 77 // which nobody wrote
		}
		if _, err := s.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	if v, _ := s.Finish(); v.Result == Linearizable {
		t.Error(v)
	}
}
