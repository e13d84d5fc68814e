package api

import (
	"context"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/coordination"
)

// fuzzRequest runs send against a server that has some data, and checks that the server works afterwards. Calls that
// don't end by themselves are canceled in virtual time.
func fuzzRequest(t *testing.T, send func(context.Context, *fixture)) {
	withServer(t, Config{}, func(f *fixture) {
		f.apply(kv.LeaseGrantRequest{ID: 1, TTL: 60}, kv.PutRequest{Key: "k/1", Value: "v", Lease: 1}, put("k", "v"))
		ctx, cancel := context.WithTimeout(f.ctx, time.Second)
		defer cancel()
		send(ctx, f)
		f.noError(errorOf(f.Status(f.ctx, &pb.StatusRequest{})))
	})
}

func FuzzGRPC(f *testing.F) {
	key, end := []byte("k"), []byte("l")
	get := &pb.RangeRequest{Key: key, RangeEnd: end, Limit: 1, SortTarget: pb.RangeRequest_MOD}
	leader := &coordination.LeaderKey{Name: key, Key: []byte("k/1"), Rev: 2, Lease: 1}
	seeds := map[string]any{
		"KV/Range": get, "KV/RangeStream": get, "KV/Compact": &pb.CompactionRequest{Revision: 2},
		"KV/Put":         &pb.PutRequest{Key: key, Value: end, Lease: 1, PrevKv: true},
		"KV/DeleteRange": &pb.DeleteRangeRequest{Key: key, RangeEnd: end, PrevKv: true},
		"KV/Txn": &pb.TxnRequest{
			Compare: []*pb.Compare{{Key: key, Target: pb.Compare_VALUE, TargetUnion: &pb.Compare_Value{Value: end}}},
			Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: key}}}},
			Failure: []*pb.RequestOp{
				{Request: &pb.RequestOp_RequestRange{RequestRange: get}},
				{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{}}},
			},
		},
		"Watch/Watch": &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: 1, PrevKv: true},
		}},
		"Lease/LeaseGrant":      &pb.LeaseGrantRequest{ID: 2, TTL: 1},
		"Lease/LeaseTimeToLive": &pb.LeaseTimeToLiveRequest{ID: 1, Keys: true},
		"Maintenance/Alarm":     &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE},
		"Maintenance/HashKV":    &pb.HashKVRequest{Revision: 2},
		"Lock/Lock":             &coordination.LockRequest{Name: key},
		"Election/Campaign":     &coordination.CampaignRequest{Name: key, Lease: 1, Value: end},
		"Election/Proclaim":     &coordination.ProclaimRequest{Leader: leader, Value: end},
		"Election/Observe":      &coordination.LeaderRequest{Name: key},
	}

	methods := (&service{}).methods()
	for i, m := range methods {
		var data []byte
		if seed := seeds[m.name[strings.LastIndex(m.name, ".")+1:]]; seed != nil {
			r := newResponse(seed)
			data = make([]byte, r.size)
			if err := r.marshalTo(data); err != nil {
				f.Fatal(err)
			}
		}
		f.Add(uint8(i), data)
	}

	f.Fuzz(func(t *testing.T, method uint8, data []byte) {
		fuzzRequest(t, func(ctx context.Context, f *fixture) {
			name := methods[int(method)%len(methods)].name
			stream := must(f.listen(nil).grpcClient().NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, name))
			_ = stream.SendMsg(encoded(data)) // any error is acceptable, here and below
			_ = drain(stream)
		})
	})
}

func FuzzGateway(f *testing.F) {
	const leader = `{"leader":{"name":"aw==","key":"ay8x","rev":2,"lease":1},"value":"bA=="}`
	_, nested := nestedTxn(4)
	seeds := [][2]string{
		{"kv/range", `{"key":"aw==","range_end":"bA==","limit":"1","sort_order":"DESCEND","sort_target":3}`},
		{"kv/put", `{"key":"aw==","value":"bA==","lease":1,"prev_kv":true}`},
		{"kv/deleterange", `{"key":"aw==","range_end":"AA==","prev_kv":true}`},
		{"kv/txn", `{"compare":[{"key":"aw==","target":"MOD","mod_revision":3}],"success":[{"request_put":{"key":"aw=="}}]}`},
		{"kv/txn", `{"compare":[null],"success":[null,{"request_put":null}],"failure":[{}]}`},
		{"kv/txn", nested},
		{"kv/compaction", `{"revision":2,"physical":true}`},
		{"watch", `{"create_request":{"key":"aw==","start_revision":1,"filters":[1]}}{"cancel_request":{}}`},
		{"lease/grant", `{"ID":2,"TTL":1}`},
		{"lease/keepalive", `{"ID":1} {"ID":2}`},
		{"lease/timetolive", `{"ID":1,"keys":true}`},
		{"lease/revoke", `{"ID":1}`},
		{"maintenance/alarm", `{"action":"ACTIVATE","alarm":"CORRUPT"}`},
		{"maintenance/hashkv", `{"revision":2}`},
		{"cluster/member/add", `{"peerURLs":["http://a"]}`},
		{"auth/role/grant", `{"name":"a","perm":{"permType":"READ"}}`},
		{"lock/lock", `{"name":"aw=="}`},
		{"lock/unlock", `{"key":"ay8x"}`},
		{"election/campaign", `{"name":"aw==","lease":1,"value":"bA=="}`},
		{"election/observe", `{"name":"aw=="}`},
		{"election/proclaim", leader},
		{"election/resign", leader},
	}

	for i, seed := range seeds {
		f.Add(uint8(i), seed[1], i%2 == 0)
	}
	f.Fuzz(func(t *testing.T, endpoint uint8, body string, chunked bool) {
		fuzzRequest(t, func(ctx context.Context, f *fixture) {
			path := "/v3/" + seeds[int(endpoint)%len(seeds)][0]
			r := httptest.NewRequestWithContext(ctx, "POST", path, strings.NewReader(body))
			if chunked {
				r.ContentLength = -1
			}
			f.server.http.Handler.ServeHTTP(httptest.NewRecorder(), r) // without net/http, which would hide a panic
		})
	})
}
