package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// abuse is a way in which one client can try to block a server or exhaust its memory.
type abuse struct {
	name string
	// puts and keys say how many puts on how many keys below k/ the store needs beforehand.
	puts, keys int
	// run returns an error if the abuse did not take place as intended. Its streams and connections end with ctx.
	run func(ctx context.Context, a *abuser) error
}

var abuses = []abuse{
	{"ReadsInWrites", 20_000, 20_000, readsInWrites},
	{"LongSort", 100_000, 100_000, longSort},
	{"CostlyWrites", 100_000, 100_000, costlyWrites},
	{"UnreadResponses", 100_000, 100_000, unreadResponses},
	{"LargeWrites", 0, 0, largeWrites},
	{"LeasesExpire", 0, 0, leasesExpire},
	{"NestedTxn", 0, 0, nestedTxn},
	{"WideTxn", 0, 0, wideTxn},
	{"GatewayBody", 0, 0, gatewayBody},
	{"IdleConnections", 0, 0, idleConnections},
	{"WatchRequestsNeverRead", 0, 0, watchRequestsNeverRead},
	{"WatchersComeBack", 200_000, 1000, watchersComeBack},
	{"ManyWatchers", 0, 0, manyWatchers},
	{"StalledWatchers", 0, 0, stalledWatchers},
	{"Compaction", 400_000, 100_000, compaction},
}

// abuser is a client without clientv3's precautions.
type abuser struct {
	server *server
	conn   *grpc.ClientConn
	pb.KVClient
}

// withAbuser calls f with a new connection. The context ends when f returns.
func (s *server) withAbuser(ctx context.Context, f func(context.Context, *abuser) error) error {
	conn, err := s.dial()
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // the abuse is over

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return f(ctx, &abuser{s, conn, pb.NewKVClient(conn)})
}

// parallel calls f for 0 to n-1 from the given number of goroutines, each of which stops at its first error.
func parallel(workers, n int, f func(i int) error) error {
	var all sync.WaitGroup
	var next atomic.Int64
	errs := make([]error, workers)
	for w := range workers {
		all.Go(func() {
			for errs[w] == nil {
				i := int(next.Add(1)) - 1
				if i >= n {
					return
				}
				errs[w] = f(i)
			}
		})
	}

	all.Wait()
	return cmp.Or(errs...)
}

// sleep waits for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func putOp(key string, value []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value}}}
}

func rangeOp(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func watchRequest(r *pb.WatchCreateRequest) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}
}

// filledRange requests the keys that fill puts.
func filledRange() *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte("k/"), RangeEnd: []byte("k0")}
}

// fill makes the given number of puts on keys below k/, not in the order of the keys.
func (a *abuser) fill(ctx context.Context, puts, keys int) error {
	const batch = 100
	return parallel(8, puts/batch, func(i int) error {
		var txn pb.TxnRequest
		for j := range batch {
			// Multiplying by a prime scrambles the order.
			txn.Success = append(txn.Success, putOp(fmt.Sprintf("k/%07d", (i*batch+j)*7919%keys), []byte("12345678")))
		}
		_, err := a.Txn(ctx, &txn)
		return err
	})
}

// put writes a value of the given size, and returns the new revision.
func (a *abuser) put(ctx context.Context, key string, size int) (int64, error) {
	r, err := a.Put(ctx, &pb.PutRequest{Key: []byte(key), Value: make([]byte, size)})
	return r.GetHeader().GetRevision(), err
}

// expectRefusal returns an error unless err is the server's refusal of a request.
func expectRefusal(err error) error {
	// Unavailable means that the server is gone, not that it has refused.
	if code := status.Code(err); code == codes.OK || code == codes.Unavailable {
		return fmt.Errorf("expected a refusal: %w", err)
	}
	return nil
}

// readsInWrites puts long ranges into the log, where a restart finds them.
func readsInWrites(ctx context.Context, a *abuser) error {
	txn := &pb.TxnRequest{Success: []*pb.RequestOp{putOp("a", nil), rangeOp(filledRange())}}
	// Decoding into Empty spares the client the work on the large response.
	return parallel(1, 50, func(int) error { return a.conn.Invoke(ctx, "/etcdserverpb.KV/Txn", txn, &emptypb.Empty{}) })
}

// longSort reads the newest of many keys 20 times in one transaction.
func longSort(ctx context.Context, a *abuser) error {
	r := filledRange()
	r.Limit, r.SortTarget, r.SortOrder = 1, pb.RangeRequest_MOD, pb.RangeRequest_DESCEND
	_, err := a.Txn(ctx, &pb.TxnRequest{Success: slices.Repeat([]*pb.RequestOp{rangeOp(r)}, 20)})
	return err
}

// costlyWrites sends many writes at once, each of which compares many keys.
func costlyWrites(ctx context.Context, a *abuser) error {
	scan := &pb.Compare{Key: []byte("k/"), RangeEnd: []byte("k0"), Result: pb.Compare_GREATER}
	return parallel(16, 16, func(int) error {
		_, err := a.Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{scan}, Success: []*pb.RequestOp{putOp("a", nil)}})
		return err
	})
}

// unreadResponses requests large ranges, and reads none of them.
func unreadResponses(ctx context.Context, a *abuser) error {
	return cmp.Or(parallel(1, 20, func(int) error {
		stream, err := a.conn.NewStream(ctx, &grpc.StreamDesc{}, "/etcdserverpb.KV/Range")
		if err != nil {
			return err
		}
		return stream.SendMsg(filledRange())
	}), sleep(ctx, 3*time.Second))
}

// largeWrites writes 200 MiB as fast as possible.
func largeWrites(ctx context.Context, a *abuser) error {
	return parallel(32, 200, func(i int) error {
		_, err := a.put(ctx, fmt.Sprint("large/", i%32), 1<<20)
		return err
	})
}

