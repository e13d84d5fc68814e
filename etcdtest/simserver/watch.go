package simserver

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/server"
)

// stream is a client's stream of watch responses. The world knows each of its watchers as a watch of its own, so that a
// run shows what each of them received. The cluster's lock guards its fields.
type stream struct {
	member        *Member
	client, label string
	requireLeader bool

	responses chan watch.Response
	// queue holds what does not fit into responses.
	queue    []watch.Response
	watchers map[watch.ID]*watcher
	next     watch.ID
	// asked is how many watchers have yet to answer a request for the progress of the whole stream, and progress the lowest
	// revision so far.
	asked    int
	progress kv.Revision
	ended    bool
	err      error
}

// watcher is one of a stream's watchers.
type watcher struct {
	stream *stream
	id     watch.ID
	create watch.CreateRequest
	// name is that of its client in the world.
	name string
	// asked reports whether the stream waits for its progress, and quiet that it had no events since the last Tick.
	asked, quiet bool
}

// window is how many responses wait for the client's reader.
const window = 16

// Watch implements server.Backend.
func (m *Member) Watch(ctx context.Context) server.WatchStream {
	s := &stream{member: m, requireLeader: requiresLeader(ctx), responses: make(chan watch.Response, window), watchers: map[watch.ID]*watcher{}}
	s.client, s.label = identify(ctx)
	return s
}

// submit passes something to do to the world.
func (s *stream) submit(content string, take func(at unit.Time)) {
	s.member.cluster.submit(arrival{member: s.member.id, client: s.client, label: s.label, content: content, take: func(at unit.Time) {
		if !s.ended {
			take(at)
		}
	}})
}

// Responses implements server.Watcher.
func (s *stream) Responses() <-chan watch.Response { return s.responses }

// Err implements server.Watcher.
func (s *stream) Err() error {
	s.member.cluster.mu.Lock()
	defer s.member.cluster.mu.Unlock()
	return s.err
}

// Next implements server.Watcher.
func (s *stream) Next() {
	s.member.cluster.mu.Lock()
	defer s.member.cluster.mu.Unlock()
	s.flush()
}

// send passes a response to the reader.
func (s *stream) send(r watch.Response) {
	s.queue = append(s.queue, r)
	s.flush()
}

func (s *stream) flush() {
	for len(s.queue) > 0 && !s.ended {
		select {
		case s.responses <- s.queue[0]:
			s.queue = s.queue[1:]
		default:
			return
		}
	}
}

// finish ends the stream.
func (s *stream) finish(err error) {
	if !s.ended {
		s.ended, s.err = true, err
		close(s.responses)
	}
}

// Create implements server.Watcher.
func (s *stream) Create(r watch.CreateRequest) {
	s.submit(fmt.Sprintf("watch %+v", r), func(at unit.Time) {
		if err := s.create(r, at); err != nil {
			s.send(watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()})
		}
	})
}

func (s *stream) create(r watch.CreateRequest, at unit.Time) (err error) {
	if r.Key == "" {
		r.Key = "\x00" // as in etcd
	}
	x := &watcher{stream: s, id: r.ID, create: r}
	switch {
	case r.End != "" && r.End != "\x00" && r.End <= r.Key:
		return watch.ErrEmptyRange
	case r.ID != 0 && s.watchers[r.ID] != nil:
		return watch.ErrDuplicateID
	case r.ID == 0:
		for s.watchers[s.next] != nil {
			s.next++
		}
		x.id = s.next
		s.next++
	}
	x.name, err = s.member.cluster.begin(s.client, at, x, func(name string) action.Action {
		return action.StartWatch{Client: name, Member: action.Target(s.member.id), Watch: action.Watch{
			Span: r.Span, Start: r.Start, PrevKV: r.PrevKV, RequireLeader: s.requireLeader, Once: true,
		}}
	})
	if err == nil {
		s.watchers[x.id] = x
	}
	return err
}

