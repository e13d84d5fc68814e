package api

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/kv"
)

// tools/compat checks the expectations in this file against a real etcd.

func (f *fixture) fill(keys, valueBytes int) {
	for i := range keys {
		f.apply(put(fmt.Sprintf("k%04d", i), strings.Repeat("v", valueBytes)))
	}
}

// openRange streams the keys of fill, with the other options of r.
func (f *fixture) openRange(r *pb.RangeRequest) pb.KV_RangeStreamClient {
	r.Key, r.RangeEnd = []byte("k"), []byte("l")
	return must(pb.NewKVClient(f.server.Conn()).RangeStream(f.ctx, r))
}

// readPages lists the number of keys in each remaining message, and the fields that only the last should have.
func readPages(stream pb.KV_RangeStreamClient) (pages []string, err error) {
	for {
		m, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return pages, nil
		} else if err != nil {
			return pages, err
		}

		text := fmt.Sprint(len(m.RangeResponse.Kvs))
		if r := m.RangeResponse; r.Header != nil || r.Count != 0 || r.More {
			text += fmt.Sprintf(" of %d at %d, more: %t", r.Count, r.Header.GetRevision(), r.More)
		}
		pages = append(pages, text)
	}
}

func TestRangeStreamPages(t *testing.T) {
	for _, c := range []struct {
		keys, valueBytes int
		request          *pb.RangeRequest
		want             string
	}{
		{0, 1, &pb.RangeRequest{}, "0 of 0 at 1, more: false"},
		{10, 1, &pb.RangeRequest{}, "10 of 10 at 11, more: false"},
		{35, 1, &pb.RangeRequest{}, "10; 20; 5 of 35 at 36, more: false"},
		{35, 1, &pb.RangeRequest{Limit: 30}, "10; 20 of 35 at 36, more: true"},
		{35, 1, &pb.RangeRequest{Limit: -1}, "35 of 35 at 36, more: false"},
		{35, 1, &pb.RangeRequest{Revision: 12}, "10; 1 of 11 at 36, more: false"},
		{35, 1, &pb.RangeRequest{CountOnly: true}, "0 of 35 at 36, more: false"},
		{35, 1, &pb.RangeRequest{SortOrder: pb.RangeRequest_ASCEND}, "10; 20; 5 of 35 at 36, more: false"},
		{3, 1, &pb.RangeRequest{SortTarget: pb.RangeRequest_MOD}, "3 of 3 at 4, more: false"},
		{35, 1000, &pb.RangeRequest{}, "10; 10; 10; 5 of 35 at 36, more: false"},
		{20, 9000, &pb.RangeRequest{}, "10; 5; 2; 2; 1 of 20 at 21, more: false"},
		{20, 9000, &pb.RangeRequest{KeysOnly: true}, "10; 10 of 20 at 21, more: false"},
	} {
		withServer(t, Config{RequestBytes: 10_000}, func(f *fixture) {
			f.fill(c.keys, c.valueBytes)
			pages := must(readPages(f.openRange(c.request)))
			f.expect(fmt.Sprint(c.request), strings.Join(pages, "; "), c.want)
		})
	}
}

func TestRangeStreamRefusesOptions(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		for request, want := range map[*pb.RangeRequest]codes.Code{
			{SortOrder: pb.RangeRequest_DESCEND}:                                    codes.Unimplemented,
			{SortOrder: pb.RangeRequest_ASCEND, SortTarget: pb.RangeRequest_CREATE}: codes.Unimplemented,
			{MinModRevision: 1}:     codes.Unimplemented,
			{MaxModRevision: 1}:     codes.Unimplemented,
			{MinCreateRevision: -1}: codes.Unimplemented,
			{MaxCreateRevision: 1}:  codes.Unimplemented,
			{SortOrder: 7}:          codes.InvalidArgument,
		} {
			f.expect(fmt.Sprint(request), status.Code(errorOf(readPages(f.openRange(request)))), want)
		}
	})
}

// The stream waits for its client, who reads nothing until the store has changed.
func TestRangeStreamDuringCompaction(t *testing.T) {
	const keys, revision = 150, 151
	for compacted, want := range map[kv.Revision]error{revision: nil, revision + 1: rpctypes.ErrGRPCCompacted} {
		withServer(t, Config{}, func(f *fixture) {
			f.fill(keys, 10_000)
			stream := f.openRange(&pb.RangeRequest{})
			synctest.Wait()
			f.apply(put("k9999", "too late"))
			f.apply(kv.CompactRequest{Revision: compacted})

			pages, err := readPages(stream)
			f.expect("error", err, want)
			f.expect("first page", pages[0], "10")
			f.expect("is complete", pages[len(pages)-1] == "80 of 150 at 151, more: false", want == nil)
		})
	}
}
