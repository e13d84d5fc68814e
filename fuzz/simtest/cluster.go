package simtest

import (
	"errors"
	"io"
	"slices"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/runpage"
)

// TB is the part of *testing.T and *rapid.T that [New] needs.
type TB interface {
	Cleanup(func())
	Failed() bool
	Fatalf(format string, args ...any)
	Helper()
	Logf(format string, args ...any)
	Name() string
	Output() io.Writer
}

// Cluster is a simulated cluster that a test drives step by step. Its members are numbered from 1, and its embedded
// [Client] sends requests to the leader.
//
// Simulated time passes only inside the cluster's methods, so a test does the same every time it runs. For that reason,
// don't call the methods from several goroutines at once. Use [Cluster.Go] to make requests overlap.
type Cluster struct {
	Client
	scheduler
	settings

	// property is t if the test runs under rapid, and otherwise nil.
	property *rapid.T
	// config is the initial configuration, without the injected bug.
	config raftsim.Config
	// isBusy has an element for each simulated client that the cluster has added for requests.
	isBusy []bool
	// faults counts the faults that were injected, and impossibleFaults those that Do has ignored.
	faults, impossibleFaults int
	// hasFoundNoLeader is set once Leader has returned 0.
	hasFoundNoLeader bool
	// violation is the failed check that has ended the test, or nil.
	violation *runpage.Violation
	// isUntested is set if the test has failed only because it tested nothing.
	isUntested bool
}

// New starts a cluster with the given number of members and returns once it has elected a leader.
//
// When the test ends, the cluster calls [Cluster.Recover], reads all keys, and checks the whole run.
// If either those checks or the test itself failed, it prints the run as a scenario. The test also fails if
// it tested nothing, because it never used the cluster or because no request got a response, counting
// those of background clients.
//
// # Property tests
//
// If t is a *rapid.T, New draws the cluster's seed from it, along with how often members take snapshots and how many
// entries they send at once. It prints only the case that rapid has finished shrinking, and it ignores a fault that's
// impossible at the moment. A case that tested nothing, or in which porcupine reached no verdict, is skipped so that it
// doesn't count toward rapid's number of checks.
//
// Otherwise, the seed is 1 unless you change it with [Configure] or the flag -castaway.seed.
func New(t TB, members int, options ...Option) *Cluster {
	t.Helper()
	c := &Cluster{settings: readOptions(t, options, true)}
	c.config = c.initialConfig(t, members)
	c.Client = Client{c, action.Leader}
	c.scheduler = scheduler{t: t, onViolation: c.requireNoViolation}

	c.config.Seed = 1
	if c.property, _ = t.(*rapid.T); c.property != nil {
		drawSettings(c.property, &c.config)
	}
	for _, change := range c.configure {
		change(&c.config)
	}
	if seed, ok := gotest.SingleSeed(); ok && c.property == nil {
		c.config.Seed = seed
	}

	config := (&fuzz.Case{Config: c.config, Bug: c.bug}).WithBugApplied().Config
	config.Monitor = c.config.Monitor
	var err error
	if c.world, err = raftsim.New(config); err != nil {
		t.Fatalf("simtest: %v", err)
	}
	t.Cleanup(c.reportFailure) // runs last, even if finish fails the test
	t.Cleanup(c.finish)

	// After a heartbeat, the followers know the leader too.
	giveUpAt := 30 * config.Timing.Election.Max
	c.await(func() bool { return c.world.Leader() != 0 || c.world.Now() >= min(giveUpAt, unit.MaxDuration/2) })
	c.sleep(config.Timing.Heartbeat)
	return c
}

// Leader returns the leader with the highest term, or 0 if there is none. The leader might be cut off from the others.
// The other methods take 0 to mean the leader, so you can pass the result on.
func (c *Cluster) Leader() int {
	c.hasFoundNoLeader = c.hasFoundNoLeader || c.world.Leader() == 0
	return int(c.world.Leader())
}

// World returns the underlying simulation, in which you can inspect the members, their logs, and the history.
func (c *Cluster) World() *raftsim.World { return c.world }

// Crash cuts a member's power, so that it loses whatever it hasn't synced to disk.
func (c *Cluster) Crash(member int) {
	c.t.Helper()
	c.Do(action.Crash{Member: target(member)})
}

// Restart starts the given members from their disks. Without arguments, it restarts all members that are down.
// Restart(0) fails the test, because a leader is never down. To restart a leader that you crash, save [Cluster.Leader]
// first.
func (c *Cluster) Restart(members ...int) {
	c.t.Helper()
	if len(members) == 0 {
		c.Do(action.Restart{Member: action.AllMembers})
	}
	for _, member := range members {
		// Under rapid, the test may be passing on a 0 from Leader, whose crash was ignored too.
		if member != 0 || c.property == nil || !c.hasFoundNoLeader {
			c.Do(action.Restart{Member: target(member)})
		}
	}
}

// Partition cuts the given members off from all others, of which there must be at least one. Clients can still reach
// every member.
func (c *Cluster) Partition(members ...int) {
	c.t.Helper()
	c.Do(action.Partition{A: lists.Map(members, target)})
}

// Heal ends all partitions.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.Do(action.Heal{})
}

// Do injects any fault or repair from package [action], such as one drawn from [Cluster.Faults]. Except under rapid,
// the test fails if the fault is impossible or has no effect, such as crashing a member that is down or promoting a
// voter.
func (c *Cluster) Do(a action.Action) {
	c.t.Helper()
	defer c.enter()()
	c.awaitTurn()
	if p, ok := a.(action.Partition); ok && p.OneWay && len(p.B) == 0 { // a scenario has to name both sides
		p.B = c.othersThan(p.A)
		a = p
	}

	if c.property != nil && c.isImpossible(a) { // it stays out of the scenario
		c.impossibleFaults++
		return
	}
	c.do(a)
	c.countFault(a)
}

// countFault counts a unless it's a repair, which succeeds even without a fault.
func (c *Cluster) countFault(a action.Action) {
	if _, settles := a.(action.Settle); !settles && !action.IsRepair(a) {
		c.faults++
	}
}

// othersThan returns the members that aren't in side.
func (c *Cluster) othersThan(side []action.Target) (others []action.Target) {
	for _, id := range c.world.MemberIDs() {
		isLeaderInSide := id == c.world.Leader() && slices.Contains(side, action.Leader)
		if !isLeaderInSide && !slices.Contains(side, action.Target(id)) {
			others = append(others, action.Target(id))
		}
	}
	return others
}

// isImpossible tries a on a copy of the simulation.
func (c *Cluster) isImpossible(a action.Action) bool {
	trial := c.world.Clone()
	return trial != nil && errors.Is(trial.Do(a), raftsim.ErrSkipped)
}

// do executes a, which must succeed. The caller must have waited for its turn.
func (c *Cluster) do(a action.Action) {
	c.t.Helper()
	err := c.world.Do(a)
	if c.world.HasEnded() {
		c.requireNoViolation()
	}
	if err != nil {
		c.t.Fatalf("simtest: %v", err)
	}
}

func target(member int) action.Target {
	if member == 0 {
		return action.Leader
	}
	return action.Target(member)
}
