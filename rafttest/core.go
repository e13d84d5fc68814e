package rafttest

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// Core is a Raft implementation that has no goroutines or timers, such as etcd's or TinyKV's RawNode. Pass it to
// [Drive]. The first five methods match RawNode's, so a struct that embeds a RawNode only has to define Advance, Leads,
// and Compact.
//
// M is the message type, which must have the fields Type, From, and To. R must have the same fields as etcd's Ready.
type Core[M, R any] interface {
	Tick()
	Step(message M) error
	Propose(command []byte) error
	HasReady() bool
	Ready() R
	// Advance writes ready to the storage and then does what RawNode's Advance does.
	Advance(ready R)
	// Leads returns the member's term and whether it believes it is the leader.
	Leads() (term uint64, leader bool)
	// Compact stores a snapshot and deletes the entries up to index.
	Compact(index uint64, snapshot []byte)
}

// Drive adapts a [Core] for [Run], calling its Tick method every 30 ms of virtual time.
//
// Drive calls newStorage once per member, passing the IDs of all members, and that storage survives crashes. It calls
// open each time a member starts or restarts. IDs start at 1, although reports number the members from 0.
//
// After each tick or message, Drive processes at most eight Ready values. A core should return its response to a
// request in the next Ready. A later response is still delivered, but the checker won't be able to match it with the
// request or track the members' logs.
//
// For TinyKV, start from the test for etcd's raft in tools/compat/libraries/etcd_test.go and make these changes:
//   - Begin the file with the constraint "go:build go1.21", because TinyKV's go.mod predates generics.
//   - Pass pb.Message and the argument of ApplySnapshot by value, and pass &ready.Snapshot to IsEmptySnap.
//   - Replace Voters with Nodes. In Leads, use c.Raft.Term and c.Raft.State.
//   - Remove the call to ReportSnapshot and the fields MaxSizePerMsg and MaxInflightMsgs.
//   - Give the first snapshot index 5 and term 5, as TinyKV's own store does. Set the same term and commit index with
//     SetHardState.
//
//go:noinline // inlined, its frames in a stack trace would pass for the code under test
func Drive[S, M, R any](newStorage func(ids []uint64) S, open func(id uint64, storage S) Core[M, R]) Start {
	return func(n *Node) Raft {
		var ids []uint64
		for id := range uint64(n.Members()) {
			ids = append(ids, id+1)
		}
		d := &driver[M, R]{coreDisk: &n.cluster.members[n.id].coreDisk, node: n, applied: make(chan struct{})}
		// The first call of the state machine has no earlier one to wait for.
		close(d.applied)
		if d.lock == nil { // the first start
			d.lock = make(chan struct{}, 1)
			d.storage = newStorage(ids)
		}

		d.step(nil, func() {
			d.core = open(ids[n.id], d.storage.(S))

			if _, restored := n.Saved(); !bytes.Equal(restored, d.snapshot) { // it has crashed while saving
				n.ApplySnapshot(d.snapshotIndex, d.snapshot)
			}
		})

		go func() {
			for !n.hasCrashed() {
				d.step(nil, d.core.Tick)
				time.Sleep(30 * time.Millisecond)
			}
		}()
		return d
	}
}

// coreDisk is what all incarnations of a driven member share. Its zero value is an empty disk.
type coreDisk struct {
	// lock is held during a step, so that a restart never sees half of one. A mutex would stall virtual time.
	lock                  chan struct{}
	storage               any
	snapshot              []byte
	snapshotIndex, writes int
}

// driver makes a Snapshotter of a Core. A core sends messages one way, but the checker needs requests with their
// replies. So each message travels as an RPC, whose handler steps the core. If the Ready of that step has a response to
// the sender, it becomes the reply. All other messages travel as RPCs of their own.
type driver[M, R any] struct {
	*coreDisk
	node *Node
	core Core[M, R]
	// applied is closed when the state machine has received all that is committed so far.
	applied chan struct{}
	// proposed, if set, receives the index of the last entry that this step writes.
	proposed *int
}

// maxReadies limits one step, because HasReady may never become false. The rest waits for the next step.
const maxReadies = 8

