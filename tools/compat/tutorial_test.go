//go:build unix

package compat

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
)

// The guide's first steps with etcdctl print what it says.
func TestTutorial(t *testing.T) {
	text, err := os.ReadFile("../../docs/serve/serve.md")
	if err != nil {
		t.Fatal(err)
	}

	_, block, found := strings.Cut(string(text), "```console\n$ castaway serve &\n")
	if !found {
		t.Fatal("the guide has no such steps")
	}

	block, _, _ = strings.Cut(block, "```")

	client := etcdctl{buildEtcdctl(t), startCastaway(t).endpoint(), t.TempDir()}
	for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(step, "\n")
		got := client.run(t, command)
		if strings.TrimSpace(got) != strings.TrimSpace(want) {
			t.Errorf("$ %s\nprints\n%s\nand the guide says\n%s", command, got, want)
		}
	}
}

// RangeStream came with etcd 3.7. Its parts make up what Range returns, and each is within gRPC's default limit of 4
// MiB.
func TestRangeStream(t *testing.T) {
	conn, err := grpc.NewClient(startCastaway(t).endpoint(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close() //nolint:errcheck // the test is over
	client := pb.NewKVClient(conn)
	const keys = 2500
	for i := range keys {
		if _, err := client.Put(t.Context(), &pb.PutRequest{
			Key: fmt.Appendf(nil, "k%d", i), Value: make([]byte, 5000),
		}); err != nil {
			t.Fatal(err)
		}
	}

	all := &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}}
	want, err := client.Range(t.Context(), all, grpc.MaxCallRecvMsgSize(64<<20))
	if err != nil {
		t.Fatal(err)
	}

	stream, err := client.RangeStream(t.Context(), all)
	if err != nil {
		t.Fatal(err)
	}

	got, parts := &pb.RangeResponse{}, 0
	for {
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		proto.Merge(got, part.RangeResponse)
		parts++
	}
	if parts < 2 || len(got.Kvs) != keys || !proto.Equal(got, want) {
		t.Errorf("%d parts with %d keys and the count %d, want %d keys", parts, len(got.Kvs), got.Count, keys)
	}
}
