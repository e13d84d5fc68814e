package lab

import (
	"reflect"

	"github.com/castaway-kv/castaway/internal/lists"
)

// labrpc.ClientEnd sends its requests to the channel ch, and each request has a channel for its reply. The following
// unexported fields have had the same names in every year of the course:
//
//	ClientEnd  ch
//	request    svcMeth, args, replyCh
//	reply      ok, reply

// isClientEnd reports whether t has the unexported fields of labrpc.ClientEnd through which the adapter intercepts
// RPCs.
func isClientEnd(t reflect.Type) bool {
	request, ok := structIn(t, "ch", reflect.Chan)
	if !ok || !hasField[string](request, "svcMeth") || !hasField[[]byte](request, "args") {
		return false
	}
	reply, ok := structIn(request, "replyCh", reflect.Chan)
	return ok && hasField[bool](reply, "ok") && hasField[[]byte](reply, "reply")
}

// fieldType returns the type of a field of the struct type t, or nil if it has no such field.
func fieldType(t reflect.Type, name string) reflect.Type {
	f, _ := t.FieldByName(name)
	return f.Type
}

// hasField reports whether the struct type t has a field of type T with the given name.
func hasField[T any](t reflect.Type, name string) bool {
	return fieldType(t, name) == reflect.TypeFor[T]()
}

// structIn returns the element type of a field of t, and whether that field is such a container of structs.
func structIn(t reflect.Type, name string, container reflect.Kind) (reflect.Type, bool) {
	f := fieldType(t, name)
	if f == nil || f.Kind() != container {
		return nil, false
	}
	return f.Elem(), f.Elem().Kind() == reflect.Struct
}

// call calls a function of the student's.
func call(function reflect.Value, args ...any) []reflect.Value {
	return function.Call(lists.Map(args, reflect.ValueOf))
}

// newPeers returns the []*labrpc.ClientEnd through which m reaches each member over the simulated network.
func (l *RaftAdapter) newPeers(m *raftMember) reflect.Value {
	peers := reflect.MakeSlice(reflect.SliceOf(reflect.PointerTo(l.clientEndType)), m.node.Members(), m.node.Members())
	for i := range peers.Len() {
		end := reflect.New(l.clientEndType)
		requests := unexportedField(end.Elem(), "ch")
		requests.Set(reflect.MakeChan(requests.Type(), 0))
		peers.Index(i).Set(end)
		go m.forwardRequests(i, requests)
	}
	return peers
}

// forwardRequests passes each RPC from requests, the channel of peer's ClientEnd, to the simulated network, until m is
// stopped.
func (m *raftMember) forwardRequests(peer int, requests reflect.Value) {
	for request := range requests.Seq() {
		if m.stopped.Load() {
			return
		}
		go m.forwardCall(peer, request)
	}
}

// forwardCall sends reqMsg, a labrpc request, to the given peer over the simulated network. It passes the result to
// the request's reply channel.
func (m *raftMember) forwardCall(peer int, reqMsg reflect.Value) {
	request := reflect.New(reqMsg.Type()).Elem() // unexportedField needs an addressable copy
	request.Set(reqMsg)
	reply := m.node.CallEncoded(peer, unexportedField(request, "svcMeth").String(),
		unexportedField(request, "args").Bytes())
	if m.stopped.Load() {
		// The caller then blocks forever, so that a stopped member uses no CPU.
		return
	}

	replyCh := unexportedField(request, "replyCh")
	response := reflect.New(replyCh.Type().Elem()).Elem()
	unexportedField(response, "ok").SetBool(reply != nil)
	unexportedField(response, "reply").SetBytes(reply)
	replyCh.Send(response)
}

// unexportedField returns a readable and settable field of an addressable struct, even if it is not exported.
func unexportedField(v reflect.Value, name string) reflect.Value {
	f := v.FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}
