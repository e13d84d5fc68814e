package raft_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// operations lists the steps of a chaos test, with their weights.
var operations = []struct {
	name   string
	weight int
	do     func(*chaos)
}{
	{"deliver", 48, (*chaos).deliverAny},
	{"persist", 12, (*chaos).persistSome},
	{"report", 12, (*chaos).reportAny},
	{"wake a leader", 6, (*chaos).wakeLeader},
	{"wake", 1, (*chaos).wakeAny},
	{"time out", 1, (*chaos).timeOutAny},
	{"propose", 8, (*chaos).proposeAny},
	{"propose some", 1, (*chaos).proposeSome},
	{"read", 4, (*chaos).readAny},
	{"change", 2, (*chaos).changeAny},
	{"transfer", 1, (*chaos).transferAny},
	{"snapshot", 2, (*chaos).snapshotAny},
	{"receive", 4, (*chaos).receiveAny},
	{"double", 2, (*chaos).duplicateAny},
	{"drop", 3, (*chaos).dropAny},
	{"crash", 1, (*chaos).crashAny},
	{"restart", 3, (*chaos).restartAny},
	{"stall", 1, (*chaos).stallAny},
	{"partition", 1, (*chaos).partitionAny},
	{"heal", 3, func(c *chaos) { c.heal() }},
}

// weightedOperations repeats the index of each operation according to its weight.
var weightedOperations = func() (list []int) {
	for i, d := range operations {
		for range d.weight {
			list = append(list, i)
		}
	}
	return list
}()

// randomRunningMember chooses a running member, nil if the one chosen is down or stalled.
func (c *chaos) randomRunningMember() *member {
	m := c.members[c.choose("member", len(c.members))]
	if m.node == nil || m.stalled {
		return nil
	}
	return m
}

// leaderOrAny usually returns the leader, and otherwise a random running member or nil.
func (c *chaos) leaderOrAny() *member {
	if l := c.leader(); l != nil && !l.stalled && c.choose("leader", 4) > 0 {
		return l
	}
	return c.randomRunningMember()
}

// latencies are the possible message delays in milliseconds.
var latencies = [...]time.Duration{0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 2, 2, 5, 10}

// deliverAny delivers a message: mostly one of the oldest. If there is none,
// disks are synced, or time passes.
func (c *chaos) deliverAny() {
	if len(c.inflight) == 0 {
		c.syncOrAdvanceTime()
		return
	}

	i := c.choose("message", len(c.inflight))
	if c.choose("early", 4) > 0 {
		i /= 4
	}

	latency := latencies[c.choose("travel", len(latencies))]
	if c.choose("late", 32) == 0 {
		latency = 120 // outlasts some election timeouts
	}
	c.advanceClock(c.member(c.inflight[i].to), latency*time.Millisecond)
	c.deliver(i)
}

func (c *chaos) syncOrAdvanceTime() {
	for _, m := range c.members {
		if m.node != nil && m.busy() {
			c.sync(m)
			return
		}
	}
	c.fireNextTimer()
}

func (c *chaos) persistSome() {
	if m := c.randomRunningMember(); m != nil && len(m.cache) > 0 {
		c.persist(m, 1+c.choose("records", len(m.cache)))
	}
}

func (c *chaos) reportAny() {
	for _, m := range c.members {
		if m.node != nil && m.reported < m.synced {
			c.reportWritten(m)
			return
		}
	}
}

// wakeLeader moves on to the next heartbeat.
func (c *chaos) wakeLeader() {
	if l := c.leader(); l != nil && !l.stalled {
		c.wakeOne(l)
	}
}

// wakeAny advances a random member to its next timer.
func (c *chaos) wakeAny() { c.wakeOne(c.randomRunningMember()) }

func (c *chaos) wakeOne(m *member) {
	if m != nil {
		c.advanceClock(m, max(0, m.nextWake-m.clock))
		c.step(m, raft.Wake{})
	}
}

// timeOutAny moves one member's clock past any timeout.
func (c *chaos) timeOutAny() {
	if m := c.randomRunningMember(); m != nil {
		c.advanceClock(m, 200*time.Millisecond)
		c.step(m, raft.Wake{})
	}
}

func (c *chaos) proposeAny() {
	if m := c.randomRunningMember(); m != nil {
		c.proposed++
		c.propose(m, fmt.Sprint(c.proposed))
	}
}

func (c *chaos) proposeSome() {
	if m := c.leaderOrAny(); m != nil {
		var batch raft.ProposeBatch
		for range 1 + c.choose("proposals", 4) {
			c.proposed++
			batch.Proposals = append(batch.Proposals, raft.Propose{Request: m.request(), Data: fmt.Sprint(c.proposed)})
		}
		c.step(m, batch)
	}
}

// readAny starts a read on a random member, and resumes it if it was stalled.
func (c *chaos) readAny() {
	if m := c.members[c.choose("member", len(c.members))]; m.node != nil {
		m.stalled = false
		c.read(m)
	}
}

