package etcdtest

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/aim"
	"github.com/castaway-kv/castaway/etcdtest/internal/explore"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// Option configures [Run], [Explore], or [New].
type Option func(*settings) error

// settings holds the values of the Options passed to Run, Explore or New.
type settings struct {
	members, seeds int
	// seed determines the sequence of random faults.
	seed uint64
	// faults enables the injection of random faults.
	faults bool
	kinds  faults.Set
	// aimedRuns and only are the options of those names. plan, unless it is nil, replaces a run's random faults.
	aimedRuns int
	only      aim.Filters
	accepted  []acceptance
	// showsAccepted is set if flags ask to reproduce a failure, which Accept must not hide.
	showsAccepted bool
	// keepsSessions is set if the test itself has turned faults.LeaseOutage off, and not just Only.
	keepsSessions bool
	plan          *aim.Plan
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
	maxDelay                time.Duration
	noReduction             bool
}

func (s *settings) bounds() explore.Bounds {
	return explore.Bounds{Faults: s.maxFaults, Delay: s.maxDelay, Kinds: s.kinds}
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
		c.Network.Latency = action.Latency{Min: action.MinLatency, Max: action.MinLatency}
		c.Disk = raftsim.Disk{}
		return c
	}

	c := simserver.DefaultConfig(cmp.Or(s.members, 3))
	c.Seed = s.seed
	return c
}

// Seeds makes [Run] perform n random runs, with seeds 0 to n-1. The default is 100, or 10 with -short. The
// -castaway.seeds flag and the CASTAWAY_SEEDS environment variable take precedence. See [Many machines] for other ways
// to select seeds.
//
// [Many machines]: https://github.com/castaway-kv/castaway/blob/main/docs/test/many-machines.md
func Seeds(n int) Option {
	return func(s *settings) error {
		s.seeds = n
		return nil
	}
}

// AimedRuns limits the number of aimed runs, in which [Run] tries each fault on each of the program's requests before
// it starts the random runs. The default is 200, or 20 with -short, and Run warns if that isn't enough. The
// -castaway.aimed flag takes precedence. The limit doesn't apply to a regression test that uses [Only].
func AimedRuns(n int) Option {
	return func(s *settings) error {
		s.aimedRuns = n
		return checkAtLeast("AimedRuns", n, 0)
	}
}

// Fault describes which faults [Only] and [Accept] apply to. It doesn't mention line numbers, keys, or times, so it
// keeps matching as the program changes.
type Fault struct {
	Kind faults.Kind
	// At is the type of operation: "read", "write", "watch", "renewal" (of a lease), "touch" (of a [Lock]), or "call"
	// (any other request). If it's empty, Only injects faults of this kind at random.
	At string
	// In names a function or method that must be on the caller's stack, without its package or receiver. Leave it empty
	// to match any caller. For a renewal, it's matched against the stack that granted the lease.
	In string
}

// Only restricts [Run] to the given faults, turning a failure into a regression test. Failure reports include a call to
// Only that you can paste into your test.
//
// Run injects the fault into each matching request and skips the random runs. (If At is empty, it instead performs
// random runs with that fault kind.) If you pass a second fault, it is injected while the program is recovering from
// the first. The test fails if the faults no longer match anything, for example because a function was renamed.
//
// The -castaway.only flag takes precedence. [Explore] and [New] ignore this option.
func Only(list ...Fault) Option {
	return func(s *settings) error {
		s.only = nil
		for _, f := range list {
			s.only = append(s.only, aim.Filter(f))
		}
		if err := s.only.Validate(); err != nil {
			return fmt.Errorf("invalid Only option: %w", err)
		}
		return nil
	}
}

// Members sets the cluster size to n and gives the members latencies typical of a data center: 1 to 5 ms per message
// and 0.5 to 2 ms per fsync. By default, [Run] uses three members and [New] uses one with no latency. With Run, the
// -castaway.members flag takes precedence.
func Members(n int) Option {
	return func(s *settings) error {
		if n < 1 || n > action.MaxMembers {
			return fmt.Errorf("Members(%d): expected 1 to %d", n, action.MaxMembers)
		}
		s.members = n
		return nil
	}
}

