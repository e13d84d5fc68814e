package lab

import (
	"errors"
	"fmt"
	"reflect"
)

// RaftAdapter is the function Make of somebody's lab, with the types of that year.
type RaftAdapter struct {
	make    reflect.Value
	peer    reflect.Type // labrpc.ClientEnd
	disk    reflect.Type // Persister
	applied reflect.Type // chan ApplyMsg
}

const labForm = "func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft"

// NewRaftAdapter checks that the function has the form of the lab.
func NewRaftAdapter(makeRaft any) (*RaftAdapter, error) {
	fn := reflect.ValueOf(makeRaft)
	if fn.Kind() != reflect.Func || fn.IsNil() {
		return nil, errors.New("rafttest.Labrpc takes the function Make of the lab: rafttest.Labrpc(Make)")
	}
	t := fn.Type()
	if t.NumIn() != 4 || t.NumOut() != 1 {
		return nil, fmt.Errorf("rafttest.Labrpc can't call %v, because the function Make of the lab has four parameters and one result. "+
			"Write a function that calls yours:\n\t%s", t, labForm)
	}
	parameters := []struct {
		fits func(reflect.Type) bool
		want string
	}{
		{isPeers, "peers []*labrpc.ClientEnd, where ClientEnd has the field ch of the original labrpc.go"},
		{func(t reflect.Type) bool { return t == reflect.TypeFor[int]() }, "me int"},
		{isDisk, "persister *Persister, with the methods of the original: ReadRaftState, ReadSnapshot and Save"},
		{isApplied, "applyCh chan ApplyMsg, where ApplyMsg has the fields Command and CommandIndex"},
	}
	for i, p := range parameters {
		if !p.fits(t.In(i)) {
			return nil, fmt.Errorf("rafttest.Labrpc can't use parameter %d of Make: it is %v, and should be %s", i+1, t.In(i), p.want)
		}
	}
	if !t.Out(0).Implements(reflect.TypeFor[labRaft]()) {
		return nil, fmt.Errorf("rafttest.Labrpc can't use the result of Make: %v should have the methods "+
			"Start(command interface{}) (int, int, bool) and GetState() (int, bool)", t.Out(0))
	}
	return &RaftAdapter{make: fn, peer: t.In(0).Elem().Elem(), disk: t.In(2).Elem(), applied: t.In(3)}, nil
}

func isPeers(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && isPointerToStruct(t.Elem()) && isLabrpc(t.Elem().Elem())
}

func isDisk(t reflect.Type) bool {
	return isPointerToStruct(t) && t.Implements(reflect.TypeFor[labDisk]()) &&
		diskWriter(reflect.New(t.Elem()).Interface().(labDisk)) != nil
}

func isApplied(t reflect.Type) bool {
	if t.Kind() != reflect.Chan || t.ChanDir() != reflect.BothDir || t.Elem().Kind() != reflect.Struct {
		return false
	}
	has := func(kind reflect.Kind, names ...string) bool {
		for _, name := range names {
			if f, ok := t.Elem().FieldByName(name); !ok || f.Type.Kind() != kind {
				return false
			}
		}
		return true
	}
	return has(reflect.Interface, "Command") &&
		(has(reflect.Int, "CommandIndex") && has(reflect.Bool, "CommandValid") || has(reflect.Int, "Index"))
}

func isPointerToStruct(t reflect.Type) bool {
	return t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct
}

// labDisk is the lab's Persister.
type labDisk interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

// newDisk returns a new Persister with the content of the last one, so that an instance that was stopped can't write to the disk of
// the next one.
func (l *RaftAdapter) newDisk(state, snapshot []byte) labDisk {
	disk := reflect.New(l.disk).Interface().(labDisk)
	if state != nil || snapshot != nil {
		diskWriter(disk)(state, snapshot)
	}
	return disk
}

// diskWriter returns the method that writes state and snapshot: Save since 2023, SaveStateAndSnapshot since 2018, and before that, two
// methods. If there is none, it returns nil.
func diskWriter(disk labDisk) func(state, snapshot []byte) {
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
