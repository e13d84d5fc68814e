//go:build unix

package compat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"pgregory.net/rapid"
)

// streamServers starts Castaway and etcd, with a limit on requests that makes small values fill a message.
func streamServers(t *testing.T) (castaway, etcd pb.KVClient) {
	connect := func(p process) pb.KVClient {
		conn, err := grpc.NewClient(p.endpoint(), grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithStaticStreamWindowSize(64<<10))
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return pb.NewKVClient(conn)
	}
	flags := []string{"--max-request-bytes", "8000", "--unsafe-no-fsync"}
	return connect(startCastaway(t, flags...)), connect(startRealEtcd(t, flags...))
}

// replaceKeys deletes all keys, and writes one key for each size of a value. It returns the last revision.
func replaceKeys(t *testing.T, server pb.KVClient, sizes []int) (revision int64) {
	deleted, err := server.DeleteRange(t.Context(), &pb.DeleteRangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
	must(t, err)
	revision = deleted.Header.Revision
	for i, size := range sizes {
		r, err := server.Put(t.Context(), &pb.PutRequest{Key: fmt.Appendf(nil, "k%03d", i), Value: make([]byte, size)})
		must(t, err)
		revision = r.Header.Revision
	}
	return revision
}

// readStream describes each message of a RangeStream, and then its end. It calls afterFirst after the first message.
func readStream(ctx context.Context, server pb.KVClient, r *pb.RangeRequest, afterFirst func()) (lines []string) {
	stream, err := server.RangeStream(ctx, r)
	for err == nil {
		var m *pb.RangeStreamResponse
		if m, err = stream.Recv(); err != nil {
			break
		}

		page := m.RangeResponse
		line := fmt.Sprintf("revision %d, count %d, more %t:", page.Header.GetRevision(), page.Count, page.More)
		for _, p := range page.Kvs {
			line += fmt.Sprintf(" %s@%d(%d)", p.Key, p.ModRevision, len(p.Value))
		}
		if lines = append(lines, line); len(lines) == 1 {
			afterFirst()
		}
	}
	if errors.Is(err, io.EOF) {
		return lines
	}
	return append(lines, err.Error())
}

func expectSameStream(t rapid.TB, castaway, etcd pb.KVClient, r *pb.RangeRequest) (lines []string) {
	got := readStream(context.Background(), castaway, r, func() {})
	want := readStream(context.Background(), etcd, r, func() {})
	if !slices.Equal(got, want) {
		t.Fatalf("for %v, Castaway sends\n%s\nand etcd\n%s", r, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return want
}

func TestRangeStream(t *testing.T) {
	castaway, etcd := streamServers(t)
	rapid.Check(t, func(r *rapid.T) {
		keys := rapid.SampledFrom([]int{0, 9, 10, 11, 30, 31, 75}).Draw(r, "keys")
		largest := rapid.SampledFrom([]int{0, 400, 7000}).Draw(r, "largest value")
		sizes := rapid.SliceOfN(rapid.IntRange(largest/4, largest), keys, keys).Draw(r, "sizes")
		replaceKeys(t, castaway, sizes)
		revision := replaceKeys(t, etcd, sizes)

		// Each sort target puts these keys in key order. For other orders, see docs/reference/compatibility.md.
		rarely := func(values ...int64) int64 {
			return pick(r, append(make([]int64, 6*len(values)), values...)...)
		}
		for range 10 {
			request := &pb.RangeRequest{
				Key: []byte(pick(r, "k", "k", "k", "k005", "")), RangeEnd: []byte(pick(r, "l", "\x00", "k040", "")),
				Limit: pick[int64](r, 0, 0, 0, -1, 1, 10, 11, 30, 1000), Revision: rarely(-1, revision-3, revision, revision+1),
				KeysOnly: rarely(1) == 1, CountOnly: rarely(1) == 1, Serializable: rarely(1) == 1,
				SortOrder: pb.RangeRequest_SortOrder(rarely(1, 1, 2, 3)), SortTarget: pb.RangeRequest_SortTarget(rarely(1, 2, 3, 5)),
			}
			*pick(r, &request.MinModRevision, &request.MaxModRevision, &request.MinCreateRevision, &request.MaxCreateRevision) = rarely(1)
			expectSameStream(r, castaway, etcd, request)
		}
	})
}

// One byte decides whether the second message is larger or smaller than the first.
func TestRangeStreamThresholds(t *testing.T) {
	castaway, etcd := streamServers(t)
	for _, typical := range []int{370, 1570} {
		messages := map[int]bool{}
		for first := typical + 60; first < typical+130; first++ {
			sizes := slices.Repeat([]int{typical}, 21)
			sizes[0] = first
			replaceKeys(t, castaway, sizes)
			replaceKeys(t, etcd, sizes)
			messages[len(expectSameStream(t, castaway, etcd, &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l")}))] = true
		}
		if len(messages) != 2 {
			t.Errorf("values of about %d bytes don't cross a threshold: %v", typical, messages)
		}
	}
}

// Flow control stops both servers long before the end of the stream, so the compaction overtakes it.
func TestRangeStreamDuringCompaction(t *testing.T) {
	castaway, etcd := streamServers(t)
	for _, beyond := range []int64{0, 1} {
		var ends []string
		for _, server := range []pb.KVClient{castaway, etcd} {
			revision := replaceKeys(t, server, slices.Repeat([]int{7000}, 200))
			lines := readStream(t.Context(), server, &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l")}, func() {
				_, err := server.Put(t.Context(), &pb.PutRequest{Key: []byte("k999")})
				must(t, err)
				_, err = server.Compact(t.Context(), &pb.CompactionRequest{Revision: revision + beyond})
				must(t, err)
			})
			ends = append(ends, lines[len(lines)-1])
		}
		if ends[0] != ends[1] || strings.Contains(ends[1], "compacted") != (beyond > 0) {
			t.Errorf("with a compaction %d revisions later, Castaway ends with\n%s\nand etcd with\n%s", beyond, ends[0], ends[1])
		}
	}
}
