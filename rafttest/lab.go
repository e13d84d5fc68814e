package rafttest

import "github.com/castaway-kv/castaway/rafttest/internal/lab"

// Labrpc runs a Raft that was written for the labs of MIT's course 6.824, which is now 6.5840. The argument is the function Make of
// the lab, in the form of any year since 2016:
//
//	func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft
//
// Packages and names of these types may differ. The simulated network takes the place of labrpc.Network: it receives the requests
// that ClientEnd.Call sends.
func Labrpc(make any) Start {
	adapter, err := lab.NewRaftAdapter(make)
	if err != nil {
		return func(*Node) Raft { return unusable{err} }
	}
	return func(n *Node) Raft { return adapter.Start(labNode{n}) }
}

// LabKV runs the key-value service that students of MIT's course 6.824 or 6.5840 write on top of their Raft, with its clients. The
// arguments are the functions StartKVServer and MakeClerk of the lab, in the form of any year since 2016:
//
//	func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer
//	func MakeClerk(servers []*labrpc.ClientEnd) *Clerk
//
// Several clients use the same keys while the faults happen. Their answers must be linearizable: they must fit a single copy of the data
// that does one operation at a time, each between its call and its answer. After the faults, each client must get its answer.
//
// If your client has other methods, pass a function that returns it as a [Clerk].
func LabKV(startKVServer, makeClerk any) Start {
	adapter, err := lab.NewServiceAdapter(startKVServer, makeClerk)
	if err != nil {
		return func(*Node) Raft { return unusable{err} }
	}
	return func(n *Node) Raft { return adapter.Start(labNode{n}, n.maxRaftState()) }
}

// Clerk is a client of a key-value service. Its methods return when the service has answered. A key that does not exist has the value "".
type Clerk interface {
	Get(key string) string
	Put(key, value string)
	Append(key, value string)
}

// labNode exports Node.callRaw to package lab, without adding it to the public API.
type labNode struct{ *Node }

func (n labNode) CallEncoded(peer int, method string, args []byte) (reply []byte, ok bool) {
	return n.callRaw(peer, method, args)
}

// maxRaftState returns the size in bytes from which the log must be replaced by a snapshot, or -1.
func (n *Node) maxRaftState() int {
	if every := n.cluster.snapshotEvery; every > 0 {
		const empty, entry = 300, 70 // about what a Raft saves
		return empty + entry*every
	}
	return -1
}

// unusable takes the place of a member that can't be started, because the test was called with the wrong function.
type unusable struct{ err error }

func (u unusable) Propose(any) (index, term int, leader bool) { return 0, 0, false }
func (u unusable) State() (term int, leader bool)             { return 0, false }
func (u unusable) Stop()                                      {}
