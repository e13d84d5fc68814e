// Package drive runs a Raft that consists of Tick, Step and Ready. Such a core sends messages one way, but the checker
// needs requests with their replies. So each message travels as an RPC, whose handler steps the core. If the Ready of
// that step has a response to the sender, it becomes the reply. All other messages travel as RPCs of their own.
package drive

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
)

// Core is documented at rafttest.Core.
type Core[M, R any] interface {
	Tick()
	Step(message M) error
	Propose(command []byte) error
	HasReady() bool
	Ready() R
	Advance(ready R)
	Leads() (term uint64, leader bool)
	Compact(index uint64, snapshot []byte)
}

// Host is the rafttest.Node of one incarnation.
type Host interface {
	ID() int
	Members() int
	Saved() (state, snapshot []byte)
	SaveSnapshot(state, snapshot []byte)
	Apply(index int, command any)
	ApplySnapshot(index int, snapshot []byte)
	Crashed() bool
	// Prepare encodes a request for peer's method Step at once, and returns a function that makes the call.
	Prepare(peer int, request any) func(reply any) bool
}

// Disk is what all incarnations of a member share. Its zero value is an empty disk.
type Disk struct {
	// lock is held during a step, so that a restart never sees half of one. A mutex would stall virtual time.
	lock                  chan struct{}
	storage               any
	snapshot              []byte
	snapshotIndex, writes int
}

// Driver makes a rafttest.Snapshotter of a Core.
type Driver[M, R any] struct {
	*Disk
	host Host
	core Core[M, R]
	// applied is closed when the state machine has received all that is committed so far.
	applied chan struct{}
	// proposed, if set, receives the index of the last entry that this step writes.
	proposed *int
}

// Start starts or restarts a member.
func Start[S, M, R any](
	host Host, disk *Disk, newStorage func([]uint64) S, open func(uint64, S) Core[M, R],
) *Driver[M, R] {
	var ids []uint64
	for id := range uint64(host.Members()) { //nolint:gosec // it is positive
		ids = append(ids, id+1)
	}
	if disk.lock == nil {
		disk.lock, disk.storage = make(chan struct{}, 1), newStorage(ids)
	}
	d := &Driver[M, R]{Disk: disk, host: host, applied: make(chan struct{})}
	close(d.applied)
	d.step(nil, func() {
		d.core = open(ids[host.ID()], disk.storage.(S)) //nolint:forcetypeassert // newStorage has made it

		if _, restored := host.Saved(); !bytes.Equal(restored, d.snapshot) { // it has crashed while saving
			host.ApplySnapshot(d.snapshotIndex, d.snapshot)
		}
	})
	go func() {
		for ; !host.Crashed(); time.Sleep(30 * time.Millisecond) {
			d.step(nil, d.core.Tick)
		}
	}()
	return d
}

// maxReadies limits one step, because HasReady may never become false. The rest waits for the next step.
const maxReadies = 8

// step calls f, and processes the core's output. It returns the first response to request instead of sending it.
func (d *Driver[M, R]) step(request any, f func()) (response *M) {
	d.lock <- struct{}{}
	defer func() { <-d.lock }()
	if d.host.Crashed() {
		return nil
	}
	d.proposed = nil
	f()
	for i := 0; i < maxReadies && d.core.HasReady(); i++ {
		ready := d.core.Ready()
		d.core.Advance(ready)
		v := reflect.ValueOf(ready)
		entries := message.Field(v, "Entries")
		if entries.Len() > 0 && d.proposed != nil {
			*d.proposed = number(entries.Index(entries.Len()-1), "Index")
		}
		if index := number(v, "Snapshot", "Metadata", "Index"); index > 0 {
			data := message.Field(v, "Snapshot", "Data").Bytes()
			d.save(index, data)
			d.apply(func() { d.host.ApplySnapshot(index, data) })
		} else if entries.Len() > 0 || !message.Field(v, "HardState").IsZero() {
			d.save(d.snapshotIndex, d.snapshot)
		}
		for _, e := range message.Field(v, "CommittedEntries").Seq2() {
			index, command := number(e, "Index"), message.Field(e, "Data").Bytes()
			d.apply(func() { d.host.Apply(index, command) })
		}
		for _, m := range message.Field(v, "Messages").Seq2() {
			if response == nil && number(m, "To") == number(reflect.ValueOf(request), "From") && message.IsResponse(m) {
				response = new(m.Interface().(M)) //nolint:forcetypeassert // see rafttest.Core
			} else {
				go d.send(d.host.Prepare(number(m, "To")-1, m.Interface()))
			}
		}
	}
	return response
}

func number(v reflect.Value, path ...string) int { return message.Int(message.Field(v, path...)) }

// save changes the host's disk after a write to the storage, because the checker watches only the former.
func (d *Driver[M, R]) save(snapshotIndex int, snapshot []byte) {
	d.snapshotIndex, d.snapshot, d.writes = snapshotIndex, snapshot, d.writes+1
	d.host.SaveSnapshot(fmt.Append(nil, d.writes), snapshot)
}

// apply queues a call of the state machine. That calls back, so it can't run within a step.
func (d *Driver[M, R]) apply(f func()) {
	before, done := d.applied, make(chan struct{})
	d.applied = done
	go func() {
		defer close(done)
		<-before
		if !d.host.Crashed() {
			f()
		}
	}()
}

// send makes a call, and steps the core with the response.
func (d *Driver[M, R]) send(call func(reply any) bool) {
	if response := new(M); call(response) {
		d.step(nil, func() { _ = d.core.Step(*response) })
	}
}

// Step handles the RPC that carries a message.
func (d *Driver[M, R]) Step(request M, reply *M) error {
	if response := d.step(request, func() { _ = d.core.Step(request) }); response != nil {
		*reply = *response
		return nil
	}
	return errors.New("the core has no response")
}

// Propose implements rafttest.Raft.
func (d *Driver[M, R]) Propose(command any) (index, term int, leader bool) {
	d.step(nil, func() {
		t, leads := d.core.Leads()
		d.proposed, term = &index, int(t) //nolint:gosec // terms are small
		leader = leads && d.core.Propose(fmt.Append(nil, command)) == nil
	})
	return index, term, leader && index > 0
}

// State implements rafttest.Raft.
func (d *Driver[M, R]) State() (term int, leader bool) {
	var t uint64
	d.step(nil, func() { t, leader = d.core.Leads() })
	return int(t), leader //nolint:gosec // terms are small
}

// Snapshot implements rafttest.Snapshotter. It ignores a snapshot that one from the leader has overtaken.
func (d *Driver[M, R]) Snapshot(index int, snapshot []byte) {
	d.step(nil, func() {
		if index > d.snapshotIndex {
			d.core.Compact(uint64(index), snapshot) //nolint:gosec // it is positive
			d.save(index, snapshot)
		}
	})
}

// Stop implements rafttest.Raft. It would come too late to protect the storage, so each step asks Host.Crashed.
func (*Driver[M, R]) Stop() {}
