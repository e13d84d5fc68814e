package simtest

import (
	"cmp"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const (
	// faultPhaseLength is how long random faults are injected.
	faultPhaseLength = 5 * unit.Second
	// settleAfter is the delay between the last action of a user's schedule and the repair of all faults.
	settleAfter = unit.Second
	// settleWithin is how long the cluster may take to recover after all faults have been repaired.
	settleWithin = 30 * unit.Second
	// drainAfter is how long the workloads continue in that time. The user's checks need a quiet cluster.
	drainAfter = unit.Second
)

// newCase returns the test case for seed. It adds random faults if the user's schedule is empty, and a final recovery
// phase (action.Settle) if the schedule has none.
func (r *runner) newCase(seed uint64) fuzz.Case {
	config := r.config(seed)
	varySnapshots(&config.Snapshots, seed)
	if config.Network.Reorder == 0 && seed%4 != 0 {
		config.Network.Reorder = unit.Always
	}
	hasRandomFaults := len(config.Schedule) == 0
	if hasRandomFaults {
		config.Schedule = generate.Faults(&config, faultPhaseLength, mix.NewSource(seed))
		if config.Machine != nil && seed%3 == 1 {
			prependLateRequests(&config)
		}
	}

	var last, within unit.Time
	config.Schedule = action.Sorted(config.Schedule)
	for i, s := range config.Schedule {
		last = s.At
		if a, ok := s.Action.(action.Settle); ok {
			a.DrainAfter = cmp.Or(a.DrainAfter, min(drainAfter, a.Within/2))
			config.Schedule[i].Action = a
			within = a.Within
		}
	}
	if within == 0 {
		last += settleAfter
		within = settleWithin
		end := action.Scheduled{At: last, Action: action.Settle{Within: within, DrainAfter: drainAfter}}
		config.Schedule = append(config.Schedule, end)
	}

	gather := func(w *raftsim.World) check.Facts {
		facts := checkRun(w, r.checks)
		if hasRandomFaults { // nobody asked for these particular faults, and some of them are always impossible
			facts.Skips = nil
		}
		return facts
	}
	return fuzz.Case{Config: config, Length: last + within, Bug: cmp.Or(r.bug, config.Bug), Check: gather}
}

// varySnapshots replaces the default settings in s, with which a run would end before its first snapshot.
func varySnapshots(s *raftsim.Snapshots, seed uint64) {
	defaults := raftsim.DefaultConfig(1).Snapshots
	if s.Every == defaults.Every {
		s.Every = []int{20, 50, 5, 150}[seed%4]
	}
	if s.Keep == defaults.Keep {
		s.Keep = []int{0, 5, 30}[seed%3]
	}
}

// prependLateRequests begins the schedule of c with a phase in which forwarded requests reach the leader only after
// their clients have timed out and sent later ones. Random faults rarely do that, because the leader must stay.
func prependLateRequests(c *raftsim.Config) {
	const maxDelay = 5 * unit.Second
	var delay unit.Time
	for i := range c.Clients {
		delay = max(delay, c.Clients[i].Timeout+3*c.Clients[i].Think.Max+c.Timing.Election.Min)
	}
	if c.Members == 1 || delay > maxDelay {
		return
	}

	slow := c.Network
	slow.Latency = action.Latency{Min: delay, Max: delay}
	slow.Reorder = unit.Always
	slowDown := action.SetLink{B: []action.Target{action.Leader}, OneWay: true, Link: &slow}
	for i := range c.Members {
		slowDown.A = append(slowDown.A, action.Target(i+1))
	}

	// Each slow period is so short that the leader does not miss its quorum.
	const periods = 4
	var phase []action.Scheduled
	at := 2 * c.Timing.Election.Max
	for range periods {
		end := at + c.Timing.Election.Min/2
		phase = append(phase,
			action.Scheduled{At: at, Action: slowDown},
			action.Scheduled{At: end, Action: action.SetLink{}})
		at = end + c.Timing.Election.Min
	}

	for i := range c.Schedule {
		c.Schedule[i].At += at + delay
	}
	c.Schedule = append(phase, c.Schedule...)
}
