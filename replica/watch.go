package replica

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// stream is one client's stream of watch responses.
type stream struct {
	// number is the driver's number for the stream, and id the watch hub's.
	number uint64
	id     watch.StreamID
	// credit is how many more responses the client accepts.
	credit int
	// needsLeader is Watch.RequireLeader.
	needsLeader bool
}

func (r *Replica) watch(in WatchCreate) {
	switch {
	case r.isLearner():
		r.refuseWatch(in.Stream, kv.ErrNotSupportedForLearner)
	case in.RequireLeader && !r.knowsLeader():
		r.refuseWatch(in.Stream, kv.ErrNoLeader)
	default:
		r.open(in.Stream).Create(in.Create)
		s := r.stream(in.Stream)
		s.needsLeader = s.needsLeader || in.RequireLeader
	}
}

func (r *Replica) refuseWatch(stream uint64, err error) {
	refusal := watch.Response{ID: watch.NoID, Created: true, Canceled: true, Reason: err.Error()}
	r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{stream, refusal})
}

// open returns the stream with that number, a new one if there is none.
func (r *Replica) open(number uint64) *watch.Stream {
	if s := r.stream(number); s != nil {
		return r.machine.Watches().Stream(s.id)
	}
	s := r.machine.Watches().Open()
	r.streams = append(r.streams, stream{number: number, id: s.ID()})
	return s
}

func (r *Replica) cancel(in WatchCancel) {
	if s := r.stream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Cancel(in.ID)
	}
}

func (r *Replica) tick(in WatchTick) {
	if s := r.stream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Tick()
	}
}

func (r *Replica) pull(in WatchCredit) {
	if s := r.stream(in.Stream); s != nil {
		s.credit += in.N
	}
}

func (r *Replica) progress(in WatchProgress) {
	if s := r.stream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).RequestProgress()
	}
}

func (r *Replica) unwatch(in WatchClose) {
	if s := r.stream(in.Stream); s != nil {
		r.machine.Watches().Stream(s.id).Close()
		r.streams = slices.DeleteFunc(r.streams, func(x stream) bool { return x.number == in.Stream })
	}
}

// stream returns the stream with that number, nil if there is none.
func (r *Replica) stream(number uint64) *stream {
	i := slices.IndexFunc(r.streams, func(s stream) bool { return s.number == number })
	if i < 0 {
		return nil
	}
	return &r.streams[i]
}

// deliver returns the responses that clients are ready for.
func (r *Replica) deliver() {
	if len(r.streams) == 0 {
		return
	}
	for s := range r.machine.Watches().Ready() {
		i, _ := slices.BinarySearchFunc(r.streams, s.ID(), func(x stream, id watch.StreamID) int { return cmp.Compare(x.id, id) })
		r.deliverTo(&r.streams[i], s)
	}
}

func (r *Replica) deliverTo(to *stream, s *watch.Stream) {
	for to.credit > 0 {
		response, ok := s.Next()
		if !ok {
			return
		}
		to.credit--
		r.out.WatchResponses = append(r.out.WatchResponses, WatchResponse{to.number, response})
	}
}
