package simserver

import (
	"cmp"
	"context"
	"fmt"
	"path"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/server/api"
)

// recording is what a cluster needs to turn the simulator's events into steps.
type recording struct {
	// writes holds the calls that may still be applied, by their index in the history.
	writes map[int]*steps.Call
	// revision is that of the store after the last entry that was applied.
	revision kv.Revision
	// hasFaults is set if there has been a fault since all faults last ended.
	hasFaults bool
}

// Recorder returns the recorder of the run's steps.
func (c *Cluster) Recorder() *steps.Recorder { return c.recorder }

// LeaveRecordingTo tells the members that a client records its own calls and watches.
func (c *Cluster) LeaveRecordingTo(client string) { c.selfRecording.Store(client, true) }

// origin describes the client of ctx, and reports whether the member has to record its calls.
func (m *Member) origin(ctx context.Context) (from steps.Origin, mustRecord bool) {
	from.Client, _ = identifyClient(ctx)
	if from.Client != Reliable {
		from.Member = m.id
	}
	_, recordsItself := m.cluster.selfRecording.Load(from.Client)
	return from, !recordsItself
}

// RecordFault adds a step for a fault, or for its end. victims are the clients that the fault singles out.
func (c *Cluster) RecordFault(text string, victims ...string) {
	c.Locked(func() { c.recordFault(text, victims...) })
}

func (c *Cluster) recordFault(text string, victims ...string) {
	c.recording.hasFaults = true
	c.recorder.Note(steps.Noted{Step: steps.Fault(text), Victims: victims})
}

// Caption is like RecordFault for a fault outside the cluster. The saved scenario shows it too.
func (c *Cluster) Caption(text string, victims ...string) {
	c.Locked(func() {
		c.recordFault(text, victims...)
		c.actions.save(c.world) // the lines must be in the order of time
		c.actions.lines.append(fmt.Sprintf("at %v say %s\n", c.world.Now(), kv.Quote(text)))
	})
}

// RecordedRequest returns what a step shows of a gRPC call: its kv.Request, or else a name. It omits the content of
// calls about users, which may be a password.
func RecordedRequest(method string, message any) any {
	switch message.(type) {
	case *pb.RangeRequest, *pb.PutRequest, *pb.DeleteRangeRequest, *pb.TxnRequest, *pb.CompactionRequest,
		*pb.LeaseGrantRequest, *pb.LeaseRevokeRequest, *pb.LeaseTimeToLiveRequest, *pb.LeaseLeasesRequest,
		*pb.AlarmRequest:
		return api.RequestFromWire(message)
	case *pb.AuthenticateRequest:
		return "login"
	}
	return path.Base(method)
}

// recordRefusal adds a step for an error that does not come from Member.Do.
func (m *Member) recordRefusal(ctx context.Context, call api.Call, err error) {
	if from, mustRecord := m.origin(ctx); mustRecord && call.Method != "" {
		m.cluster.recorder.Begin(from, RecordedRequest(call.Method, call.Request)).End(nil, err)
	}
}

// recordEvent adds what e means for clients to the steps. sub is the request or watch that e concerns, or nil.
func (c *Cluster) recordEvent(e *trace.Event, sub *subscription) {
	switch e.Kind {
	case trace.TimerFired, trace.MessageSent, trace.MessageDelivered, trace.MessageDropped, trace.DiskWritten,
		trace.DiskSynced, trace.OpArrived, trace.OpRetried, trace.OpUnknown, trace.OpLost, trace.SnapshotInstalled,
		trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed:
	case trace.OpInvoked:
		if call := sub.recordedCall(); call != nil && routeOf(e.Request) == routeLog {
			c.recording.writes[e.Op] = call
		}
		const maxLateOps = 100_000 // a write that is lost is never applied
		delete(c.recording.writes, e.Op-maxLateOps)
	case trace.OpCompleted, trace.OpRefused:
		delete(c.recording.writes, e.Op)
		if len(e.FailedCompares) > 0 {
			sub.recordedCall().SetMismatch(e.FailedCompares[0])
		}
		if e.Stale {
			sub.recordedCall().SetStale()
		}
	case trace.EntryApplied:
		if e.First && e.Err == nil && e.Response != nil {
			c.recordEntry(e)
		}
	case trace.ClusterCreated:
		c.recording.revision = c.world.CommittedStore().Revision()
		c.recordFault(e.Describe())
	case trace.ActionDone, trace.MemberCrashed, trace.MemberStarted, trace.ClientResumed:
		c.recordAction(*e, sub)
	default:
		if text, ok := e.Sentence(); ok && (e.Kind != trace.RoleChanged || e.Role == raft.Leader) && !isAboutSlot(e) {
			c.recorder.Add(steps.Event(text))
		}
	}
}

// recordedCall returns the record of a request, or nil. s may be nil.
func (s *subscription) recordedCall() *steps.Call {
	if s != nil {
		if call, ok := s.subscriber.(*pendingCall); ok {
			return call.recorded
		}
	}
	return nil
}

// recordAction adds a step for a fault or its end.
func (c *Cluster) recordAction(e trace.Event, sub *subscription) {
	switch e.Action.(type) {
	case action.When, action.SaveSnapshot:
		return
	case action.EndFaults:
		if c.recording.hasFaults {
			c.recordFault(e.Describe())
		}
		c.recording.hasFaults = false
		return
	case action.RequestFault:
		if sub != nil {
			e.Client = sub.client
		}
		if call := sub.recordedCall(); call != nil {
			call.AddFault(e.Describe())
			return
		}
	}

	switch text, ok := e.Sentence(); {
	case !ok || isAboutSlot(&e):
	case e.Kind == trace.ActionDone && clientOf(&e) != "":
		c.recordFault(text, clientOf(&e))
	default:
		c.recordFault(text)
	}
}

// clientOf returns the client or slot that e concerns, or "".
func clientOf(e *trace.Event) string {
	switch a := e.Action.(type) {
	case action.PauseClient:
		return a.Client
	case action.Disconnect:
		return a.Client
	}
	return e.Client
}

// isAboutSlot reports whether e only repeats, for a further slot, what has happened to a real client.
func isAboutSlot(e *trace.Event) bool { return isFurtherSlot(clientOf(e)) }

// recordEntry records the effect of an entry that has been applied for the first time.
func (c *Cluster) recordEntry(e *trace.Event) {
	var events []kv.Event
	if e.Response.At() > c.recording.revision {
		events = c.eventsAt(e.Member, e.Response.At())
	}
	c.recording.revision = cmp.Or(e.Response.At(), c.recording.revision)

	// N is the ticket of the request: one more than its index in the history, or 0 if the leader has proposed it.
	if call := c.recording.writes[int(e.N)-1]; call != nil {
		delete(c.recording.writes, int(e.N)-1)
		call.Apply(e.Response, events)
	} else if revoke, ok := e.Request.(kv.LeaseRevokeRequest); ok {
		c.recorder.Expire(revoke.ID, events, e.N != 0)
	}
}

// eventsAt returns the events of a revision that a member has just made, unless it has stopped or compacted since.
func (c *Cluster) eventsAt(member raft.ID, revision kv.Revision) []kv.Event {
	r := c.world.Replica(member)
	if r == nil {
		return nil
	}
	if r.Store().Revision() == revision {
		return r.Store().LatestEvents()
	}

	if revisions, err := r.Store().Events(revision); err == nil {
		for _, events := range revisions {
			return events
		}
	}
	return nil
}
