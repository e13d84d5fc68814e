package watch

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
)

// client checks the responses of a stream against the fake history.
type client struct {
	id StreamID
	// watchers holds the watchers according to the responses, and ids their IDs according to the requests.
	watchers map[ID]*expectation
	ids      map[ID]bool
	nextID   ID
	// controls lists the responses to creations and cancellations that are still due.
	controls []control
}

// control is a control response that a client expects, and what it then expects of the new watcher, if there is one.
type control struct {
	response Response
	watcher  expectation
}

// expectation tracks which events one watcher must receive next.
type expectation struct {
	request CreateRequest
	// from is the first revision that the watcher has not received yet.
	from kv.Revision
	// compacted is set when a compaction canceled the watcher.
	compacted bool
}

// world is a hub, its history and its clients.
type world struct {
	hub     *Hub
	fake    *fakeHistory
	clients []*client
}

// someLimit generates a limit from 1 up, or the default.
func someLimit(usual int) *rapid.Generator[int] {
	return rapid.OneOf(rapid.IntRange(1, 4), rapid.IntRange(1, usual), rapid.Just(usual), rapid.Just(0))
}

func newWorld(t *rapid.T, rules Rules) *world {
	w := &world{fake: newFake()}
	w.hub = New(Config{
		Buffer: someLimit(3000).Draw(t, "buffer"), TotalBuffer: someLimit(6000).Draw(t, "total"),
		MaxWatchers: someLimit(30).Draw(t, "watchers"), Budget: someLimit(40).Draw(t, "budget"), Rules: rules,
	}, w.fake)
	for range 3 {
		w.clients = append(w.clients, w.newClient())
	}
	return w
}

func (w *world) newClient() *client {
	return &client{id: w.hub.Open().ID(), watchers: map[ID]*expectation{}, ids: map[ID]bool{}}
}

func (w *world) clone() *world {
	c := &world{fake: w.fake.clone()}
	c.hub = w.hub.Clone(c.fake)
	for _, x := range w.clients {
		twin := &client{x.id, map[ID]*expectation{}, maps.Clone(x.ids), x.nextID, slices.Clone(x.controls)}
		for id, e := range x.watchers {
			twin.watchers[id] = new(*e)
		}
		c.clients = append(c.clients, twin)
	}
	return c
}

var (
	someKey  = rapid.SampledFrom([]string{"a", "b", "ba", "c", "\xff"})
	someEnd  = rapid.SampledFrom([]string{"", "", "\x00", "b", "c", "d", "\xff"})
	someKind = rapid.SampledFrom([]string{"x", "y", "-"})
	// -1 would be mistaken for NoID, by clients too.
	someID = rapid.SampledFrom([]ID{0, 0, 0, 1, 2, 3, -2})
)

func someChanges(t *rapid.T) (changes []change) {
	for range rapid.IntRange(1, 3).Draw(t, "changes") {
		changes = append(changes, change{someKey.Draw(t, "key"), someKind.Draw(t, "value")})
	}
	return changes
}

func (w *world) write(t *rapid.T) {
	if events := w.fake.apply(someChanges(t)...); len(events) > 0 {
		w.hub.Notify(events)
	}
}

func (w *world) step(t *rapid.T) {
	i := rapid.IntRange(0, len(w.clients)-1).Draw(t, "client")
	c, s := w.clients[i], w.hub.Stream(w.clients[i].id)
	switch rapid.SampledFrom([]string{
		"create", "create", "create", "write", "write", "write", "grant", "grant", "work", "work",
		"cancel", "progress", "tick", "compact", "drain", "restore", "close",
	}).Draw(t, "step") {
	case "create":
		for range rapid.IntRange(1, 3).Draw(t, "creations") {
			w.create(t, c)
		}
	case "write":
		for range rapid.IntRange(1, 8).Draw(t, "writes") {
			w.write(t)
		}
	case "grant":
		s.Grant(rapid.IntRange(1, 5).Draw(t, "credit"))
	case "work":
		for range rapid.IntRange(1, 10).Draw(t, "steps") {
			w.hub.Work()
			w.flush(t)
		}
	case "cancel":
		w.cancel(c, someID.Draw(t, "cancel"))
	case "progress":
		s.RequestProgress()
	case "tick":
		s.Tick()
	case "compact":
		w.fake.compacted = kv.Revision(rapid.Int64Range(int64(w.fake.compacted), int64(w.fake.Revision())).Draw(t, "compact"))
	case "drain":
		for r, ok := s.Next(); ok; r, ok = s.Next() {
			w.check(t, c, r)
		}
		w.checkComplete(t, c)
	case "restore":
		w.restore(t)
	case "close":
		s.Close()
		w.clients[i] = w.newClient()
	}
	w.flush(t)
	checkInvariants(t, w.hub)
}

