package watch

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

func newHub(buffer int) (*Hub, *fakeHistory) {
	f := newFake()
	return New(Config{Buffer: buffer, Rules: StandardRules()}, f), f
}

// readAll returns all pending responses of a stream.
func readAll(s *Stream) (responses []Response) {
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		responses = append(responses, r)
	}
	return responses
}

// After random additions and removals, a tree is balanced, and finds the same watchers as a linear scan.
func TestTreeAgainstScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := tree{compare: bySpan}
		all := []*watcher{}
		for sequence := range rapid.Uint64Range(20, 80).Draw(t, "steps") {
			if len(all) > 0 && rapid.IntRange(0, 2).Draw(t, "remove") == 0 {
				i := rapid.IntRange(0, len(all)-1).Draw(t, "which")
				x.remove(all[i])
				all = slices.Delete(all, i, i+1)
				continue
			}

			span := kv.Span{Key: someKey.Draw(t, "key"), End: someEnd.Draw(t, "end")}
			if rapid.Bool().Draw(t, "prefix") {
				span = kv.Prefix(someKey.Draw(t, "prefix"))
			}
			if span.End != "" && span.End != "\x00" && span.End <= span.Key {
				continue
			}
			all = append(all, &watcher{span: span, sequence: sequence})
			x.add(all[len(all)-1])
		}
		x.root.checkBalance(t)

		slices.SortFunc(all, bySpan)
		for _, key := range []string{"\x00", "a", "aa", "b", "ba", "bb", "c", "\xff", "\xff\xff"} {
			var got []*watcher
			for w := x.root.match(key, nil); w != nil; w = x.root.match(key, w) {
				got = append(got, w)
			}
			want := slices.DeleteFunc(slices.Clone(all), func(w *watcher) bool { return !w.span.Contains(key) })
			if !slices.Equal(got, want) {
				t.Fatalf("%q: found %d watchers, want %d", key, len(got), len(want))
			}
		}
	})
}

func (n *node) checkBalance(t failer) {
	if n == nil {
		return
	}
	left, right := n.left.len()+1, n.right.len()+1
	if n.size != left+right-1 || max(left, right) > maxWeightRatio*min(left, right) {
		t.Fatalf("a subtree of size %d has children of the weights %d and %d", n.size, left, right)
	}
	n.left.checkBalance(t)
	n.right.checkBalance(t)
}

// The lowest unused ID is found among the IDs that a client has chosen.
func TestUnusedID(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x := tree{compare: byID}
		ids := rapid.SliceOfDistinct(rapid.Int64Range(-3, 20), rapid.ID).Draw(t, "ids")
		for _, id := range ids {
			x.add(&watcher{id: ID(id)})
		}

		from := rapid.Int64Range(0, 20).Draw(t, "from")
		want := from
		for slices.Contains(ids, want) {
			want++
		}
		if got := x.unusedID(ID(from)); got != ID(want) {
			t.Fatalf("got %d, want %d", got, want)
		}
	})
}

// A large response is split if the watcher allows it. All parts but the last have Fragment set.
func TestFragments(t *testing.T) {
	const events, size = 10, 500_000
	h, f := newHub(DefaultBuffer)
	s := h.Open()
	s.Create(CreateRequest{Span: kv.Prefix("k"), Fragment: true})
	s.Create(CreateRequest{Span: kv.Prefix("k")})
	readAll(s)
	var changes []change
	for i := range events {
		changes = append(changes, change{"k" + string(rune('a'+i)), strings.Repeat("v", size)})
	}

	h.Notify(f.apply(changes...))
	var parts, whole []Response
	for _, r := range readAll(s) {
		if r.ID == 0 {
			parts = append(parts, r)
		} else {
			whole = append(whole, r)
		}
	}
	if len(whole) != 1 || whole[0].Fragment || len(whole[0].Events) != events {
		t.Fatalf("without fragments: %d responses", len(whole))
	}

	var keys []string
	for i, part := range parts {
		if last := i == len(parts)-1; part.Fragment == last || overhead+eventsSize(part.Events) > FragmentBytes {
			t.Errorf("part %d of %d: %d bytes, fragment %v", i, len(parts), overhead+eventsSize(part.Events), part.Fragment)
		}
		for _, e := range part.Events {
			keys = append(keys, e.KV.Key)
		}
	}
	if len(parts) < 3 || len(keys) != events || !slices.IsSorted(keys) {
		t.Errorf("%d parts with %q", len(parts), keys)
	}
	if buffered := s.size + h.unacknowledged; buffered != 0 {
		t.Errorf("%d bytes are still buffered", buffered)
	}
}

