package trace

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// derivedEvents lists the event names for patterns that test more than the kind.
var derivedEvents = []struct {
	name    string
	matches func(*Event) bool
}{
	{"becomes-follower", becomes(raft.Follower)},
	{"becomes-pre-candidate", becomes(raft.PreCandidate)},
	{"becomes-candidate", becomes(raft.Candidate)},
	{"becomes-leader", becomes(raft.Leader)},
	{"entry-committed", func(e *Event) bool { return e.Kind == EntryApplied && e.First }},
	{"txn-succeeded", func(e *Event) bool { return endsTxn(e, true) }},
	{"txn-failed", func(e *Event) bool { return endsTxn(e, false) }},
}

func becomes(role raft.Role) func(*Event) bool {
	return func(e *Event) bool { return e.Kind == RoleChanged && e.Role == role }
}

func endsTxn(e *Event, succeeded bool) bool {
	txn, ok := e.Response.(kv.TxnResponse)
	return ok && e.Kind == OpCompleted && txn.Succeeded == succeeded
}

// EventNames returns the valid values of action.Pattern.Event: the names of all kinds, and derived names such as
// "becomes-leader".
func EventNames() []string {
	var names []string
	for _, k := range Kinds() {
		names = append(names, k.String())
	}
	for _, x := range derivedEvents {
		names = append(names, x.name)
	}
	return names
}

// Matches reports whether the pattern matches an event.
func (e *Event) Matches(p *action.Pattern) bool {
	return e.hasName(p.Event) && (p.Member == 0 || e.Member == p.Member) &&
		(p.Client == "" || IsConnectionOf(e.Client, p.Client)) &&
		(p.Of == "" || e.carries(p.Of)) && (p.On == "" || concernsKey(e, p.On))
}

func (e *Event) hasName(name string) bool {
	for i := range derivedEvents {
		if derivedEvents[i].name == name {
			return derivedEvents[i].matches(e)
		}
	}
	return e.Kind.String() == name
}

// carries reports whether the event has a request or a message of that kind, such as "put" or "RequestVote".
func (e *Event) carries(kind string) bool {
	if e.Request != nil {
		command, _, _ := strings.Cut(kv.Command(e.Request), " ")
		return command == kind
	}
	return e.Message != nil && raft.KindOf(e.Message).String() == kind
}

// concernsKey reports whether an event concerns a key.
func concernsKey(e *Event, key string) bool {
	if e.WatchResponse != nil {
		return slices.ContainsFunc(e.WatchResponse.Events, func(x kv.Event) bool { return x.KV.Key == key })
	}
	return touchesKey(e.Request, key)
}

// touchesKey reports whether a request reads, compares or changes a key.
func touchesKey(r kv.Request, key string) bool {
	touch := func(r kv.Request) bool { return touchesKey(r, key) }
	switch r := r.(type) {
	case kv.PutRequest:
		return r.Key == key
	case kv.RangeRequest:
		return r.Contains(key)
	case kv.DeleteRangeRequest:
		return r.Contains(key)
	case kv.TxnRequest:
		return slices.ContainsFunc(r.Success, touch) || slices.ContainsFunc(r.Failure, touch) ||
			slices.ContainsFunc(r.Compare, func(c kv.Compare) bool {
				return kv.Span{Key: c.Key, End: c.End}.Contains(key)
			})
	default:
		return false
	}
}

// IsConnectionOf reports whether name is client itself or one of its additional connections, such as A/2 for A.
func IsConnectionOf(name, client string) bool {
	rest, ok := strings.CutPrefix(name, client)
	return ok && (rest == "" || rest[0] == '/')
}
