package etcdtest_test

import (
	"context"
	"flag"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/v3/concurrency"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/programs"
)

var rounds = flag.Int("speed", 0, "measure the speed, so many times")

// A bar is how fast something must be, as a time or as simulated seconds in a second.
type bar struct {
	what string
	bar  float64
	unit string
	// span is how many seconds are simulated, 0 to measure the time.
	span float64
	run  func(t *testing.T)
}

var bars = []bar{
	{"one client, 60 requests a second, three members", 60, "simulated s/s", 60, func(t *testing.T) { request(t, 1, 60*60) }},
	{"three clients, 60 requests a second each, three members", 20, "simulated s/s", 20, func(t *testing.T) { request(t, 3, 20*60) }},
	{"the limit: one client, 60 requests a second, grpc-go without etcd", 0, "simulated s/s", 60, func(t *testing.T) { echo(t, 1, 60*60) }},
	{"the limit: three clients, 60 requests a second each, grpc-go without etcd", 0, "simulated s/s", 20, func(t *testing.T) { echo(t, 3, 20*60) }},
	{"six hours of keep-alives, three members", 6, "s", 0, keepAlive},
	{"from New to the first put, one member, real time", 0.003, "s", 0, func(t *testing.T) { firstPut(t) }},
	{"from New to the first put, three members, real time", 0.08, "s", 0, func(t *testing.T) { firstPut(t, etcdtest.Members(3)) }},
	{"100 seeds of a counter with faults, all processors", 60, "s", 0, countSeeds},
}

// TestSpeed prints medians beside their bars, for make bench-applications.
func TestSpeed(t *testing.T) {
	if *rounds == 0 {
		t.Skip("without -speed")
	}
	for _, b := range bars {
		var results []float64
		for i := range *rounds {
			t.Run(fmt.Sprint(b.what, " ", i), func(t *testing.T) {
				began := time.Now()
				b.run(t)
				result := time.Since(began).Seconds()
				if b.span > 0 {
					result = b.span / result
				}
				results = append(results, result)
			})
		}
		slices.Sort(results)
		fmt.Printf("%-75s %8.3g %s", b.what, results[len(results)/2], b.unit)
		if b.bar > 0 {
			fmt.Printf(" (bar: %.3g)", b.bar)
		}
		fmt.Println()
	}
}

// pace is the time between two requests of a client.
const pace = time.Second / 60

func request(t *testing.T, clients, requests int) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		var all sync.WaitGroup
		for i := range clients {
			client := cluster.Client()
			all.Go(func() {
				tick := time.NewTicker(pace)
				for range requests {
					if _, err := client.Put(t.Context(), fmt.Sprint("k", i), "v"); err != nil {
						t.Error(err)
					}
					<-tick.C
				}
			})
		}
		all.Wait()
		cluster.Check()
	})
}

// echoServer answers puts at once.
type echoServer struct{ *pb.UnimplementedKVServer }

func (echoServer) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{}, nil
}

func echo(t *testing.T, clients, requests int) {
	synctest.Test(t, func(t *testing.T) {
		listener := bufconn.Listen(1 << 16)
		server := grpc.NewServer(grpc.WaitForHandlers(true))
		pb.RegisterKVServer(server, echoServer{})
		var serving, all sync.WaitGroup
		serving.Go(func() { _ = server.Serve(listener) })
		for range clients {
			conn, err := grpc.NewClient("passthrough:///echo", grpc.WithTransportCredentials(insecure.NewCredentials()),
				grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
			if err != nil {
				t.Fatal(err)
			}
			all.Go(func() {
				defer func() { _ = conn.Close() }()
				tick := time.NewTicker(pace)
				for range requests {
					if _, err := pb.NewKVClient(conn).Put(t.Context(), &pb.PutRequest{Key: []byte("k"), Value: []byte("v")}); err != nil {
						t.Error(err)
					}
					<-tick.C
				}
			})
		}
		all.Wait()
		server.Stop()
		serving.Wait()
	})
}

func keepAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		session, err := concurrency.NewSession(cluster.Client())
		if err != nil {
			t.Fatal(err)
		}
		select {
		case <-session.Done():
			t.Error("the lease has expired")
		case <-time.After(6 * time.Hour):
		}
		cluster.Check()
	})
}

func firstPut(t *testing.T, options ...etcdtest.Option) {
	if _, err := etcdtest.New(t, options...).Client().Put(t.Context(), "k", "v"); err != nil {
		t.Fatal(err)
	}
}

func countSeeds(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		var all sync.WaitGroup
		for range 3 {
			client := cluster.Client()
			all.Go(func() {
				for range 100 {
					_ = programs.Add(t.Context(), client, "n") // Check judges
					time.Sleep(50 * time.Millisecond)
				}
			})
		}
		all.Wait()
	}, etcdtest.Seeds(100))
}
