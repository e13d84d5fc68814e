package spec

import (
	"cmp"

	"github.com/castaway-kv/castaway/kv"
)

// Apply executes a range, put, delete, transaction or compaction atomically; it panics on other requests. Use Matches
// or Response to examine the result. It returns one of kv's errors, and then no key has changed.
func (s *Store) Apply(r kv.Request) error {
	s.beginRequest()
	err := s.execute(r)
	if err == nil {
		s.commitRequest()
	}
	return err
}

// Step applies any request, and reports whether it can have had the response resp. If resp is nil, it only
// reports whether the request can succeed. After a false result, the caller must Undo partial changes.
func (s *Store) Step(r kv.Request, resp kv.Response) bool {
	if IsLeaseRequest(r) {
		return s.ApplyLease(r, resp)
	}
	return s.Apply(r) == nil && (resp == nil || s.Matches(r, resp))
}

// ApplyLogged executes r, a request from a committed Raft log entry. Such a log lists lease expiries explicitly, so
// ApplyLogged never assumes that a lease has expired unobserved.
func (s *Store) ApplyLogged(r kv.Request) error {
	if !IsLeaseRequest(r) {
		return s.Apply(r)
	}

	grant, grants := r.(kv.LeaseGrantRequest)
	if grants && s.IsLeaseAlive(grant.ID) {
		return kv.ErrLeaseExists
	}

	if !s.ApplyLease(r, nil) {
		return kv.ErrLeaseNotFound
	}
	if grants {
		// 0 means that the TTL is not known yet.
		s.leases[grant.ID].ttl = 0 // members may have granted a longer TTL than was requested
	}
	return nil
}

// execute validates and executes r, which must not be a lease request, and leaves the response in s.out.
func (s *Store) execute(r kv.Request) error {
	if err := checkRequest(r); err != nil {
		return err
	}

	s.out.reset()
	switch r := r.(type) {
	case kv.RangeRequest:
		if err := s.checkRead(r.Revision); err != nil {
			return err
		}
		s.readRange(&r, &s.out)
	case kv.PutRequest:
		if err := s.checkPut(&r); err != nil {
			return err
		}
		s.put(&r, &s.out)
	case kv.DeleteRangeRequest:
		s.deleteRange(&r, &s.out)
	case kv.TxnRequest:
		return s.txn(r)
	case kv.CompactRequest:
		return s.compact(r)
	default:
		panic("spec: not a request on keys")
	}
	return nil
}

// checkPut returns an error if r's lease can't exist, or if r keeps the value or lease of a missing key.
func (s *Store) checkPut(r *kv.PutRequest) error {
	if r.Lease != 0 && !s.observeAttach(r.Lease) {
		return kv.ErrLeaseNotFound
	}
	if r.IgnoreValue || r.IgnoreLease {
		if c := s.keys[r.Key]; c == nil || !c.Exists() {
			return kv.ErrKeyNotFound
		}
	}
	return nil
}

// put executes the validated request r, and writes its response to out.
func (s *Store) put(r *kv.PutRequest, out *responseBuffer) {
	c := s.ensureKey(r.Key)
	s.changed = true

	now := s.pendingRevision()
	pair := kv.KeyValue{
		Key: c.Pair.Key, Value: r.Value, CreateRevision: now, ModRevision: now, Version: 1, Lease: r.Lease,
	}
	if c.Exists() {
		pair.CreateRevision = c.Pair.CreateRevision
		pair.Version = c.Pair.Version + 1
		if r.IgnoreValue {
			pair.Value = c.Pair.Value
		}
		if r.IgnoreLease {
			pair.Lease = c.Pair.Lease
		}
		if r.PrevKV {
			out.kvs = append(out.kvs, c.Pair)
		}
	}

	s.setKey(c, pair)
	out.revision = now
}

// deleteRange executes the validated request r, and writes its response to out.
func (s *Store) deleteRange(r *kv.DeleteRangeRequest, out *responseBuffer) {
	s.eachInSpan(r.Span, func(c *KeyState) bool {
		if c.Exists() {
			if r.PrevKV {
				out.kvs = append(out.kvs, c.Pair)
			}
			s.deleteKey(c)
			out.count++
		}
		return true
	})
	out.revision = s.pendingRevision()
}

// deleteKey replaces key c by a tombstone at the revision that the current request creates.
func (s *Store) deleteKey(c *KeyState) {
	s.changed = true
	s.setKey(c, kv.KeyValue{Key: c.Pair.Key, ModRevision: s.pendingRevision()})
}

// compact sets the compaction revision to r.Revision. It fails if that is already compacted or in the future.
func (s *Store) compact(r kv.CompactRequest) error {
	switch {
	case r.Revision < 0, r.Revision <= s.compacted:
		return kv.ErrCompacted
	case r.Revision > s.revision:
		return kv.ErrFutureRevision
	}

	s.journalStart()
	s.compacted = r.Revision
	s.out.revision = s.revision
	return nil
}

// txn executes transaction r atomically: it evaluates all comparisons and checks for errors before it changes any key.
func (s *Store) txn(r kv.TxnRequest) error {
	if err := s.checkTxn(r, &openEndedDeletes{}); err != nil {
		return err
	}

	// next indexes the branches that checkTxn has chosen, in s.branchesTaken.
	next := 0
	s.runTxn(r, &s.out, &next)
	s.out.revision = s.pendingRevision()
	return nil
}

