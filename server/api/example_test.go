package api_test

import (
	"context"
	"fmt"
	"net"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/api"
)

// An in-memory node serves etcd's gRPC API on a local port.
func Example() {
	node, err := server.Open(server.Config{})
	if err != nil {
		panic(err)
	}
	defer func() { _ = node.Close() }()
	s, err := api.New(node, api.Config{Name: "default"})
	if err != nil {
		panic(err)
	}
	defer func() { _ = s.Stop() }()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	go func() { _ = s.Serve(listener, nil) }()

	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		panic(err)
	}
	defer func() { _ = conn.Close() }()
	ctx, client := context.Background(), pb.NewKVClient(conn)
	put, err := client.Put(ctx, &pb.PutRequest{Key: []byte("greeting"), Value: []byte("hello")})
	if err != nil {
		panic(err)
	}
	fmt.Println("revision", put.Header.Revision)
	_, err = client.Range(ctx, &pb.RangeRequest{Key: []byte("greeting"), Revision: 9})
	fmt.Println(err)
	// Output:
	// revision 2
	// rpc error: code = OutOfRange desc = etcdserver: mvcc: required revision is a future revision
}
