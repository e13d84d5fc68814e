package rafttest

import (
	"fmt"
	"net/rpc"
	"slices"
	"time"
)

// Raft is a member of somebody's implementation, as a test sees it.
type Raft interface {
	// Propose offers a command to be replicated. If the member believes that it leads, it returns the index and the term that the
	// entry gets, and true. It does not wait until the entry is committed. Commands are numbers of type int. A Raft with commands of
	// another type can get their digits, as a string or as bytes.
	Propose(command any) (index, term int, leader bool)
	// State returns the member's term, and whether it believes that it leads.
	State() (term int, leader bool)
	// Stop ends the member: its goroutines return soon.
	Stop()
}

// Snapshotter is a Raft whose log can be compacted.
type Snapshotter interface {
	Raft
	// Snapshot tells the member that the snapshot contains all entries up to index, which it can delete from its log.
	Snapshot(index int, snapshot []byte)
}

// Start starts a member of an implementation, or restarts it with what its node has saved. The exported methods of the result that
// have the form of an RPC become its RPCs: two arguments, of which the second one is a pointer.
type Start func(n *Node) Raft

// Node connects a member with the simulated cluster: its network, its disk, and its state machine. It belongs to one life of the
// member: after a crash, there is a new one with the same disk.
type Node struct {
	cluster *cluster
	id      int
	// asked has the requests that the member has not answered yet, and when they arrived.
	asked map[*call]time.Duration
	// The rest is guarded by the cluster's mutex. raft is nil until the member has started.
	raft Raft
	dead bool
	// applying counts the calls of Apply that have not returned.
	applying        int
	state, snapshot []byte
	machine         machine
}

// ID returns the number of the member: 0 to Members-1.
func (n *Node) ID() int { return n.id }

// Members returns the number of members.
func (n *Node) Members() int { return len(n.cluster.members) }

// Call calls a method of another member, such as "Raft.RequestVote" or "RequestVote", and waits for the reply. It returns false if
// no reply came: the request or the reply was lost, or the other member has crashed. Arguments and replies are encoded with
// encoding/gob, so that only exported fields arrive.
func (n *Node) Call(peer int, method string, args, reply any) bool {
	data, err := encode(args)
	if err != nil {
		panic(fmt.Sprintf("rafttest: the arguments of %s can't be sent: %v", method, err))
	}
	answer, ok := n.callRaw(peer, method, data)
	if !ok {
		return false
	}
	if err := decode(answer, reply); err != nil {
		panic(fmt.Sprintf("rafttest: the reply of %s can't be read: %v", method, err))
	}
	return true
}

// Client returns a client of net/rpc for another member. A call without a reply returns an error.
func (n *Node) Client(peer int) *rpc.Client { return rpc.NewClientWithCodec(newCodec(n, peer)) }

// Save writes the member's state to its disk, in place of the earlier one. What is saved survives a crash.
func (n *Node) Save(state []byte) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.state = slices.Clone(state)
}

// SaveSnapshot writes state and snapshot together.
func (n *Node) SaveSnapshot(state, snapshot []byte) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	n.state, n.snapshot = slices.Clone(state), slices.Clone(snapshot)
}

// Saved returns what was saved last, or nil.
func (n *Node) Saved() (state, snapshot []byte) {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return slices.Clone(n.state), slices.Clone(n.snapshot)
}
