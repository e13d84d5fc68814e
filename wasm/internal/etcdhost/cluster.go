package etcdhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/server/api"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// cluster is a simulated cluster with its random faults.
type cluster struct {
	sim *simserver.Cluster
	// injecting is done once the random faults have ended. stopInjecting ends them.
	injecting     sync.WaitGroup
	stopInjecting context.CancelFunc
	chosen        *faults.Chosen

	mu     sync.Mutex
	faults []Fault
	// served is the set of members that have a server.
	served map[raft.ID]bool
}

func (h *Host) startCluster(config *ClusterConfig, urls []string) error {
	if config.Members < 1 || config.Members > action.MaxMembers {
		return fmt.Errorf("members: expected 1 to %d, found %d", action.MaxMembers, config.Members)
	}
	injection := faults.Config{Seed: config.Seed, Length: faults.PhaseLength}
	for _, name := range config.Without {
		kind, err := faults.ParseKind(name)
		if err != nil {
			return fmt.Errorf("without: %w", err)
		}
		injection.Skip = append(injection.Skip, kind)
	}
	worldConfig := simserver.DefaultConfig(config.Members)
	worldConfig.Seed = config.Seed
	world, err := raftsim.New(worldConfig)
	if err != nil {
		return err
	}
	if !simserver.Elect(world) {
		return errors.New("the cluster has no leader after ten election timeouts")
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &cluster{stopInjecting: cancel, faults: []Fault{}, served: map[raft.ID]bool{}}
	c.chosen = faults.NewChosen(world)
	c.sim = simserver.Start(world, c.chosen.Observe)
	c.sim.Advertise(func(id raft.ID) string {
		if int(id) <= len(urls) {
			return urls[id-1]
		}
		return fmt.Sprintf("http://s%d.castaway.invalid:2379", id) // a member that is added later has no port
	})
	if config.Faults {
		injection.Before = func(f faults.Fault) bool {
			enabled := config.Only == nil || slices.Contains(config.Only, f.Number)
			if enabled {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.faults = append(c.faults, Fault{f.Number, string(f.Kind), f.String()})
			}
			return enabled
		}
		c.injecting.Go(func() { faults.Inject(ctx, c.sim, injection) })
	}
	h.cluster, h.dial = c, c.dial
	return nil
}

// dial connects a client to a member, and starts the member's server unless that is running.
func (c *cluster) dial(ctx context.Context, l link) (net.Conn, error) {
	var ids []raft.ID
	c.sim.Observe(func(w *raftsim.World) { ids = w.MemberIDs() })
	i := slices.IndexFunc(ids, func(id raft.ID) bool { return int(id) == l.member })
	if i < 0 {
		return nil, errNoMember
	}
	if err := c.serve(ids[i]); err != nil {
		return nil, err
	}
	return c.sim.Member(ids[i]).Dial(ctx, l.client)
}

func (c *cluster) serve(id raft.ID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.served[id] {
		return nil
	}
	m := c.sim.Member(id)
	s, err := api.New(m, api.Config{
		Name: raft.Name(id), Quota: machine.DefaultQuota, Unlimited: true, Authenticator: m.Authenticator(),
	})
	c.served[id] = err == nil
	if err == nil {
		go s.Serve(m.Listener(), nil) //nolint:errcheck // the listener can't fail
	}
	return err
}

// control executes a command that has no result.
func (c *cluster) control(ctx context.Context, command *Command) error {
	switch command.Op {
	case Exec:
		for _, name := range command.Clients {
			if err := c.sim.Join(name); err != nil {
				return err
			}
		}
		return c.chosen.Exec(c.sim, command.Text)
	case ExpireLease:
		id, err := strconv.ParseInt(command.Text, 10, 64)
		if err != nil {
			return fmt.Errorf("expected the ID of a lease as a decimal number, found %q", command.Text)
		}
		err = c.chosen.ExpireLease(c.sim, kv.LeaseID(id))
		if err != nil && !errors.Is(err, kv.ErrLeaseNotFound) {
			return fmt.Errorf("expireLease: lease %d may still exist: %w", id, err)
		}
	case WaitForFaults:
		ctx, cancel := context.WithTimeout(ctx, faults.PhaseLength)
		defer cancel()
		if c.sim.AwaitActivity(ctx) == nil {
			c.injecting.Wait()
		}
	case EndFaults:
		c.stopInjecting()
		c.injecting.Wait()
		return c.sim.Exec("end-faults")
	default:
		return fmt.Errorf("unexpected command %q", command.Op)
	}
	return nil
}

// report checks the run so far. earlier is the Tally of another report, or "".
func (c *cluster) report(earlier string) (*Report, error) {
	c.mu.Lock()
	r := &Report{Verdict: Correct, Faults: slices.Clone(c.faults)}
	c.mu.Unlock()
	chosen := c.chosen.Outcome(c.sim, len(r.Faults) > 0)
	r.HasFaults, r.Skipped = len(r.Faults) > 0 || chosen.HasFaults, append([]string{}, chosen.Skipped...)
	if err := c.sim.Check(); err != nil {
		r.Verdict, r.Reason = Undecided, err.Error()
		if errors.Is(err, simserver.ErrBug) {
			r.Verdict = Bug
		} else if errors.Is(err, simserver.ErrNoRequests) {
			r.Verdict = Untested
		}
	} else if missed := cmp.Or(chosen.Missed(), chosen.AlwaysSkipped); missed != "" {
		r.Verdict, r.Reason = Untested, "not all was tested: "+missed
	}
	// The hash fits the scenario, because goroutines in WebAssembly run until they block.
	var text strings.Builder
	if err := c.sim.WriteScenario(&text); err != nil {
		return nil, err
	}
	c.sim.Observe(func(w *raftsim.World) { r.Hash = fmt.Sprintf("%016x", w.Hash()) })
	r.Scenario, r.Narrative = text.String(), c.sim.Narrative()

	var tally faults.Tally
	if earlier != "" {
		if err := json.Unmarshal([]byte(earlier), &tally); err != nil {
			return nil, err
		}
	}
	tally.Add(c.sim.Summary(), len(r.Faults))
	encoded, err := json.Marshal(tally)
	r.Summary, r.Tally = tally.String(), string(encoded)
	return r, err
}