// flush ends a step, and checks its responses.
func (w *world) flush(t *rapid.T) (numResponses int) {
	w.hub.Flush(func(id StreamID, r Response) {
		numResponses++
		w.check(t, w.clients[slices.IndexFunc(w.clients, func(c *client) bool { return c.id == id })], r)
	})
	return numResponses
}

func (w *world) create(t *rapid.T, c *client) {
	now := w.fake.Revision()
	r := CreateRequest{
		Span:  kv.Span{Key: someKey.Draw(t, "key"), End: someEnd.Draw(t, "end")},
		ID:    someID.Draw(t, "id"),
		Start: kv.Revision(rapid.OneOf(rapid.Just[int64](0), rapid.Int64Range(-1, int64(now)+3)).Draw(t, "start")),
		NoPut: rapid.IntRange(0, 5).Draw(t, "noPut") == 5, NoDelete: rapid.IntRange(0, 5).Draw(t, "noDelete") == 5,
		PrevKV: rapid.Bool().Draw(t, "prevKV"), ProgressNotify: rapid.Bool().Draw(t, "progress"),
	}
	want := control{Response{ID: r.ID, Revision: now, Created: true}, expectation{request: r, from: r.Start}}
	if r.Start == 0 {
		want.watcher.from = now + 1
	}
	if reason := w.refusal(c, r); reason != nil {
		want.response.ID, want.response.Canceled, want.response.Reason = NoID, true, reason.Error()
	} else {
		for taken := r.ID == 0; taken; c.nextID++ {
			want.response.ID, taken = c.nextID, c.ids[c.nextID]
		}
		c.ids[want.response.ID] = true
	}
	c.controls = append(c.controls, want)
	w.hub.Stream(c.id).Create(r)
}

func (w *world) cancel(c *client, id ID) {
	if c.ids[id] {
		delete(c.ids, id)
		c.controls = append(c.controls, control{response: Response{ID: id, Revision: w.fake.Revision(), Canceled: true}})
	}
	w.hub.Stream(c.id).Cancel(id)
}

func (w *world) refusal(c *client, r CreateRequest) error {
	numWatchers := 0
	for _, x := range w.clients {
		numWatchers += len(x.ids)
	}
	for _, s := range w.hub.working.all() {
		if s.closed { // its watchers count until they have been removed
			numWatchers += s.watchers.len()
		}
	}
	switch {
	case r.Start < 0:
		return kv.ErrCompacted
	case r.End != "" && r.End != "\x00" && r.Key >= r.End:
		return ErrEmptyRange
	case r.ID != 0 && c.ids[r.ID]:
		return ErrDuplicateID
	case numWatchers >= w.hub.config.MaxWatchers:
		return ErrTooManyWatchers
	}
	return nil
}

// restore replaces the history with a newer, possibly compacted one.
func (w *world) restore(t *rapid.T) {
	later := w.fake.clone()
	for range rapid.IntRange(0, 5).Draw(t, "missed") {
		later.apply(someChanges(t)...)
	}
	if rapid.Bool().Draw(t, "compacted") {
		later.compacted = kv.Revision(rapid.Int64Range(int64(later.compacted), int64(later.Revision())).Draw(t, "at"))
	}
	w.fake = later
	w.hub.Restore(later)
}

// settle acknowledges all responses and does all work, until nothing happens any more.
func (w *world) settle(t *rapid.T) {
	for steps, active := 0, true; active; steps++ {
		if steps > 100_000 {
			t.Fatal("the hub makes no progress")
		}
		for _, c := range w.clients {
			if s := w.hub.Stream(c.id); s.credit == 0 || s.inFlight.len() > 0 {
				s.Grant(max(1, s.inFlight.len()))
			}
		}
		w.hub.Work()
		active = w.flush(t) > 0 || w.hub.Busy()
	}
}

// checkComplete checks that a client that gets no more responses has received everything.
func (w *world) checkComplete(t *rapid.T, c *client) {
	if len(c.controls) > 0 {
		t.Fatalf("%v is missing", c.controls[0].response)
	}
	for id, x := range c.watchers {
		if missed := w.matching(x, x.from, w.fake.Revision()); !x.compacted && len(missed) > 0 {
			t.Fatalf("watcher %d is idle and has missed %v", id, missed)
		}
	}
}

