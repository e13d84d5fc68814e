package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/backend"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

const sentBytesMetric = "etcd_network_client_grpc_sent_bytes_total"

// writeAndRead returns a transaction that puts a key, and then reads.
func writeAndRead(read *pb.RangeRequest) *pb.TxnRequest {
	return &pb.TxnRequest{Success: []*pb.RequestOp{
		{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("a")}}},
		{Request: &pb.RequestOp_RequestRange{RequestRange: read}},
	}}
}

// A read that has waited for memory needs a slot to scan again. A write that waits for that memory must not keep it.
func TestScanAndWriteDoNotDeadlock(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.server.budgets.scans, f.server.budgets.large = budget(slotBytes, slotBytes, 0), budget(1, 1, 0)
		f.apply(put("k", strings.Repeat("v", 1<<20)))
		conn := f.listen(nil).grpcClient()
		first := &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l"), Limit: 1}
		unread := f.request(conn, "KV/Range", &pb.RangeRequest{Key: []byte("k")})
		read := f.request(conn, "KV/Range", first)
		write := f.request(conn, "KV/Txn", writeAndRead(first))
		f.expect("errors", []error{drain(unread), drain(read), drain(write)}, "[<nil> <nil> <nil>]")
	})
}

// Whatever kind of scan some connections send, few are ahead of another connection's, which does not wait for a slot.
func TestScansAreShared(t *testing.T) {
	const perConn, conns = 16, 4
	span := &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l"), Limit: 1}
	compare := &pb.Compare{Key: span.Key, RangeEnd: span.RangeEnd}
	for name, c := range map[string]struct {
		method  string
		request any
	}{
		"range":            {"KV/Range", span},
		"count":            {"KV/Range", &pb.RangeRequest{Key: span.Key, RangeEnd: span.RangeEnd, CountOnly: true}},
		"old revision":     {"KV/Range", &pb.RangeRequest{Key: span.Key, Revision: 1}},
		"range stream":     {"KV/RangeStream", span},
		"comparison":       {"KV/Txn", &pb.TxnRequest{Compare: []*pb.Compare{compare}}},
		"range in a write": {"KV/Txn", writeAndRead(span)},
		"leases":           {"Lease/LeaseLeases", &pb.LeaseLeasesRequest{}},
		"keys of a lease":  {"Lease/LeaseTimeToLive", &pb.LeaseTimeToLiveRequest{ID: 1, Keys: true}},
		"lock":             {"/v3lockpb.Lock/Lock", &coordination.LockRequest{Name: span.Key, Lease: 1}},
		"leader":           {"/v3electionpb.Election/Leader", &coordination.LeaderRequest{Name: span.Key}},
		"observe":          {"/v3electionpb.Election/Observe", &coordination.LeaderRequest{Name: span.Key}},
	} {
		t.Run(name, func(t *testing.T) {
			var executing atomic.Int64
			withServer(t, Config{}, func(f *fixture) {
				p := f.listen(nil)
				for i := range conns {
					conn := p.grpcClient()
					for range perConn + 1 {
						f.request(conn, c.method, c.request)
					}
					f.expect("executing", executing.Load(), (i+1)*perConn)
				}

				other := p.grpcClient()
				for range 2 {
					f.request(other, c.method, c.request)
					f.expect("executing, with another connection's", executing.Load(), conns*perConn+1)
				}
			}, beforeRequests(func(ctx context.Context, _ kv.Request) {
				executing.Add(1)
				<-ctx.Done()
			}))
		})
	}
}

// The result of a RangeStream counts as an unread response until its last page has been sent.
func TestRangeStreamHoldsMemory(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.server.budgets.large = budget(1, 1, 0)
		for i := range 3000 {
			must(f.node.Do(f.ctx, put(fmt.Sprint("k", i), strings.Repeat("v", 200))))
		}
		p := f.listen(nil)
		all := &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l")}
		stalled := f.request(p.grpcClient(), "KV/RangeStream", all)
		sent := f.counter(sentBytesMetric)
		next := f.request(p.grpcClient(), "KV/RangeStream", all)
		f.expect("bytes sent", f.counter(sentBytesMetric), sent)
		f.expect("next stream", drain(next), nil)
		f.expect("stalled stream", status.Code(drain(stalled)), codes.Unavailable)
	})
}

