package trace

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// derivedEvents defines the names for action.Pattern.Event that are narrower than a Kind, such as "becomes-leader"
// for a RoleChanged event whose new role is leader.
var derivedEvents = []struct {
	name    string
	matches func(*Event) bool
}{
	{"becomes-follower", matchRoleChange(raft.Follower)},
	{"becomes-pre-candidate", matchRoleChange(raft.PreCandidate)},
	{"becomes-candidate", matchRoleChange(raft.Candidate)},
	{"becomes-leader", matchRoleChange(raft.Leader)},
	{"entry-committed", func(e *Event) bool { return e.Kind == EntryApplied && e.First }},
	{"txn-succeeded", func(e *Event) bool { return endsTxn(e, true) }},
	{"txn-failed", func(e *Event) bool { return endsTxn(e, false) }},
}

// matchRoleChange returns a predicate that matches the events in which a member changes to role.
func matchRoleChange(role raft.Role) func(*Event) bool {
	return func(e *Event) bool { return e.Kind == RoleChanged && e.Role == role }
}

// endsTxn reports whether e is the completion of a client's transaction with Succeeded equal to wantSucceeded.
func endsTxn(e *Event, wantSucceeded bool) bool {
	txn, ok := e.Response.(kv.TxnResponse)
	return ok && e.Kind == OpCompleted && txn.Succeeded == wantSucceeded
}

// EventNames returns the valid values of action.Pattern.Event: the names of all kinds, and derived names such as
// "becomes-leader".
func EventNames() []string {
	names := lists.Map(Kinds(), Kind.String)
	for _, x := range derivedEvents {
		names = append(names, x.name)
	}
	return names
}

// Matches reports whether e has the event name of p and satisfies all of p's optional filters.
func (e *Event) Matches(p *action.Pattern) bool {
	return e.hasName(p.Event) && (p.Member == 0 || e.Member == p.Member) &&
		(p.Client == "" || IsConnectionOf(e.Client, p.Client)) &&
		(p.Of == "" || e.hasPayloadKind(p.Of)) && (p.On == "" || concernsKey(e, p.On))
}

// hasName reports whether name is e's Kind, or a narrower event name that applies to e, such as "becomes-leader".
func (e *Event) hasName(name string) bool {
	for i := range derivedEvents {
		if derivedEvents[i].name == name {
			return derivedEvents[i].matches(e)
		}
	}
	return e.Kind.String() == name
}

// AnyWrite is the value of action.Pattern.Of that matches every request that may change the store or its leases, except
// for keep-alives.
const AnyWrite = "write"

// hasPayloadKind reports whether e carries a client request or Raft message of that kind, such as "put" or
// "RequestVote".
func (e *Event) hasPayloadKind(kind string) bool {
	if e.Request != nil && kind == AnyWrite {
		_, isKeepAlive := e.Request.(kv.LeaseKeepAliveRequest)
		return !isKeepAlive && !kv.ReadOnly(e.Request)
	}
	if e.Request != nil {
		command, _, _ := strings.Cut(kv.Command(e.Request), " ")
		return command == kind
	}
	return e.Message != nil && raft.KindOf(e.Message).String() == kind
}

// concernsKey reports whether e's request accesses key, or e's watch response reports a change to key.
func concernsKey(e *Event, key string) bool {
	if e.WatchResponse != nil {
		return slices.ContainsFunc(e.WatchResponse.Events, func(x kv.Event) bool { return x.KV.Key == key })
	}
	return TouchesKey(e.Request, key)
}

// TouchesKey reports whether a request reads, compares or changes a key.
func TouchesKey(r kv.Request, key string) bool {
	touch := func(r kv.Request) bool { return TouchesKey(r, key) }
	switch r := r.(type) {
	case kv.PutRequest:
		return r.Key == key
	case kv.RangeRequest:
		return r.Contains(key)
	case kv.DeleteRangeRequest:
		return r.Contains(key)
	case kv.TxnRequest:
		return slices.ContainsFunc(r.Success, touch) || slices.ContainsFunc(r.Failure, touch) ||
			slices.ContainsFunc(r.Compare, func(c kv.Compare) bool { return c.Span().Contains(key) })
	default:
		return false
	}
}

// IsConnectionOf reports whether connName is clientName itself or names one of that client's additional connections,
// such as "A/2" for "A".
func IsConnectionOf(connName, clientName string) bool {
	rest, ok := strings.CutPrefix(connName, clientName)
	return ok && (rest == "" || rest[0] == '/')
}
