package rafttest

import (
	"fmt"
	"net/rpc"
	"slices"

	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

// Raft is one member of the implementation under test.
type Raft interface {
	// Propose submits a command for replication without waiting for it to be committed. A member that believes it is
	// the leader returns the new entry's index and term, and true. Commands are ints, so a Raft that needs strings or
	// bytes can use their decimal digits.
	Propose(command any) (index, term int, leader bool)
	// State returns the member's current term and whether it believes it is the leader. [Run] calls it when the
	// member enters a new term, to check that it doesn't claim a term that it hasn't won.
	State() (term int, leader bool)
	// Stop shuts the member down. Its goroutines should exit soon.
	Stop()
}

// Snapshotter is a Raft whose log can be compacted. A snapshot counts as taken only if it is saved with
// [Node.SaveSnapshot].
type Snapshotter interface {
	Raft
	// Snapshot gives the member a snapshot of all entries up to index, so it can delete them from its log.
	Snapshot(index int, snapshot []byte)
}

// Start is a function that starts one member of your Raft. [Run] calls it for each member and again after each crash,
// so it must restore the state that [Node.Saved] returns. [Labrpc], [LabKV], and [Drive] return ready-made Start
// functions.
//
// An exported method of the returned Raft becomes an RPC handler if it takes two arguments and the second is a pointer,
// as in RequestVote(args *Args, reply *Reply). Other members call a handler with [Node.Call].
type Start func(n *Node) Raft

// Node connects a member to the simulated network, its disk, and its state machine. A Node is valid until the member
// crashes. After a restart, the member receives a new Node with the same disk.
type Node struct {
	// savesInTwoSteps is set if the Persister of a lab must not pause, because a crash could then split a save.
	savesInTwoSteps bool

	cluster *cluster
	id      int
	// goroutines identifies the goroutines of this incarnation to its mutexes.
	goroutines *locks.Member
	inspector  *inspector
	// pendingCalls has the requests that the member is still handling.
	pendingCalls map[*rpcCall]bool
	// The fields below are guarded by cluster.mu. raft is nil until the Start function has returned.
	raft            Raft
	crashed         bool
	state, snapshot []byte
	machine         stateMachine
}

// ID returns the member's ID, from 0 to Members()-1.
func (n *Node) ID() int { return n.id }

// Members returns the number of members.
func (n *Node) Members() int { return len(n.cluster.members) }

// trackGoroutines lets the simulation slow down and inspect the goroutines of a new node. They call beforeLock whenever
// they are about to take a mutex.
func (n *Node) trackGoroutines(beforeLock func()) {
	n.goroutines = locks.NewMember(n.id, beforeLock)
	n.goroutines.OnPoll = n.poll

	// The race detector would blame the program for the inspector's reads.
	if n.cluster.inspects && !hasRaceDetector() {
		n.inspector = &inspector{node: n, commands: map[string][]string{}, unlocks: map[int]locks.Stack{}}
		n.goroutines.OnLock = n.inspector.onLock
	}
}

// hasCrashed reports whether this incarnation is over.
func (n *Node) hasCrashed() bool {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return n.crashed
}

// Call calls a method of another member, such as "Raft.RequestVote" or "RequestVote", and waits for the reply. It
// returns false if the request or the reply was lost, or if the other member has crashed. Arguments and replies are
// encoded with encoding/gob, so only exported fields are sent.
func (n *Node) Call(peer int, method string, args, reply any) bool {
	n.pause(faults.Pauses) // args may share memory that the caller's lock no longer protects
	return n.prepare(peer, method, args)(reply)
}

// prepare encodes args, which may change afterwards, and returns the rest of Call.
func (n *Node) prepare(peer int, method string, args any) func(reply any) bool {
	data, err := gobEncode(args)
	if err != nil {
		panic(fmt.Sprintf("rafttest: the arguments of %s can't be sent: %v", method, err))
	}
	return func(reply any) bool {
		encodedReply := n.callEncoded(peer, locks.WithCaller(method), data)
		if encodedReply == nil {
			return false
		}
		if err := gobDecode(encodedReply, reply); err != nil {
			panic(fmt.Sprintf("rafttest: the reply of %s can't be read: %v", method, err))
		}
		return true
	}
}

// Client returns a [net/rpc] client that sends its calls to the member peer over the simulated network. A call that
// gets no reply returns an error.
func (n *Node) Client(peer int) *rpc.Client {
	return rpc.NewClientWithCodec(&clientCodec{
		node: n, peer: peer, replies: make(chan codecReply), closed: make(chan struct{}),
	})
}

// Save replaces the state on the member's disk. It may take some virtual time. Saved state survives a crash.
func (n *Node) Save(state []byte) {
	n.pause(faults.SlowDisk)
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.state = slices.Clone(state)
}

// SaveSnapshot saves state and snapshot atomically.
func (n *Node) SaveSnapshot(state, snapshot []byte) {
	n.pause(faults.SlowDisk)
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.state, n.snapshot = slices.Clone(state), slices.Clone(snapshot)
}

// Saved returns the state and snapshot on the member's disk. Each is nil if it has never been saved.
func (n *Node) Saved() (state, snapshot []byte) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return slices.Clone(n.state), slices.Clone(n.snapshot)
}
