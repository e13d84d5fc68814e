package api

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/etcddb"
)

// watch opens a stream and requests one watcher.
func (f *fixture) watch(r *pb.WatchCreateRequest) pb.Watch_WatchClient {
	stream := must(f.Watch(f.ctx))
	f.noError(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}))
	f.expect("created", must(stream.Recv()).Created, true)
	return stream
}

// nextEvents receives a response and formats its ID, revision and events.
func nextEvents(stream pb.Watch_WatchClient) string {
	r := must(stream.Recv())
	var events []string
	for _, e := range r.Events {
		events = append(events, fmt.Sprintf("%v %v prev %v", e.Type, pairFromWire(e.Kv), pairFromWire(e.PrevKv)))
	}
	return fmt.Sprintf("%d @%d %v", r.WatchId, r.Header.Revision, events)
}

func TestWatch(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.apply(put("a", "1"))
		stream := f.watch(&pb.WatchCreateRequest{Key: []byte("a"), WatchId: 7, StartRevision: 2, PrevKv: true})
		f.expect("past event", nextEvents(stream), "7 @2 [PUT a=1 prev <nil>]")
		f.apply(put("b", "1"), kv.DeleteRangeRequest{Key: "a"})
		f.expect("new event", nextEvents(stream), `7 @4 [DELETE a="" prev a=1]`)

		progress := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
		f.noError(stream.Send(&pb.WatchRequest{RequestUnion: progress}))
		f.expect("progress", nextEvents(stream), "-1 @4 []")

		cancel := &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: 7}}
		f.noError(stream.Send(&pb.WatchRequest{RequestUnion: cancel}))
		f.expect("canceled", must(stream.Recv()).Canceled, true)

		f.apply(kv.CompactRequest{Revision: 4})
		stream = f.watch(&pb.WatchCreateRequest{Key: []byte("a"), StartRevision: 2})
		f.expect("compact revision", must(stream.Recv()).CompactRevision, 4)
	})
}

// A half-closed stream still delivers events, more than the node buffers, and periodic progress notifications.
func TestWatchAfterCloseSend(t *testing.T) {
	withServer(t, Config{ProgressInterval: time.Minute}, func(f *fixture) {
		start := time.Now()
		stream := f.watch(&pb.WatchCreateRequest{Key: []byte("a"), ProgressNotify: true})
		f.noError(stream.CloseSend())
		f.expect("progress", nextEvents(stream), "0 @1 []")
		f.expect("interval", time.Since(start), time.Minute)
		for i := range 50 {
			f.apply(put("a", "1"))
			f.expect("event", nextEvents(stream), fmt.Sprintf("0 @%d [PUT a=1 prev <nil>]", i+2))
		}
	})
}

func TestLease(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		start := time.Now()
		for key, ttl := range map[string]int64{"short": 4, "long": 10} {
			must(f.LeaseGrant(f.ctx, &pb.LeaseGrantRequest{ID: ttl, TTL: ttl}))
			must(f.Put(f.ctx, &pb.PutRequest{Key: []byte(key), Lease: ttl}))
		}
		f.expect("list", must(f.LeaseLeases(f.ctx, &pb.LeaseLeasesRequest{})).Leases, []*pb.LeaseStatus{{ID: 4}, {ID: 10}})

		events := f.watch(&pb.WatchCreateRequest{Key: []byte("a"), RangeEnd: []byte("z")})
		f.expect("first expiry", nextEvents(events), `0 @4 [DELETE short="" prev <nil>]`)
		remaining := must(f.LeaseTimeToLive(f.ctx, &pb.LeaseTimeToLiveRequest{ID: 10, Keys: true}))
		f.expect("ID, granted and remaining TTL", []int64{remaining.ID, remaining.GrantedTTL, remaining.TTL}, "[10 10 6]")
		f.expect("attached keys", remaining.Keys, [][]byte{[]byte("long")})

		keepAlive := must(f.LeaseKeepAlive(f.ctx))
		for id, ttl := range map[int64]int64{4: 0, 10: 10} {
			f.noError(keepAlive.Send(&pb.LeaseKeepAliveRequest{ID: id}))
			f.expect("renewed TTL", must(keepAlive.Recv()).TTL, ttl)
		}

		f.noError(keepAlive.CloseSend())
		f.expect("end of the stream", errorOf(keepAlive.Recv()), io.EOF)

		f.expect("second expiry", nextEvents(events), `0 @5 [DELETE long="" prev <nil>]`)
		f.expect("lifetime", time.Since(start), 14*time.Second)
		f.expect("revoke", errorOf(f.LeaseRevoke(f.ctx, &pb.LeaseRevokeRequest{ID: 10})), rpctypes.ErrGRPCLeaseNotFound)
	})
}

// serverStream calls a server-streaming method that has no generated client.
func (f *fixture) serverStream(method string, request any) grpc.ClientStream {
	stream := must(f.server.Conn().NewStream(f.ctx, &grpc.StreamDesc{ServerStreams: true}, method))
	f.noError(errors.Join(stream.SendMsg(request), stream.CloseSend()))
	return stream
}

func TestSnapshot(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.apply(put("a", strings.Repeat("v", 100_000)))
		stream := must(f.Snapshot(f.ctx, &pb.SnapshotRequest{}))
		var data []byte
		for part, err := stream.Recv(); !errors.Is(err, io.EOF); part, err = stream.Recv() {
			data = append(data, must(part, err).Blob...)
		}
		path := filepath.Join(f.t.TempDir(), "snapshot.db")
		f.noError(os.WriteFile(path, data, 0o600))
		f.expect("hash", must(etcddb.Load(path, etcddb.Options{})).Hash(), must(backend.Of(f.node).State(f.ctx)).Hash())
	})
}
