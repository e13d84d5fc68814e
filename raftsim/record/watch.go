package record

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// WatchStream is a watch stream that a client has opened at a member.
type WatchStream struct {
	Client int
	Name   string
	Member raft.ID
	// Create is the request that created the watch: its key range, start revision and options.
	Create watch.CreateRequest
	// Next is the first revision that the client still needed when it opened the stream, or 0 if that was not known
	// yet.
	Next kv.Revision
	// Opened and Closed are the logical times of the watch stream's start and end. Closed is 0 while it is open.
	Opened, Closed int64
	// Cause is the reason why the watch stream ended.
	Cause trace.Cause
}

// Delivery is a response that a client received on a watch stream.
type Delivery struct {
	Client int
	// Stream is the ID of the watch stream that carried the response.
	Stream uint64
	Member raft.ID
	// LogicalTime and At are the logical and the virtual time at which the response was received.
	LogicalTime int64
	At          unit.Time
	Response    watch.Response
}

// Streams returns all watch streams, in the order in which they were opened.
func (l *Log) Streams() List[WatchStream] { return List[WatchStream]{l.streams} }

// Stream returns the watch stream with the given ID. IDs start at 1.
func (l *Log) Stream(streamID uint64) WatchStream { return l.streams.At(int(streamID - 1)) }

// OpenStream records that a client has opened watch stream s, and returns the stream's ID. IDs start at 1.
func (l *Log) OpenStream(s WatchStream) uint64 {
	s.Opened = l.tick()
	l.streams.Append(s)
	return uint64(l.streams.Len())
}

// CloseStream records that the watch stream has ended for the given cause, and returns its updated record.
func (l *Log) CloseStream(streamID uint64, cause trace.Cause) WatchStream {
	s := l.Stream(streamID)
	s.Closed = l.tick()
	s.Cause = cause
	l.streams.Set(int(streamID-1), s)
	l.ends.Append(End{LogicalTime: s.Closed, Op: -1, Stream: uint32(streamID)})
	return s
}

// Deliveries returns all watch responses that clients have received, in order.
func (l *Log) Deliveries() List[Delivery] { return List[Delivery]{l.deliveries} }

// Deliver records that a client has received a watch response, and sets its LogicalTime.
func (l *Log) Deliver(d Delivery) {
	d.LogicalTime = l.tick()
	l.deliveries.Append(d)
}

// SetDelivery replaces the i-th recorded watch response. Tests of checkers use it to corrupt a correct run.
func (l *Log) SetDelivery(i int, d Delivery) { l.deliveries.Set(i, d) }

// HasWatched reports whether any client had opened a watch stream by a logical time.
func (l *Log) HasWatched(logicalTime int64) bool {
	return l.streams.Len() > 0 && l.streams.At(0).Opened <= logicalTime
}

// GuaranteeInput returns the run up to logicalTime as input for guarantee.Check, which checks etcd's API guarantees,
// such as those of watches.
func (l *Log) GuaranteeInput(logicalTime int64) *guarantee.Record {
	r := &guarantee.Record{History: l.HistoryUntil(logicalTime), Applied: l.appliedBefore(logicalTime)}
	r.ServedBy = make([]guarantee.Process, 0, len(r.History))
	for i := range r.History {
		op := l.ops.At(i)
		r.ServedBy = append(r.ServedBy, guarantee.Process{Member: uint64(op.Member), Incarnation: op.Incarnation})
	}

	for i := range l.streams.Len() {
		s := l.streams.At(i)
		if s.Opened <= logicalTime {
			r.Watches = append(r.Watches, WatchRecord(&s))
		}
	}

	for i := range l.deliveries.Len() {
		d := l.deliveries.At(i)
		if d.LogicalTime > logicalTime {
			break
		}
		// Stream IDs count from 1.
		addDelivery(&r.Watches[d.Stream-1], &d)
	}
	return r
}

// WatchRecord converts s to the form that the watch checker in package guarantee reads. It adds no responses.
func WatchRecord(s *WatchStream) guarantee.Watch {
	return guarantee.Watch{
		Name: s.Name, Member: uint64(s.Member), Span: s.Create.Span, FirstUnseen: s.Next, From: s.Create.Start,
		PrevKV: s.Create.PrevKV, NoPut: s.Create.NoPut, NoDelete: s.Create.NoDelete,
	}
}

// addDelivery appends watch response d to x, the recorded history of one watch stream. If the watch was opened without
// a start revision, its Created response sets x.From.
func addDelivery(x *guarantee.Watch, d *Delivery) {
	if d.Response.Created && x.From == 0 {
		x.From = d.Response.Revision + 1
	}
	if b, ok := WatchBatch(&d.Response); ok {
		x.Batches = append(x.Batches, b)
	}
}

// WatchBatch converts watch response r to the input format of the watch checker. It returns false if r carries no
// events, progress notification or compaction.
func WatchBatch(r *watch.Response) (guarantee.Batch, bool) {
	progress := !r.Created && !r.Canceled && len(r.Events) == 0
	return guarantee.Batch{
		Revision: r.Revision, Events: r.Events, Progress: progress, Fragment: r.Fragment, Compacted: r.CompactRevision,
	}, progress || len(r.Events) > 0 || r.CompactRevision != 0
}
