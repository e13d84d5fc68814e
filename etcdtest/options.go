package etcdtest

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Option configures Run, Explore or New.
type Option func(*settings) error

// settings holds the values of the Options passed to Run, Explore or New.
type settings struct {
	members, seeds int
	// seed determines the sequence of random faults.
	seed uint64
	// faults enables the injection of random faults.
	faults bool
	kinds  faults.Set
	// timeout is the virtual time that a seed may take, or 0 for the default.
	timeout time.Duration
	// tokenTTL is how long a token may stay unused, or 0 for the default.
	tokenTTL time.Duration
	// inProcess makes Endpoints return addresses within the process even in real time.
	inProcess bool
	// scenario, if set, provides the whole configuration of the cluster.
	scenario *scenario.Scenario

	// The rest concerns only Explore. maxSchedules is 0 for the default.
	maxFaults, maxSchedules int
	maxStall                time.Duration
	noReduction             bool
}

func (s *settings) bounds() explore.Bounds {
	return explore.Bounds{Faults: s.maxFaults, Stall: s.maxStall, Kinds: s.kinds}
}

// applyOptions returns s with the options applied. It fails the test if they are invalid, or no cluster can work.
func applyOptions(t testing.TB, s settings, options []Option) settings {
	t.Helper()
	if linknameProblem != "" {
		t.Fatal("etcdtest does not support the versions in this go.mod: " + linknameProblem)
	}
	for _, option := range options {
		if err := option(&s); err != nil {
			t.Fatalf("etcdtest: %v", err)
		}
	}
	return s
}

// config returns the configuration of the simulated cluster.
func (s *settings) config() raftsim.Config {
	switch {
	case s.scenario != nil:
		return simserver.ScenarioConfig(s.scenario)
	case s.members == 0 && !s.faults: // a single member that is as fast as possible
		c := simserver.DefaultConfig(1)
		c.Network.Latency = action.Latency{Range: unit.Range{Min: action.MinLatency, Max: action.MinLatency}}
		c.Disk = raftsim.Disk{}
		return c
	}

	c := simserver.DefaultConfig(cmp.Or(s.members, 3))
	c.Seed = s.seed
	return c
}

// Seeds makes Run test the seeds from 0 to n-1. The default is 100, or 10 with -short. Flags and variables such as
// -castaway.seeds and CASTAWAY_SEEDS take precedence; see docs/test/many-machines.md.
func Seeds(n int) Option {
	return func(s *settings) error {
		s.seeds = n
		return nil
	}
}

// Members makes a cluster of n members, with the delays of a data center: 1 to 5 ms for a message, 0.5 to 2 ms for an
// fsync. With Run, the flag -castaway.members takes precedence.
func Members(n int) Option {
	return func(s *settings) error {
		if n < 1 || n > action.MaxMembers {
			return fmt.Errorf("Members(%d): expected 1 to %d", n, action.MaxMembers)
		}
		s.members = n
		return nil
	}
}

// RandomFaults makes New inject a seed's random faults, until WaitForFaults or EndFaults; see package faults. The
// default cluster size is then three. Run does that for each of its seeds.
func RandomFaults(seed uint64) Option {
	return func(s *settings) error {
		s.seed, s.faults = seed, true
		return nil
	}
}

// Without omits some kinds of faults, such as faults.Compaction, which a program need not survive.
func Without(kinds ...faults.Kind) Option {
	return func(s *settings) error {
		s.kinds.Without = append(s.kinds.Without, kinds...)
		return s.kinds.Validate()
	}
}

// With adds kinds of faults that are off by default; see faults.OnRequest. Run fails if one of them never happens.
// Explore has only faults.KeyDeletion and faults.Overload, and warns of the others.
func With(kinds ...faults.Kind) Option {
	return func(s *settings) error {
		s.kinds.With = append(s.kinds.With, kinds...)
		return s.kinds.Validate()
	}
}

// Timeout sets the virtual time after which Run reports that a seed hangs. The default is 25 hours, or one hour for a
// seed with more than 50,000 requests.
func Timeout(d time.Duration) Option {
	return func(s *settings) error {
		s.timeout = d
		if d <= 0 {
			return fmt.Errorf("Timeout(%v): expected a positive duration", d)
		}
		return nil
	}
}

// AuthTokenTTL sets how long a member accepts a token that is not used there, like etcd's --auth-token-ttl. The
// default is five minutes.
func AuthTokenTTL(d time.Duration) Option {
	return func(s *settings) error {
		s.tokenTTL = d
		if d <= 0 {
			return fmt.Errorf("AuthTokenTTL(%v): expected a positive duration", d)
		}
		return nil
	}
}

// Scenario configures the cluster from a [scenario], including its scheduled faults. The
// scenario's clients run alongside the program. Without a timing statement, the timing is etcd's. Members is ignored,
// and so are the scenario's expect statements.
//
// [scenario]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
func Scenario(text string) Option {
	return func(s *settings) (err error) {
		s.scenario, err = scenario.Parse(text)
		return err
	}
}

// MaxFaults lets each schedule of Explore have up to n faults. The default is 1.
func MaxFaults(n int) Option {
	return func(s *settings) error {
		s.maxFaults = n
		return checkAtLeast("MaxFaults", n, 0)
	}
}

// MaxDelay lets one request or watch event in each schedule of Explore stall for d, while time passes for the
// other clients. It can end earlier: when one of them has a request or an event, just before its deadline, and after
// 0.75 s, 1.5 s, 3 s and so on. Other lengths are not tried. The default is three seconds, and with 0 no time
// passes, but other messages can still overtake one response.
func MaxDelay(d time.Duration) Option {
	return func(s *settings) error {
		s.maxStall = d
		return checkAtLeast("MaxDelay", d, 0)
	}
}

// MaxSchedules ends the search of Explore after n schedules. The default is 10,000, or 1,000 with -short. The flags
// -castaway.max-schedules and -castaway.for take precedence.
func MaxSchedules(n int) Option {
	return func(s *settings) error {
		s.maxSchedules = n
		return checkAtLeast("MaxSchedules", n, 2)
	}
}

// WithoutReduction makes Explore also run the orders that make no difference to any client. That is needed if a verdict
// depends on memory in which several clients record their order, such as a common log.
func WithoutReduction() Option {
	return func(s *settings) error {
		s.noReduction = true
		return nil
	}
}

func checkAtLeast[N int | time.Duration](option string, n, minimum N) error {
	if n < minimum {
		return fmt.Errorf("%s(%v): expected at least %v", option, n, minimum)
	}
	return nil
}
