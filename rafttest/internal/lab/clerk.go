package lab

import (
	"fmt"
	"reflect"

	"github.com/castaway-kv/castaway/rafttest/internal/clients"
)

// Client is a client of a student's key-value service. It hides the differences between the Clerk types of different
// years of MIT's lab.
type Client interface {
	// Do performs an operation and waits for its response.
	Do(o *clients.Operation) (clients.Response, clients.Outcome)
	// Clerk returns the student's own value.
	Clerk() any
}

// canMakeClerk reports whether the student's client constructor, MakeClerk, has the signature of some year's MIT lab.
// It also sets l.versioned if the client's Put takes the key's expected version.
func (l *ServiceAdapter) canMakeClerk() bool {
	t := l.makeClerk.Type()
	if t.NumOut() != 1 {
		return false
	}
	l.versioned = isVersionedClerk(t.Out(0))
	if !l.versioned && !t.Out(0).Implements(reflect.TypeFor[appendClerk]()) {
		return false
	}

	// MakeClerk takes either the servers' ClientEnds, or a *Clnt and the servers' names.
	switch t.NumIn() {
	case 1:
		return t.In(0) == reflect.SliceOf(reflect.PointerTo(l.clientEndType))
	case 2:
		return l.isClnt(t.In(0)) && t.In(1) == reflect.TypeFor[[]string]()
	}
	return false
}

// isClnt reports whether t has the shape of the lab's *Clnt: a pointer to a struct whose field "ends" maps server
// names to structs with a *ClientEnd in the field "end".
func (l *ServiceAdapter) isClnt(t reflect.Type) bool {
	if !isPointerToStruct(t) {
		return false
	}
	end, ok := structIn(t.Elem(), "ends", reflect.Map)
	return ok && fieldType(t.Elem(), "ends").Key().Kind() == reflect.String &&
		fieldType(end, "end") == reflect.PointerTo(l.clientEndType)
}

// isVersionedClerk reports whether t has the methods of the key-value client (Clerk) in MIT's labs since 2025:
// Get(key) (value, version, err), and Put(key, value, version) err.
func isVersionedClerk(t reflect.Type) bool {
	get, ok := t.MethodByName("Get")
	put, ok2 := t.MethodByName("Put")
	if !ok || !ok2 {
		return false
	}

	self := 1 // the receiver is a parameter, except in an interface
	if t.Kind() == reflect.Interface {
		self = 0
	}
	g, p := get.Type, put.Type
	if g.NumIn() != self+1 || g.NumOut() != 3 || p.NumIn() != self+3 || p.NumOut() != 1 {
		return false
	}

	version, status := g.Out(1), g.Out(2)
	return version.Kind() == reflect.Uint64 && p.In(self+2) == version &&
		status.Kind() == reflect.String && p.Out(0) == status
}

// newClient creates a key-value client with the student's constructor, MakeClerk. The client sends its requests from
// m's network node.
func (l *ServiceAdapter) newClient(m *raftMember) Client {
	ends := l.newPeers(m)
	args := []any{ends.Interface()}
	if t := l.makeClerk.Type(); t.NumIn() == 2 { // a *Clnt, and the names by which it knows the servers
		names := make([]string, ends.Len())
		clnt := reflect.New(t.In(0).Elem())
		known := unexportedField(clnt.Elem(), "ends")
		known.Set(reflect.MakeMap(known.Type()))
		for i := range names {
			names[i] = fmt.Sprint("server-0-", i)
			end := reflect.New(known.Type().Elem()).Elem()
			unexportedField(end, "end").Set(ends.Index(i))
			known.SetMapIndex(reflect.ValueOf(names[i]), end)
		}
		args = []any{clnt.Interface(), names}
	}

	made := call(l.makeClerk, args...)[0]
	if !l.versioned {
		return appendClient{made.Interface().(appendClerk)}
	}
	for made.Kind() == reflect.Interface {
		made = made.Elem()
	}
	return versionedClient{made, made.MethodByName("Get"), made.MethodByName("Put")}
}

// appendClerk is the key-value client (Clerk) of MIT's labs until 2024, with Get, Put and Append. It is the same as
// rafttest.Clerk.
type appendClerk interface {
	Get(key string) string
	Put(key, value string)
	Append(key, value string)
}

// appendClient implements Client for a Clerk with Get, Put and Append, as in MIT's labs until 2024.
type appendClient struct{ appendClerk }

func (c appendClient) Clerk() any { return c.appendClerk }

// Do executes o with the Get, Put or Append method of the student's client. Those methods block until they succeed, so
// the outcome is always Completed.
func (c appendClient) Do(o *clients.Operation) (response clients.Response, outcome clients.Outcome) {
	switch o.Kind {
	case clients.Get:
		response.Value = c.Get(o.Key)
	case clients.Put:
		c.Put(o.Key, o.Value)
	case clients.Append:
		c.Append(o.Key, o.Value)
	case clients.PutVersion:
	}
	return response, clients.Completed
}

// versionedClient implements Client for a student's Clerk whose Put is a compare-and-swap on the key's version, as in
// MIT's labs since 2025. It calls Get and Put by reflection.
type versionedClient struct{ clerk, get, put reflect.Value }

func (c versionedClient) Clerk() any { return c.clerk.Interface() }

// Do executes o with the student's client: either a Get, or a Put that succeeds only if the key's version equals
// o.Version. The outcome is Indeterminate if Put returns ErrMaybe.
func (c versionedClient) Do(o *clients.Operation) (response clients.Response, outcome clients.Outcome) {
	if o.Kind == clients.Get {
		out := call(c.get, o.Key)
		return clients.Response{Value: out[0].String(), Version: out[1].Uint()}, clients.Completed
	}

	version := reflect.ValueOf(o.Version).Convert(c.put.Type().In(2))
	switch call(c.put, o.Key, o.Value, version.Interface())[0].String() {
	case "OK":
		return response, clients.Completed
	case "ErrVersion", "ErrNoKey":
		return clients.Response{VersionMismatch: true}, clients.Completed
	default: // ErrMaybe
		return response, clients.Indeterminate
	}
}
