package kvcheck

import (
	"errors"
	"math"
	"runtime"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// sortedByCall puts a history in the order of calls.
func sortedByCall(h linearize.History) linearize.History {
	sorted := slices.Clone(h)
	slices.SortStableFunc(sorted, func(a, b linearize.Operation) int { return int(a.Call - b.Call) })
	return sorted
}

// checkAsStream checks a history with a Stream that checks whenever threshold operations are pending.
func checkAsStream(h linearize.History, threshold int) (linearize.Verdict, error) {
	s := NewStream(linearize.Options{})
	for _, op := range h {
		s.threshold = threshold
		more, err := s.Add(op)
		if err != nil {
			return linearize.Verdict{}, err
		}
		if !more {
			break
		}
	}
	return s.Finish(), nil
}

// Stream agrees with Check. It may be undecided only if some write has an unknown outcome.
func TestStreamMatchesCheck(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		choose := kvtest.RapidChooser(t)
		f := kvtest.Fault(choose(int(kvtest.NumFaults)))
		h := sortedByCall(kvtest.Generate(choose, kvtest.Params{
			Operations: 1 + choose(40), Clients: 1 + choose(4), Keys: 1 + choose(3), UnknownPercent: 10 * choose(3), Fault: f, PastReads: choose(2) == 0,
		}))
		whole := Check(h, linearize.Options{})
		v, err := checkAsStream(h, 1+choose(8))
		if err != nil {
			t.Fatal(err)
		}
		if v.Result != whole.Result && v.Result != linearize.Undecided ||
			v.Operations == whole.Operations && v.Refused != whole.Refused {
			t.Fatalf("streamed %v\nwhole %v\n%s", v, whole, kvtest.Format(h))
		}
		if v.Result == linearize.Undecided && countUnknownWrites(h) == 0 {
			t.Fatalf("undecided without need: %v\n%s", v, kvtest.Format(h))
		}
	})
}

// A stale read is found even if the write that it misses has been checked and dropped.
func TestStreamRemembersCheckedWrites(t *testing.T) {
	const last = 12
	var h linearize.History
	for r := range kv.Revision(last - 1) {
		h = append(h, kvtest.Completed(1, 2*int64(r), 2*int64(r)+1, kvtest.Put("x", ""), kvtest.PutOK(r+2)))
	}
	for threshold := 1; threshold <= last; threshold++ {
		for r := kv.Revision(1); r <= last; r++ {
			read := kvtest.Completed(2, 2*last, 2*last+1, kvtest.Get("y"), kvtest.NotFound(r))
			v, err := checkAsStream(append(h, read), threshold)
			if want := map[bool]linearize.Result{true: linearize.Violation, false: linearize.Linearizable}[r < last]; err != nil || v.Result != want {
				t.Errorf("threshold %d, read at revision %d: %v, %v", threshold, r, v, err)
			}
		}
	}
}

// A stream that lacks the steps, or the past versions, to check a stale read must not pass it.
func TestStreamIsUndecidedAtItsLimits(t *testing.T) {
	for _, opts := range []linearize.Options{{Steps: 1}, {}} {
		s := NewStream(opts)
		for i := range int64(3) {
			_, _ = s.Add(kvtest.Completed(1, 2*i, 2*i+1, kvtest.Put("x", ""), kvtest.PutOK(kv.Revision(i+2))))
		}
		s.checkBelow(math.MaxUint64)
		s.store.LimitPast(0)
		_, err := s.Add(kvtest.Completed(1, 8, 9, kv.RangeRequest{Span: kv.Span{Key: "x"}, Revision: 3}, kvtest.NotFound(4)))
		if v := s.Finish(); err != nil || v.Result != linearize.Undecided || v.Reason == "" {
			t.Errorf("%d steps: %v, %v", opts.Steps, v, err)
		}
	}
}

