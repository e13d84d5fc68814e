//go:build unix

package compat

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rogpeppe/go-internal/diff"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/server/extras"
)

var allFaults = flag.Bool("all-faults", false,
	"let TestFaults also compare the outcomes that take minutes, or need a machine that is not overloaded")

// TestFaults applies the same faults to three etcd processes and to simulated clusters, and compares what clients get.
// The simulation runs twice: in virtual time with etcdtest's client, and on TCP ports with the stock client.
func TestFaults(t *testing.T) {
	program := buildEtcd(t)
	var etcd, virtual, ports map[string]string
	var runs sync.WaitGroup
	runs.Go(func() {
		t.Run("etcd", func(t *testing.T) {
			etcd = probeAll(beforeTimeout(t), t, *allFaults, func() faultyCluster { return startEtcdCluster(t, program) })
		})
	})

	runs.Go(func() {
		t.Run("ports", func(t *testing.T) {
			ports = probeAll(beforeTimeout(t), t, *allFaults, func() faultyCluster { return startPortCluster(t) })
		})
	})

	t.Run("virtual", func(t *testing.T) { virtual = probeInVirtualTime(t, *allFaults) })
	runs.Wait()
	if etcd == nil || virtual == nil || ports == nil {
		return // a run has failed, or was not selected
	}

	for _, name := range slices.Sorted(maps.Keys(etcd)) {
		want := etcd[name]
		inBubble, probed := virtual[name] // it has no HTTP
		same := ports[name] == want && (!probed || inBubble == want)
		t.Logf("%-72s %s", name, want)
		if !same {
			t.Errorf("%s:\n  etcd:            %s\n  on ports:        %s\n  in virtual time: %s",
				name, want, ports[name], inBubble)
		}
	}
	t.Logf("compared %d outcomes", len(etcd))

	if *allFaults {
		maps.DeleteFunc(etcd, func(name, _ string) bool { return virtual[name] == "" })
		golden.Check(t, recordedOutcomes, formatOutcomes(etcd))
	}
}

// recordedOutcomes has what real etcd did in TestFaults with -all-faults and -update.
const recordedOutcomes = "testdata/faults.outcomes"

// In virtual time, all situations are quick and repeatable, so they need no soak test.
func TestFaultsAgainstRecording(t *testing.T) {
	want, err := os.ReadFile(recordedOutcomes)
	must(t, err)

	got := formatOutcomes(probeInVirtualTime(t, true))
	if got != string(want) {
		t.Errorf("%s", diff.Diff("etcd", want, "the simulation", []byte(got)))
	}
}

func probeInVirtualTime(t *testing.T, all bool) (outcomes map[string]string) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		outcomes = probeAll(ctx, t, all, func() faultyCluster { return startVirtualCluster(t) })
	})
	return outcomes
}

func formatOutcomes(outcomes map[string]string) (text string) {
	for _, name := range slices.Sorted(maps.Keys(outcomes)) {
		text += name + ": " + outcomes[name] + "\n"
	}
	return text
}

// fault is an action of the scenario language that applies to one member.
type fault string

const (
	kill, restart fault = "kill", "restart"
	pause, resume fault = "pause", "resume"
	isolate, heal fault = "isolate", "heal"
)

// faultyCluster starts with the members 0, 1 and 2.
type faultyCluster interface {
	inject(f fault, member int)
	// clientConfig returns the configuration of a client of the given members.
	clientConfig(members ...int) clientv3.Config
	// address returns where a member serves HTTP, or "" if it does not.
	address(member int) (network, address string)
	// newPeerURL returns the peer URL for the next member, and startAdded starts that member once it has been added.
	newPeerURL() string
	startAdded(member int)
}

func memberName(member int) string { return fmt.Sprint("S", member+1) }

// command returns the statement that applies f to a member.
func (f fault) command(member int) string {
	if f == heal {
		return string(f)
	}
	return string(f) + " " + memberName(member)
}

// simulatedPeers is the part of a faultyCluster that the simulator does not need, because it starts added members itself.
type simulatedPeers struct{}

func (simulatedPeers) newPeerURL() string { return "http://127.0.0.1:1" }
func (simulatedPeers) startAdded(int)     {}

