package replica

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
)

// handleWatchInput processes an input for a watch stream. Except for WatchCreate, it does nothing if the stream is not
// open.
func (r *Replica) handleWatchInput(in Input) {
	switch in := in.(type) {
	case WatchCreate:
		r.createWatcher(in)
	case WatchCredit:
		if s := r.findStream(in.Stream); s != nil {
			s.Grant(in.N)
		}
	case WatchProgress:
		if s := r.findStream(in.Stream); s != nil {
			s.RequestProgress()
		}
	case WatchCancel:
		if s := r.findStream(in.Stream); s != nil {
			s.Cancel(in.ID)
		}
	case WatchTick:
		if s := r.findStream(in.Stream); s != nil {
			s.Tick()
		}
	case WatchClose:
		if s := r.findStream(in.Stream); s != nil {
			s.Close()
			r.leaderless.removeStream(in.Stream)
		}
	default:
		panic("replica: unknown type of input, or nil") // formatting it would move every input to the heap
	}
}

// createWatcher adds a watcher to a client's stream, opening the stream if necessary. It rejects the watch on a
// learner, or if the client requires a leader and none is known.
func (r *Replica) createWatcher(in WatchCreate) {
	switch {
	case r.isLearner():
		r.refuseWatch(in.Stream, kv.ErrNotSupportedForLearner)
	case in.RequireLeader && !r.knowsLeader():
		r.refuseWatch(in.Stream, kv.ErrNoLeader)
	default:
		s := r.findStream(in.Stream)
		if s == nil {
			s = r.machine.Watches().OpenAs(watch.StreamID(in.Stream), in.Client)
		}

		CreateWatcher(r.machine, s, in.Caller, in.Create)
		if in.RequireLeader {
			r.leaderless.addStream(in.Stream)
		}
	}
}

// CreateWatcher adds a watcher to a stream of m, or refuses it if caller may not read its keys.
func CreateWatcher(m *machine.Machine, s *watch.Stream, caller auth.Caller, r watch.CreateRequest) {
	if err := m.Authorize(caller, kv.RangeRequest{Span: r.Span}); err != nil {
		s.Refuse(err)
	} else {
		s.CreateAs(caller, r)
	}
}

// refuseWatch rejects a watch creation as etcd does: with a response that is both Created and Canceled.
func (r *Replica) refuseWatch(streamID uint64, err error) {
	refusal := watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()}
	r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{streamID, refusal})
}

// findStream returns the client's watch stream with streamID, or nil if there is none.
func (r *Replica) findStream(streamID uint64) *watch.Stream {
	return r.machine.Watches().Stream(watch.StreamID(streamID))
}

// WatchCongested reports whether the client of a watch stream has left so many responses to its requests unread that
// the driver must not accept further requests from it. A WatchCredit may end that.
func (r *Replica) WatchCongested(streamID uint64) bool {
	s := r.findStream(streamID)
	return s != nil && s.Congested()
}

// deliverWatchResponses moves queued watch responses to the effects, as far as each stream's flow control allows.
func (r *Replica) deliverWatchResponses() {
	r.machine.Watches().Flush(func(id watch.StreamID, response watch.Response) {
		r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{uint64(id), response})
	})
}