// check checks a client's next response.
func (w *world) check(t *rapid.T, c *client, r Response) {
	x := c.watchers[r.ID]
	switch {
	case r.CompactRevision != 0:
		if x.compacted || !r.Canceled || r.Revision != 0 || r.CompactRevision > w.fake.compacted || x.from >= r.CompactRevision {
			t.Fatalf("%v to a watcher at %d, compacted at %d", r, x.from, w.fake.compacted)
		}
		x.compacted = true
	case r.Created || r.Canceled:
		if len(c.controls) == 0 || !reflect.DeepEqual(r, c.controls[0].response) {
			t.Fatalf("got %v, want the first of %v", r, c.controls)
		}
		if c.watchers[r.ID] = new(c.controls[0].watcher); r.Canceled {
			delete(c.watchers, r.ID)
		}
		c.controls = c.controls[1:]
	case len(r.Events) > 0:
		w.checkEvents(t, x, r)
	default:
		w.checkProgress(t, c, r)
	}
}

// checkEvents checks that a response continues the watcher's events without a gap.
func (w *world) checkEvents(t *rapid.T, x *expectation, r Response) {
	last := r.Events[len(r.Events)-1].KV.ModRevision
	want := w.matching(x, x.from, last)
	r.Events = slices.Clone(r.Events) // a clone may share them
	for i := range r.Events {
		w.checkPrev(t, x, r.Events[i])
		r.Events[i].Prev = nil
	}
	if x.compacted || r.Revision < last || !reflect.DeepEqual(r.Events, want) {
		t.Fatalf("watcher %+v from %d\ngot  %v\nwant %v", x.request, x.from, r, want)
	}
	x.from = last + 1
}

// checkProgress checks that a progress notification overtakes no event.
func (w *world) checkProgress(t *rapid.T, c *client, r Response) {
	for id, x := range c.watchers {
		if r.ID != NoID && id != r.ID {
			continue
		}
		if missed := w.matching(x, x.from, r.Revision); x.compacted || len(missed) > 0 || x.request.Start > r.Revision {
			t.Fatalf("%v overtakes %v of watcher %d", r, missed, id)
		}
		if r.Revision+1 < x.from { // the client would resume too early
			t.Fatalf("%v goes back for watcher %d, which is at %d", r, id, x.from)
		}
		x.from = r.Revision + 1
	}
	if r.ID != NoID && !c.watchers[r.ID].request.ProgressNotify {
		t.Fatalf("%v to a watcher that did not request it", r)
	}
}

// matching lists the events from one revision to another that concern a watcher.
func (w *world) matching(x *expectation, from, to kv.Revision) (events []kv.Event) {
	for _, e := range w.fake.events {
		kinds := map[kv.EventKind]bool{kv.EventPut: !x.request.NoPut, kv.EventDelete: !x.request.NoDelete}
		if r := e.KV.ModRevision; from <= r && r <= to && x.request.Contains(e.KV.Key) && kinds[e.Kind] {
			events = append(events, e)
		}
	}
	return events
}

// checkPrev checks an event's previous pair.
func (w *world) checkPrev(t *rapid.T, x *expectation, e kv.Event) {
	before, ok := w.fake.states[e.KV.ModRevision-2][e.KV.Key]
	created := e.Kind == kv.EventPut && e.KV.CreateRevision == e.KV.ModRevision
	switch {
	case !x.request.PrevKV || created || !ok:
		if e.Prev != nil {
			t.Fatalf("%v has a previous pair", e)
		}
	case e.Prev == nil:
		if e.KV.ModRevision > w.fake.compacted {
			t.Fatalf("%v has no previous pair", e)
		}
	case *e.Prev != before:
		t.Fatalf("%v had %v before", e, before)
	}
}

// failer is a *testing.T or a *rapid.T.
type failer interface {
	Fatalf(format string, args ...any)
}

func checkInvariants(t failer, h *Hub) {
	if err := CheckInvariants(h); err != nil {
		t.Fatalf("%v", err)
	}
}

func run(t *rapid.T, rules Rules) {
	worlds := []*world{newWorld(t, rules)}
	for range rapid.IntRange(30, 80).Draw(t, "steps") {
		w := worlds[rapid.IntRange(0, len(worlds)-1).Draw(t, "world")]
		if len(worlds) < 3 && rapid.IntRange(0, 19).Draw(t, "clone") == 19 {
			worlds = append(worlds, w.clone())
		}
		w.step(t)
	}
	for _, w := range worlds {
		w.settle(t)
		for _, c := range w.clients {
			w.checkComplete(t, c)
			w.hub.Stream(c.id).Close()
		}
		w.clients = nil
		w.settle(t)
		checkInvariants(t, w.hub)
	}
}

// Under random operations and limits, every watcher receives exactly its events.
func TestHubAgainstRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { run(t, StandardRules()) })
}
