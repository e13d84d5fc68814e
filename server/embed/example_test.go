package embed_test

import (
	"context"
	"fmt"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

// This example runs a durable store in the same process and uses it through etcd's client.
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

// This example opens a port so that other processes can connect.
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
