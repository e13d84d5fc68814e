package steps

import (
	"cmp"
	"reflect"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
)

// A Recorder drops its facts once there are more than maxFacts, or their keys and values exceed maxDataBytes. A read
// takes two facts and a write takes three.
const maxFacts, maxDataBytes = 30_000, 4 << 20

// Recorder collects the facts of a run and derives steps from them, in bounded memory. It is safe for concurrent use.
//
// A member can't see a request that never arrives, or tell whether its response reaches the client. So a client in the
// same process records its own calls and watches, and the members only add what a request has changed. For a client in
// another process, the members record everything.
type Recorder struct {
	now func() time.Duration

	// mu guards the fields below, and those of calls and streams.
	mu     sync.Mutex
	isOver func() bool
	// record has no facts once they exceed a limit. numFacts and numBytes keep counting.
	record             Record
	numFacts, numBytes int
	hasStopped         bool
	narrator           *narrator
	inspect            func(Record)
	// inspectAfter counts down the steps until the call of inspect.
	inspectAfter int
	// calls holds those that haven't ended, and abandoned the latest that failed before arriving. Both begin with the
	// oldest.
	calls, abandoned []*Call
}

// NewRecorder returns a recorder that takes the time from now.
func NewRecorder(now func() time.Duration) *Recorder {
	return &Recorder{now: now, narrator: newNarrator()}
}

// Supervise stops the recording once isOver returns true, for example when a test has failed. Until then, it calls
// onStep with each step, before the program learns of it. Both may be nil, and must not use the recorder.
func (r *Recorder) Supervise(isOver func() bool, onStep func(Step)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isOver = isOver
	r.narrator.onStep = onStep
}

// InspectAfter passes the record to inspect after n steps, before the program learns of the last one. inspect must not
// use the recorder.
func (r *Recorder) InspectAfter(n int, inspect func(Record)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inspectAfter = n
	r.inspect = inspect
}

// update calls f with the lock held, unless the recording has stopped.
func (r *Recorder) update(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.hasStopped { // nothing has been left out so far
		r.record.End = max(r.record.End, r.now())
	}

	if r.isOver != nil && r.isOver() {
		r.hasStopped = true
	} else {
		f()
	}
}

// Note records a fact without a Call or a Stream.
func (r *Recorder) Note(what Content) { r.update(func() { r.note(what) }) }

// Add records a fault or another event.
func (r *Recorder) Add(s Step) { r.Note(Noted{Step: s}) }

// Expire records the end of a lease that no client has revoked, with the deletions of its keys. isFault is set if that
// was before its time.
func (r *Recorder) Expire(id kv.LeaseID, events []kv.Event, isFault bool) {
	r.Note(Expired{Lease: id, Events: slices.Clone(events), IsFault: isFault})
}

func (r *Recorder) note(what Content) {
	f := Fact{At: r.now(), What: what}
	r.numFacts++
	r.numBytes += dataBytes(what)
	if r.numFacts <= maxFacts && r.numBytes <= maxDataBytes && !r.hasStopped {
		r.record.Facts = append(r.record.Facts, f)
	} else {
		r.record.Facts = nil
		r.record.IsDropped = true
	}

	if hasStep := r.narrator.tell(FactID(r.numFacts), f); hasStep && r.inspectAfter > 0 {
		r.inspectAfter--
		if r.inspectAfter == 0 {
			r.inspect(r.record)
		}
	}
}

// Record returns the facts so far. A run that has outgrown the limits has none, because a partial record would support
// false claims that something never happened.
func (r *Recorder) Record() Record {
	r.update(func() {}) // advances End
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.record
}

// Steps returns the folded steps so far, keeping those that the hazards cite. The last ones are the leases, watches,
// and requests that have not ended.
func (r *Recorder) Steps(hazards ...Hazard) List {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(hazards) == 0 || r.record.IsDropped {
		return r.narrator.steps()
	}

	// The cited steps might have been folded already, so start again from the facts.
	n := newNarrator()
	n.cited = citedFacts(hazards)
	for i, f := range r.record.Facts {
		n.tell(FactID(i+1), f)
	}
	return n.steps()
}

// FormatRequest returns a kv.Request, or the text of another call, as its step shows it.
func (r *Recorder) FormatRequest(request any) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.narrator.leases.FormatRequest(request)
}

// Call is a request that is being recorded. The methods of a nil Call do nothing.
type Call struct {
	recorder            *Recorder
	request             *Request
	hasArrived, isStale bool
	mismatch            *kv.Finding
}

// Begin records that a client sends a request, which is a kv.Request or the name of another call.
func (r *Recorder) Begin(from Origin, request any) (c *Call) {
	r.update(func() {
		c = &Call{recorder: r, request: &Request{from, request}}
		r.calls = append(r.calls, c)
		r.note(Sent{c.request})
	})
	return c
}