// RandomFaults makes [New] inject random faults determined by seed, like those in one of [Run]'s random runs. The
// faults continue until you end them with [Cluster.WaitForFaults] or [Cluster.EndFaults]. With this option, the cluster
// has three members by default.
func RandomFaults(seed uint64) Option {
	return func(s *settings) error {
		s.seed = seed
		s.faults = true
		return nil
	}
}

// Without turns off fault kinds that your program doesn't need to survive, such as [faults.Compaction].
func Without(kinds ...faults.Kind) Option {
	return func(s *settings) error {
		s.kinds.Without = append(s.kinds.Without, kinds...)
		return s.kinds.Validate()
	}
}

// With turns on fault kinds that are off by default (see [faults.OnRequest]). [Run] fails the test if one of these
// kinds never occurs in any random run. [Explore] supports only [faults.KeyDeletion] and [faults.Overload] and prints a
// warning for the others.
func With(kinds ...faults.Kind) Option {
	return func(s *settings) error {
		s.kinds.With = append(s.kinds.With, kinds...)
		return s.kinds.Validate()
	}
}

// Timeout sets how much virtual time a run can take before [Run] reports that it hangs. The default is 25 hours, or one
// hour for a run with more than 50,000 requests. Aimed runs are allowed extra time for their faults. In a random run,
// [Cluster.WaitForFaults] can take a few minutes plus twice the longest lease TTL, so leave room for that.
func Timeout(d time.Duration) Option {
	return func(s *settings) error {
		s.timeout = d
		if d <= 0 {
			return fmt.Errorf("Timeout(%v): expected a positive duration", d)
		}
		return nil
	}
}

// AuthTokenTTL sets how long an auth token can go unused before a member forgets it, like etcd's --auth-token-ttl. The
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

// Scenario configures the cluster from the contents of a [scenario] file, which describes members, clients, and faults
// at fixed times. The scenario's simulated clients run alongside your program. Members use etcd's timeouts unless the
// scenario contains a timing statement. The [Members] option and the scenario's expect statements are ignored.
//
// [scenario]: https://github.com/castaway-kv/castaway/blob/main/docs/reference/scenario.md
func Scenario(contents string) Option {
	return func(s *settings) error {
		source, err := text.Read(strings.NewReader(contents), scenario.MaxBytes)
		if err != nil {
			return err
		}
		if s.scenario, err = scenario.Parse(source); err != nil {
			return err
		}

		if checks := s.scenario.TypographyChecks(); checks != nil {
			return fmt.Errorf("in the scenario, %s", checks[0].Text)
		}
		return nil
	}
}

// MaxFaults lets [Explore] inject up to n faults per schedule. The default is 1.
func MaxFaults(n int) Option {
	return func(s *settings) error {
		s.maxFaults = n
		return checkAtLeast("MaxFaults", n, 0)
	}
}

// MaxDelay sets how long [Explore] can hold back a request, response, or watch event while the other clients continue.
// A schedule contains at most one such delay. The default is three seconds.
//
// Explore also tries shorter delays, but only those that end at one of these points:
//   - when another client sends a request or receives an event
//   - just before the delayed request's deadline
//   - after 0.75 s, 1.5 s, 3 s, and so on
//
// MaxDelay(0) turns delays off, which shortens the search. One response can still be overtaken by other messages, but
// no time passes while it waits.
func MaxDelay(d time.Duration) Option {
	return func(s *settings) error {
		s.maxDelay = d
		return checkAtLeast("MaxDelay", d, 0)
	}
}

// MaxSchedules stops [Explore] after n schedules. The default is 10,000, or 1,000 with -short. The
// -castaway.max-schedules and -castaway.for flags take precedence.
func MaxSchedules(n int) Option {
	return func(s *settings) error {
		s.maxSchedules = n
		return checkAtLeast("MaxSchedules", n, 2)
	}
}

// WithoutReduction makes [Explore] run every order of requests. By default, Explore runs only one of several orders
// that no client can tell apart (partial-order reduction). Use this option if your assertions can tell such orders
// apart, for example because several clients append to a shared log in memory.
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
