package lab

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// ServiceAdapter runs a student's key-value service from MIT's 6.5840 labs under rafttest. It calls the constructors
// StartKVServer and MakeClerk by reflection.
type ServiceAdapter struct {
	RaftAdapter
	startServer, makeClerk reflect.Value
	// hasGroupParameter is set if StartKVServer takes a group ID, as in MIT's 6.5840 labs since 2025.
	hasGroupParameter bool
	// versioned is set if Put is conditional on the key's version, as in MIT's 6.5840 labs since 2025.
	versioned bool
}

const (
	serverSignature = "func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, " +
		"maxraftstate int) *KVServer"
	clerkSignature = "func MakeClerk(servers []*labrpc.ClientEnd) rafttest.Clerk"
)

// NewServiceAdapter returns an adapter for a student's key-value service, or an error if the two constructors match no
// year's version of MIT's lab.
func NewServiceAdapter(startKVServer, makeClerk any) (*ServiceAdapter, error) {
	server := reflect.ValueOf(startKVServer)
	clerk := reflect.ValueOf(makeClerk)
	if server.Kind() != reflect.Func || clerk.Kind() != reflect.Func || server.IsNil() || clerk.IsNil() {
		return nil, errors.New("rafttest.LabKV takes two functions: rafttest.LabKV(StartKVServer, MakeClerk)")
	}

	t := server.Type()
	// Since 2025, the second of five parameters is a group ID.
	groups := t.NumIn() == 5
	parameters := slices.Collect(t.Ins())
	if groups {
		parameters = slices.Delete(parameters, 1, 2)
	}
	number := reflect.TypeFor[int]()
	parametersFit := len(parameters) == 4 && isPeerList(parameters[0]) && parameters[1] == number &&
		isPersister(parameters[2]) && parameters[3] == number
	if !parametersFit || t.NumOut() != 1 || !isServer(t.Out(0)) {
		return nil, fmt.Errorf("rafttest.LabKV can't call %v. Write a function that calls yours:\n\t%s\n"+
			"KVServer must have its Raft in the field rf",
			t, serverSignature)
	}

	l := &ServiceAdapter{
		clientEndType:     parameters[0].Elem().Elem(),
		persisterType:     parameters[2].Elem(),
		startServer:       server,
		makeClerk:         clerk,
		hasGroupParameter: groups,
	}
	if !l.canMakeClerk() {
		return nil, fmt.Errorf("rafttest.LabKV can't use the clients that %v makes. "+
			"Write a function that returns one with the methods "+
			"Get(key string) string, Put(key, value string) and Append(key, value string):\n\t%s",
			clerk.Type(), clerkSignature)
	}
	return l, nil
}

// isServer reports whether t is a supported result type of StartKVServer: a slice of RPC services, or a pointer to a
// struct with its Raft in the field rf.
func isServer(t reflect.Type) bool {
	if t.Kind() == reflect.Slice {
		return t.Elem().Kind() == reflect.Interface
	}
	if !isPointerToStruct(t) {
		return false
	}
	rf, ok := t.Elem().FieldByName("rf")
	return ok && rf.Type.Implements(reflect.TypeFor[studentRaft]())
}

// Server is a running member of a student's key-value service.
type Server struct {
	*raftMember
	adapter *ServiceAdapter
	// services are the values that handle RPCs: the server and its Raft.
	services []any
}

// Start starts or restarts a server on n, by calling the student's StartKVServer. maxRaftState is the snapshot
// threshold in bytes, or -1 to disable snapshots.
func (l *ServiceAdapter) Start(n Node, maxRaftState int) *Server {
	m := &raftMember{node: n, disk: l.newPersister(n.Saved())}
	args := []reflect.Value{l.newPeers(m)}
	if l.hasGroupParameter {
		args = append(args, reflect.Zero(l.startServer.Type().In(1)))
	}
	args = append(args, reflect.ValueOf(n.ID()), reflect.ValueOf(m.disk), reflect.ValueOf(maxRaftState))

	s := &Server{raftMember: m, adapter: l, services: servicesOf(l.startServer.Call(args)[0])}
	for _, service := range s.services {
		if r, ok := service.(studentRaft); ok {
			m.raft = r
		}
	}
	return s
}

// servicesOf returns the RPC receivers, a key-value server and its Raft, from the result of StartKVServer. Since 2025
// that result is a slice of both; before, it is the server, with its Raft in the field rf.
func servicesOf(result reflect.Value) (list []any) {
	if result.Kind() != reflect.Slice {
		return []any{result.Interface(), unexportedField(result.Elem(), "rf").Interface()}
	}
	for _, service := range result.Seq2() {
		list = append(list, service.Interface())
	}
	return list
}

// RPCReceivers returns the values whose methods handle RPCs: the student's key-value server and its Raft.
func (s *Server) RPCReceivers() []any { return s.services }

// Stop kills the server and its Raft.
func (s *Server) Stop() {
	s.stopped.Store(true)
	for _, service := range s.services {
		if k, ok := service.(interface{ Kill() }); ok {
			kill(k)
		}
	}
}

// kill calls service.Kill and ignores panics. A server may already have killed its Raft, and some Rafts panic when
// killed twice.
func kill(service interface{ Kill() }) {
	defer func() { _ = recover() }()
	service.Kill()
}

// Versioned reports whether the service's Put is conditional on the key's version, as in MIT's labs since 2025.
func (s *Server) Versioned() bool { return s.adapter.versioned }

// NewClient returns a client of the service that sends its requests from n, a network node outside the cluster.
func (s *Server) NewClient(n Node) Client { return s.adapter.newClient(&raftMember{node: n}) }
