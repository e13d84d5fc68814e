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
	"github.com/castaway-kv/castaway/internal/etcdtest/inject"
	"github.com/castaway-kv/castaway/internal/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/server/api"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// cluster is a simulated cluster with its random faults.
type cluster struct {
	sim *inject.Session

	mu sync.Mutex
	// served is the set of members that have a server.
	served map[raft.ID]bool
}

func (h *Host) startCluster(config *ClusterConfig, urls []string) error {
	if config.Members < 1 || config.Members > action.MaxMembers {
		return fmt.Errorf("members: expected 1 to %d, found %d", action.MaxMembers, config.Members)
	}

	injection := inject.Config{Seed: config.Seed, Length: inject.PhaseLength}
	// An empty Only selects all faults.
	if err := injection.Only.Set(config.Only); err != nil && config.Only != "" {
		return fmt.Errorf("CASTAWAY_FAULTS: %w", err)
	}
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

	c := &cluster{sim: inject.NewSession(world, injection), served: map[raft.ID]bool{}}
	c.sim.Advertise(func(id raft.ID) string {
		if int(id) <= len(urls) {
			return urls[id-1]
		}
		return fmt.Sprintf("http://s%d.castaway.invalid:2379", id) // a member that is added later has no port
	})
	if config.Faults {
		c.sim.StartFaults(0)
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
		return c.sim.Choose(command.Text)
	case ExpireLease:
		id, err := strconv.ParseInt(command.Text, 10, 64)
		if err != nil {
			return fmt.Errorf("expected the ID of a lease as a decimal number, found %q", command.Text)
		}
		err = c.sim.ExpireLease(kv.LeaseID(id))
		// A lease that is already gone counts as expired.
		if err != nil && !errors.Is(err, kv.ErrLeaseNotFound) {
			return fmt.Errorf("expireLease: lease %d may still exist: %w", id, err)
		}
	case WaitForFaults:
		c.sim.WaitForFaults(ctx)
	case EndFaults:
		c.sim.StopFaults()
		return c.sim.Exec("end-faults")
	default:
		return fmt.Errorf("unexpected command %q", command.Op)
	}
	return nil
}

// report checks the run so far.
func (c *cluster) report() (*Report, error) {
	result := c.sim.Result()
	encoded, _ := json.Marshal(result) // it is plain data
	r := &Report{Warning: result.Warning, Narrative: result.Narrative, Faults: []string{}, Result: string(encoded)}
	for _, f := range result.Faults {
		r.Faults = append(r.Faults, f.Text)
	}

	result.EndedBeforeFaults = false // a test can ask for a report before its end
	r.Problem = cmp.Or(seedtest.ConcludeAlone(&result).Reason, result.Reason)

	// The hash fits the scenario, because goroutines in WebAssembly run until they block.
	var text strings.Builder
	err := c.sim.WriteScenario(&text)
	r.Scenario = text.String()
	c.sim.Observe(func(w *raftsim.World) { r.Hash = fmt.Sprintf("%016x", w.Hash()) })
	return r, err
}
