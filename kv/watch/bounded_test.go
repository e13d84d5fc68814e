package watch

import (
	"fmt"
	"iter"
	"reflect"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// These tests count work. Each step must stay within a small multiple of the budget, and all steps together must be
// linear in the size of the case.

const (
	testBudget = 64
	// many is the size of a case. Its square is far above any limit on the total work.
	many = 3000
)

// member drives a hub on a real store as a replica does, and measures the work.
type member struct {
	*mvcc.Store
	t   *testing.T
	hub *Hub
	// prompt holds the streams whose clients read and acknowledge at once.
	prompt map[StreamID]bool
	// events, progress and canceled count what each stream has received.
	events, progress, canceled map[StreamID]int
	// scanned counts the events that the hub has read from history.
	scanned int
	// maxStep is the most work that a step may do.
	maxStep int64
	// toAcknowledge lists the streams of the prompt clients' responses that are not acknowledged yet.
	toAcknowledge fifo[StreamID]
}

func newMember(t *testing.T, config Config) *member {
	m := &member{
		Store: mvcc.New(), t: t, maxStep: 3 * testBudget, prompt: map[StreamID]bool{},
		events: map[StreamID]int{}, progress: map[StreamID]int{}, canceled: map[StreamID]int{},
	}
	config.Budget = testBudget
	config.Rules = StandardRules()
	m.hub = New(config, m)
	return m
}

// Events implements History.
func (m *member) Events(from kv.Revision) (iter.Seq2[kv.Revision, []kv.Event], error) {
	history, err := m.Store.Events(from)
	return func(yield func(kv.Revision, []kv.Event) bool) {
		for revision, events := range history {
			m.scanned += len(events)
			if !yield(revision, events) {
				return
			}
		}
	}, err
}

// step runs f as one step.
func (m *member) step(f func()) {
	before := m.hub.budget.spent
	f()
	m.hub.Flush(func(id StreamID, r Response) {
		m.events[id] += len(r.Events)
		switch {
		case r.Canceled:
			m.canceled[id]++
		case !r.Created && len(r.Events) == 0:
			m.progress[id]++
		}
		if m.prompt[id] {
			m.toAcknowledge.push(id)
		}
	})
	if work := m.hub.budget.spent - before; work > m.maxStep {
		m.t.Fatalf("a step did %d units of work, want at most %d", work, m.maxStep)
	}
}

// settle steps until there is nothing left to do.
func (m *member) settle() {
	for m.hub.Busy() || m.toAcknowledge.len() > 0 {
		m.step(m.hub.Work)
		m.acknowledge()
	}
}

// acknowledge returns the credit for the responses that prompt clients have received so far.
func (m *member) acknowledge() {
	for range m.toAcknowledge.len() {
		if s := m.hub.Stream(m.toAcknowledge.pop()); s != nil {
			m.step(func() { s.Grant(1) })
		}
	}
}

// within runs f, settles, and checks the total work.
func (m *member) within(maxWork int, f func()) {
	m.t.Helper()
	m.settle()
	before := m.hub.budget.spent
	f()
	m.settle()
	if work := m.hub.budget.spent - before; work > int64(maxWork) {
		m.t.Errorf("%d units of work, want at most %d", work, maxWork)
	}
	checkInvariants(m.t, m.hub)
}

// open opens a stream with one watcher for each request. Unless it is prompt, its client never acknowledges anything.
func (m *member) open(prompt bool, requests ...CreateRequest) *Stream {
	s := m.hub.Open()
	m.prompt[s.id] = prompt
	m.step(func() { s.Grant(16) })
	for _, r := range requests {
		m.step(func() { s.Create(r) })
	}
	return s
}

// apply executes a request in one step.
func (m *member) apply(r kv.Request) {
	m.step(func() {
		before := m.Revision()
		if _, err := m.Apply(r); err != nil {
			m.t.Fatal(err)
		}
		if m.Revision() > before {
			m.hub.Notify(m.LatestEvents())
		}
	})
}

func (m *member) put(key string, size int) {
	m.apply(kv.PutRequest{Key: key, Value: strings.Repeat("v", size)})
}

// expect checks how many events each of the streams has received.
func (m *member) expect(events int, streams ...*Stream) {
	m.t.Helper()
	for _, s := range streams {
		if m.events[s.id] != events || m.canceled[s.id] != 0 {
			m.t.Fatalf("stream %d has %d events and %d cancellations, want %d and 0",
				s.id, m.events[s.id], m.canceled[s.id], events)
		}
	}
}

func generate[T any](n int, f func(i int) T) (list []T) {
	for i := range n {
		list = append(list, f(i))
	}
	return list
}

func numberedKey(i int) string { return fmt.Sprintf("k%05d", i) }

// spansOfK are ways for many watchers to watch the key "k".
var spansOfK = map[string]func(i int) kv.Span{
	"one key":     func(int) kv.Span { return kv.Span{Key: "k"} },
	"one range":   func(int) kv.Span { return kv.Prefix("k") },
	"many ranges": func(i int) kv.Span { return kv.Span{Key: fmt.Sprint("a", i), End: fmt.Sprint("z", i)} },
}

func TestManyWatchersOnOneStream(t *testing.T) {
	for name, span := range spansOfK {
		t.Run(name, func(t *testing.T) {
			m := newMember(t, Config{Buffer: 20_000})
			s := m.open(true, generate(many, func(i int) CreateRequest {
				return CreateRequest{Span: span(i), ProgressNotify: true}
			})...)

			m.within(2*many, func() { m.step(s.Tick) })
			m.within(0, func() { m.step(s.RequestProgress) })
			if m.progress[s.id] != many+1 {
				t.Errorf("%d progress notifications, want %d", m.progress[s.id], many+1)
			}

			m.within(15*many, func() { m.put("k", 1) })
			m.within(300*many, func() { m.put("k", 20_000) }) // each response fills the queue
			m.expect(2*many, s)
			m.within(3*many, func() { m.step(s.Close) })
			if m.hub.weight != 0 {
				t.Errorf("%d watchers are left", m.hub.weight)
			}
		})
	}
}

// Streams that resume at old revisions share the scan of history.
func TestStreamsResume(t *testing.T) {
	for name, span := range spansOfK {
		t.Run(name, func(t *testing.T) {
			m := newMember(t, Config{})
			for range many {
				m.put("~", 1)
			}

			m.put("k", 1)
			var streams []*Stream
			m.within(10*many, func() {
				streams = generate(300, func(i int) *Stream { // each is behind the one before it
					return m.open(true, CreateRequest{Span: span(i), Start: kv.Revision(600 - 2*i)})
				})
			})
			m.expect(1, streams...)
			if m.scanned > 2*many {
				t.Errorf("%d events were scanned in a history of %d", m.scanned, many)
			}
		})
	}
}

// newScanningMember returns a member with a stream that has received the first of many old events of "k".
func newScanningMember(t *testing.T) (*member, *Stream) {
	m := newMember(t, Config{})
	for range many / 10 {
		m.put("k", 1)
	}
	s := m.open(true, CreateRequest{Key: "k", Start: 2})
	if m.events[s.id] == 0 || m.hub.scan.index.len() != 1 {
		t.Fatal("the scan is not in progress")
	}
	return m, s
}

// A compaction that overtakes the scan cancels its watchers, instead of leaving a gap.
func TestCompactionDuringScan(t *testing.T) {
	m, s := newScanningMember(t)
	m.apply(kv.CompactRequest{Revision: m.Revision()})
	m.settle()
	if m.canceled[s.id] != 1 {
		t.Errorf("%d events and no cancellation", m.events[s.id])
	}
}

// A clone that is made while the scan fills a response continues like its original.
func TestCloneDuringScan(t *testing.T) {
	m, s := newScanningMember(t)
	m.hub.Work()
	clone := m.hub.Clone(m)
	clone.Work()
	m.hub.Work()
	if got, want := readAll(clone.Stream(s.id)), readAll(s); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

// Watchers that keep joining the scan at recent revisions don't starve one that waits for an old revision.
func TestNewcomersDontStarveOldWatcher(t *testing.T) {
	m, _ := newScanningMember(t)
	old := m.open(true, CreateRequest{Key: "k", Start: 2})
	for i := 0; m.events[old.id] == 0; i++ {
		if i == many/10 {
			t.Fatal("the watcher has no events")
		}
		for range 4 {
			m.put("other", 1)
			m.open(true, CreateRequest{Key: "quiet", Start: m.Revision()})
		}
		m.step(m.hub.Work)
		m.acknowledge()
	}
}

// The cost of a large revision is the sum of its events and its watchers, not their product.
func TestLargeDelete(t *testing.T) {
	m := newMember(t, Config{})
	for i := range many {
		m.put(numberedKey(i), 1)
	}
	ofRange := generate(many, func(int) *Stream { return m.open(true, CreateRequest{Span: kv.Prefix("k")}) })
	ofKeys := m.open(true, generate(many, func(i int) CreateRequest {
		return CreateRequest{Key: numberedKey(i)}
	})...)
	m.maxStep += 2 * many / eventsPerUnit // the events of one response are selected at once
	m.within(4*many, func() { m.apply(kv.DeleteRangeRequest{Span: kv.Prefix("k")}) })
	m.expect(many, append(ofRange, ofKeys)...)
}

// Idle and stalled streams cost a writer and its watcher nothing.
func TestIdleAndStalledStreamsAreFree(t *testing.T) {
	m := newMember(t, Config{Buffer: 1000})
	for range many / 10 {
		m.open(true, CreateRequest{Key: "idle"})
		m.open(false, CreateRequest{Key: "k"})
	}

	s := m.open(true, CreateRequest{Key: "k"})
	for range 30 {
		m.put("k", 1)
		m.settle()
	}

	m.within(2, func() {
		m.put("k", 1)
		if m.hub.Busy() || m.hub.ready.len() > 0 {
			t.Error("work is left")
		}
	})
	m.expect(31, s)
}

// Stalled streams stay within the total limit, and take nothing from a stream that is read: not even when it has a
// burst of events, and the history is compacted at once. They miss nothing when they resume.
func TestTotalBuffer(t *testing.T) {
	const total, streams, puts, size = 100_000, 100, 50, 1000
	m := newMember(t, Config{Buffer: total / 2, TotalBuffer: total})
	m.maxStep += total / 2 / overhead // a stream is evicted at once
	stalled := generate(streams, func(i int) *Stream {
		return m.open(false, CreateRequest{Key: "k", Start: kv.Revision(i % 2 * 2)})
	})

	for range puts {
		m.put("k", size)
		m.settle()
		if h := m.hub; h.evictable > total || h.unacknowledged > total/2+streams*(size+3*overhead) {
			t.Fatalf("%d bytes are queued, and %d unacknowledged", h.evictable, h.unacknowledged)
		}
	}

	s := m.open(true, CreateRequest{Key: "other"})
	for range 30 {
		m.put("other", size)
	}

	m.within(streams*puts, func() {})
	m.expect(30, s)
	if m.scanned != 0 {
		t.Errorf("%d events were read from history", m.scanned)
	}

	m.within(20*streams*puts, func() {
		for _, s := range stalled {
			m.prompt[s.id] = true
			m.step(func() { s.Grant(16) })
		}
	})
	m.expect(puts, stalled...)
}

// A revision that waits for its fan-out is not lost to a compaction, and a progress request waits for it.
func TestBacklogSurvivesCompaction(t *testing.T) {
	m := newMember(t, Config{})
	streams := generate(many/10, func(int) *Stream { return m.open(true, CreateRequest{Key: "k"}) })
	last := streams[len(streams)-1]
	const puts = 3
	for round := 1; round <= 2; round++ { // the first request must not keep the second from waiting
		for range puts {
			m.put("k", 1)
		}
		m.apply(kv.CompactRequest{Revision: m.Revision()})
		m.step(last.RequestProgress)
		if m.events[last.id] == round*puts || m.progress[last.id] == round {
			t.Fatal("the fan-out was not deferred, or progress was reported before it")
		}

		m.settle()
		m.expect(round*puts, streams...)
		if m.progress[last.id] != round {
			t.Errorf("%d progress notifications for %d requests", m.progress[last.id], round)
		}
	}
}

// If a key has more watchers than the fan-out can serve, they lag. The backlog stays short, and a watcher of another
// key does not lag.
func TestOverloadedFanOut(t *testing.T) {
	const puts = 300
	m := newMember(t, Config{TotalBuffer: 1 << 18})
	hot := generate(many/10, func(int) *Stream { return m.open(true, CreateRequest{Key: "hot"}) })
	s := m.open(true, CreateRequest{Key: "other"})
	m.maxStep += puts / eventsPerUnit
	for i := range puts {
		m.acknowledge()
		m.put("hot", 1)
		m.put("other", 1)
		if n := m.hub.fanOut.backlog.len(); n > puts/4 || s.numUpToDate != 1 {
			t.Fatalf("after %d puts the backlog has %d revisions, and %d watchers lag", i, n, 1-s.numUpToDate)
		}
	}
	m.settle()
	m.expect(puts, append(hot, s)...)
}

// Watchers overload the fan-out even if their filters drop every event.
func TestFanOutOverloadedByFilteredWatchers(t *testing.T) {
	const puts = 300
	m := newMember(t, Config{TotalBuffer: 1 << 18})
	m.open(true, generate(many/10, func(int) CreateRequest {
		return CreateRequest{Key: "hot", NoPut: true}
	})...)

	s := m.open(true, CreateRequest{Key: "other"})
	for i := range puts {
		m.acknowledge()
		m.put("hot", 1)
		m.put("other", 1)
		if n := m.hub.fanOut.backlog.len(); n > puts/4 || s.numUpToDate != 1 {
			t.Fatalf("after %d puts the backlog has %d revisions, and %d watchers lag", i, n, 1-s.numUpToDate)
		}
	}
	m.settle()
	m.expect(puts, s)
}

// A snapshot that replaces the store makes the watchers lag a few at a time.
func TestRestoreIsIncremental(t *testing.T) {
	m := newMember(t, Config{})
	s := m.open(true, generate(many, func(int) CreateRequest { return CreateRequest{Key: "k"} })...)
	m.within(15*many, func() {
		if _, err := m.Apply(kv.PutRequest{Key: "k"}); err != nil {
			t.Fatal(err)
		}
		m.step(func() { m.hub.Restore(m) })
	})
	m.expect(many, s)
}

func TestMaxWatchers(t *testing.T) {
	s := New(Config{MaxWatchers: 4, Rules: StandardRules()}, newFake()).Open()
	for i, c := range []struct {
		keyLen  int
		refused bool
	}{{1, false}, {3 * spanBytesPerWeight, true}, {2 * spanBytesPerWeight, false}, {1, true}} {
		s.Create(CreateRequest{Key: strings.Repeat("k", c.keyLen)})
		if r, _ := s.Next(); (r.Reason == ErrTooManyWatchers.Error()) != c.refused {
			t.Errorf("watcher %d: %v", i, r)
		}
	}

	s.Cancel(0)
	s.Create(CreateRequest{Key: "k"})
	if got := readAll(s); len(got) != 2 || got[1].Canceled {
		t.Errorf("after a cancellation: %v", got)
	}
}

// A client that takes all the watchers it can, on any number of streams, leaves some for clients that have few.
func TestReserveForSmallClients(t *testing.T) {
	h := New(Config{MaxWatchers: 2000, Rules: StandardRules()}, newFake())
	// fill opens streams with one watcher each, until one is refused.
	fill := func(h *Hub, client ClientID) (streams []*Stream) {
		for {
			s := h.OpenAs(h.lastStreamID+1, client)
			s.Create(CreateRequest{Key: "k"})
			if r, _ := s.Next(); r.Canceled {
				return streams
			}
			streams = append(streams, s)
		}
	}

	greedy, small := fill(h, 1), fill(h, 2)
	if len(greedy) != 1800 || len(small) != 2 {
		t.Fatalf("the clients have %d and %d watchers, want 1800 and 2", len(greedy), len(small))
	}

	clone := h.Clone(newFake())
	small[0].Cancel(0)
	small[1].Close()
	for h.Busy() {
		h.Work()
	}
	if len(h.clientWeights) != 1 || len(fill(clone, 2)) != 0 || len(fill(h, 2)) != 2 {
		t.Errorf("the hub records %v, and its clone %v", h.clientWeights, clone.clientWeights)
	}
}

// A stream that has overflowed takes no new events until its watchers have caught up, even if it gets a new watcher.
func TestNewWatcherDoesNotEndOverflow(t *testing.T) {
	m, s := newScanningMember(t)
	s.full = true
	s.Create(CreateRequest{Key: "other"})
	if !s.full {
		t.Error("new events may take the room of the watcher that is catching up")
	}
	m.settle()
	if s.full {
		t.Error("the stream takes no new events after catching up")
	}
}