// A single event that is larger than the buffer is sent nevertheless, in one piece.
func TestOneLargeEvent(t *testing.T) {
	h, f := newHub(1000)
	s := h.Open()
	s.Create(CreateRequest{Key: "k", Fragment: true})
	readAll(s)
	for range 3 {
		h.Notify(f.apply(change{"k", strings.Repeat("v", 2*FragmentBytes)}))
	}
	if s.size > 3*FragmentBytes {
		t.Errorf("%d bytes are buffered", s.size)
	}

	got := readAll(s)
	if len(got) != 3 || got[2].Fragment || got[2].Events[0].KV.ModRevision != 4 {
		t.Errorf("%d responses", len(got))
	}
}

// The memory for a slow reader is bounded, however far it lags.
func TestSlowReaderIsBounded(t *testing.T) {
	h, f := newHub(10_000)
	s := h.Open()
	for range 100 {
		s.Create(CreateRequest{Span: kv.Prefix("k")})
	}

	readAll(s)
	for range 200 {
		h.Notify(f.apply(change{"k", strings.Repeat("v", 100)}))
	}
	if s.size > 10_000 {
		t.Errorf("%d bytes are buffered", s.size)
	}

	events, peak := 0, 0
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		events += len(r.Events)
		peak = max(peak, s.size)
	}
	if events != 100*200 {
		t.Errorf("%d events", events)
	}
	if peak > 10_000 {
		t.Errorf("while it catches up, %d bytes are buffered", peak)
	}
}

func TestReadyAndClose(t *testing.T) {
	h, f := newHub(1000)
	a, b := h.Open(), h.Open()
	for _, s := range []*Stream{a, b} {
		s.Create(CreateRequest{Key: "k"})
	}

	ready := func() (ids []StreamID) {
		for s := range h.takeReady {
			ids = append(ids, s.ID())
		}
		return ids
	}
	if got := ready(); !slices.Equal(got, []StreamID{1, 2}) {
		t.Errorf("ready: %v", got)
	}

	readAll(a)
	if got := ready(); len(got) != 0 {
		t.Errorf("ready again without news: %v", got)
	}

	b.RequestProgress()
	b.Close()
	if h.Stream(2) != nil || len(ready()) != 0 {
		t.Errorf("a closed stream is there: %v", ready())
	}

	h.Notify(f.apply(change{"k", "v"}))
	if got := ready(); !slices.Equal(got, []StreamID{1}) || a.watchers.len() != 1 || len(readAll(a)) != 1 {
		t.Errorf("ready: %v, want only stream 1, with one watcher and one response", got)
	}
	if h.fanOut.index.len() != 1 {
		t.Error("the closed stream's watcher is still looked for")
	}
}

// A caller that uses Next needs to know nothing about the budget.
func TestNextIgnoresBudget(t *testing.T) {
	f := newFake()
	h := New(Config{Budget: 1, Rules: StandardRules()}, f)
	s := h.Open()
	s.Create(CreateRequest{Key: "k"})
	readAll(s)
	for i := range 10 {
		h.Notify(f.apply(change{"a", "v"}, change{"b", "v"}, change{"k", "v"}))
		if got := readAll(s); len(got) != 1 {
			t.Fatalf("put %d: %v", i, got)
		}
	}
}

// Notifying a hub of revisions out of order is a bug of the caller.
func TestNotifyOutOfOrderPanics(t *testing.T) {
	h, f := newHub(1000)
	f.apply(change{"k", "v"})
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	h.Notify(f.apply(change{"k", "v"}))
}

var (
	someKey = rapid.SampledFrom([]string{"a", "b", "ba", "c", "\xff"})
	someEnd = rapid.SampledFrom([]string{"", "", "\x00", "b", "c", "d", "\xff"})
)

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Fatalf(format string, args ...any)
}

func checkInvariants(t failer, h *Hub) {
	if err := CheckInvariants(h); err != nil {
		t.Fatalf("%v", err)
	}
}