// Find returns the call that a client has begun for a request which now arrives at a member.
func (r *Recorder) Find(from Origin, request kv.Request) (c *Call) {
	matches := func(c *Call) bool {
		hasRoute := c.request.Client == from.Client && cmp.Or(c.request.Member, from.Member) == from.Member
		return !c.hasArrived && hasRoute && reflect.DeepEqual(c.request.Body, request)
	}

	r.update(func() {
		if i := slices.IndexFunc(r.calls, matches); i >= 0 {
			c = r.calls[i]
		} else if i := slices.IndexFunc(r.abandoned, matches); i >= 0 {
			c = r.abandoned[i]
		} else {
			c = &Call{recorder: r, request: &Request{from, request}}
		}
		c.hasArrived = true
	})
	return c
}

func (c *Call) update(f func(*Recorder)) {
	if c != nil {
		c.recorder.update(func() { f(c.recorder) })
	}
}

// SetMember records where the client sends the request.
func (c *Call) SetMember(id raft.ID) { c.update(func(*Recorder) { c.request.Member = id }) }

// SetMismatch records the compare that has made a transaction fail.
func (c *Call) SetMismatch(f kv.Finding) { c.update(func(*Recorder) { c.mismatch = &f }) }

// SetStale records that a read has missed a committed write.
func (c *Call) SetStale() { c.update(func(*Recorder) { c.isStale = true }) }

// AddFault records a fault that hits the request or its response.
func (c *Call) AddFault(title string) {
	c.update(func(r *Recorder) { r.note(Noted{Step: Fault(title), Target: c.request}) })
}

// Apply records that the store has executed a write, with the events of its revision, if it has made one.
func (c *Call) Apply(response kv.Response, events []kv.Event) {
	c.update(func(r *Recorder) { r.note(Applied{c.request, response, slices.Clone(events)}) })
}

// End records the result of the call. Without an error, a response of nil stands for a plain success.
func (c *Call) End(response kv.Response, err error) {
	const maxAbandoned = 64
	c.update(func(r *Recorder) {
		r.calls = without(r.calls, c)
		isRecordedByClient := c.request.Goroutine != 0
		if isRecordedByClient && err != nil && !c.hasArrived {
			r.abandoned = append(lists.Last(r.abandoned, maxAbandoned-1), c)
		}
		r.note(Returned{c.request, response, err, c.mismatch, c.isStale})
	})
}

// Open ends a call that has opened a stream, which needs no step.
func (c *Call) Open() {
	c.update(func(r *Recorder) {
		r.calls = without(r.calls, c)
		r.note(Opened{c.request})
	})
}

func without[T comparable](list []T, x T) []T {
	if i := slices.Index(list, x); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}

// Stream is a stream of watchers that is being recorded. The methods of a nil Stream do nothing.
type Stream struct {
	recorder       *Recorder
	requiresLeader bool
	// open holds the watchers that haven't ended, and requested those without a response. Both begin with the oldest.
	open, requested []*Watch
	created         map[watch.ID]*Watch
	hasEnded        bool
}

// NewStream returns a stream without watchers.
func (r *Recorder) NewStream(requiresLeader bool) *Stream {
	return &Stream{recorder: r, requiresLeader: requiresLeader, created: map[watch.ID]*Watch{}}
}

func (s *Stream) update(f func(*Recorder)) {
	if s == nil {
		return
	}
	s.recorder.update(func() {
		if !s.hasEnded {
			f(s.recorder)
		}
	})
}

// Create records a request for a watcher.
func (s *Stream) Create(from Origin, request watch.CreateRequest) {
	s.update(func(r *Recorder) {
		w := &Watch{from, request, s.requiresLeader}
		s.requested = append(s.requested, w)
		s.open = append(s.open, w)
		r.note(WatchRequested{w})
	})
}

// Receive records a response, and returns the keys of its watcher, if that is known.
func (s *Stream) Receive(response watch.Response) (span kv.Span) {
	s.update(func(r *Recorder) {
		if response.Created && len(s.requested) > 0 {
			s.created[response.ID] = s.requested[0]
			s.requested = s.requested[1:]
		}

		w := s.created[response.ID]
		if w == nil {
			return
		}

		span = w.Create.Span
		if response.Canceled {
			s.remove(response.ID)
		}
		r.note(WatchResponded{w, response})
	})
	return span
}

var errCanceled = status.Error(codes.Canceled, canceledByClient)

// Cancel records that the client cancels a watcher.
func (s *Stream) Cancel(id watch.ID) {
	s.update(func(r *Recorder) {
		if w := s.created[id]; w != nil {
			s.remove(id)
			r.note(WatchEnded{w, errCanceled})
		}
	})
}

func (s *Stream) remove(id watch.ID) {
	s.open = without(s.open, s.created[id])
	delete(s.created, id)
}

// End records the end of the stream, and so of its watchers. err is nil if the cause is unknown.
func (s *Stream) End(err error) {
	s.update(func(r *Recorder) {
		s.hasEnded = true
		for _, w := range s.open {
			r.note(WatchEnded{w, err})
		}
	})
}
