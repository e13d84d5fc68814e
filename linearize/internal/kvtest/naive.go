package kvtest

import (
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// NaiveStore is a minimal key-value store for testing the checkers' reference store, spec.Store, with which it shares
// no code. It keeps one map per revision, and supports neither leases nor nested transactions.
type NaiveStore struct{ states []map[string]kv.KeyValue }

// NewNaiveStore returns an empty store at revision 1.
func NewNaiveStore() *NaiveStore { return &NaiveStore{states: []map[string]kv.KeyValue{{}}} }

// Clone returns an independent copy.
func (n *NaiveStore) Clone() *NaiveStore { return &NaiveStore{states: slices.Clone(n.states)} }

// Revision returns the current revision.
func (n *NaiveStore) Revision() kv.Revision { return kv.Revision(len(n.states)) }

// Apply runs a request; a nil response means that the store refused it.
func (n *NaiveStore) Apply(r kv.Request) kv.Response {
	now := maps.Clone(n.states[len(n.states)-1])
	wrote := false
	resp := n.run(r, now, &wrote)

	// Appending a state creates the next revision.
	if resp != nil && wrote {
		n.states = append(n.states, now)
	}
	if txn, ok := resp.(kv.TxnResponse); ok {
		txn.Revision = n.Revision()
		return txn
	}
	return resp
}

// run executes r on workingCopy, and sets *wrote if a key changes. It returns nil if r is rejected.
func (n *NaiveStore) run(r kv.Request, workingCopy map[string]kv.KeyValue, wrote *bool) kv.Response {
	at := func() kv.Header {
		if *wrote {
			return Header(n.Revision() + 1)
		}
		return Header(n.Revision())
	}

	switch r := r.(type) {
	case kv.PutRequest:
		*wrote = true
		p := workingCopy[r.Key]
		p.Key, p.Value, p.ModRevision = r.Key, r.Value, at().Revision
		p.Version++
		if p.Version == 1 {
			p.CreateRevision = p.ModRevision
		}
		workingCopy[r.Key] = p
		return kv.PutResponse{Header: at()}
	case kv.DeleteRangeRequest:
		keys := keysIn(workingCopy, r.Span)
		for _, k := range keys {
			*wrote = true
			delete(workingCopy, k)
		}
		return kv.DeleteRangeResponse{Header: at(), Deleted: int64(len(keys))}
	case kv.RangeRequest:
		from := workingCopy
		if r.Revision > n.Revision() {
			return nil
		}
		if r.Revision > 0 {
			// states[0] is revision 1.
			from = n.states[r.Revision-1]
		}

		keys := keysIn(from, r.Span)
		resp := kv.RangeResponse{Header: at(), Count: int64(len(keys))}
		if r.Limit > 0 && r.Limit < resp.Count {
			keys, resp.More = keys[:r.Limit], true
		}
		for _, k := range keys {
			resp.KVs = append(resp.KVs, from[k])
		}
		return resp
	case kv.TxnRequest:
		return n.txn(r, workingCopy, wrote)
	}
	panic("no such request")
}

// txn executes transaction r on workingCopy, and sets *wrote if a key changes. It returns nil if r is rejected. Only
// equality comparisons of values and mod revisions are supported.
func (n *NaiveStore) txn(r kv.TxnRequest, workingCopy map[string]kv.KeyValue, wrote *bool) kv.Response {
	branch := r.Failure
	// The transaction succeeds if no comparison fails.
	resp := kv.TxnResponse{Succeeded: !slices.ContainsFunc(r.Compare, func(c kv.Compare) bool {
		p, ok := workingCopy[c.Key]
		if c.Target == kv.TargetValue {
			return !ok || p.Value != c.Value
		}
		return int64(p.ModRevision) != c.Number
	})}
	if resp.Succeeded {
		branch = r.Success
	}

	for _, op := range branch {
		inner := n.run(op, workingCopy, wrote)
		if inner == nil {
			return nil
		}
		resp.Responses = append(resp.Responses, inner)
	}
	return resp
}

// keysIn returns the keys of m that lie in the range s, in ascending order.
func keysIn(m map[string]kv.KeyValue, s kv.Span) []string {
	var keys []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		// The range end "\x00" means that there is no upper bound.
		if k == s.Key || (s.End == "\x00" && k > s.Key) || (s.Key < k && k < s.End) {
			keys = append(keys, k)
		}
	}
	return keys
}
