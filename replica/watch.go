package replica

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// createWatcher adds a watcher to a client's stream, opening the stream if necessary. It rejects the watch on a
// learner, or if the client requires a leader and none is known.
func (r *Replica) createWatcher(in WatchCreate) {
	switch {
	case r.isLearner():
		r.refuseWatch(in.Stream, kv.ErrNotSupportedForLearner)
	case in.RequireLeader && !r.knowsLeader():
		r.refuseWatch(in.Stream, kv.ErrNoLeader)
	default:
		s := r.openStream(in.Stream, in.Client)
		if err := r.machine.Authorize(in.Caller, kv.RangeRequest{Span: in.Create.Span}); err != nil {
			s.Refuse(err)
		} else {
			s.Create(in.Create)
		}
		if in.RequireLeader {
			r.leaderless.addStream(in.Stream)
		}
	}
}

// refuseWatch rejects a watch creation as etcd does: with a response that is both Created and Canceled.
func (r *Replica) refuseWatch(streamID uint64, err error) {
	refusal := watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()}
	r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{streamID, refusal})
}

// openStream returns the client's watch stream with streamID, creating it if necessary.
func (r *Replica) openStream(streamID uint64, client watch.ClientID) *watch.Stream {
	if s := r.findStream(streamID); s != nil {
		return s
	}
	return r.machine.Watches().OpenAs(watch.StreamID(streamID), client)
}

// findStream returns the client's watch stream with streamID, or nil if there is none.
func (r *Replica) findStream(streamID uint64) *watch.Stream {
	return r.machine.Watches().Stream(watch.StreamID(streamID))
}

// cancelWatcher removes watcher in.ID from a client's watch stream, if that stream is open.
func (r *Replica) cancelWatcher(in WatchCancel) {
	if s := r.findStream(in.Stream); s != nil {
		s.Cancel(in.ID)
	}
}

// tickStream sends periodic progress notifications to the stream's idle watchers that requested them.
func (r *Replica) tickStream(in WatchTick) {
	if s := r.findStream(in.Stream); s != nil {
		s.Tick()
	}
}

// addCredit allows a watch stream to deliver in.N more responses, and releases the memory of as many earlier ones.
func (r *Replica) addCredit(in WatchCredit) {
	if s := r.findStream(in.Stream); s != nil {
		s.Grant(in.N)
	}
}

// requestProgress requests a progress notification on a client's watch stream, if that stream is open.
func (r *Replica) requestProgress(in WatchProgress) {
	if s := r.findStream(in.Stream); s != nil {
		s.RequestProgress()
	}
}

// closeStream closes a client's watch stream and removes its watchers.
func (r *Replica) closeStream(in WatchClose) {
	if s := r.findStream(in.Stream); s != nil {
		s.Close()
		r.leaderless.removeStream(in.Stream)
	}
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
