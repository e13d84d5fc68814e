package etcdtest

import (
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest/internal/stall"
	"github.com/castaway-kv/castaway/etcdtest/internal/steps"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/api"
)

// recorder returns nil for a schedule that isn't recorded.
func (c *Cluster) recorder() *steps.Recorder {
	if c.exploration != nil {
		return c.exploration.Recorder()
	}
	return c.sim.Recorder()
}

// recordedResponse converts the fields of a reply that a step shows. It returns nil if there are none.
func recordedResponse(reply any) kv.Response {
	switch r := reply.(type) {
	case *pb.RangeResponse:
		pairs := lists.First(r.Kvs, steps.MaxPairs) // saves copying the rest
		return api.ResponseFromWire(&pb.RangeResponse{Header: r.Header, Kvs: pairs, Count: r.Count})
	case *pb.DeleteRangeResponse, *pb.TxnResponse:
		return api.ResponseFromWire(r)
	case *pb.LeaseGrantResponse:
		return kv.LeaseGrantResponse{ID: kv.LeaseID(r.ID), TTL: kv.TTL(r.TTL)}
	case *pb.LeaseRevokeResponse:
		return kv.LeaseRevokeResponse{}
	case *pb.LeaseKeepAliveResponse:
		return kv.LeaseKeepAliveResponse{ID: kv.LeaseID(r.ID), TTL: kv.TTL(r.TTL)}
	case *pb.LeaseTimeToLiveResponse:
		return kv.LeaseTimeToLiveResponse{ID: kv.LeaseID(r.ID), TTL: kv.TTL(r.TTL), Granted: kv.TTL(r.GrantedTTL)}
	}
	return nil
}

// recordedStream records the watchers or the renewals of a stream, as its client sees them.
type recordedStream struct {
	grpc.ClientStream
	client         *client
	watches        *steps.Stream
	requiresLeader bool

	mu     sync.Mutex
	origin steps.Origin
	// renewals holds the oldest renewal of each lease that has had no response.
	renewals map[int64]*steps.Call
	// sources has the line of the last watcher of each span.
	sources map[kv.Span]string
}

// newRecordedStream returns the record of a stream that the calling goroutine is about to open.
func (x *client) newRecordedStream(md metadata.MD) *recordedStream {
	requiresLeader := len(md[rpctypes.MetadataRequireLeaderKey]) > 0
	return &recordedStream{
		client: x, origin: stall.CallOrigin(x.name),
		watches: x.cluster.sim.Recorder().NewStream(requiresLeader), requiresLeader: requiresLeader,
		renewals: map[int64]*steps.Call{}, sources: map[kv.Span]string{},
	}
}

// SetMember records where the stream runs.
func (s *recordedStream) SetMember(id raft.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.origin.Member = id
}

func (s *recordedStream) member() raft.ID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.origin.Member
}

// SendMsg implements grpc.ClientStream.
func (s *recordedStream) SendMsg(request any) error {
	lines := s.recordRequest(request)
	if aimer := s.client.aimer(); aimer != nil {
		if r, ok := request.(*pb.LeaseKeepAliveRequest); ok {
			aimer.Renew(s.client.name, kv.LeaseID(r.ID))
		} else if lines != "" {
			span := api.WatchFromWire(request.(*pb.WatchRequest).GetCreateRequest()).Span
			aimer.Watch(s.client.name, lines, span, s.member(), s.requiresLeader)
		}
	}
	return s.ClientStream.SendMsg(request)
}

// recordRequest returns the program's lines if the request creates a watcher, and does not just resume one.
func (s *recordedStream) recordRequest(request any) (lines string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch r := request.(type) {
	case *pb.LeaseKeepAliveRequest:
		s.client.awaitsRenewal.Store(true)
		if s.renewals[r.ID] == nil {
			s.renewals[r.ID] = s.client.cluster.sim.Recorder().Begin(s.origin, api.RequestFromWire(r))
		}
	case *pb.WatchRequest:
		if cancel := r.GetCancelRequest(); cancel != nil {
			s.watches.Cancel(watch.ID(cancel.WatchId))
		} else if r.GetCreateRequest() != nil {
			return s.recordWatcher(api.WatchFromWire(r.GetCreateRequest()))
		}
	}
	return ""
}

func (s *recordedStream) recordWatcher(request watch.CreateRequest) (lines string) {
	from := s.origin
	isResumed := false
	if from.Source == "" { // clientv3 has opened the stream
		from.Source, isResumed = s.client.watchSource(request.Span)
		from.Site = stall.SiteOf(from.Source)
	}
	if from.Source != "" {
		s.sources[request.Span] = from.Source
	}

	if isResumed {
		from.Source = steps.ResumedPrefix + from.Source
	} else {
		lines = from.Source
	}
	s.watches.Create(from, request)
	return lines
}