func TestStreamRefuses(t *testing.T) {
	for _, test := range []struct {
		name    string
		history linearize.History
		want    error
	}{
		{
			"not by call",
			linearize.History{
				kvtest.Completed(1, 5, 6, kvtest.Get("x"), kvtest.NotFound(1)),
				kvtest.Completed(2, 4, 6, kvtest.Get("x"), kvtest.NotFound(1)),
			},
			linearize.ErrNotInCallOrder,
		},
		{
			"two at a time",
			linearize.History{
				kvtest.Completed(1, 5, 8, kvtest.Get("x"), kvtest.NotFound(1)),
				kvtest.Completed(1, 6, 9, kvtest.Get("x"), kvtest.NotFound(1)),
			},
			nil,
		},
		{"invalid", linearize.History{{}}, nil},
	} {
		if _, err := checkAsStream(test.history, 10); err == nil || test.want != nil && !errors.Is(err, test.want) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

// The memory of a stream doesn't grow with the history.
func TestStreamMemory(t *testing.T) {
	h, _ := busyHistory(1, 150_000, 16, 100, 0)
	s := NewStream(linearize.Options{})
	s.store = spec.New(spec.Options{}) // without past versions, which do grow
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for _, op := range h {
		if more, err := s.Add(op); !more || err != nil {
			t.Fatal(err, s.verdict)
		}
	}
	if len(s.pending) > 2*streamThreshold {
		t.Errorf("%d operations are pending", len(s.pending))
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 30<<20 {
		t.Errorf("the stream holds %d bytes after %d operations", grown, len(h))
	}
	if v := s.Finish(); v.Result != linearize.Linearizable {
		t.Error(v)
	}
	runtime.KeepAlive(h)
}

func FuzzStream(f *testing.F) {
	f.Fuzz(rapid.MakeFuzz(func(t *rapid.T) {
		choose := kvtest.RapidChooser(t)
		h := sortedByCall(kvtest.Generate(choose, kvtest.Params{
			Operations:     1 + choose(40),
			Clients:        1 + choose(4),
			Keys:           1 + choose(3),
			UnknownPercent: 10,
			Fault:          kvtest.Fault(choose(int(kvtest.NumFaults))),
		}))
		if v, err := checkAsStream(h, 1+choose(8)); err != nil ||
			v.Result == linearize.Linearizable && Check(h, linearize.Options{}).Result == linearize.Violation {
			t.Fatalf("%v, %v\n%s", v, err, kvtest.Format(h))
		}
	}))
}

func TestStreamWithHugeRevision(t *testing.T) {
	h := linearize.History{kvtest.Completed(1, 1, 2, kvtest.Put("x", "1"), kvtest.PutOK(1<<50))}
	if v, err := checkAsStream(h, 10); err != nil || v.Result != linearize.Undecided {
		t.Errorf("got %v, %v; want undecided", v, err)
	}
}

// The last read sees the last put, which the stream has not read yet, and not the earlier one with the same value.
func TestStreamIgnoresReadsOfUnreadWrites(t *testing.T) {
	get := kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}}
	h := linearize.History{
		kvtest.Unknown(0, 10, kvtest.Put("a", "0")),
		kvtest.Completed(0, 30, 30, kvtest.Put("a", "0"), kvtest.PutOK(3)),
		kvtest.Completed(0, 40, 40, get, kvtest.Found(3, "a", "0", 2, 2)),
		kvtest.Unknown(0, 50, kvtest.Put("a", "3")),
		kvtest.Completed(0, 60, 60, kvtest.Put("a", "0"), kvtest.PutOK(5)),
		kvtest.Completed(1, 70, 70, kvtest.Put("a", "0"), kvtest.PutOK(6)),
		kvtest.Unknown(0, 80, kvtest.Put("a", "0")),
		kvtest.Completed(1, 89, 100, get, kvtest.Found(8, "a", "3", 2, 7)),
		kvtest.Unknown(0, 90, kvtest.Put("a", "3")),
	}
	for threshold := 1; threshold <= len(h); threshold++ {
		if v, err := checkAsStream(h, threshold); err != nil || v.Result == linearize.Violation {
			t.Errorf("threshold %d: %v, %v", threshold, v, err)
		}
	}
}
