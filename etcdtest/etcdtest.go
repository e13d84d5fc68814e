// Package etcdtest tests programs that use etcd against a simulated cluster with injected faults.
//
// The program uses the unmodified go.etcd.io/etcd/client/v3. The members run inside the test's process, without
// ports, files or global state. [Run] tries many seeds, each with different faults:
//
//	func TestCounter(t *testing.T) {
//		etcdtest.Run(t, func(t *testing.T, cluster *etcdtest.Cluster) {
//			client := cluster.Client()
//			… // your code
//		})
//	}
//
// In a bubble of testing/synctest, time is virtual: hours pass in seconds, and the same seed gives the same run. Run
// creates the bubble for you. With [New], you create it yourself:
//
//	synctest.Test(t, func(t *testing.T) {
//		cluster := etcdtest.New(t, etcdtest.Members(3))
//		cluster.Do("isolate leader")
//		… // your code
//		cluster.Check()
//	})
//
// Without a bubble, the same cluster runs in real time, and Endpoints serves programs in other processes.
//
// docs/test/etcd-clients.md begins with a first test and continues with common mistakes.
package etcdtest

import (
	"context"
	"errors"
	"math"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/server/api"
)

// Cluster is a simulated etcd cluster. Its methods can be called from several goroutines.
type Cluster struct {
	t       testing.TB
	sim     *simserver.Cluster
	members int
	servers []*grpc.Server
	serving sync.WaitGroup

	recorder  historyRecorder
	traceTail traceTail
	// ctx is canceled when the test ends.
	ctx    context.Context //nolint:containedctx // bounds the cluster's lifetime
	cancel context.CancelFunc
	// injecting is done once the goroutine that injects random faults has exited.
	injecting sync.WaitGroup
	// stopInjecting prevents further random faults.
	stopInjecting context.CancelFunc
	// seed is the value of -castaway.seed that selects this cluster.
	seed uint64
	// repeatCommand is the go test command that reruns this seed. It is empty for a cluster created by New.
	repeatCommand string

	mu      sync.Mutex
	clients int
	closers []func() error
	// ports are the endpoints for other processes, one for each member.
	ports *simserver.Ports
	locks map[string]*Lock
	// lockViolation describes the first use of a lock with a stale fencing token. It is nil if there was none.
	lockViolation error
	// injectedFaults lists the random faults injected so far, for shrinking after a failure.
	injectedFaults []faults.Fault
}

// Run calls test with a new cluster for each seed, and then calls the cluster's Check. Each seed is a subtest in
// virtual time, with the random faults of that seed. Seeds run in parallel; after a failure, no further one is started.
func Run(t *testing.T, test func(t *testing.T, cluster *Cluster), options ...Option) {
	t.Helper()
	testName := t.Name()
	queue := seedtest.NewQueue(t, applyOptions(t, settings{seeds: seedtest.DefaultSeeds(100)}, options).seeds)
	queue.RunSubtests(t, func(t *testing.T, seed uint64) {
		t.Cleanup(func() {
			if t.Failed() {
				queue.StopAt(seed)
			}
		})
		synctest.Test(t, func(t *testing.T) {
			s := applyOptions(t, settings{seed: seed, faults: true}, options)
			s.members = seedtest.Members(s.members)
			cluster := newCluster(t, s, seed, seedtest.Command(testName, seedtest.SeedFlag(seed)))
			test(t, cluster)
			cluster.Check()
		})
	})
}

// New starts a cluster and returns when it has a leader. The cluster stops when the test ends. Without options, it has
// a single member that responds without delay.
func New(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	s := applyOptions(t, settings{}, options)
	return newCluster(t, s, s.seed, "")
}

// newCluster starts a cluster with settings s and waits for a leader. seed and repeatCommand tell how to reproduce a
// failure; repeatCommand may be empty.
func newCluster(t testing.TB, s settings, seed uint64, repeatCommand string) *Cluster {
	t.Helper()
	config := s.config()
	world, err := raftsim.New(config)
	if err != nil {
		t.Fatalf("etcdtest: %v", err)
	}
	if !simserver.Elect(world) {
		t.Fatal("etcdtest: the cluster has no leader after ten election timeouts")
	}
	c := &Cluster{t: t, members: config.Members, locks: map[string]*Lock{}, stopInjecting: func() {}}
	c.seed, c.repeatCommand = seed, repeatCommand
	c.traceTail.testFailed = t.Failed
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.sim = simserver.Start(world, c.traceTail.observe)
	t.Cleanup(c.close)
	for id := range c.members {
		c.serve(c.sim.Member(raft.ID(id + 1)))
	}
	if s.faults {
		c.startInjecting(s.seed)
	}
	return c
}

// faultPhaseLength is how long random faults are injected.
const faultPhaseLength = time.Minute

// startInjecting starts a goroutine that injects random faults, derived from seed, for faultPhaseLength.
func (c *Cluster) startInjecting(seed uint64) {
	ctx, cancel := context.WithCancel(c.ctx)
	c.stopInjecting = cancel
	config := faults.Config{Seed: seed, Length: faultPhaseLength, Before: func(f faults.Fault) bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		enabled := seedtest.FaultEnabled(c.seed, f.Number)
		if enabled {
			c.injectedFaults = append(c.injectedFaults, f)
		}
		return enabled
	}}
	c.injecting.Go(func() { faults.Inject(ctx, c.sim, config) })
}

// serve starts an in-process gRPC server with etcd's API for member m.
func (c *Cluster) serve(m *simserver.Member) {
	g := grpc.NewServer(
		grpc.WaitForHandlers(true), grpc.MaxRecvMsgSize(math.MaxInt32), grpc.MaxConcurrentStreams(math.MaxInt32),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second, PermitWithoutStream: true}),
	)
	api.Register(g, m, api.Config{ProgressInterval: 10 * time.Minute})
	c.servers = append(c.servers, g)
	c.serving.Go(func() { _ = g.Serve(m.Listener()) }) // returns when the cluster is closed
}

// close is the test's cleanup. It logs a report if the test has failed, and then stops the clients, the cluster and
// the servers, so that no goroutine is left.
func (c *Cluster) close() {
	c.t.Helper()
	if file := os.Getenv(scenarioFileEnv); file != "" {
		c.saveForParent(file)
	} else if c.t.Failed() {
		c.reportFailure()
	}
	c.cancel()
	c.injecting.Wait()
	c.mu.Lock()
	list := c.closers
	c.mu.Unlock()
	var errs []error
	for _, end := range list {
		errs = append(errs, end())
	}
	if err := errors.Join(errs...); err != nil {
		c.t.Errorf("etcdtest: %v", err)
	}
	c.sim.Close()
	for _, s := range c.servers {
		s.Stop()
	}
	if c.ports != nil {
		if err := c.ports.Close(); err != nil {
			c.t.Errorf("etcdtest: %v", err)
		}
	}
	c.serving.Wait()
}