// A client that reads a snapshot slowly is disconnected if another needs its clone, or the memory of its request.
func TestSlowSnapshotReader(t *testing.T) {
	const partBytes, padding = 32 << 10, 1 << 20
	hash := func(f *fixture, conn *grpc.ClientConn) error {
		return errorOf(pb.NewMaintenanceClient(conn).Hash(f.ctx, &pb.HashRequest{}))
	}

	largePut := func(f *fixture, conn *grpc.ClientConn) error {
		return errorOf(pb.NewKVClient(conn).Put(f.ctx, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, padding)}))
	}
	for name, c := range map[string]struct {
		bytesPerSecond time.Duration
		other          func(*fixture, *grpc.ClientConn) error
		want           codes.Code
	}{
		"fast enough":   {2 << 20, hash, codes.OK},
		"needs a clone": {1 << 19, hash, codes.Unavailable},
		"needs memory":  {1 << 19, largePut, codes.Unavailable},
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, Config{}, func(f *fixture) {
				b := &f.server.budgets
				b.clones, b.requests = budget(cloneBytes, cloneBytes, 0), budget(padding, padding, 0)
				f.apply(slices.Repeat([]kv.Request{put("k", strings.Repeat("v", 1<<20))}, 8)...)
				p := f.listen(nil)
				result := make(chan error)
				snapshot := f.request(p.grpcClient(), "Maintenance/Snapshot", encoded(field(9, make([]byte, padding))))
				go func() { result <- c.other(f, p.grpcClient()) }()
				var err error
				for pace := time.Tick(time.Second * partBytes / c.bytesPerSecond); err == nil; <-pace {
					err = snapshot.RecvMsg(&pb.SnapshotResponse{})
				}
				if err == io.EOF { //nolint:errorlint // gRPC does not wrap it
					err = nil
				}
				f.expect("snapshot", status.Code(err), c.want)
				f.expect("other request", <-result, nil)
			})
		})
	}
}

// largeMetrics serves more than 1 MiB.
type largeMetrics struct{ noMetrics }

func (largeMetrics) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	must(w.Write(make([]byte, 1<<20+1)))
}

// Metrics that a client does not read count as an unread response.
func TestUnreadMetrics(t *testing.T) {
	withServer(t, Config{Metrics: largeMetrics{}}, func(f *fixture) {
		f.server.budgets.large = budget(1, 1, 0)
		p := f.listen(nil)
		stalled := p.send("GET /metrics HTTP/1.1\r\nHost: h\r\n\r\n")
		next := p.send("GET /metrics HTTP/1.1\r\nHost: h\r\n\r\n")
		isComplete := func(c net.Conn) bool { return len(readResult(http.ReadResponse(bufio.NewReader(c), nil)).body) > 1<<20 }
		f.expect("complete", []bool{isComplete(next), isComplete(stalled)}, "[true false]")
	})
}

// A request keeps its headers in memory for as long as it lasts.
func TestLargeHeadersCount(t *testing.T) {
	v2 := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	padding := strings.Repeat("p", 3*freeRequestBytes)
	for _, head := range []string{"&" + padding + " HTTP/1.1", " HTTP/1.1\r\nPadding: " + padding} {
		withServer(t, Config{V2: v2}, func(f *fixture) {
			f.server.budgets.calls = budget(4, 4, 0)
			p := f.listen(nil)
			p.send("GET /v2/keys?wait=true" + head + "\r\nHost: h\r\n\r\n")
			f.expect("next request", readResult(p.httpClient(1).Get("http://host/version")).code, 429)
		})
	}
}

