package embed_test

import (
	"context"
	"fmt"
	"os"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

// A durable store in the same process, with etcd's client.
func Example() {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)

	s, err := embed.Start(embed.Config{Dir: dir})
	if err != nil {
		panic(err)
	}
	defer s.Close()
	client := s.Client() // a *clientv3.Client

	events := client.Watch(ctx, "greeting", clientv3.WithRev(1))
	if _, err := client.Put(ctx, "greeting", "hello"); err != nil {
		panic(err)
	}
	fmt.Printf("%s\n", (<-events).Events[0].Kv.Value)
	// Output: hello
}

// Other processes can connect too.
func Example_listeners() {
	s, err := embed.Start(embed.Config{
		ClientURLs:  []string{"http://127.0.0.1:0"}, // port 0 selects a free port
		MetricsURLs: []string{"http://127.0.0.1:0"},
		Compaction:  server.Compaction{Revisions: 10_000},
	})
	if err != nil {
		panic(err)
	}
	defer s.Close()
	remote, err := clientv3.New(clientv3.Config{Endpoints: s.ClientURLs()})
	if err != nil {
		panic(err)
	}
	defer remote.Close()

	members, err := remote.MemberList(context.Background())
	if err != nil {
		panic(err)
	}
	fmt.Println(members.Members[0].Name)
	// Output: default
}

// The store without gRPC, and a counter that several goroutines could share.
func Example_withoutGRPC() {
	ctx := context.Background()

	node, err := server.Open(server.Config{}) // with a Dir, it keeps its data
	if err != nil {
		panic(err)
	}
	defer node.Close()
	if _, err := node.Do(ctx, kv.PutRequest{Key: "visits", Value: "41"}); err != nil {
		panic(err)
	}

	revision, err := server.Update(ctx, node, "visits", func(value string, exists bool) (string, error) {
		if !exists {
			return "1", nil
		}
		n, err := strconv.Atoi(value)
		return strconv.Itoa(n + 1), err
	})
	if err != nil {
		panic(err)
	}

	response, err := node.Do(ctx, kv.RangeRequest{Span: kv.Span{Key: "visits"}})
	if err != nil {
		panic(err)
	}
	fmt.Println(response.(kv.RangeResponse).KVs[0].Value, "at revision", revision)
	// Output: 42 at revision 3
}