// Cancel implements server.Watcher.
func (s *stream) Cancel(id watch.ID) {
	s.submit(fmt.Sprint("cancel ", id), func(at unit.Time) {
		if x := s.watchers[id]; x != nil {
			s.end(x, at)
			s.send(watch.Response{ID: id, Canceled: true, Revision: s.revision()})
		}
	})
}

// end ends a watcher.
func (s *stream) end(x *watcher, at unit.Time) {
	delete(s.watchers, x.id)
	c := s.member.cluster
	_ = c.world.Schedule(action.Scheduled{At: at, Action: action.StopWatch{Client: x.name}}) // the run has ended otherwise
}

func (s *stream) revision() kv.Revision {
	if r := s.member.cluster.world.Replica(s.member.id); r != nil {
		return r.Store().Revision()
	}
	return 0
}

// RequestProgress implements server.Watcher.
func (s *stream) RequestProgress() {
	s.submit("progress", func(at unit.Time) {
		s.asked, s.progress = len(s.watchers), 0
		if s.asked == 0 {
			s.send(watch.Response{ID: watch.NoID, Revision: s.revision()})
		}
		for _, id := range s.ids() {
			s.ask(s.watchers[id], at)
			s.watchers[id].asked = true
		}
	})
}

// Tick implements server.Watcher.
func (s *stream) Tick() {
	s.submit("tick", func(at unit.Time) {
		for _, id := range s.ids() {
			x := s.watchers[id]
			if x.create.ProgressNotify && x.quiet {
				s.ask(x, at)
			}
			x.quiet = true
		}
	})
}

func (s *stream) ids() []watch.ID {
	return slices.Sorted(maps.Keys(s.watchers))
}

func (s *stream) ask(x *watcher, at unit.Time) {
	_ = s.member.cluster.world.Schedule(action.Scheduled{At: at, Action: action.RequestProgress{Client: x.name}}) // the run has ended otherwise
}

// Close implements server.Watcher.
func (s *stream) Close() {
	s.submit("close", func(at unit.Time) {
		for _, id := range s.ids() {
			s.end(s.watchers[id], at)
		}
		s.finish(nil)
	})
}

// hear implements caller.
func (x *watcher) hear(e *trace.Event) bool {
	switch e.Kind {
	case trace.WatchDelivered:
		x.receive(*e.WatchResponse)
	case trace.WatchClosed:
		delete(x.stream.watchers, x.id)
		return false
	case trace.ActionDone: // the watch was stopped before it began
		_, stopped := e.Action.(action.StopWatch)
		return !stopped
	default:
	}
	return true
}

// fail implements caller.
func (x *watcher) fail(err error) { x.stream.finish(err) }

// receive passes a response on, with the ID that the client knows.
func (x *watcher) receive(r watch.Response) {
	s := x.stream
	switch {
	case r.ID == watch.NoID && r.Canceled && r.Reason == kv.ErrNoLeader.Error():
		s.finish(kv.ErrNoLeader) // as in etcd, this ends the whole stream
		return
	case r.ID == watch.NoID && r.Canceled:
		s.send(r)
		return
	case r.Created || r.Canceled:
	case len(r.Events) == 0:
		x.report(r)
		return
	default:
		x.quiet = false
		if r.Events = x.wanted(r.Events); len(r.Events) == 0 {
			return
		}
	}
	r.ID = x.id
	s.send(r)
}

// wanted returns the events that the client has not excluded.
func (x *watcher) wanted(events []kv.Event) []kv.Event {
	if !x.create.NoPut && !x.create.NoDelete {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e kv.Event) bool {
		return x.create.NoPut && e.Kind == kv.EventPut || x.create.NoDelete && e.Kind == kv.EventDelete
	})
}

// report passes a notification of progress on. That of a whole stream is that of its slowest watcher.
func (x *watcher) report(r watch.Response) {
	s := x.stream
	if !x.asked {
		r.ID = x.id
		s.send(r)
		return
	}
	x.asked = false
	if s.asked--; s.progress == 0 || r.Revision < s.progress {
		s.progress = r.Revision
	}
	if s.asked == 0 {
		s.send(watch.Response{ID: watch.NoID, Revision: s.progress})
	}
}
