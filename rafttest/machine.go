package rafttest

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// machine is the state machine of a member: a hash of all commands, and the index of the last one.
type machine struct {
	index int
	hash  mix.Hash
	// since counts the entries after the last snapshot.
	since int
}

// Apply hands a committed entry to the state machine. Entries come in the order of their indices. The index is the one in the member's
// messages: whether the first one is 0 or 1 does not matter. Entries without a command, such as the first one of a term, may be left out.
// Like a real service, the state machine may call Snapshot or State before Apply returns.
func (n *Node) Apply(index int, command any) {
	c := n.cluster
	text := message.Command(command)
	c.mu.Lock()
	if n.dead {
		c.mu.Unlock()
		return
	}
	s := &n.machine
	s.index = index
	s.hash.String(text)
	s.since++
	hash := s.hash.Sum()
	raft := n.raft
	n.applying++
	defer n.applied()
	due := c.snapshotEvery > 0 && s.since >= c.snapshotEvery
	if due {
		s.since = 0
	}
	c.mu.Unlock()
	c.note(n.id, func() { c.applied(n, index, text, hash) })
	if raft == nil {
		return
	}
	if c.asks {
		raft.State()
	}
	if s, ok := raft.(Snapshotter); ok && due {
		c.note(n.id, func() { c.snapshotTaken(n, index) })
		s.Snapshot(index, snapshotOf(index, hash))
	}
}

// applied notes that Apply returns.
func (n *Node) applied() {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.applying--
}

// isApplying reports whether a call of Apply has not returned.
func (n *Node) isApplying() bool {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return n.applying > 0
}

// ApplySnapshot replaces the state machine by a snapshot that contains all entries up to index.
func (n *Node) ApplySnapshot(index int, snapshot []byte) {
	c := n.cluster
	contained, hash, ok := readSnapshot(snapshot)
	c.mu.Lock()
	n.machine = machine{index: contained, hash: hash}
	c.mu.Unlock()
	c.note(n.id, func() {
		if !ok || contained != index {
			f := &trace.Finding{Property: "StateMachineSafety"}
			check.SnapshotIndex.Explain(f)
			f.Sentence = sentence("Member %d has got a snapshot of entries up to %d, and believes that it ends at entry %d.", n.id, contained, index)
			c.end(f)
			return
		}
		c.snapshotApplied(n, index, hash.Sum())
	})
}

// restore begins with the snapshot on the disk, as a service does after a restart.
func (n *Node) restore() (index int, saved bool) {
	if len(n.cluster.clients) > 0 {
		return 0, false // the snapshot belongs to a service, in its own form
	}
	index, hash, ok := readSnapshot(n.snapshot)
	if ok {
		n.machine = machine{index: index, hash: hash}
	}
	return index, ok
}

func snapshotOf(index int, hash uint64) []byte {
	return binary.AppendUvarint(binary.AppendVarint(nil, int64(index)), hash)
}

func readSnapshot(data []byte) (index int, hash mix.Hash, ok bool) {
	i, n := binary.Varint(data)
	if n <= 0 {
		return 0, 0, false
	}
	h, k := binary.Uvarint(data[n:])
	return int(i), mix.Hash(h), k > 0
}

// applied judges an entry that a state machine has got.
func (c *cluster) applied(n *Node, index int, command string, hash uint64) {
	c.record(trace.Event{Kind: trace.Applied, Member: n.id, Peer: -1, Index: index, Command: command, Text: sentence("applies entry %d: “%s”", index, command)})
	c.checker.Applied(n.id, index, command)
	if _, ok := c.prefix[index]; !ok {
		c.prefix[index] = hash
	}
	c.reached(moment{kind: faults.Commits, member: n.id, peer: -1})
	c.progress(n.id, index, command)
}

// snapshotTaken notes that a state machine has told its member that the log can be compacted.
func (c *cluster) snapshotTaken(n *Node, index int) {
	c.checker.SnapshotTaken(n.id, index)
	c.record(trace.Event{Kind: trace.SnapshotTaken, Member: n.id, Peer: -1, Index: index, Text: sentence("takes a snapshot of entries up to %d", index)})
}

// snapshotApplied judges a snapshot that replaces a state machine.
func (c *cluster) snapshotApplied(n *Node, index int, hash uint64) {
	c.record(trace.Event{Kind: trace.SnapshotApplied, Member: n.id, Peer: -1, Index: index, Text: sentence("applies a snapshot of entries up to %d", index)})
	c.checker.SnapshotApplied(n.id, index)
	if want, ok := c.prefix[index]; ok && want != hash {
		c.end(&trace.Finding{
			Property: "StateMachineSafety", Sentence: sentence("Member %d has got a snapshot of entry %d with other commands than other members have applied.", n.id, index),
		})
	}
	c.progress(n.id, index, "")
}