// A connection that has all the watchers it can get leaves some for other connections, but not for its other streams.
func TestWatchersAreReserved(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		// create reports whether the watcher was accepted. Long keys reach the limit with few watchers.
		create := func(stream pb.Watch_WatchClient, keyBytes int) bool {
			r := &pb.WatchCreateRequest{Key: make([]byte, keyBytes)}
			f.noError(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}))
			return !must(stream.Recv()).Canceled
		}

		// An unknown client takes all watchers up to the reserve, with keys that share their memory.
		const keyBytes, weight = 256 * 999, 1000
		unknown := backend.Of(f.node).Watch(f.ctx)
		long := watch.CreateRequest{Key: strings.Repeat("k", keyBytes)}
		defer unknown.Close()
		for range watch.DefaultMaxWatchers * 9 / 10 / weight {
			unknown.Create(long)
		}

		p := f.listen(nil)
		greedy, other := pb.NewWatchClient(p.grpcClient()), pb.NewWatchClient(p.grpcClient())
		f.expect("accepted", []bool{
			create(must(greedy.Watch(f.ctx)), keyBytes), create(must(greedy.Watch(f.ctx)), 1),
			create(must(other.Watch(f.ctx)), 1),
		}, "[true false true]")
	})
}

// A candidate that waits holds neither its value nor a grant for it, unless it must keep a long name.
func TestWaitingCampaignsHoldNoMemory(t *testing.T) {
	const valueBytes, candidates = 1 << 20, 4
	heapBytes := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}

	for _, c := range []struct {
		json bool
		name string
		want int64
	}{{false, "e", candidates}, {true, "e", candidates}, {false, strings.Repeat("e", 8<<10), 1}} {
		withServer(t, Config{}, func(f *fixture) {
			f.server.budgets.requests, f.server.budgets.bodies = budget(1, 1, 0), budget(1, 1, 0)
			f.apply(put(c.name+"/leader", ""))
			p := f.listen(nil)
			before := heapBytes()
			conn := p.grpcClient()
			for range candidates {
				r := &coordination.CampaignRequest{Name: []byte(c.name), Value: make([]byte, valueBytes)}
				if c.json {
					body := must(marshaler.Marshal(r))
					p.send(fmt.Sprintf("POST %s HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n%s", campaignPath, len(body), body))
				} else {
					f.request(conn, "/v3electionpb.Election/Campaign", r)
				}
			}

			queue := must(f.node.Do(f.ctx, kv.RangeRequest{Span: kv.Prefix(c.name + "/"), CountOnly: true}))
			f.expect("candidates in the queue", queue.(kv.RangeResponse).Count-1, c.want)
			if held := heapBytes() - before; c.want == candidates && held > 2*candidates*valueBytes {
				t.Errorf("JSON %v: %d bytes are in use, although only the store needs the values", c.json, held)
			}
		})
	}
}

// Large HTTP bodies wait for each other, but smaller requests don't wait for them.
func TestLargeBodiesDelayNoOtherRequests(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		p := f.listen(nil)
		began := time.Now()
		for range 20 {
			p.send(fmt.Sprintf("POST /v3/kv/range HTTP/1.1\r\nHost: h\r\nContent-Length: %d\r\n\r\n%s",
				f.server.config.maxBodyBytes(), strings.Repeat(" ", 2*freeRequestBytes)))
		}
		must(pb.NewKVClient(p.grpcClient()).Put(f.ctx, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, 1<<20)}))
		body := strings.NewReader(`{"key":"YQ==","value":"` + strings.Repeat("A", 100<<10) + `"}`)
		f.expect("JSON put", readResult(p.httpClient(1).Post("http://host/v3/kv/put", "", body)).code, 200)
		f.expect("virtual time spent waiting", time.Since(began), time.Duration(0))
		f.noError(f.server.Stop())
		time.Sleep(time.Second) // net/http lingers after a body that it has not read
	})
}
