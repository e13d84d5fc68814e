package replica

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// watchStream is one client's stream of watch responses.
type watchStream struct {
	// number is the stream ID that the caller of Step chose. The id field is the watch.Hub's ID for the same stream.
	number uint64
	id     watch.StreamID
	// credit is how many more responses the client accepts.
	credit int
	// requireLeader means that the stream is canceled if the member stays without a leader.
	requireLeader bool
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
		r.openStream(in.Stream).Create(in.Create)
		s := r.findStream(in.Stream)
		s.requireLeader = s.requireLeader || in.RequireLeader
	}
}

// refuseWatch rejects a watch creation as etcd does: with a response that is both Created and Canceled.
func (r *Replica) refuseWatch(streamID uint64, err error) {
	refusal := watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()}
	r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{streamID, refusal})
}

// openStream returns the client's watch stream with streamID, creating it if necessary.
func (r *Replica) openStream(streamID uint64) *watch.Stream {
	if s := r.findStream(streamID); s != nil {
		return r.machine.Watches().Stream(s.id)
	}
	s := r.machine.Watches().Open()
	r.streams = append(r.streams, watchStream{number: streamID, id: s.ID()})
	return s
}

// cancelWatcher removes watcher in.ID from a client's watch stream, if that stream is open.
func (r *Replica) cancelWatcher(in WatchCancel) {
	if s := r.findStream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Cancel(in.ID)
	}
}

// tickStream sends periodic progress notifications to the stream's idle watchers that requested them.
func (r *Replica) tickStream(in WatchTick) {
	if s := r.findStream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Tick()
	}
}

// addCredit allows a watch stream to deliver in.N more responses.
func (r *Replica) addCredit(in WatchCredit) {
	if s := r.findStream(in.Stream); s != nil {
		s.credit += in.N
	}
}

// requestProgress requests a progress notification on a client's watch stream, if that stream is open.
func (r *Replica) requestProgress(in WatchProgress) {
	if s := r.findStream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).RequestProgress()
	}
}

// closeStream closes a client's watch stream and removes its watchers.
func (r *Replica) closeStream(in WatchClose) {
	if s := r.findStream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Close()
		r.streams = slices.DeleteFunc(r.streams, func(x watchStream) bool { return x.number == in.Stream })
	}
}

// findStream returns the client's watch stream with streamID, or nil if there is none.
func (r *Replica) findStream(streamID uint64) *watchStream {
	i := slices.IndexFunc(r.streams, func(s watchStream) bool { return s.number == streamID })
	if i < 0 {
		return nil
	}
	return &r.streams[i]
}

// deliverWatchResponses moves queued watch responses to the effects, as far as each stream's flow control allows.
func (r *Replica) deliverWatchResponses() {
	if len(r.streams) == 0 {
		return
	}
	for s := range r.machine.Watches().Ready() {
		i, _ := slices.BinarySearchFunc(r.streams, s.ID(), func(x watchStream, id watch.StreamID) int {
			return cmp.Compare(x.id, id)
		})
		r.deliverTo(&r.streams[i], s)
	}
}

// deliverTo moves responses from s to Effects.WatchResponses, until s is empty or clientStream has no flow-control
// credit left.
func (r *Replica) deliverTo(clientStream *watchStream, s *watch.Stream) {
	for clientStream.credit > 0 {
		response, ok := s.Next()
		if !ok {
			return
		}
		clientStream.credit--
		r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{clientStream.number, response})
	}
}