// virtualCluster is a faultyCluster of etcdtest, which is reached within the process.
type virtualCluster struct {
	*etcdtest.Cluster
	simulatedPeers
}

func startVirtualCluster(t *testing.T) faultyCluster {
	return virtualCluster{Cluster: etcdtest.New(t, etcdtest.Members(3))}
}

func (c virtualCluster) inject(f fault, member int) { c.Do(f.command(member)) }

func (c virtualCluster) clientConfig(members ...int) clientv3.Config {
	config := c.Config()
	config.Endpoints = nil
	for _, member := range members {
		config.Endpoints = append(config.Endpoints, c.Endpoints()[member])
	}
	return config
}

func (virtualCluster) address(int) (network, address string) { return "", "" }

// portCluster is a simulated faultyCluster on TCP ports. It is served as by castaway cluster, because the ports of
// etcdtest have no /metrics.
type portCluster struct {
	simulatedPeers
	t     *testing.T
	sim   *simserver.Cluster
	ports *simserver.Ports
}

func startPortCluster(t *testing.T) faultyCluster {
	world, err := simserver.NewElected(simserver.DefaultConfig(3))
	must(t, err)
	sim := simserver.Start(world, nil)

	ports, err := sim.Listen(simserver.ListenConfig{AddExtras: extras.Add})
	must(t, err)
	t.Cleanup(func() {
		sim.Close()
		must(t, ports.Close())
	})
	return portCluster{t: t, sim: sim, ports: ports}
}

func (c portCluster) inject(f fault, member int) { must(c.t, c.sim.Exec(f.command(member))) }

func (c portCluster) clientConfig(members ...int) clientv3.Config {
	config := clientv3.Config{Logger: zap.NewNop()}
	for _, member := range members {
		config.Endpoints = append(config.Endpoints, c.ports.URLs()[member])
	}
	return config
}

func (c portCluster) address(member int) (network, address string) {
	return "tcp", strings.TrimPrefix(c.ports.URLs()[member], "http://")
}

// prober applies faults to a cluster, and records the outcomes of calls.
type prober struct {
	faultyCluster
	t   *testing.T
	ctx context.Context // ends before the test's timeout
	// clients holds a client of each member, and ids the members' IDs.
	clients []*clientv3.Client
	ids     []uint64
	// The members by their role when the cluster was last healthy.
	leader, follower, other int

	running  sync.WaitGroup
	mu       sync.Mutex
	outcomes map[string]string
	// all adds the outcomes that take minutes in real time, or need a machine that is not overloaded.
	all bool
}

// A probe makes calls, and returns their outcome: an error, or a value to compare.
type probe func(context.Context) any

// observe runs a probe in the background, and records the class of its outcome. A patience of 0 sets no limit.
func (p *prober) observe(name string, patience time.Duration, run probe) {
	p.running.Go(func() {
		ctx, cancel := context.WithCancel(p.ctx)
		defer cancel()
		if patience > 0 {
			ctx, cancel = context.WithTimeout(ctx, patience)
			defer cancel()
		}
		p.record(name, run(ctx))
	})
}

// observeHealthy runs a probe that needs a healthy cluster, and waits for it. A busy machine can cause an election at
// any time, so an outcome counts only if no election or overload is to blame.
func (p *prober) observeHealthy(name string, run probe) {
	last := ""
	p.await(name, func(ctx context.Context) bool {
		outcome := run(ctx)
		p.record(name, outcome)
		class := classify(outcome)
		if class != last && transient.MatchString(class) {
			p.t.Logf("%s: waiting after %q", name, class)
		}
		last = class
		return !transient.MatchString(class)
	})
}

var transient = regexp.MustCompile("timed out|leader changed|no leader|unhealthy cluster|^" + noResponse)

func (p *prober) record(name string, outcome any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.outcomes[name] = classify(outcome)
}

const noResponse = "no response"

