//go:build unix

package compat

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	simrecord "github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

var (
	scenarioFile  = flag.String("scenario", "", "the file for BenchmarkScenario: absolute, or from the repository's root")
	scenarioSeeds = flag.Uint64("seeds", 20, "the number of simulated runs of each variant in BenchmarkScenario")
)

const (
	// maxLateness is how long after its time an action may take effect.
	maxLateness = 100 * unit.Millisecond
	// pauseAfterError is the shortest pause of a simulated client after a failed request.
	pauseAfterError = 10 * unit.Millisecond
)

// BenchmarkScenario plays each variant of a scenario in the simulator and on three etcd processes, and prints what the
// clients saw in both. Each iteration is one run on a new cluster. It needs Linux with user namespaces, ip, strace,
// and nft. This command runs each variant five times:
//
//	go -C tools/compat test . -exec 'unshare -Urn' -run '^$' -bench Scenario -benchtime 5x \
//	  -scenario docs/reference/accuracy/leader-disk.scenario
//
// A scenario can use the following, each listed with what it becomes on etcd:
//
//   - timing: etcd's flags; the range of election timeouts must be like 1s..2s
//   - network latency up to 1 ms, disk up to 2 ms: the real loopback, and the disk of TMPDIR, with fsync
//   - register clients, without retries: the same workload, over gRPC
//   - at 0s timeout S1, which is required: S1 gets the leadership before the run starts
//   - crash, kill, pause, resume of one named member: signals
//   - isolate of one member, heal, link … latency: a relay between the members holds back their data
//   - packet-loss on all links, without added latency: nftables drops TCP packets
//   - disk … slow: strace delays each fsync, which also slows other system calls a little
//
// The benchmark refuses a scenario that uses anything else, and it fails if a fault comes late or affects no message,
// packet, or fsync.
func BenchmarkScenario(b *testing.B) {
	path := *scenarioFile
	if path == "" {
		b.Skip("needs -scenario FILE")
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join("../..", path)
	}
	variants := readPlayableVariants(b, path)
	setUpLoopback(b)
	program := buildEtcd(b)

	for _, v := range variants {
		b.Run(v.Name, func(b *testing.B) {
			simulated := simulateSeeds(b, v.Scenario)
			var measured []experiment.Run
			for seed := uint64(1); b.Loop(); seed++ {
				measured = append(measured, playOnEtcd(b, program, v.Scenario.WithSeed(seed)))
			}
			b.ReportMetric(0, "ns/op") // the scenario sets the length of a run
			logSideBySide(b, simulated, measured)
		})
	}
}

func simulateSeeds(b *testing.B, s *scenario.Scenario) (runs []experiment.Run) {
	for seed := uint64(1); seed <= *scenarioSeeds; seed++ {
		r := experiment.Execute(s, experiment.PeriodOf(s), seed)
		if r.Failure != "" || len(r.Gaps) > 0 {
			b.Fatalf("in the simulator, with seed %d: %s", seed, cmp.Or(r.Failure, "an action was skipped"))
		}
		runs = append(runs, r)
	}
	return runs
}

// logSideBySide prints the measures that etcd's runs have, which are those that a client can observe.
func logSideBySide(b *testing.B, simulated, measured []experiment.Run) {
	const row = "\n%-22s %-32s %s"
	table := fmt.Sprintf(row, "median (min to max)",
		fmt.Sprintf("simulator, %d runs", len(simulated)), fmt.Sprintf("etcd, %d runs", len(measured)))
	for m := range experiment.NumMeasures {
		if experiment.Summarize(measured, m).Measured > 0 {
			table += fmt.Sprintf(row, m, formatSpread(simulated, m), formatSpread(measured, m))
		}
	}
	b.Log(table)
}

func formatSpread(runs []experiment.Run, m experiment.Measure) string {
	summary := experiment.Summarize(runs, m)
	lowest := summary.Max
	for _, r := range runs {
		if v := r.Values[m]; v.Kind != experiment.Empty && v.N < lowest.N {
			lowest = v
		}
	}
	return fmt.Sprintf("%s (%s to %s)", m.Format(summary.Median), m.Format(lowest), m.Format(summary.Max))
}

// etcdRun is one run of a scenario on etcd processes.
type etcdRun struct {
	b       *testing.B
	config  raftsim.Config
	cluster *etcdCluster
	conns   []*grpc.ClientConn
	// origin is the scenario's time 0.
	origin time.Time
	// faults has a function for each fault in progress, which ends it and checks that it has had an effect.
	faults map[string]func()
}

// playOnEtcd runs a scenario that checkPlayable accepts.
func playOnEtcd(b *testing.B, program string, s *scenario.Scenario) experiment.Run {
	r := &etcdRun{b: b, config: s.Config(), faults: map[string]func(){}}
	r.startMembers(program)
	defer r.stop()
	r.moveLeader(memberIndex(r.config.Schedule[0].Action.(action.Timeout).Member))
	r.setPacketLoss(r.config.Network.PacketLoss)

	r.origin = time.Now()
	ctx, stopClients := context.WithCancel(b.Context())
	defer stopClients()
	var clients sync.WaitGroup
	ops := make([][]simrecord.Op, len(r.config.Clients))
	for i, client := range r.config.Clients {
		if !client.Manual {
			clients.Go(func() { ops[i] = r.runClient(ctx, i, s.Length()) })
		}
	}

	r.playSchedule(s.Length())
	stopClients()
	clients.Wait()
	for name := range r.faults {
		r.endFault(name)
	}

	history := slices.Concat(ops...)
	slices.SortFunc(history, func(a, b simrecord.Op) int { return cmp.Compare(a.Called, b.Called) })
	values := experiment.MeasureRequests(history, experiment.PeriodOf(s).Start, s.Length())
	return experiment.Run{Seed: r.config.Seed, Values: values}
}

