// Package spec is the sequential specification of the store: what each request returns, and how it changes keys
// and leases. It follows etcd's API, except for alarms and the limit on the size of a request.
//
// It uses the types of package kv, but no code of kv/mvcc or kv/lease, so that a bug in the store can't hide
// itself. It knows nothing of histories or concurrency. A checker proposes an order, and a [Store] says whether
// each response is correct:
//
//	s := spec.New(spec.Options{Journal: true})
//	mark := s.Mark()
//	if !s.Step(request, response) {
//		s.Undo(mark) // try another operation
//	}
//
// Searches visit millions of states, so a Store is never copied. It is changed in place, and a journal lets the
// search backtrack. An incrementally maintained [Digest] lets it recognize states that it has seen before.
//
// # Leases
//
// A history does not show when a lease expires, so the specification has no clock and accepts any expiry time. The
// expiry of a lease with keys creates a revision, and the checker must choose it explicitly with [Store.Expire]. A
// lease without keys expires invisibly, so the Store ends it lazily, when a response shows that it is gone.
// Likewise, a grant with an unknown outcome ([Store.AddUnknownGrant]) takes effect when another request needs the
// lease, and at most once.
package spec
