package interleave

import (
	"errors"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// openWatch is a client's watch, which assigns each event to the variables of its statement as if it had been read.
type openWatch struct {
	statement int
	span      kv.Span
}

// Delivery is what a client's watch receives in one step.
type Delivery struct {
	Client int
	Events []kv.Event
}

// isWatch reports whether s is a statement such as `v = watch n --rev=REV+1`.
func (s *Statement) isWatch() bool {
	return s.Kind == Request && s.success[0].words[0].Text == "watch"
}

// openWatch runs a watch statement. It replaces the client's watch, and delivers the events that have already happened.
func (s *Step) openWatch(statement *Statement) error {
	c := &s.After.Clients[s.Move.Client]
	c.watch = nil
	command, err := statement.success[0].command(c.Vars)
	if err != nil {
		return err
	}

	s.Watch = &watch.CreateRequest{Span: command.Watch.Span, Start: command.Watch.Start}
	events, err := s.After.events(*s.Watch)
	if err == nil {
		c.watch = &openWatch{s.Statement, s.Watch.Span}
		s.deliver(s.Move.Client, events)
	}
	return err
}

// notifyWatchers delivers the revision that the step has created.
func (s *Step) notifyWatchers() {
	for i, c := range s.After.Clients {
		if c.watch != nil {
			// The store has accepted this watch before, and its newest revision is never compacted.
			events, _ := s.After.events(watch.CreateRequest{Span: c.watch.span, Start: s.After.Store().Revision()})
			s.deliver(i, events)
		}
	}
}

func (s *Step) deliver(client int, events []kv.Event) {
	if len(events) == 0 {
		return
	}
	s.Deliveries = append(s.Deliveries, Delivery{client, events})

	c := &s.After.Clients[client]
	last := events[len(events)-1].KV
	op := &s.After.Task.Clients[client].Program[c.watch.statement].success[0]
	op.assign(c, kv.RangeResponse{Revision: last.ModRevision, KVs: []kv.KeyValue{last}})
}

// events returns what a new watch receives at once. Watches are resumable, so opening one for each step gives the same
// events as keeping it open. That keeps streams out of the state.
func (s *State) events(request watch.CreateRequest) (events []kv.Event, err error) {
	stream := s.machine.CloneState().Watches().Open()
	stream.Create(request)
	for response, ok := stream.Next(); ok; response, ok = stream.Next() {
		if response.CompactRevision != 0 {
			return nil, kv.ErrCompacted
		}
		if response.Canceled {
			return nil, errors.New(response.Reason)
		}
		events = append(events, response.Events...)
	}
	return events, nil
}