// openEndedDeletes lists the ranges without an upper bound that a transaction has deleted so far. A later put with
// IgnoreValue or IgnoreLease in such a range must fail, because its key is gone.
type openEndedDeletes []kv.Span

// checkTxn evaluates the comparisons of r and of its nested transactions into s.branchesTaken, and returns the first
// error that the chosen operations would cause. It adds their range deletions without an upper bound to deletedRanges.
func (s *Store) checkTxn(r kv.TxnRequest, deletedRanges *openEndedDeletes) error {
	succeeded := true
	for _, c := range r.Compare {
		succeeded = succeeded && s.evalCompare(c)
	}
	s.branchesTaken = append(s.branchesTaken, succeeded)

	for _, op := range Branch(r, succeeded) {
		var err error
		switch op := op.(type) {
		case kv.RangeRequest:
			err = s.checkReadInTxn(op.Revision)
		case kv.PutRequest:
			err = s.checkPut(&op)
			if err == nil && (op.IgnoreValue || op.IgnoreLease) {
				for _, span := range *deletedRanges {
					if SpanContains(span, op.Key) {
						return kv.ErrKeyNotFound
					}
				}
			}
		case kv.DeleteRangeRequest:
			// The range end "\x00" means no upper bound. The check for duplicate keys ignores such a deletion.
			if op.End == "\x00" {
				*deletedRanges = append(*deletedRanges, op.Span)
			}
		case kv.TxnRequest:
			err = s.checkTxn(op, deletedRanges)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkReadInTxn returns the error, if any, for a read at revision r inside a transaction. As in etcd, only 0 is
// always valid there: a negative revision is compared with the compaction revision like any other.
func (s *Store) checkReadInTxn(r kv.Revision) error {
	switch {
	case r == 0:
		return nil
	case r > s.revision:
		return kv.ErrFutureRevision
	case r < s.compacted:
		return kv.ErrCompacted
	}
	return nil
}

// Branch returns r.Success if succeeded is set, and r.Failure otherwise.
func Branch(r kv.TxnRequest, succeeded bool) []kv.Request {
	if succeeded {
		return r.Success
	}
	return r.Failure
}

// runTxn executes the branches of r that checkTxn chose, and writes the response to out. *next is r's index in
// s.branchesTaken, and is advanced. The header stays empty, as in etcd's nested transactions.
func (s *Store) runTxn(r kv.TxnRequest, out *responseBuffer, next *int) {
	out.succeeded = s.branchesTaken[*next]
	*next++
	for _, op := range Branch(r, out.succeeded) {
		inner := out.appendInner()
		switch op := op.(type) {
		case kv.RangeRequest:
			s.readRange(&op, inner)
		case kv.PutRequest:
			s.put(&op, inner)
		case kv.DeleteRangeRequest:
			s.deleteRange(&op, inner)
		case kv.TxnRequest:
			s.runTxn(op, inner, next)
		}
	}
}

// evalCompare reports whether c is true for every live key in its range. If the range has no live key, c is evaluated
// against a zero kv.KeyValue, except that a comparison of values is false.
func (s *Store) evalCompare(c kv.Compare) bool {
	found, all := false, true
	s.storeWith(s.revision).eachInSpan(c.Span(), func(k *KeyState) bool {
		if p := k.pairAt(s.revision); p != nil {
			found = true
			all = all && operatorAccepts(compareTarget(p, &c), c.Operator)
		}
		return all
	})

	if found {
		return all
	}
	return c.Target != kv.TargetValue && operatorAccepts(compareTarget(&kv.KeyValue{}, &c), c.Operator)
}

// compareTarget compares the field of p that c targets with c's operand, and returns −1, 0 or +1. As in etcd, an
// unknown target compares as equal.
func compareTarget(p *kv.KeyValue, c *kv.Compare) int {
	switch c.Target {
	case kv.TargetVersion:
		return cmp.Compare(p.Version, c.Number)
	case kv.TargetCreate:
		return cmp.Compare(int64(p.CreateRevision), c.Number)
	case kv.TargetMod:
		return cmp.Compare(int64(p.ModRevision), c.Number)
	case kv.TargetValue:
		return cmp.Compare(p.Value, c.Value)
	case kv.TargetLease:
		return cmp.Compare(int64(p.Lease), c.Number)
	}
	return 0
}

// operatorAccepts reports whether sign, the result of a three-way comparison, satisfies op. As in etcd, an unknown
// operator is always satisfied.
func operatorAccepts(sign int, op kv.Operator) bool {
	switch op {
	case kv.Equal:
		return sign == 0
	case kv.Greater:
		return sign > 0
	case kv.Less:
		return sign < 0
	case kv.NotEqual:
		return sign != 0
	}
	return true
}

// SpanContains reports whether a key lies in a span.
func SpanContains(s kv.Span, key string) bool {
	switch s.End {
	case "":
		return key == s.Key
	case "\x00":
		// This range end means that there is no upper bound.
		return key >= s.Key
	}
	return s.Key <= key && key < s.End
}