// step calls f, and processes the core's output. It returns the first response to request instead of sending it.
// request is nil unless f handles an RPC.
func (d *driver[M, R]) step(request any, f func()) (response *M) {
	d.lock <- struct{}{}
	defer func() { <-d.lock }()
	if d.node.hasCrashed() {
		return nil
	}

	d.proposed = nil
	f()
	for i := 0; i < maxReadies && d.core.HasReady(); i++ {
		ready := d.core.Ready()
		d.core.Advance(ready)
		d.saveAndApply(reflect.ValueOf(ready))

		for _, m := range message.Field(reflect.ValueOf(ready), "Messages").Seq2() {
			toSender := message.Int(m, "To") == message.Int(reflect.ValueOf(request), "From")
			if response == nil && toSender && message.IsResponse(m) {
				response = new(m.Interface().(M))
			} else {
				// A core's IDs start at 1, and those of nodes at 0.
				go d.send(d.node.prepare(message.Int(m, "To")-1, "Step", m.Interface()))
			}
		}
	}
	return response
}

// saveAndApply passes what ready has written to the node's disk, and what it has committed to the state machine.
func (d *driver[M, R]) saveAndApply(ready reflect.Value) {
	entries := message.Field(ready, "Entries")
	if entries.Len() > 0 && d.proposed != nil {
		*d.proposed = message.Int(entries.Index(entries.Len()-1), "Index")
	}

	if index := message.Int(ready, "Snapshot", "Metadata", "Index"); index > 0 {
		data := message.Field(ready, "Snapshot", "Data").Bytes()
		d.save(index, data)
		d.apply(func() { d.node.ApplySnapshot(index, data) })
	} else if entries.Len() > 0 || !message.Field(ready, "HardState").IsZero() {
		d.save(d.snapshotIndex, d.snapshot)
	}

	for _, e := range message.Field(ready, "CommittedEntries").Seq2() {
		index := message.Int(e, "Index")
		command := message.Field(e, "Data").Bytes()
		d.apply(func() { d.node.Apply(index, command) })
	}
}

// save changes the node's disk after a write to the storage, because the checker watches only the former.
func (d *driver[M, R]) save(snapshotIndex int, snapshot []byte) {
	d.snapshotIndex = snapshotIndex
	d.snapshot = snapshot
	d.writes++
	// The counter stands in for the state: it only has to differ after each write.
	d.node.SaveSnapshot(fmt.Append(nil, d.writes), snapshot)
}

// apply queues a call of the state machine. That calls back, so it can't run within a step. After a crash,
// the node ignores the call.
func (d *driver[M, R]) apply(f func()) {
	before := d.applied
	done := make(chan struct{})
	d.applied = done
	go func() {
		defer close(done)
		<-before
		f()
	}()
}

// send makes a call, and steps the core with the response.
func (d *driver[M, R]) send(call func(reply any) bool) {
	if response := new(M); call(response) {
		d.step(nil, func() { _ = d.core.Step(*response) })
	}
}

// Step handles the RPC that carries a message.
func (d *driver[M, R]) Step(request M, reply *M) error {
	if response := d.step(request, func() { _ = d.core.Step(request) }); response != nil {
		*reply = *response
		return nil
	}
	return errors.New("the core has no response")
}

// Propose implements Raft.
func (d *driver[M, R]) Propose(command any) (index, term int, leader bool) {
	d.step(nil, func() {
		t, leads := d.core.Leads()
		term = int(t)
		// step sets index when it saves the new entry. It stays 0 if the core appends none.
		d.proposed = &index
		leader = leads && d.core.Propose(fmt.Append(nil, command)) == nil
	})
	return index, term, leader && index > 0
}

// State implements Raft.
func (d *driver[M, R]) State() (term int, leader bool) {
	var t uint64
	d.step(nil, func() { t, leader = d.core.Leads() })
	return int(t), leader
}

// Snapshot implements Snapshotter. It ignores a snapshot that one from the leader has overtaken.
func (d *driver[M, R]) Snapshot(index int, snapshot []byte) {
	d.step(nil, func() {
		if index > d.snapshotIndex {
			d.core.Compact(uint64(index), snapshot)
			d.save(index, snapshot)
		}
	})
}

func (d *driver[M, R]) drivenCore() any { return d.core }

// Stop implements Raft. It would come too late to protect the storage, so each step asks hasCrashed.
func (*driver[M, R]) Stop() {}
