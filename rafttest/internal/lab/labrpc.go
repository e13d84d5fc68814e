package lab

import (
	"reflect"
)

// A ClientEnd sends its requests to the channel ch, and each request has a channel for its reply. These fields have had the same names
// in every year, and none is exported:
//
//	ClientEnd  ch
//	request    svcMeth, args, replyCh
//	reply      ok, reply

// isLabrpc reports whether t is a ClientEnd with these fields.
func isLabrpc(t reflect.Type) bool {
	ch, ok := t.FieldByName("ch")
	if !ok || ch.Type.Kind() != reflect.Chan || ch.Type.Elem().Kind() != reflect.Struct {
		return false
	}
	request := ch.Type.Elem()
	answers, ok := request.FieldByName("replyCh")
	if !ok || answers.Type.Kind() != reflect.Chan || answers.Type.Elem().Kind() != reflect.Struct {
		return false
	}
	reply := answers.Type.Elem()
	return hasField[string](request, "svcMeth") && hasField[[]byte](request, "args") &&
		hasField[bool](reply, "ok") && hasField[[]byte](reply, "reply")
}

func hasField[T any](t reflect.Type, name string) bool {
	f, ok := t.FieldByName(name)
	return ok && f.Type == reflect.TypeFor[T]()
}

// newPeers makes a ClientEnd for each member.
func (l *RaftAdapter) newPeers(m *labMember) reflect.Value {
	peers := reflect.MakeSlice(reflect.SliceOf(reflect.PointerTo(l.peer)), m.node.Members(), m.node.Members())
	for i := range peers.Len() {
		end := reflect.New(l.peer)
		requests := labField(end.Elem(), "ch")
		requests.Set(reflect.MakeChan(requests.Type(), 0))
		peers.Index(i).Set(end)
		go m.forward(i, requests)
	}
	return peers
}

// forward takes the requests to a peer until the member is stopped.
func (m *labMember) forward(peer int, requests reflect.Value) {
	for {
		request, _ := requests.Recv()
		if m.stopped.Load() {
			return
		}
		go m.call(peer, request)
	}
}

func (m *labMember) call(peer int, received reflect.Value) {
	request := reflect.New(received.Type()).Elem()
	request.Set(received)
	reply, ok := m.node.CallEncoded(peer, labField(request, "svcMeth").String(), labField(request, "args").Bytes())
	if m.stopped.Load() {
		return
	}
	answers := labField(request, "replyCh")
	answer := reflect.New(answers.Type().Elem()).Elem()
	labField(answer, "ok").SetBool(ok)
	labField(answer, "reply").SetBytes(reply)
	answers.Send(answer)
}

// labField returns a field of an addressable struct, with the right to read and write it even though it isn't exported.
func labField(v reflect.Value, name string) reflect.Value {
	f := v.FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem()
}
