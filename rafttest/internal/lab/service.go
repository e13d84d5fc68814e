package lab

import (
	"errors"
	"fmt"
	"reflect"
)

// ServiceAdapter is somebody's key-value service, with the types of that year.
type ServiceAdapter struct {
	RaftAdapter
	server, clerk reflect.Value
	// groups reports that the server has a parameter for its group, and versions that clients write with a version, as since 2025.
	groups, versions bool
}

const (
	labServerForm = "func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer"
	labClerkForm  = "func MakeClerk(servers []*labrpc.ClientEnd) rafttest.Clerk"
)

// NewServiceAdapter checks that the functions have the forms of the lab.
func NewServiceAdapter(startKVServer, makeClerk any) (*ServiceAdapter, error) {
	server, clerk := reflect.ValueOf(startKVServer), reflect.ValueOf(makeClerk)
	if server.Kind() != reflect.Func || clerk.Kind() != reflect.Func || server.IsNil() || clerk.IsNil() {
		return nil, errors.New("rafttest.LabKV takes two functions of the lab: rafttest.LabKV(StartKVServer, MakeClerk)")
	}
	t := server.Type()
	groups := t.NumIn() == 5
	parameters := make([]reflect.Type, 0, 5)
	for i := range t.NumIn() {
		if !groups || i != 1 {
			parameters = append(parameters, t.In(i))
		}
	}
	number := reflect.TypeFor[int]()
	if len(parameters) != 4 || !isPeers(parameters[0]) || parameters[1] != number || !isDisk(parameters[2]) || parameters[3] != number ||
		t.NumOut() != 1 || !isServer(t.Out(0)) {
		return nil, fmt.Errorf("rafttest.LabKV can't call %v. Write a function that calls yours:\n\t%s\nKVServer must have its Raft in the field rf",
			t, labServerForm)
	}
	l := &ServiceAdapter{RaftAdapter: RaftAdapter{peer: parameters[0].Elem().Elem(), disk: parameters[2].Elem()}, server: server, clerk: clerk, groups: groups}
	if !l.canMakeClerk() {
		return nil, fmt.Errorf("rafttest.LabKV can't use the clients that %v makes. Write a function that returns one with the methods "+
			"Get(key string) string, Put(key, value string) and Append(key, value string):\n\t%s", clerk.Type(), labClerkForm)
	}
	return l, nil
}

// isServer reports whether t is a list of services, or a server with its Raft in the field rf.
func isServer(t reflect.Type) bool {
	if t.Kind() == reflect.Slice {
		return t.Elem().Kind() == reflect.Interface
	}
	if !isPointerToStruct(t) {
		return false
	}
	rf, ok := t.Elem().FieldByName("rf")
	return ok && rf.Type.Implements(reflect.TypeFor[labRaft]())
}

// Server is a running member of the service.
type Server struct {
	*labMember
	adapter *ServiceAdapter
	// services have the methods for RPCs: the server, and its Raft.
	services []any
}

// Start calls StartKVServer for a new incarnation of a member.
func (l *ServiceAdapter) Start(n Node, maxRaftState int) *Server {
	m := &labMember{node: n, disk: l.newDisk(n.Saved())}
	args := []reflect.Value{l.newPeers(m)}
	if l.groups {
		args = append(args, reflect.Zero(l.server.Type().In(1)))
	}
	args = append(args, reflect.ValueOf(n.ID()), reflect.ValueOf(m.disk), reflect.ValueOf(maxRaftState))
	s := &Server{labMember: m, adapter: l, services: servicesOf(l.server.Call(args)[0])}
	for _, service := range s.services {
		if r, ok := service.(labRaft); ok {
			m.raft = r
		}
	}
	return s
}

// servicesOf returns the services in the result of StartKVServer: since 2025 it is a list of them, and before that a server with its
// Raft in the field rf.
func servicesOf(result reflect.Value) []any {
	if result.Kind() != reflect.Slice {
		return []any{result.Interface(), labField(result.Elem(), "rf").Interface()}
	}
	list := make([]any, result.Len())
	for i := range list {
		list[i] = result.Index(i).Interface()
	}
	return list
}

func (s *Server) RPCReceivers() []any { return s.services }

// Stop ends the server and its Raft. Nobody may read what the Raft still applies, so that somebody else has to: it could hold its lock.
func (s *Server) Stop() {
	s.stopped.Store(true)
	for _, service := range s.services {
		go drain(reflect.ValueOf(service), 3)
		if k, ok := service.(interface{ Kill() }); ok {
			kill(k)
		}
	}
}

// kill ends a service. The server may have ended its Raft already, and some can't be ended twice.
func kill(service interface{ Kill() }) {
	defer func() { _ = recover() }()
	service.Kill()
}

// drain receives from all channels for applied entries in a struct, and in those that it points to. It reads no other fields, because
// their values can change.
func drain(pointer reflect.Value, depth int) {
	if !hasApplied(pointer.Type(), depth) || pointer.IsNil() {
		return
	}
	v := pointer.Elem()
	for i := range v.NumField() {
		switch name, t := v.Type().Field(i).Name, v.Field(i).Type(); {
		case isApplied(t):
			go receiveAll(labField(v, name))
		case hasApplied(t, depth-1):
			drain(labField(v, name), depth-1)
		}
	}
}

// hasApplied reports whether t points to a struct with such a channel, at most so many pointers away.
func hasApplied(t reflect.Type, depth int) bool {
	if !isPointerToStruct(t) || depth == 0 {
		return false
	}
	for i := range t.Elem().NumField() {
		if f := t.Elem().Field(i).Type; isApplied(f) || hasApplied(f, depth-1) {
			return true
		}
	}
	return false
}

// receiveAll never returns if the channel is nil or stays open.
func receiveAll(channel reflect.Value) {
	for open := true; open; {
		_, open = channel.Recv()
	}
}

func (s *Server) Versioned() bool { return s.adapter.versions }

// NewClient returns a client for a node that is no member.
func (s *Server) NewClient(n Node) Client { return s.adapter.newClerk(&labMember{node: n}) }