// changeAny requests a small or a completely random membership change.
func (c *chaos) changeAny() {
	m := c.leaderOrAny()
	if m == nil {
		return
	}

	target := leaveJoint(m.node.Members())
	if c.choose("any change", 3) == 0 {
		target = raft.Configuration{}
		for _, id := range firstIDs(len(c.members)) {
			c.assignRole(&target, id)
		}
	} else {
		c.assignRole(&target, raft.ID(1+c.choose("member", len(c.members))))
	}
	c.replaceAny(&target)
	c.step(m, raft.Change{Request: m.request(), Target: target})
}

// leaveJoint returns the configuration that follows a joint one.
func leaveJoint(c raft.Configuration) raft.Configuration {
	learners := append(slices.Clone(c.Learners), c.Demoting...)
	slices.Sort(learners)
	return raft.Configuration{Voters: slices.Clone(c.Voters), Learners: learners, Promoting: slices.Clone(c.Promoting)}
}

// replaceAny may let the learners that become voters replace some of the present ones.
func (c *chaos) replaceAny(target *raft.Configuration) {
	if len(target.Promoting) == 0 || c.choose("replace", 2) == 0 {
		return
	}
	for _, id := range target.Voters {
		if c.choose("removed", 2) == 0 {
			target.Removing = append(target.Removing, id)
		}
	}
}

// assignRole gives a member a random role in a configuration, or removes it.
func (c *chaos) assignRole(target *raft.Configuration, id raft.ID) {
	is := func(x raft.ID) bool { return x == id }
	for _, list := range []*[]raft.ID{&target.Voters, &target.Learners, &target.Promoting} {
		*list = slices.DeleteFunc(*list, is)
	}

	add := func(list *[]raft.ID) {
		*list = append(*list, id)
		slices.Sort(*list)
	}

	switch c.choose("place", 5) {
	case 0, 1:
		add(&target.Voters)
	case 2:
		add(&target.Promoting)
		add(&target.Learners)
	case 3:
		add(&target.Learners)
	}
}

func (c *chaos) transferAny() {
	if m := c.leaderOrAny(); m != nil {
		c.step(m, raft.Transfer{To: raft.ID(c.choose("to", len(c.members)+1))})
	}
}

// snapshotAny takes a snapshot of a member's current or recent state.
func (c *chaos) snapshotAny() {
	m := c.leaderOrAny()
	if m == nil {
		return
	}
	if i := c.checker.applied[m.id] - c.choose("behind", 3); i > 0 {
		c.snapshot(m, raft.Index(i))
	}
}

// receiveAny ends the transfer of a snapshot, now and then with a damaged file.
func (c *chaos) receiveAny() {
	for _, m := range c.members {
		if m.node != nil && m.snapshotComplete() {
			c.reportSnapshot(m, c.choose("damaged", 4) > 0)
			return
		}
	}
}

func (c *chaos) duplicateAny() {
	if len(c.inflight) > 0 {
		c.inflight = append(c.inflight, c.inflight[c.choose("message", len(c.inflight))])
	}
}

func (c *chaos) dropAny() {
	if len(c.inflight) > 0 {
		c.take(c.choose("message", len(c.inflight)))
	}
}

// stallAny stops a process for a while, mostly the leader's.
func (c *chaos) stallAny() {
	if m := c.leaderOrAny(); m != nil {
		m.stalled = true
	}
}

// crashAny crashes a member; some records of the cache may survive.
func (c *chaos) crashAny() {
	if m := c.randomRunningMember(); m != nil {
		c.crash(m, c.choose("kept", len(m.cache)+1))
	}
}

// restartAny starts a member that is down. Its disk may have been compacted, or
// have lost something, if that of no other member has.
func (c *chaos) restartAny() {
	m := c.members[c.choose("member", len(c.members))]
	if m.node != nil {
		return
	}

	switch c.choose("disk", 8) {
	case 0, 1:
		m.rebase()
	case 2:
		if c.noEntriesLost() && m.lose(1+c.choose("records", 6)) {
			c.checker.recordLoss(m)
		}
	}
	c.mustStart(m)
}

// noEntriesLost reports whether all members have recovered their lost entries.
func (c *chaos) noEntriesLost() bool {
	return !slices.ContainsFunc(c.members, func(m *member) bool {
		base, tail := m.recover()
		return mergeRecords(base, tail).Lost != raft.Position{}
	})
}

// partitionAny partitions two members, or isolates one.
func (c *chaos) partitionAny() {
	a := c.members[c.choose("member", len(c.members))]
	if c.choose("whole", 2) == 0 {
		b := c.members[c.choose("member", len(c.members))]
		c.partition(a.id, b.id)
		return
	}
	for _, b := range c.members {
		c.partition(a.id, b.id)
	}
}
