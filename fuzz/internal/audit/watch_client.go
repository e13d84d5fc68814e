package audit

import (
	"cmp"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// The numbers that package watch documents.
const (
	eventOverhead      = 128
	maxBatchRevisions  = 1000
	spanBytesPerWeight = 256
	scarceDivisor      = 256
)

// client knows which responses a stream owes it.
type client struct {
	stream watch.StreamID
	id     watch.ClientID
	// credit is how many more responses the client has allowed. It tops that up to window once it reads promptly.
	credit, window int
	// inFlight lists the sizes of the responses that the client has not acknowledged, and unacknowledged is their sum.
	inFlight       []int
	unacknowledged int
	// weights holds the weight of each watcher according to the requests, and nextID is the next ID to assign.
	weights map[watch.ID]int
	nextID  watch.ID
	// controls lists the responses to creations and cancellations that are due.
	controls []control
	// watchers lists the watchers according to the responses.
	watchers []watcher
	// fragments lists the parts of an unfinished response.
	fragments []watch.Response
}

// control is a response that is due, with the watcher that it creates, if any.
type control struct {
	response watch.Response
	watcher  watcher
}

type watcher struct {
	watch.CreateRequest
	// next is the first revision that the watcher has not received.
	next        kv.Revision
	isCompacted bool
	// isUpToDate is set if only a full buffer can make the watcher lag.
	isUpToDate bool
}

// open opens a stream for one of three clients. The ID 0 stands for an unknown client.
func (m *member) open() *client {
	c := &client{weights: map[watch.ID]int{}, id: watch.ClientID(m.choose(3))}
	if c.id == 0 {
		c.stream = m.hub().Open().ID()
		return c
	}

	for _, other := range m.clients {
		c.stream = max(c.stream, other.stream)
	}
	c.stream = m.hub().OpenAs(c.stream+watch.StreamID(1+m.choose(2)), c.id).ID()
	return c
}

func (c *client) clone() *client {
	twin := *c
	twin.weights = maps.Clone(c.weights)
	twin.controls = slices.Clone(c.controls)
	twin.watchers = slices.Clone(c.watchers)
	twin.fragments = slices.Clone(c.fragments)
	twin.inFlight = slices.Clone(c.inFlight)
	return &twin
}

func (c *client) acknowledge(n int) {
	for ; n > 0 && len(c.inFlight) > 0; n-- {
		c.unacknowledged -= c.inFlight[0]
		c.inFlight = c.inFlight[1:]
	}
}

func (c *client) setUpToDate(isUpToDate bool) {
	for i := range c.watchers {
		c.watchers[i].isUpToDate = isUpToDate
	}
	for i := range c.controls {
		c.controls[i].watcher.isUpToDate = isUpToDate
	}
}

// mayLag reports whether w has a reason to read its events from history.
func (m *member) mayLag(w *watcher) bool { return !w.isUpToDate || m.config.Watch.Buffer != unlimited }

// create requests a random watcher.
func (m *member) create(c *client) {
	r := watch.CreateRequest{
		Span:   m.spans[m.choose(len(m.spans))*min(1, m.choose(3))], // often the first one, which has all keys
		PrevKV: m.oneIn(2), Fragment: m.oneIn(2),
		ProgressNotify: m.oneIn(2), NoPut: m.oneIn(6), NoDelete: m.oneIn(6),
	}

	now := m.revision()
	// A start of 0 means the next revision. The others lie around the current, the compacted or a random one.
	r.Start = m.pick(0, 0, now-1, now-1, m.compacted()-1, kv.Revision(m.choose(int(now))))
	if r.Start != 0 {
		r.Start += kv.Revision(m.choose(4))
	}

	// Sometimes choose the ID, which may be negative or in use.
	if m.oneIn(3) {
		if r.ID = watch.ID(m.choose(m.maxActive+2) - 2); r.ID == watch.NoID {
			r.ID = 0
		}
	}

	if limit := m.config.Watch.MaxWatchers; limit > 0 {
		// The watchers of a closed stream may count against the limit until the member is idle.
		if m.hasClosed {
			m.settle(false)
		}
		if m.oneIn(4) { // a long key, which weighs up to a third of the limit
			r.Span = kv.Span{Key: padding[:1+m.choose(limit*spanBytesPerWeight/3)]}
		}
	}

	c.controls = append(c.controls, m.expectCreation(c, r))
	m.stream(c).Create(r)
}

// expectCreation returns the response that r must get.
func (m *member) expectCreation(c *client, r watch.CreateRequest) control {
	// An empty key stands for the smallest key.
	r.Key = cmp.Or(r.Key, "\x00")
	weight := 1 + (len(r.Key)+len(r.End))/spanBytesPerWeight
	response := watch.Response{ID: watch.NoID, Revision: m.revision(), Created: true}
	if err := m.refusal(c, r, weight); err != nil {
		response.Canceled = true
		response.Reason = err.Error()
		return control{response: response}
	}

	if r.ID == 0 { // the stream assigns the next free ID
		for c.weights[c.nextID] > 0 {
			c.nextID++
		}
		r.ID = c.nextID
		c.nextID++
	}
	response.ID = r.ID
	c.weights[r.ID] = weight
	next := cmp.Or(r.Start, m.revision()+1)
	return control{response, watcher{CreateRequest: r, next: next, isUpToDate: next > m.revision()}}
}

// refusal returns the error that r must get, or nil. weight is what r counts against MaxWatchers.
func (m *member) refusal(c *client, r watch.CreateRequest, weight int) error {
	switch {
	case r.Start < 0:
		return kv.ErrCompacted
	case r.End != "" && r.End != "\x00" && r.Key >= r.End:
		return watch.ErrEmptyRange
	case r.ID != 0 && c.weights[r.ID] > 0:
		return watch.ErrDuplicateID
	case m.config.Watch.MaxWatchers == 0:
		return nil
	}

	limit := m.config.Watch.MaxWatchers
	total := weight
	own := weight
	for _, other := range m.clients {
		//castaway:unordered a sum does not depend on the order
		for _, n := range other.weights {
			total += n
			if other.id == c.id {
				own += n
			}
		}
	}

	// The last tenth is reserved for the clients that have few watchers.
	hasMany := c.id != 0 && own > limit/1000
	if total > limit || (hasMany && total > limit-limit/10) {
		return watch.ErrTooManyWatchers
	}
	return nil
}

func (m *member) cancel(c *client, id watch.ID) {
	if c.weights[id] > 0 {
		delete(c.weights, id)
		response := watch.Response{ID: id, Revision: m.revision(), Canceled: true}
		c.controls = append(c.controls, control{response: response})
	}
	m.stream(c).Cancel(id)
}

// receive checks the next response of c's stream.
func (m *member) receive(c *client, r watch.Response) {
	i := slices.IndexFunc(c.watchers, func(w watcher) bool { return w.ID == r.ID })
	switch {
	case len(c.fragments) > 0 && (r.ID != c.fragments[0].ID || len(r.Events) == 0):
		m.failf("the response %v interrupts the fragments of another", r)
	case r.CompactRevision == 0 && (r.Created || r.Canceled):
		if len(c.controls) == 0 {
			m.failf("the response %v belongs to no request", r)
		}
		m.equal("the response to a watch request", r, c.controls[0].response)
		// A refused creation has both Created and Canceled set, and changes no watcher.
		if !r.Canceled {
			c.watchers = append(c.watchers, c.controls[0].watcher)
		} else if !r.Created {
			c.watchers = slices.Delete(c.watchers, i, i+1)
		}
		c.controls = c.controls[1:]
	case r.ID == watch.NoID && len(r.Events) == 0 && len(c.watchers) > 0:
		// This is a progress notification for the whole stream.
		for i := range c.watchers {
			m.receiveProgress(&c.watchers[i], r)
		}
	case i < 0 || c.watchers[i].isCompacted:
		m.failf("the response %v is for a watcher that does not exist or was canceled", r)
	case r.CompactRevision != 0:
		w := &c.watchers[i]
		isOvertaken := w.next < r.CompactRevision && r.CompactRevision <= m.compacted()
		if !r.Canceled || !isOvertaken || !m.mayLag(w) {
			m.failf("a watcher at revision %d gets %v", w.next, r)
		}
		w.isCompacted = true
	case len(r.Events) > 0:
		c.fragments = append(c.fragments, r)
		if !r.Fragment {
			m.receiveEvents(&c.watchers[i], m.joinFragments(&c.watchers[i], c.fragments))
			c.fragments = nil
		}
	case !c.watchers[i].ProgressNotify:
		m.failf("a watcher that did not request it gets %v", r)
	default:
		m.receiveProgress(&c.watchers[i], r)
	}
}

func eventsSize(events []kv.Event) (bytes int) {
	for _, e := range events {
		bytes += eventOverhead + len(e.KV.Key) + len(e.KV.Value)
		if e.Prev != nil {
			bytes += eventOverhead + len(e.Prev.Key) + len(e.Prev.Value)
		}
	}
	return bytes
}

// joinFragments checks that a response was split only as far as necessary and allowed, and returns the whole.
func (m *member) joinFragments(w *watcher, parts []watch.Response) watch.Response {
	whole := parts[len(parts)-1]
	whole.Events = nil
	var lengths []int
	for i, part := range parts {
		size := eventOverhead + eventsSize(part.Events)
		isTooLong := w.Fragment && size > watch.FragmentBytes && len(part.Events) > 1
		endsEarly := part.Fragment && (!w.Fragment || size+eventsSize(parts[i+1].Events[:1]) <= watch.FragmentBytes)
		if isTooLong || endsEarly {
			m.failf("watcher %d gets %d bytes as part %d of %d", w.ID, size, i+1, len(parts))
		}
		whole.Events = append(whole.Events, part.Events...)
		lengths = append(lengths, len(part.Events))
	}

	if w.Fragment && !slices.EqualFunc(whole.Fragments(), parts, func(a, b watch.Response) bool {
		return len(a.Events) == len(b.Events) && a.Events[0] == b.Events[0] && a.Fragment == b.Fragment
	}) {
		m.failf("the stream splits a response into %v events, unlike Response.Fragments", lengths)
	}
	return whole
}

// receiveEvents checks that r has the next events of w, in whole revisions, and is not too long.
func (m *member) receiveEvents(w *watcher, r watch.Response) {
	last := r.Events[len(r.Events)-1].KV.ModRevision
	isLate := !m.mayLag(w) && r.Revision != r.Events[0].KV.ModRevision
	if r.Revision < last || r.Revision > m.revision() || isLate {
		m.failf("at revision %d, a response of revision %d has events of %d", m.revision(), r.Revision, last)
	}

	// Match the events from the end, because an optional event precedes the one that replaced it.
	want := m.eventsFor(w, last)
	rest := r.Events
	for _, e := range slices.Backward(want) {
		if n := len(rest) - 1; n >= 0 && m.isSameEvent(rest[n], e.Event) {
			rest = rest[:n]
		} else if !e.isOptional {
			m.failf("watcher %d at revision %d gets %.300v, without %.100v", w.ID, w.next, r, e.Event)
		}
	}
	if len(rest) > 0 {
		m.failf("watcher %d at revision %d gets %.300v, of which %d events are not due", w.ID, w.next, r, len(rest))
	}

	w.next = last + 1
	if !endsInTime(r.Events, cmp.Or(m.config.Watch.Buffer, watch.DefaultBuffer)) {
		m.failf("a response with %d events of %d bytes is too long", len(r.Events), eventsSize(r.Events))
	}
}

// endsInTime reports whether a response ends at the first revision that reaches maxSize or the limit on revisions.
func endsInTime(events []kv.Event, maxSize int) bool {
	revisions, lastStart := 1, 0
	for i := 1; i < len(events); i++ {
		if events[i].KV.ModRevision != events[i-1].KV.ModRevision {
			revisions++
			lastStart = i
		}
	}
	return revisions == 1 || (revisions <= maxBatchRevisions && eventOverhead+eventsSize(events[:lastStart]) < maxSize)
}

// isSameEvent compares two events. A compaction may have taken the previous pair.
func (m *member) isSameEvent(got, want kv.Event) bool {
	if got.Kind != want.Kind || got.KV != want.KV {
		return false
	}
	if got.Prev == nil {
		return want.Prev == nil || got.KV.ModRevision <= m.compacted()
	}
	return want.Prev != nil && *got.Prev == *want.Prev
}

// receiveProgress checks that a progress notification neither overtakes an event nor goes back.
func (m *member) receiveProgress(w *watcher, r watch.Response) {
	goesBack := r.Revision < max(w.Start, w.next-1)
	if w.isCompacted || goesBack || r.Revision > m.revision() || m.misses(w, r.Revision) {
		m.failf("watcher %+v at revision %d gets %v", w.CreateRequest, w.next, r)
	}
	w.next = r.Revision + 1
}

// dueEvent is an event for a watcher. It is optional if the same revision changed its key again, and was compacted.
type dueEvent struct {
	kv.Event
	isOptional bool
}

// misses reports whether w has yet to receive an event up to a revision.
func (m *member) misses(w *watcher, last kv.Revision) bool {
	return slices.ContainsFunc(m.eventsFor(w, last), func(e dueEvent) bool { return !e.isOptional })
}

// eventsFor returns the events that w has yet to receive, up to a revision.
func (m *member) eventsFor(w *watcher, last kv.Revision) (events []dueEvent) {
	for revision := w.next; revision <= last; revision++ {
		for i, e := range m.events[revision] {
			isPut := e.Kind == kv.EventPut
			isFiltered := (isPut && w.NoPut) || (!isPut && w.NoDelete)
			if !w.Contains(e.KV.Key) || isFiltered {
				continue
			}

			if !w.PrevKV || (isPut && e.KV.CreateRevision == revision) {
				e.Prev = nil
			}
			isOptional := revision <= m.compacted() &&
				slices.ContainsFunc(m.events[revision][i+1:], func(x kv.Event) bool { return x.KV.Key == e.KV.Key })
			events = append(events, dueEvent{e, isOptional})
		}
	}
	return events
}

// checkComplete checks that a client that gets no more responses has received everything.
func (m *member) checkComplete(c *client) {
	if len(c.controls) > 0 || len(c.fragments) > 0 {
		m.failf("stream %d is idle, but owes %d responses or the rest of one", c.stream, len(c.controls))
	}
	for i := range c.watchers {
		if w := &c.watchers[i]; !w.isCompacted && m.misses(w, m.revision()) {
			m.failf("watcher %+v is idle at revision %d of %d", w.CreateRequest, w.next, m.revision())
		}
	}
}

// checkProgressIsSent checks that the idle stream of c sends exactly the progress notifications that it may.
func (m *member) checkProgressIsSent(c *client) {
	var want, got []watch.ID
	mayReportAll := len(c.watchers) > 0
	for _, w := range c.watchers {
		mayReport := !w.isCompacted && w.Start <= m.revision()
		mayReportAll = mayReportAll && mayReport
		if mayReport && w.ProgressNotify {
			want = append(want, w.ID)
		}
	}
	slices.Sort(want)
	if mayReportAll {
		want = append(want, watch.NoID)
	}

	s := m.stream(c)
	s.Tick() // it skips the watchers that have had events
	m.drain(c)
	for _, request := range []func(){s.Tick, s.RequestProgress} {
		request()
		for _, r := range m.drain(c) {
			m.equal("the revision of a progress notification", r.Revision, m.revision())
			got = append(got, r.ID)
		}
	}
	m.equal("the list of watchers with progress notifications", got, want)
}
