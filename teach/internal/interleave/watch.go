package interleave

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// isWatch reports whether s is a statement such as `v, REV = watch n --rev=REV+1`.
func (s Statement) isWatch() bool {
	return s.Kind == Request && len(s.success) > 0 && s.success[0].words[0].Text == "watch"
}

// watch runs a watch statement: it receives all events since the statement's revision, and assigns the last one as if
// it had been read. Without events, the client stays at the statement. The result is that of send.
//
// Watches are resumable, so opening one for each step gives the same events as keeping it open. That keeps streams
// out of the state.
func (s *Step) watch(statement *Statement) (stuck string) {
	c := &s.After.Clients[s.Move.Client]
	op := &statement.success[0]
	command, err := op.command(c.Vars)
	s.Err = err
	if err != nil {
		// Variable 0 is the client's name.
		return fmt.Sprintf("%s can't open its watch. It is not valid: %v.", c.Vars[0], err)
	}

	s.Watch = &watch.CreateRequest{Span: command.Watch.Span, Start: command.Watch.Start}
	stream := s.Before.machine.CloneState().Watches().Open()
	stream.Create(*s.Watch)
	for response, ok := stream.Next(); ok; response, ok = stream.Next() {
		s.Received = append(s.Received, response.Events...)
		if response.CompactRevision != 0 {
			s.Err = kv.ErrCompacted
		} else if response.Canceled {
			s.Err = errors.New(response.Reason)
		}
	}
	if s.Err != nil {
		return s.proceed(rejected)
	}

	if len(s.Received) == 0 {
		c.Next = s.Statement
		c.Watching = true
		return ""
	}

	last := s.Received[len(s.Received)-1].KV
	op.assign(c, kv.RangeResponse{Header: kv.Header{Revision: last.ModRevision}, KVs: []kv.KeyValue{last}})
	stuck = s.proceed(succeeded)
	// The watch stays open if the program has looped back to it.
	c.Watching = c.Next == s.Statement
	return stuck
}
