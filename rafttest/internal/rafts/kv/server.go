// Package kv is a key-value service on a Raft, as students of MIT's course on distributed systems write it.
package kv

import (
	"bytes"
	"encoding/gob"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts/labrpc"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/mutex"
)

// Op is a request of a client, and the command that Raft replicates. Kind is Get, Put, Append or PutVersion, which
// writes only if the key still has the version.
type Op struct {
	Kind, Key, Value string
	Version          uint64
	// Client and Number identify the request, however often it is sent.
	Client int64
	Number int
}

// Reply is the response to an Op. Unless Done is set, the client must try another member.
type Reply struct {
	Done bool
	Item
}

// Item is the value of a key. Version is how often it was written.
type Item struct {
	Value   string
	Version uint64
}

// KVServer is a member of the service.
type KVServer struct { //nolint:revive // the course's name
	mu           sync.Mutex
	rf           *mutex.Raft
	applyCh      chan mutex.ApplyMsg
	persister    *mutex.Persister
	maxraftstate int
	mistake      Mistake

	state state
	// waiting has the requests whose entries are not applied yet, by index.
	waiting map[int]chan applied
}

// state is what a snapshot contains.
type state struct {
	Data map[string]Item
	// Last has the last request of each client.
	Last map[int64]applied
}

// applied identifies an applied request and holds its result.
type applied struct {
	Number int
	Client int64
	Item
}

// StartKVServer starts a member. It takes a snapshot when the state of its Raft has more than maxraftstate bytes,
// unless that is -1.
func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *mutex.Persister, maxraftstate int) *KVServer {
	return With(None)(servers, me, persister, maxraftstate)
}

// With returns a StartKVServer whose members make a mistake.
func With(mistake Mistake) func([]*labrpc.ClientEnd, int, *mutex.Persister, int) *KVServer {
	gob.Register(Op{})
	return func(servers []*labrpc.ClientEnd, me int, persister *mutex.Persister, maxraftstate int) *KVServer {
		kv := &KVServer{
			applyCh: make(chan mutex.ApplyMsg), persister: persister, maxraftstate: maxraftstate, mistake: mistake,
			waiting: map[int]chan applied{},
		}
		kv.restore(persister.ReadSnapshot())
		kv.rf = mutex.Make(servers, me, persister, kv.applyCh)
		go kv.applier()
		return kv
	}
}

// Kill ends the member's Raft.
func (kv *KVServer) Kill() { kv.rf.Kill() }

// Do handles a client's request.
func (kv *KVServer) Do(op *Op, reply *Reply) {
	if _, isLeader := kv.rf.GetState(); isLeader && op.Kind == "Get" && kv.mistake == ReadsFromMemory {
		kv.mu.Lock()
		defer kv.mu.Unlock()
		reply.Done, reply.Item = true, kv.state.Data[op.Key]
		return
	}
	resultCh, term, ok := kv.propose(*op)
	if !ok {
		return
	}
	if op.Kind != "Get" && kv.mistake == AckBeforeCommit {
		reply.Done = true
		return
	}
	for {
		select {
		case a := <-resultCh:
			// Another leader may have put another request at this index.
			reply.Done = a.Client == op.Client && a.Number == op.Number || kv.mistake == EntryNotCompared
			reply.Item = a.Item
			return
		case <-time.After(100 * time.Millisecond):
			if now, isLeader := kv.rf.GetState(); !isLeader || now != term {
				return
			}
		}
	}
}

// propose gives a request to Raft, if this member leads. The channel gets what is applied at its index.
func (kv *KVServer) propose(op Op) (resultCh chan applied, term int, ok bool) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	index, term, ok := kv.rf.Start(op)
	if ok {
		resultCh = make(chan applied, 1)
		kv.waiting[index] = resultCh
	}
	return resultCh, term, ok
}

// applier applies what Raft has committed.
func (kv *KVServer) applier() {
	for message := range kv.applyCh {
		kv.mu.Lock()
		if message.SnapshotValid {
			kv.restore(message.Snapshot)
		} else {
			kv.commit(message.CommandIndex, message.Command.(Op))
		}
		kv.mu.Unlock()
	}
}

func (kv *KVServer) commit(index int, op Op) {
	result := kv.apply(op)
	if resultCh, ok := kv.waiting[index]; ok {
		resultCh <- result
		delete(kv.waiting, index)
	}
	if kv.maxraftstate >= 0 && kv.persister.RaftStateSize() > kv.maxraftstate {
		kv.rf.Snapshot(index, kv.snapshot())
	}
}

// apply executes a request, unless it is a duplicate.
func (kv *KVServer) apply(op Op) applied {
	if last := kv.state.Last[op.Client]; op.Number <= last.Number && kv.mistake != NoDeduplication {
		return last
	}
	item := kv.state.Data[op.Key]
	switch {
	case op.Kind == "Put", op.Kind == "PutVersion" && op.Version == item.Version:
		item = Item{op.Value, item.Version + 1}
	case op.Kind == "Append":
		item = Item{item.Value + op.Value, item.Version + 1}
	}
	if op.Kind != "Get" {
		kv.state.Data[op.Key] = item
	}
	result := applied{op.Number, op.Client, item}
	kv.state.Last[op.Client] = result
	return result
}

func (kv *KVServer) snapshot() []byte {
	saved := kv.state
	if kv.mistake == SessionsNotInSnapshot {
		saved.Last = nil
	}
	var buffer bytes.Buffer
	if err := gob.NewEncoder(&buffer).Encode(saved); err != nil {
		panic(err)
	}
	return buffer.Bytes()
}

func (kv *KVServer) restore(snapshot []byte) {
	kv.state = state{Data: map[string]Item{}, Last: map[int64]applied{}}
	if len(snapshot) == 0 {
		return
	}
	if err := gob.NewDecoder(bytes.NewReader(snapshot)).Decode(&kv.state); err != nil {
		panic(err)
	}
}
