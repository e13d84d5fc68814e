package lab

import (
	"reflect"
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
	ch, ok := t.FieldByName("ch")
	if !ok || ch.Type.Kind() != reflect.Chan || ch.Type.Elem().Kind() != reflect.Struct {
		return false
	}
	request := ch.Type.Elem()
	replyCh, ok := request.FieldByName("replyCh")
	if !ok || replyCh.Type.Kind() != reflect.Chan || replyCh.Type.Elem().Kind() != reflect.Struct {
		return false
	}
	reply := replyCh.Type.Elem()
	return hasField[string](request, "svcMeth") && hasField[[]byte](request, "args") &&
		hasField[bool](reply, "ok") && hasField[[]byte](reply, "reply")
}

// hasField reports whether the struct type t has a field of type T with the given name.
func hasField[T any](t reflect.Type, name string) bool {
	f, ok := t.FieldByName(name)
	return ok && f.Type == reflect.TypeFor[T]()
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
	for {
		request, _ := requests.Recv()
		if m.stopped.Load() {
			return
		}
		go m.forwardCall(peer, request)
	}
}

// forwardCall sends reqMsg, a labrpc request, to the given peer over the simulated network. It passes the result to
// the request's reply channel.
func (m *raftMember) forwardCall(peer int, reqMsg reflect.Value) {
	request := reflect.New(reqMsg.Type()).Elem()
	request.Set(reqMsg)
	reply, ok := m.node.CallEncoded(peer, unexportedField(request, "svcMeth").String(),
		unexportedField(request, "args").Bytes())
	if m.stopped.Load() {
		return
	}
	replyCh := unexportedField(request, "replyCh")
	response := reflect.New(replyCh.Type().Elem()).Elem()
	unexportedField(response, "ok").SetBool(ok)
	unexportedField(response, "reply").SetBytes(reply)
	replyCh.Send(response)
}

// unexportedField returns a readable and settable field of an addressable struct, even if it is not exported.
func unexportedField(v reflect.Value, name string) reflect.Value {
	f := v.FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}
