package rafttest

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// stateMachine is the state machine of a member: a hash of all commands.
type stateMachine struct {
	hash mix.Hash
	// sinceSnapshot counts the entries applied after the last snapshot.
	sinceSnapshot int
	// replacedAt is the time of the last ApplySnapshot.
	replacedAt time.Duration
}

// Apply passes a committed entry to the state machine. Call it in index order, starting at either 0 or 1. You can skip
// entries that have no command, such as a new leader's no-op. Like a real service, the state machine might take some
// virtual time and might call Snapshot before Apply returns.
func (n *Node) Apply(index int, command any) {
	c := n.cluster
	text := message.FormatCommand(command)

	c.mu.Lock()
	if n.crashed {
		c.mu.Unlock()
		return
	}
	s := &n.machine
	s.hash.String(text)
	s.sinceSnapshot++
	hash := s.hash.Sum()
	raft := n.raft
	isJustReplaced := s.replacedAt == c.now()
	snapshotDue := c.snapshotEvery > 0 && s.sinceSnapshot >= c.snapshotEvery+n.id%3 // so that the snapshots differ
	if snapshotDue {
		s.sinceSnapshot = 0
	}
	c.mu.Unlock()

	e := n.newEvent(trace.Applied, trace.Entry{Index: index, Command: text})
	c.post(n.id, func() { c.entryApplied(e, hash) })
	if s, ok := raft.(Snapshotter); ok && snapshotDue {
		// The event loop would record this after the changes that Snapshot makes, so it is recorded at once, even
		// before e. It waits only behind an ApplySnapshot, which would otherwise seem to go backward.
		taken := &trace.Event{At: c.now(), Kind: trace.SnapshotTaken, Member: n.id, Entry: e.Entry}
		if isJustReplaced {
			c.post(n.id, func() { c.recorder.add(taken) })
		} else {
			c.recorder.add(taken)
		}
		c.post(n.id, func() { c.snapshotTaken(n, index) })
		s.Snapshot(index, message.EncodeSnapshot(index, hash))
	}
	n.pause(faults.SlowApply)
}

// ApplySnapshot replaces the state machine's state with a snapshot that contains all entries up to index.
func (n *Node) ApplySnapshot(index int, snapshot []byte) {
	c := n.cluster
	// contained is the last index according to the snapshot itself, which must agree with the Raft's index.
	contained, hash, ok := message.DecodeSnapshot(snapshot)
	c.mu.Lock()
	n.machine = stateMachine{hash: hash, replacedAt: c.now()}
	crashed := n.crashed
	c.mu.Unlock()
	if crashed {
		return
	}

	e := n.newEvent(trace.SnapshotApplied, trace.Entry{Index: index})
	e.SnapshotIndex = contained
	c.post(n.id, func() {
		want, isKnown := c.appliedHashes[contained]
		switch {
		case !ok || (isKnown && want != hash.Sum()):
			e.Value = fmt.Sprintf("%d bytes, which are not a valid snapshot,", len(snapshot))
		case contained != index:
			e.Value = fmt.Sprintf("the bytes of snapshot %d", contained)
		default:
			e.Value = "a snapshot"
			c.record(e)
			c.snapshotApplied(n, index)
			return
		}
		c.finish(trace.NewFinding(trace.StateMachineSafety, c.record(e)))
	})
}

// newEvent returns the event for a call that the code under test is making.
func (n *Node) newEvent(kind trace.Kind, entry trace.Entry) *trace.Event {
	return &trace.Event{Kind: kind, Member: n.id, Entry: &entry, Code: n.inspector.callers()}
}

// restoreSnapshot loads the saved snapshot into the state machine, and returns its last index, or nil if there is none.
func (n *Node) restoreSnapshot() *trace.Entry {
	index, hash, ok := message.DecodeSnapshot(n.snapshot)
	if !ok || n.cluster.isService() { // a key-value service has its own format
		return nil
	}

	n.machine = stateMachine{hash: hash}
	return &trace.Entry{Index: index}
}

// entryApplied records that a member has applied an entry. hash covers all commands up to it.
func (c *cluster) entryApplied(e *trace.Event, hash uint64) {
	c.record(e)
	if _, ok := c.appliedHashes[e.Entry.Index]; !ok {
		c.appliedHashes[e.Entry.Index] = hash
	}
	c.fireTrigger(faults.OnApply, e.Member, -1)
	c.trackRecovery(e.Member, e.Entry.Index, e.Entry.Command)
}

// snapshotTaken notes that node n has taken a snapshot of the log up to index.
func (c *cluster) snapshotTaken(n *Node, index int) {
	m := c.members[n.id]
	m.maxSnapshotIndex = max(m.maxSnapshotIndex, index)
	c.countSnapshot(m)
}

// snapshotApplied notes that n has installed a snapshot that ends at index.
func (c *cluster) snapshotApplied(n *Node, index int) {
	if m := c.members[n.id]; index > m.maxSnapshotIndex { // some Rafts apply their own snapshot after a restart
		m.maxSnapshotIndex = index
		c.coverage.SnapshotsInstalled++
	}
	c.trackRecovery(n.id, index, "")
}
