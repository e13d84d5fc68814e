package rafttest

import (
	"encoding/binary"
	"fmt"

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
}

// Apply passes a committed entry to the state machine. Call it in index order; the first index may be 0 or 1. Entries
// without a command, such as a new leader's no-op, may be skipped. Like a real service, the state machine may take
// some virtual time, and may call Snapshot before Apply returns.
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
	n.appliesInFlight.Add(1)
	defer n.appliesInFlight.Add(-1)
	snapshotDue := c.snapshotEvery > 0 && s.sinceSnapshot >= c.snapshotEvery+n.id%3 // so that the snapshots differ
	if snapshotDue {
		s.sinceSnapshot = 0
	}
	c.mu.Unlock()

	c.post(n.id, func() { c.entryApplied(n, index, text, hash) })
	if s, ok := raft.(Snapshotter); ok && snapshotDue {
		c.post(n.id, func() { c.snapshotTaken(n, index) })
		s.Snapshot(index, encodeSnapshot(index, hash))
	}
	n.pause(faults.SlowApply)
}

// ApplySnapshot replaces the state machine by a snapshot that contains all entries up to index.
func (n *Node) ApplySnapshot(index int, snapshot []byte) {
	c := n.cluster
	// contained is the last index according to the snapshot itself, which must agree with the Raft's index.
	contained, hash, ok := decodeSnapshot(snapshot)
	c.mu.Lock()
	n.machine = stateMachine{hash: hash}
	crashed := n.crashed
	c.mu.Unlock()
	if crashed {
		return
	}

	c.post(n.id, func() {
		c.note(trace.SnapshotApplied, n.id, fmt.Sprintf("applies a snapshot of entries up to %d", index),
			trace.Event{Index: index})
		if ok && contained == index {
			c.snapshotApplied(n, index, hash.Sum())
			return
		}

		f := &trace.Finding{Property: "StateMachineSafety", Summary: fmt.Sprintf(
			"Member %d has applied a snapshot of entries up to %d as one that ends at %d.", n.id, contained, index)}
		f.Subject.Indices = []int{contained, index}
		if !ok {
			f.Summary = fmt.Sprintf("Member %d has applied %d bytes that are no snapshot.", n.id, len(snapshot))
			f.Subject.Indices = []int{index}
		}
		c.finish(f)
	})
}

// restoreSnapshot loads the persisted snapshot into the state machine after a restart, and returns the snapshot's last
// index. saved is false if no snapshot was loaded.
func (n *Node) restoreSnapshot() (index int, saved bool) {
	if len(n.cluster.clients) > 0 {
		return 0, false // a key-value service has its own snapshot format
	}
	index, hash, ok := decodeSnapshot(n.snapshot)
	if ok {
		n.machine = stateMachine{hash: hash}
	}
	return index, ok
}

// encodeSnapshot serializes a state machine: its last applied index, and the hash of all commands up to that index.
func encodeSnapshot(index int, hash uint64) []byte {
	return binary.AppendUvarint(binary.AppendVarint(nil, int64(index)), hash)
}

// decodeSnapshot returns a snapshot's last index and its hash of all commands. ok is false if data is malformed.
func decodeSnapshot(data []byte) (index int, hash mix.Hash, ok bool) {
	i, n := binary.Varint(data)
	if n <= 0 {
		return 0, 0, false
	}
	h, k := binary.Uvarint(data[n:])
	return int(i), mix.Hash(h), k > 0
}

// entryApplied records and checks that n has applied command at index. hash covers all commands up to index.
func (c *cluster) entryApplied(n *Node, index int, command string, hash uint64) {
	c.note(trace.Applied, n.id, fmt.Sprintf("applies entry %d: “%s”", index, command),
		trace.Event{Index: index, Command: command})
	c.checker.Applied(n.id, index, command)
	if _, ok := c.appliedHashes[index]; !ok {
		c.appliedHashes[index] = hash
	}
	c.fireTrigger(triggerEvent{faults.OnApply, n.id, -1})
	c.trackRecovery(n.id, index, command)
}

// snapshotTaken tells the safety checker and the trace that node n has taken a snapshot of the log up to index.
func (c *cluster) snapshotTaken(n *Node, index int) {
	c.checker.SnapshotTaken(n.id, index)
	m := c.members[n.id]
	m.maxSnapshotIndex = max(m.maxSnapshotIndex, index)
	c.countSnapshot(m)
	c.note(trace.SnapshotTaken, n.id, fmt.Sprintf("takes a snapshot of entries up to %d", index),
		trace.Event{Index: index})
}

// snapshotApplied checks that n has installed a snapshot ending at index. hash is the snapshot's hash of
// all commands up to index.
func (c *cluster) snapshotApplied(n *Node, index int, hash uint64) {
	c.checker.SnapshotApplied(n.id, index)
	if m := c.members[n.id]; index > m.maxSnapshotIndex { // some Rafts apply their own snapshot after a restart
		m.maxSnapshotIndex = index
		c.coverage.SnapshotsInstalled++
	}

	if want, ok := c.appliedHashes[index]; ok && want != hash {
		c.finish(&trace.Finding{
			Property: "StateMachineSafety", Subject: trace.Subject{Indices: []int{index}},
			Summary: fmt.Sprintf(
				"Member %d has received a snapshot of entry %d with other commands than other members have applied.",
				n.id, index),
		})
	}
	c.trackRecovery(n.id, index, "")
}
