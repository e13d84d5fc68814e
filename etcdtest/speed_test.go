package etcdtest_test

import (
	"context"
	"flag"
	"fmt"
	"net"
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
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/programs"
	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

var rounds = flag.Int("speed", 0, "run this `number` of rounds of each measurement")

// scaled returns the size of a measurement, or without -speed a twentieth of it.
func scaled(n int) int {
	if *rounds == 0 {
		return n / 20
	}
	return n
}

// measurements can't be ordinary benchmarks, because synctest.Test needs a *testing.T.
var measurements = []struct {
	name string
	// simulatedSeconds is the virtual time that run covers, or 0 if only the real time matters.
	simulatedSeconds float64
	run              func(t *testing.T)
}{
	// Each client sends 60 requests per second. Targets: 60 and 20 simulated seconds per second.
	{"Put/clients=1", 60, func(t *testing.T) { putToCluster(t, 1, scaled(60*60)) }},
	{"Put/clients=3", 20, func(t *testing.T) { putToCluster(t, 3, scaled(20*60)) }},
	// The same load on grpc-go alone is the upper bound.
	{"GRPCOnly/clients=1", 60, func(t *testing.T) { putToEchoServer(t, 1, scaled(60*60)) }},
	{"GRPCOnly/clients=3", 20, func(t *testing.T) { putToEchoServer(t, 3, scaled(20*60)) }},
	// Target: 6 s.
	{"KeepAliveSixHours", 0, keepAlive},
	// From New to the first response, in real time. Targets: 3 ms and 80 ms.
	{"FirstPut/members=1", 0, func(t *testing.T) { firstPut(t) }},
	{"FirstPut/members=3", 0, func(t *testing.T) { firstPut(t, etcdtest.Members(3)) }},
	// With faults, on all CPUs. Target: 20 s on two cores.
	{"Counter100Seeds", 0, runCounterSeeds},
	// A minute with a request per second, with faults. The start of each process is a large part.
	{"Minute20Seeds", 0, runMinuteSeeds},
	// Two clients that take a mutex twice each, on all CPUs.
	{"Explore2000Schedules", 0, func(t *testing.T) {
		etcdtest.Explore(t, lockTwice(false), etcdtest.Without(faults.LeaseOutage), etcdtest.MaxSchedules(scaled(2000)))
	}},
}

// TestSpeed prints its measurements in the format that benchstat reads. CPU time depends less on the machine's load
// than real time, but does not include the processes in which Run executes seeds.
func TestSpeed(t *testing.T) {
	depth.SkipIfShort(t, "it only keeps the measurements working")
	for _, m := range measurements {
		if *rounds == 0 {
			t.Run(m.name, m.run)
		}
		for range *rounds {
			t.Run(m.name, func(t *testing.T) {
				start := time.Now()
				cpuAtStart := cputime.Used()
				m.run(t)
				elapsed := time.Since(start)
				cpu := cputime.Used() - cpuAtStart

				fmt.Printf("Benchmark%s 1 %d ns/op %d own-cpu-ns/op", m.name, elapsed.Nanoseconds(), cpu.Nanoseconds())
				if m.simulatedSeconds > 0 {
					fmt.Printf(" %.1f simulated-s/s", m.simulatedSeconds/elapsed.Seconds())
				}
				fmt.Println()
			})
		}
	}
}

// requestInterval is the time between two requests of a client.
const requestInterval = time.Second / 60

func putToCluster(t *testing.T, clients, requests int) {
	synctest.Test(t, func(t *testing.T) {
		cluster := etcdtest.New(t, etcdtest.Members(3))
		var all sync.WaitGroup
		for i := range clients {
			client := cluster.Client()
			all.Go(func() {
				tick := time.NewTicker(requestInterval)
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

// echoServer responds to puts immediately.
type echoServer struct{ pb.UnimplementedKVServer }

func (*echoServer) Put(context.Context, *pb.PutRequest) (*pb.PutResponse, error) {
	return &pb.PutResponse{}, nil
}

func putToEchoServer(t *testing.T, clients, requests int) {
	synctest.Test(t, func(t *testing.T) {
		listener := bufconn.Listen(1 << 16)
		server := grpc.NewServer(grpc.WaitForHandlers(true))
		pb.RegisterKVServer(server, &echoServer{})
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
				tick := time.NewTicker(requestInterval)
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
		case <-time.After(time.Duration(scaled(6*60)) * time.Minute):
		}
		cluster.Check()
	})
}

func firstPut(t *testing.T, options ...etcdtest.Option) {
	if _, err := etcdtest.New(t, options...).Client().Put(t.Context(), "k", "v"); err != nil {
		t.Fatal(err)
	}
}

func runCounterSeeds(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		var all sync.WaitGroup
		for range 3 {
			client := cluster.Client()
			all.Go(func() {
				for range 100 {
					_ = programs.Add(t.Context(), client, "n") // Run checks the history
					time.Sleep(50 * time.Millisecond)
				}
			})
		}
		all.Wait()
	}, etcdtest.Seeds(scaled(100)))
}

func runMinuteSeeds(t *testing.T) {
	etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		for range 60 {
			_, _ = client.Put(t.Context(), "k", "v") // Run checks the history
			time.Sleep(time.Second)
		}
	}, etcdtest.Seeds(scaled(20)))
}
