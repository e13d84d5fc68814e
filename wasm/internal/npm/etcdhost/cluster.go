package etcdhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
)

func (h *Host) startCluster(config *ClusterConfig, urls []string) error {
	if config.Members < 1 || config.Members > action.MaxMembers {
		return fmt.Errorf("members: expected 1 to %d, found %d", action.MaxMembers, config.Members)
	}

	injection := inject.Config{
		Seed: config.Seed, Kinds: faults.Set{With: toKinds(config.With), Without: toKinds(config.Without)},
	}
	// An empty Only selects all faults.
	if err := injection.Only.Set(config.Only); err != nil && config.Only != "" {
		return fmt.Errorf("CASTAWAY_FAULTS: %w", err)
	}
	if err := injection.Kinds.Validate(); err != nil {
		return err
	}

	worldConfig := simserver.DefaultConfig(config.Members)
	worldConfig.Seed = config.Seed
	world, err := simserver.NewElected(worldConfig)
	if err != nil {
		return err
	}

	c := inject.NewSession(world, injection)
	c.Advertise(func(id raft.ID) string {
		if int(id) <= len(urls) {
			return urls[id-1]
		}
		return fmt.Sprintf("http://s%d.castaway.invalid:2379", id) // a member that is added later has no port
	})
	if config.Faults {
		c.StartFaults(0)
	}

	h.cluster = c
	h.dial = func(ctx context.Context, l link) (net.Conn, error) {
		return c.Dial(ctx, l.client, raft.ID(l.member), serve)
	}
	return nil
}

func toKinds(names []string) (kinds []faults.Kind) {
	for _, name := range names {
		kinds = append(kinds, faults.Kind(name))
	}
	return kinds
}

// serve serves gRPC and JSON for a member of a simulated cluster.
func serve(m *simserver.Member, l net.Listener) {
	_ = m.NewServer(simserver.ListenConfig{}).Serve(l, nil) // the engine ends before the cluster does
}

// control executes a command that has no result.
func control(c *inject.Session, command *Command) error {
	switch command.Op {
	case Exec:
		for _, name := range command.Clients {
			if err := c.Join(name); err != nil {
				return err
			}
		}
		return c.Choose(command.Text)
	case ExpireLease:
		id, err := strconv.ParseInt(command.Text, 10, 64)
		if err != nil {
			return fmt.Errorf("expected a lease ID as a decimal number, found %q", command.Text)
		}
		err = c.ExpireLease(kv.LeaseID(id))
		// A lease that is already gone counts as expired.
		if err != nil && !errors.Is(err, kv.ErrLeaseNotFound) {
			return fmt.Errorf("expireLease: lease %d may still exist: %w", id, err)
		}
	case WaitForFaults:
		c.WaitForFaults()
	case EndFaults:
		c.StopFaults()
		return c.Exec("end-faults")
	default:
		return fmt.Errorf("unexpected command %q", command.Op)
	}
	return nil
}

// report checks the run so far.
func report(c *inject.Session) (*Report, error) {
	result := c.Result()
	result.Describe(c.Recorder())
	encoded, _ := json.Marshal(result) // it is plain data
	r := &Report{Warning: result.Warning, Steps: result.Steps.String(), Faults: []string{}, Result: string(encoded)}
	for _, f := range result.Faults {
		r.Faults = append(r.Faults, f.Text)
	}

	result.EndedBeforeFaults = false // a test can ask for a report before its end
	r.Problem = cmp.Or(seedtest.ConcludeAlone(&result).Reason, result.Reason)

	// The hash fits the scenario, because goroutines in WebAssembly run until they block.
	var text strings.Builder
	err := c.WriteScenario(&text)
	r.Scenario = text.String()
	c.Observe(func(w *raftsim.World) { r.Hash = fmt.Sprintf("%016x", w.Hash()) })
	return r, err
}
