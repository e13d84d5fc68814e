package raft_test

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
)

// chooser returns a number in [0, n). It is the only source of randomness in a chaos test.
type chooser func(label string, n int) int

// seeded returns a chooser that depends on nothing but its seed.
func seeded(seed uint64) chooser {
	state := mix.Bits(seed + 1)
	return func(_ string, n int) int {
		state += 0x9e3779b97f4a7c15
		return int(mix.Bits(state) % uint64(n))
	}
}

// chaos applies random operations and faults to a cluster, limited to those that Raft must tolerate.
type chaos struct {
	*cluster
	choose chooser
	// proposed counts proposals, to give each one unique data.
	proposed int
}

// newChaos returns a cluster with a random configuration, without starting it.
func newChaos(choose chooser) *chaos {
	voters := []int{1, 2, 3, 3, 3, 4, 5}[choose("voters", 7)]
	config := chaosConfig(choose)
	c := &chaos{cluster: newCluster(max(voters, []int{3, 5}[choose("members", 2)]), voters, config), choose: choose}
	if config.Options.LeaseRead {
		c.timed = true
		for _, m := range c.members {
			m.rate += (int64(choose("rate", 3)) - 1) * config.ClockDrift / 2
		}
	}
	return c
}

// chaosConfig chooses among the named options, any mix of them, and lease reads
// with clocks that drift.
func chaosConfig(choose chooser) raft.Config {
	options := []raft.Options{
		raft.PaperOptions(), raft.EtcdOptions(), anyOptions(choose("mix", 256)), leaseOptions(choose("mix", 256)),
	}[choose("options", 4)]
	config := testConfig(options)
	config.MaxEntries = 1 + choose("entries", 4)
	config.MaxInflight = 1 + choose("inflight", 3)
	config.MaxChunk = 1 + choose("chunk", 10)
	config.KeepEntries, config.MaxKeepEntries = choose("keep", 4), choose("keep at most", 8)
	config.ClockDrift = []int64{0, 100_000}[choose("drift", 2)]
	switch choose("bounds", 4) {
	case 0:
		config.MaxUncommittedBytes = 4
	case 1:
		config.MaxMessageBytes, config.MaxInflightBytes = 3, 6
	}
	return config
}

func anyOptions(bits int) raft.Options {
	return raft.Options{
		PreVote: bits&1 != 0, CheckQuorum: bits&2 != 0, Stickiness: bits&4 != 0,
		FastBacktrack: bits&8 != 0, Forward: bits&16 != 0, EmptyHeartbeat: bits&32 != 0,
		NoOp: bits&64 != 0, StopAndWait: bits&128 != 0,
	}
}

// leaseOptions is like anyOptions, but enables lease reads and their prerequisites.
func leaseOptions(bits int) raft.Options {
	options := anyOptions(bits)
	options.CheckQuorum, options.Stickiness, options.LeaseRead = true, true, true
	return options
}

// startAll starts every member.
func (c *chaos) startAll() {
	for _, m := range c.members {
		m.stalled = false
		if m.node == nil {
			c.mustStart(m)
		}
	}
}

// run performs random operations and returns the first violation, or "".
func (c *chaos) run(steps int) string {
	defer func() { c.isBusy = false }()
	for step := range steps {
		c.isBusy = step%5 == 4 // pings replace a fifth of the heartbeats
		operations[weightedOperations[c.choose("operation", len(weightedOperations))]].do(c)
		if len(c.inflight) > 50 {
			c.dropAny()
		}
		if c.checker.verdict != "" {
			break
		}
	}
	return c.checker.verdict
}

func (c *chaos) mustStart(m *member) {
	if err := c.start(m); err != nil {
		c.checker.violated("Restore", "S%d can't start: %v", m.id, err)
	}
}

// converge ends all faults and lets time pass until a fresh proposal through
// every member of the configuration is committed by every member of it, or
// livenessRounds run out. It reports what is missing, if anything.
func (c *chaos) converge() string {
	c.heal()
	c.startAll()
	done := map[raft.ID]bool{}
	for range livenessRounds {
		if !c.settle() {
			return "messages without end"
		}
		c.stopRemovedMembers()
		todo := c.nextUnserved(done)
		if todo == nil && c.allApplied() {
			return ""
		}
		if todo != nil && c.leader() != nil && c.commitThrough(todo) {
			done[todo.id] = true
		}
		c.fireNextTimer()
	}

	if c.anyEntriesLost() {
		return "" // the lost entries may exist nowhere else, which is safe but prevents an election
	}
	return fmt.Sprintf("after %d rounds only %v went through; %v", livenessRounds, done, c.states())
}

// nextUnserved returns a member of the configuration through which nothing has been committed yet.
func (c *chaos) nextUnserved(done map[raft.ID]bool) *member {
	for _, id := range c.checker.configuration().Members() {
		if !done[id] {
			return c.member(id)
		}
	}
	return nil
}

// commitThrough proposes through a member, or through the leader if members don't
// forward, and reports whether the proposal was taken and committed.
func (c *chaos) commitThrough(m *member) bool {
	// The leader ignores a member whose removal it can commit only with the next proposal.
	if !c.config.Options.Forward || !c.leader().node.Members().IsMember(m.id) {
		m = c.leader()
	}
	id := c.propose(m, "after")
	return c.settle() && c.checker.proposals[id].applied
}

// allApplied reports whether all members have applied all that is committed.
func (c *chaos) allApplied() bool {
	return !slices.ContainsFunc(c.checker.configuration().Members(), func(id raft.ID) bool {
		return c.checker.applied[id] != len(c.checker.committed)
	})
}

// stopRemovedMembers turns off the members that were removed and don't know it: their
// elections would continue forever (thesis §4.2.3).
func (c *chaos) stopRemovedMembers() {
	needed := map[raft.ID]bool{}
	for _, id := range c.checker.configuration().Members() {
		for _, other := range append(c.member(id).node.Members().Members(), id) {
			needed[other] = true
		}
	}
	for _, m := range c.members {
		if m.node != nil && !needed[m.id] {
			c.crash(m, 0)
		}
	}
}

// anyEntriesLost reports whether a voter has lost a part of its log and not got it back.
func (c *chaos) anyEntriesLost() bool {
	return slices.ContainsFunc(c.members, func(m *member) bool {
		return m.node != nil && m.node.State().Lost != (raft.Position{})
	})
}

func (c *chaos) states() (list []raft.State) {
	for _, m := range c.members {
		if m.node != nil {
			list = append(list, m.node.State())
		}
	}
	return list
}
