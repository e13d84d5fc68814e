package simserver

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// etcdTiming is what etcd makes of its default --heartbeat-interval and --election-timeout.
var etcdTiming = raftsim.Timing{
	Election:  unit.Range{Min: unit.Second, Max: 2 * unit.Second},
	Heartbeat: 100 * unit.Millisecond,
	MinTTL:    2,
}

// DefaultConfig is like raftsim.DefaultConfig, but has etcd's timing: a heartbeat every 100 ms, election timeouts of
// 1 to 2 s, and leases of at least 2 s. As in etcd, it follows that a request times out after 7 s.
func DefaultConfig(members int) raftsim.Config {
	c := raftsim.DefaultConfig(members)
	c.Timing = etcdTiming
	return c
}

// ScenarioConfig returns the configuration with which s serves real clients. If s has neither a timing statement nor
// a bug, it gets etcd's timing. Its actions may then be due before the first election timeout, so S1 campaigns at once,
// unless s itself chooses a member for that.
func ScenarioConfig(s *scenario.Scenario) raftsim.Config {
	c := s.Config()
	if s.Bug() != "" {
		return c // the bug shows only with the timing for which the scenario was made
	}
	if s.Has("timing") {
		c.Timing.MinTTL = cmp.Or(c.Timing.MinTTL, lease.MinTTL(time.Duration(c.Timing.Election.Min))) // as in etcd
		return c
	}

	c.Timing = etcdTiming
	if !slices.ContainsFunc(c.Schedule, func(s action.Scheduled) bool {
		_, campaigns := s.Action.(action.Timeout)
		return campaigns && s.At < etcdTiming.Election.Min
	}) {
		first := action.Scheduled{At: unit.Microsecond, Action: action.Timeout{Member: 1}}
		// Keep the schedule in the order of time.
		i := 0
		for i < len(c.Schedule) && c.Schedule[i].At <= first.At {
			i++
		}
		c.Schedule = slices.Insert(c.Schedule, i, first)
	}
	return c
}

// NewElected returns a world that has run until it has a leader and the news has reached the other members, so that
// clients need not wait for the first election. It fails if there is no leader after ten election timeouts.
func NewElected(config raftsim.Config) (*raftsim.World, error) {
	w, err := raftsim.New(config)
	if err != nil {
		return nil, err
	}

	// RunWhile returns true if its condition still holds at the limit.
	if w.RunWhile(func(w *raftsim.World) bool { return w.Leader() == 0 }, 10*config.Timing.Election.Max) {
		return nil, errors.New("the cluster has no leader after ten election timeouts")
	}

	first := w.Replica(w.Leader()).Node().Last().Index
	w.RunWhile(func(w *raftsim.World) bool {
		for _, id := range w.MemberIDs() {
			if r := w.Replica(id); r != nil && (r.Node().Leader() == 0 || r.Applied() < first) {
				return true
			}
		}
		return false
	}, 2*config.Timing.Heartbeat)
	return w, nil
}