// classify describes an outcome without the details that depend on chance.
func classify(outcome any) string {
	err, isError := outcome.(error)
	etcdError, isEtcdError := errors.AsType[rpctypes.EtcdError](err)
	switch {
	case outcome == nil:
		return "ok"
	case !isError:
		return fmt.Sprint(outcome)
	case errors.Is(err, context.DeadlineExceeded), status.Code(err) == codes.DeadlineExceeded:
		return noResponse
	case isEtcdError: // a timeout's possible reason depends on who wins the election
		text, _, _ := strings.Cut(err.Error(), ", possibly due to")
		return fmt.Sprint(etcdError.Code(), ": ", text)
	case status.Code(err) == codes.Unavailable:
		return "connection lost"
	}
	return err.Error()
}

// errorOnly makes the error of a call its outcome.
func errorOnly[T any](_ T, err error) any { return err }

// await waits until a condition holds. Each check may take ten seconds, which is longer than etcd's request timeout.
func (p *prober) await(what string, condition func(context.Context) bool) {
	for ; ; time.Sleep(50 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(p.ctx, 10*time.Second)
		holds := condition(ctx)
		cancel()
		if holds {
			return
		}
		if p.ctx.Err() != nil {
			p.t.Fatalf("%s: still waiting at the end of the test", what)
		}
	}
}

// connect returns a new client of the given members.
func (p *prober) connect(members ...int) *clientv3.Client {
	client, err := clientv3.New(p.clientConfig(members...))
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = client.Close() })
	return client
}

// putWithin writes a key, and gives up after the given time.
func (p *prober) putWithin(client *clientv3.Client, patience time.Duration) error {
	ctx, cancel := context.WithTimeout(p.ctx, patience)
	defer cancel()
	_, err := client.Put(ctx, "k", "v")
	return err
}

// writeAgain writes until that succeeds, and returns an error only if ctx ends first.
func (p *prober) writeAgain(ctx context.Context, client *clientv3.Client) error {
	for p.putWithin(client, time.Second) != nil && ctx.Err() == nil {
		time.Sleep(20 * time.Millisecond)
	}
	return ctx.Err()
}

func (p *prober) status(ctx context.Context, member int) (*clientv3.StatusResponse, error) {
	return p.clients[member].Status(ctx, p.clients[member].Endpoints()[0])
}

// settle waits for all probes, and then until each of the three members accepts writes. It connects new clients, which
// are not backing off, and finds the leader.
func (p *prober) settle() {
	p.running.Wait()
	p.clients, p.ids = nil, make([]uint64, 3)
	for member := range 3 {
		p.clients = append(p.clients, p.connect(member))
		if err := p.writeAgain(p.ctx, p.clients[member]); err != nil {
			p.t.Fatalf("%s accepts no writes: %v", memberName(member), err)
		}
	}

	p.await("a leader", func(ctx context.Context) (found bool) {
		for member := range 3 {
			s, err := p.status(ctx, member)
			if err != nil {
				return false
			}
			p.ids[member] = s.Header.MemberId
			if s.Leader == s.Header.MemberId {
				p.leader, p.follower, p.other, found = member, (member+1)%3, (member+2)%3, true
			}
		}
		return found
	})
}

// grant returns a new lease.
func (p *prober) grant(ttl int64) (id clientv3.LeaseID) {
	p.await("a lease", func(ctx context.Context) bool {
		r, err := p.clients[p.leader].Grant(ctx, ttl)
		if err == nil {
			id = r.ID
		}
		return err == nil
	})
	return id
}

// observeHTTP records the status code of a GET request, and the parts of the body that match a pattern.
func (p *prober) observeHTTP(name string, member int, path, pattern string) {
	network, address := p.address(member)
	if address == "" {
		return
	}

	client := http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		},
	}}

	p.observe(name+" "+path, 0, func(ctx context.Context) any {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://localhost"+path, nil)
		if err != nil {
			return err
		}

		response, err := client.Do(request)
		if failure, ok := errors.AsType[*net.OpError](err); ok {
			return failure.Op + " fails"
		} else if err != nil {
			return err
		}

		body, err := io.ReadAll(response.Body)
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return err
		}
		parts := regexp.MustCompile("(?m)"+pattern).FindAllString(string(body), -1)
		if len(parts) == 0 {
			p.t.Errorf("%s nothing in %s matches %s, so only the status would be compared", name, path, pattern)
		}
		return fmt.Sprint(response.StatusCode, slices.Sorted(slices.Values(parts)))
	})
}
