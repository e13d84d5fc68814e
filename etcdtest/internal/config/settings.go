// Package config holds the settings of a test, and the flags that override them.
package config

import (
	"cmp"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/internal/wire"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Settings holds the values of the Options passed to Run, Explore or New.
type Settings struct {
	Members, Seeds int
	// Seed determines the sequence of random faults.
	Seed uint64
	// HasFaults enables the injection of random faults.
	HasFaults bool
	Kinds     faults.Set
	// AimedRuns and Only are the options of those names. Plan, unless it is nil, replaces a run's random faults.
	AimedRuns int
	Only      aim.Filters
	Accepted  []Acceptance
	// LimitsAimedRuns is set if the user has chosen AimedRuns.
	LimitsAimedRuns bool
	// ShowsAccepted is set if flags ask to reproduce a failure, which Accept must not hide.
	ShowsAccepted bool
	// KeepsSessions is set if the test itself has turned faults.LeaseOutage off, and not just Only.
	KeepsSessions bool
	Plan          *aim.Plan
	// Timeout is the virtual time that a seed may take, or 0 for the default.
	Timeout time.Duration
	// TokenTTL is how long a token may stay unused, or 0 for the default.
	TokenTTL time.Duration
	// InProcess makes Endpoints return addresses within the process even in real time.
	InProcess bool
	// Scenario, if set, provides the whole configuration of the cluster.
	Scenario *scenario.Scenario

	// The rest concerns only Explore. MaxSchedules is 0 for the default.
	MaxFaults, MaxSchedules int
	MaxDelay                time.Duration
	NoReduction             bool
}

// Bounds returns the limits of each schedule.
func (s *Settings) Bounds() explore.Bounds {
	return explore.Bounds{Faults: s.MaxFaults, Delay: s.MaxDelay, Kinds: s.Kinds}
}

// ClusterConfig returns the configuration of the simulated cluster.
func (s *Settings) ClusterConfig() raftsim.Config {
	switch {
	case s.Scenario != nil:
		return simserver.ScenarioConfig(s.Scenario)
	case s.Members == 0 && !s.HasFaults: // a single member that is as fast as possible
		c := simserver.DefaultConfig(1)
		c.Network.Latency = action.Latency{Min: action.MinLatency, Max: action.MinLatency}
		c.Disk = raftsim.Disk{}
		return c
	}

	c := simserver.DefaultConfig(cmp.Or(s.Members, 3))
	c.Seed = s.Seed
	return c
}

// Acceptance is a call of Accept.
type Acceptance struct {
	Reason  string
	Pattern wire.Pattern
	Causes  []aim.Filter
}

// ApplyTask makes s the settings of one run.
func (s *Settings) ApplyTask(t *wire.Task) {
	s.Seed = t.Seed
	s.Plan = t.Plan
	s.Kinds = *cmp.Or(t.Kinds, &s.Kinds)
	if s.Timeout = cmp.Or(s.Timeout, t.Timeout); s.Timeout > 0 {
		s.Timeout += t.Plan.MaxDelay().Round(time.Second)
	}
}