func memberIndex(t action.Target) int { return int(t) - 1 }

func (r *etcdRun) now() unit.Time { return unit.Time(time.Since(r.origin)) }

func (r *etcdRun) startMembers(program string) {
	timing := r.config.Timing
	r.cluster = newEtcdCluster(r.b, program,
		fmt.Sprintf("--heartbeat-interval=%d", timing.Heartbeat/unit.Millisecond),
		fmt.Sprintf("--election-timeout=%d", timing.Election.Min/unit.Millisecond))

	for member := range 3 {
		time.Sleep(rand.N(time.Duration(timing.Heartbeat))) // or the members would tick in step, and split more votes
		r.cluster.start(member, "new")

		// Unlike clientv3, and like a simulated client, a plain connection fails at once if its member is down.
		conn, err := grpc.NewClient("unix://"+r.cluster.path("client", member),
			grpc.WithTransportCredentials(insecure.NewCredentials()))
		must(r.b, err)
		r.conns = append(r.conns, conn)
	}

	for member := range 3 {
		r.await(memberName(member)+" to start", process{plain: r.cluster.path("client", member)}.isReady)
	}
}

func (r *etcdRun) stop() {
	for _, conn := range r.conns {
		_ = conn.Close()
	}
	r.cluster.stop()
}

func (r *etcdRun) await(what string, isDone func() bool) {
	for start := time.Now(); !isDone(); time.Sleep(etcdTick) {
		if time.Since(start) > time.Minute {
			r.b.Fatalf("waited a minute for %s", what)
		}
	}
}

// moveLeader makes a member the leader, as the scenario's initial timeout does.
func (r *etcdRun) moveLeader(member int) {
	var members []pb.MaintenanceClient
	for _, conn := range r.conns {
		members = append(members, pb.NewMaintenanceClient(conn))
	}

	ctx, cancel := context.WithTimeout(r.b.Context(), time.Minute)
	defer cancel()
	status, err := members[member].Status(ctx, &pb.StatusRequest{})
	must(r.b, err)
	_, err = members[awaitLeader(r.b, members)].MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: status.Header.MemberId})
	must(r.b, err)

	// A follower that has yet to hear of the new leader would lose the first writes.
	time.Sleep(time.Duration(r.config.Timing.Heartbeat))
}

// playSchedule performs the actions after the initial timeout, and returns at the end of the run.
func (r *etcdRun) playSchedule(end unit.Time) {
	for _, s := range r.config.Schedule[1:] {
		if s.At >= end {
			break
		}
		perform, err := imitate(s.Action, &r.config)
		must(r.b, err)

		time.Sleep(time.Duration(s.At - r.now()))
		perform(r)
		if lateness := r.now() - s.At; lateness > maxLateness {
			r.b.Fatalf("%q took effect %v late: use a machine that is less busy", s.Action, lateness)
		}
	}
	time.Sleep(time.Duration(end - r.now()))
}

// runClient sends the requests of client i until the end of the run, by the rules of [raftsim.Client].
func (r *etcdRun) runClient(ctx context.Context, i int, end unit.Time) (ops []simrecord.Op) {
	client, turn := r.config.Clients[i], raftsim.NewTurn(r.config.Seed)
	turn.Client, turn.Name = i, client.Name
	member := memberIndex(client.Endpoint)
	if client.Endpoint == action.AnyMember {
		member = int(turn.Choose(3))
	}

	for minPause := unit.Time(0); ; {
		think := max(minPause, turn.Duration(client.Think))
		time.Sleep(time.Duration(min(think, end-r.now())))
		request, more := client.Workload.Next(turn)
		if !more || r.now() >= end {
			return ops
		}

		op := simrecord.Op{Name: client.Name, Called: r.now()}
		err := r.send(ctx, member, request, client.Timeout)
		op.Request, op.Returned = request, r.now()
		op.Ended = op.Returned < end

		op.Outcome, minPause = linearize.Completed, 0
		if err != nil {
			op.Outcome, minPause = linearize.Unknown, pauseAfterError
		}
		if err != nil && client.Endpoint == action.AnyMember {
			member = (member + 1) % 3
		}
		ops = append(ops, op)
	}
}

// send sends a request of the register workload, and waits for its response.
func (r *etcdRun) send(ctx context.Context, member int, request kv.Request, timeout unit.Time) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(timeout))
	defer cancel()

	store := pb.NewKVClient(r.conns[member])
	switch request := request.(type) {
	case kv.PutRequest:
		_, err = store.Put(ctx, &pb.PutRequest{Key: []byte(request.Key), Value: []byte(request.Value)})
	case kv.RangeRequest:
		_, err = store.Range(ctx, &pb.RangeRequest{Key: []byte(request.Key), Serializable: request.Serializable})
	default:
		panic(fmt.Sprintf("the register workload has sent a %T", request))
	}
	return err
}