// RecvMsg implements grpc.ClientStream.
func (s *recordedStream) RecvMsg(reply any) error {
	err := s.ClientStream.RecvMsg(reply)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		if _, isRenewal := reply.(*pb.LeaseKeepAliveResponse); isRenewal && errors.Is(err, rpctypes.ErrGRPCNoLeader) {
			s.client.cluster.sideEffects.noteLostSession() // clientv3 ends those that require a leader
		}
		s.recordEnd(err)
		return err
	}

	aimer := s.client.aimer()
	switch r := reply.(type) {
	case *pb.LeaseKeepAliveResponse:
		s.renewals[r.ID].End(recordedResponse(r), nil)
		delete(s.renewals, r.ID)
		s.client.awaitsRenewal.Store(len(s.renewals) > 0)
		s.client.cluster.sideEffects.expectRenewal(s.client, r.ID, kv.TTL(r.TTL).Duration())
		if aimer != nil {
			aimer.Renewed(s.client.name, kv.LeaseID(r.ID), kv.TTL(r.TTL).Duration())
		}
	case *pb.WatchResponse:
		if !r.Canceled {
			s.client.noteOutcome("Watch", "", nil)
		}
		span := s.watches.Receive(recordedWatchResponse(r))
		if aimer != nil && r.CompactRevision != 0 {
			aimer.Compacted(s.client.name, span)
		} else if aimer != nil && len(r.Events) > 0 {
			aimer.Event(s.client.name, span)
		}
	}
	return nil
}

func (s *recordedStream) recordEnd(err error) {
	s.watches.End(err)
	for _, call := range s.renewals {
		call.End(nil, err)
	}
	clear(s.renewals)

	if status.Code(err) != codes.Canceled {
		s.client.mu.Lock()
		defer s.client.mu.Unlock()
		maps.Copy(s.client.brokenWatches, s.sources)
	}
}

// Finding the line of a watch takes the stacks of all goroutines. A cluster does that for its first watches only, or
// for many more in the rerun of a failure.
const maxWatchLookups, maxWatchLookupsInRerun = 50, 2000

// Outside Run, a lookup counts once more for every goroutinesPerLookup goroutines.
const goroutinesPerLookup = 100

// spendWatchLookup reports whether c can afford to find the line of another watch. Clusters from New share their
// process, so they pay by the goroutine, or else a test would take quadratic time in their number. Run pays a fixed
// price, because it needs the lines to aim faults.
func (c *Cluster) spendWatchLookup() bool {
	cost := 1
	if !c.isInRun.Load() {
		cost += runtime.NumGoroutine() / goroutinesPerLookup
	}
	return c.watchLookups.Add(-int64(cost)) >= 0
}

// watchSource returns the lines that may have requested a watcher which clientv3 creates or resumes now.
func (x *client) watchSource(span kv.Span) (source string, isResumed bool) {
	x.mu.Lock()
	resumed := x.brokenWatches[span]
	delete(x.brokenWatches, span)
	x.mu.Unlock()
	if !x.cluster.spendWatchLookup() {
		return "", false
	}

	lines := stall.WatchCallers()
	isResumed = resumed != "" && len(lines) == 0
	if resumed != "" {
		known := stall.SplitCallers(resumed)
		lines = slices.DeleteFunc(lines, func(line string) bool { return slices.Contains(known, line) })
		lines = append(lines, resumed)
	}
	return stall.JoinCallers(lines), isResumed
}

// recordedWatchResponse converts the fields of r that a step shows.
func recordedWatchResponse(r *pb.WatchResponse) watch.Response {
	events := make([]kv.Event, len(r.Events))
	for i, e := range r.Events {
		events[i] = kv.Event{Kind: kv.EventPut, KV: kv.KeyValue{
			Key: string(e.Kv.Key), Value: string(e.Kv.Value),
			ModRevision: kv.Revision(e.Kv.ModRevision), Version: e.Kv.Version,
		}}
		if e.Type == mvccpb.Event_DELETE {
			events[i].Kind = kv.EventDelete
		}
		if e.PrevKv != nil {
			events[i].Prev = &kv.KeyValue{}
		}
	}

	return watch.Response{
		ID: watch.ID(r.WatchId), Revision: kv.Revision(r.Header.GetRevision()), Events: events,
		Created: r.Created, Canceled: r.Canceled,
		CompactRevision: kv.Revision(r.CompactRevision), Reason: r.CancelReason,
	}
}
