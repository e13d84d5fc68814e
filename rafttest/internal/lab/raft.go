package lab

import (
	"errors"
	"fmt"
	"reflect"
)

// RaftAdapter runs a student's Raft from MIT's 6.5840 labs under rafttest, calling its constructor Make by reflection.
type RaftAdapter struct {
	makeRaft      reflect.Value
	clientEndType reflect.Type // labrpc.ClientEnd
	persisterType reflect.Type // Persister
	applyChanType reflect.Type // chan ApplyMsg
}

// makeSignature is the expected signature of the student's constructor, for error messages.
const makeSignature = "func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft"

// NewRaftAdapter returns an adapter for makeRaft, or an error if makeRaft does not have the signature of Make in any
// year's version of MIT's lab.
func NewRaftAdapter(makeRaft any) (*RaftAdapter, error) {
	fn := reflect.ValueOf(makeRaft)
	if fn.Kind() != reflect.Func || fn.IsNil() {
		return nil, errors.New("rafttest.Labrpc takes the lab's Make function: rafttest.Labrpc(Make)")
	}
	t := fn.Type()
	if t.NumIn() != 4 || t.NumOut() != 1 {
		return nil, fmt.Errorf("rafttest.Labrpc can't call %v: the lab's Make has four parameters and one result. "+
			"Write a function that calls yours:\n\t%s", t, makeSignature)
	}

	parameters := []struct {
		fits func(reflect.Type) bool
		want string
	}{
		{isPeerList, "peers []*labrpc.ClientEnd, where ClientEnd has the field ch of the original labrpc.go"},
		{func(t reflect.Type) bool { return t == reflect.TypeFor[int]() }, "me int"},
		{isPersister, "persister *Persister, with the methods of the original: ReadRaftState, ReadSnapshot, and Save"},
		{isApplyChannel, "applyCh chan ApplyMsg, where ApplyMsg has the fields Command and CommandIndex"},
	}
	for i, p := range parameters {
		if !p.fits(t.In(i)) {
			return nil, fmt.Errorf("rafttest.Labrpc can't use parameter %d of Make: it is %v, want %s",
				i+1, t.In(i), p.want)
		}
	}
	if !t.Out(0).Implements(reflect.TypeFor[studentRaft]()) {
		return nil, fmt.Errorf("rafttest.Labrpc can't use the result of Make: %v should have the methods "+
			"Start(command interface{}) (int, int, bool) and GetState() (int, bool)", t.Out(0))
	}

	return &RaftAdapter{
		makeRaft:      fn,
		clientEndType: t.In(0).Elem().Elem(),
		persisterType: t.In(2).Elem(),
		applyChanType: t.In(3),
	}, nil
}

// isPeerList reports whether t has the shape of []*labrpc.ClientEnd.
func isPeerList(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && isPointerToStruct(t.Elem()) && isClientEnd(t.Elem().Elem())
}

// isPersister reports whether t has the read and save methods of *Persister, the in-memory disk of MIT's labs.
func isPersister(t reflect.Type) bool {
	return isPointerToStruct(t) && t.Implements(reflect.TypeFor[persister]()) &&
		saveMethod(reflect.New(t.Elem()).Interface().(persister)) != nil
}

// isApplyChannel reports whether t has the shape of the lab's chan ApplyMsg, in any year's version.
func isApplyChannel(t reflect.Type) bool {
	if t.Kind() != reflect.Chan || t.ChanDir() != reflect.BothDir || t.Elem().Kind() != reflect.Struct {
		return false
	}

	has := func(kind reflect.Kind, name string) bool {
		f := fieldType(t.Elem(), name)
		return f != nil && f.Kind() == kind
	}
	return has(reflect.Interface, "Command") &&
		((has(reflect.Int, "CommandIndex") && has(reflect.Bool, "CommandValid")) || has(reflect.Int, "Index"))
}

func isPointerToStruct(t reflect.Type) bool {
	return t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct
}

// persister has the read methods of Persister, the in-memory disk of MIT's labs.
type persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

// newPersister returns a new Persister that holds state and snapshot. Each restart gets a new Persister, so that
// leftover goroutines of a crashed member can't write to the disk.
func (l *RaftAdapter) newPersister(state, snapshot []byte) persister {
	disk := reflect.New(l.persisterType).Interface().(persister)
	if state != nil || snapshot != nil {
		saveMethod(disk)(state, snapshot)
	}
	return disk
}

// SavesInTwoSteps reports whether the function constructor takes a Persister with SaveSnapshot, as before 2018. Such a
// disk can't save state and snapshot atomically, so a crash between the two is not the student's fault.
func SavesInTwoSteps(constructor any) bool {
	for parameter := range reflect.TypeOf(constructor).Ins() {
		if _, ok := parameter.MethodByName("SaveSnapshot"); ok {
			return true
		}
	}
	return false
}

// saveMethod returns a function that writes Raft state and a snapshot to disk, or nil if disk has no known method for
// that. MIT's labs use Save since 2023, SaveStateAndSnapshot since 2018, and two separate methods before.
func saveMethod(disk persister) func(state, snapshot []byte) {
	switch d := disk.(type) {
	case interface{ Save(state, snapshot []byte) }:
		return d.Save
	case interface{ SaveStateAndSnapshot(state, snapshot []byte) }:
		return d.SaveStateAndSnapshot
	case interface {
		SaveRaftState(state []byte)
		SaveSnapshot(snapshot []byte)
	}:
		return func(state, snapshot []byte) {
			d.SaveRaftState(state)
			d.SaveSnapshot(snapshot)
		}
	}
	return nil
}