// leasesExpire grants many short leases, and lets them expire.
func leasesExpire(ctx context.Context, a *abuser) error {
	return cmp.Or(parallel(256, 10_000, func(int) error {
		_, err := pb.NewLeaseClient(a.conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 2})
		return err
	}), sleep(ctx, 3*time.Second))
}

// sendRawTxn sends an encoded TxnRequest six times at once.
func (a *abuser) sendRawTxn(ctx context.Context, encoded []byte) error {
	// Unknown fields are encoded verbatim, so an empty message can carry any bytes.
	var m emptypb.Empty
	m.ProtoReflect().SetUnknown(encoded)
	return parallel(6, 6, func(int) error {
		return expectRefusal(a.conn.Invoke(ctx, "/etcdserverpb.KV/Txn", &m, &emptypb.Empty{}))
	})
}

// The protobuf tags of TxnRequest.success and RequestOp.request_txn.
const successTag, nestedTxnTag = 2<<3 | 2, 4<<3 | 2

// nestedTxn sends 2 MB of transactions within transactions.
func nestedTxn(ctx context.Context, a *abuser) error {
	// Each level is preceded by its length, so build the message backwards, from the innermost one.
	var reversed []byte
	for len(reversed) < 2_000_000 {
		for _, tag := range []byte{nestedTxnTag, successTag} {
			head := binary.AppendUvarint([]byte{tag}, uint64(len(reversed)))
			slices.Reverse(head)
			reversed = append(reversed, head...)
		}
	}

	slices.Reverse(reversed)
	return a.sendRawTxn(ctx, reversed)
}

// wideTxn sends a transaction of a million empty operations.
func wideTxn(ctx context.Context, a *abuser) error {
	return a.sendRawTxn(ctx, slices.Repeat([]byte{successTag, 0}, 1_000_000))
}

// gatewayBody posts a put of 100 MiB.
func gatewayBody(ctx context.Context, a *abuser) error {
	body := `{"key":"YQ==","value":"` + strings.Repeat("A", 100<<20) + `"}`
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, a.server.url+"/v3/kv/put", strings.NewReader(body))
	if err != nil {
		return err
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil // the server may close the connection before the body is sent
	}
	if response.StatusCode == http.StatusOK {
		err = errors.New("expected a refusal")
	}
	return errors.Join(err, response.Body.Close())
}

// idleConnections opens connections, and sends nothing.
func idleConnections(ctx context.Context, a *abuser) error {
	return cmp.Or(parallel(1, 3000, func(int) error {
		c, err := net.Dial("tcp", a.server.address())
		if err == nil {
			context.AfterFunc(ctx, func() { _ = c.Close() })
		}
		return err
	}), sleep(ctx, time.Second))
}

// watchRequestsNeverRead sends watch requests that are refused, and does not read the refusals.
func watchRequestsNeverRead(ctx context.Context, a *abuser) error {
	ctx, cancel := context.WithCancel(ctx)
	defer time.AfterFunc(3*time.Second, cancel).Stop()

	stream, err := pb.NewWatchClient(a.conn).Watch(ctx)
	for err == nil {
		// The range ends before it begins, so the server refuses it.
		err = stream.Send(watchRequest(&pb.WatchCreateRequest{Key: []byte("b"), RangeEnd: []byte("a")}))
	}

	// Send returns io.EOF once the timer has canceled the stream.
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// watchersComeBack resumes 500 streams on a quiet key, behind many changes of other keys.
func watchersComeBack(ctx context.Context, a *abuser) error {
	revision, err := a.put(ctx, "quiet", 1)
	return cmp.Or(err, parallel(500, 500, func(int) error {
		start := max(2, revision-2000) // the first write has revision 2
		stream, err := a.watch(ctx, 1, &pb.WatchCreateRequest{Key: []byte("quiet"), StartRevision: start})
		if err == nil {
			_, err = stream.Recv()
		}
		return err
	}))
}

// watch opens a stream with n watchers, and waits until they are created.
func (a *abuser) watch(ctx context.Context, n int, r *pb.WatchCreateRequest) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(a.conn).Watch(ctx)
	if err != nil {
		return nil, err
	}
	go parallel(1, n, func(int) error { return stream.Send(watchRequest(r)) }) //nolint:errcheck // Recv reports it
	return stream, receive(stream, n)
}

func receive(stream pb.Watch_WatchClient, responses int) error {
	return parallel(1, responses, func(int) error {
		_, err := stream.Recv()
		return err
	})
}

// manyWatchers has 60,000 watchers of one key receive an event, and then ends their stream.
func manyWatchers(ctx context.Context, a *abuser) error {
	const n = 60_000
	streamCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := a.watch(streamCtx, n, &pb.WatchCreateRequest{Key: []byte("popular")})
	if err != nil {
		return err
	}

	if _, err = a.put(ctx, "popular", 1); err == nil {
		err = receive(stream, n)
	}

	cancel()
	return cmp.Or(err, sleep(ctx, time.Second))
}

// stalledWatchers has 500 streams watch a busy key without reading.
func stalledWatchers(ctx context.Context, a *abuser) error {
	return cmp.Or(parallel(8, 500, func(int) error {
		_, err := a.watch(ctx, 1, &pb.WatchCreateRequest{Key: []byte("busy")})
		return err
	}), parallel(1, 200, func(int) error {
		_, err := a.put(ctx, "busy", 20_000)
		return err
	}), sleep(ctx, time.Second))
}

// compaction discards all history.
func compaction(ctx context.Context, a *abuser) error {
	revision, err := a.put(ctx, "a", 1)
	if err == nil {
		_, err = a.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	}
	return cmp.Or(err, sleep(ctx, time.Second))
}
