// Package naive is a store that is too simple to be wrong in subtle ways. Tests compare it with the real store (mvcc)
// and with the checkers' specification, so it shares no code with either, and only tests may import it.
//
// This package is not a supported API, and may change in any release.
//
// It keeps a copy of all pairs for each revision. A request runs on another copy, which is discarded after an error.
package naive

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
)

// Store is a key-value store with its whole history.
type Store struct {
	history   []*revision // index i has revision i+1
	compacted kv.Revision
	leases    []kv.LeaseID
}

// revision holds all pairs at one revision, and the events that led there, without Prev. It never changes.
type revision struct {
	pairs  map[string]kv.KeyValue
	events []kv.Event
}

// New returns an empty store at revision 1, in which the given leases exist.
func New(leases ...kv.LeaseID) *Store {
	return &Store{history: []*revision{{pairs: map[string]kv.KeyValue{}}}, compacted: -1, leases: leases}
}

// Clone returns an independent copy.
func (s *Store) Clone() *Store { return &Store{slices.Clip(s.history), s.compacted, s.leases} }

// Revision returns the current revision.
func (s *Store) Revision() kv.Revision { return kv.Revision(len(s.history)) }

// Compacted returns the revision of the last compaction, or -1.
func (s *Store) Compacted() kv.Revision { return s.compacted }

// Pairs returns the pairs at revision r, even if it is compacted. The caller must not change them.
func (s *Store) Pairs(r kv.Revision) map[string]kv.KeyValue { return s.history[r-1].pairs }

// Apply runs a valid range, put, delete, transaction or compaction. The response is nil if there is an error.
func (s *Store) Apply(r kv.Request) (kv.Response, error) {
	before := s.Pairs(s.Revision())
	t := &change{store: s, before: before, now: maps.Clone(before)}
	response, err := t.run(r)
	if err != nil {
		return nil, err
	}

	if len(t.events) > 0 {
		s.history = append(s.history, &revision{t.now, t.events})
	}
	if txn, ok := response.(kv.TxnResponse); ok {
		txn.Revision = s.Revision()
		response = txn
	}
	return response, nil
}

// Events returns the events of revision r. At the compacted revision, that is the last change of each key, without
// Prev.
func (s *Store) Events(r kv.Revision) (events []kv.Event) {
	all := s.history[r-1].events
	for i, e := range all {
		later := slices.ContainsFunc(all[i+1:], func(l kv.Event) bool { return l.KV.Key == e.KV.Key })
		if r == s.compacted && later {
			continue
		}
		if r > s.compacted && r > 1 {
			if before, found := s.Pairs(r - 1)[e.KV.Key]; found {
				e.Prev = &before
			}
		}
		events = append(events, e)
	}
	return events
}

// change is a request in progress. Comparisons see the pairs in before, and operations work on now.
type change struct {
	store       *Store
	before, now map[string]kv.KeyValue
	events      []kv.Event
	inTxn       bool
}

func (t *change) header() kv.Header {
	if len(t.events) > 0 {
		return kv.Header{Revision: t.store.Revision() + 1}
	}
	return kv.Header{Revision: t.store.Revision()}
}

func (t *change) run(r kv.Request) (kv.Response, error) {
	switch r := r.(type) {
	case kv.RangeRequest:
		return t.read(r)
	case kv.PutRequest:
		return t.put(r)
	case kv.DeleteRangeRequest:
		response := kv.DeleteRangeResponse{}
		for _, pair := range find(r.Span, t.now) {
			delete(t.now, pair.Key)
			tombstone := kv.KeyValue{Key: pair.Key, ModRevision: t.store.Revision() + 1}
			t.events = append(t.events, kv.Event{Kind: kv.EventDelete, KV: tombstone})
			response.Deleted++
			if r.PrevKV {
				response.PrevKVs = append(response.PrevKVs, pair)
			}
		}
		response.Header = t.header()
		return response, nil
	case kv.CompactRequest:
		return t.compact(r)
	case kv.TxnRequest:
		return t.txn(r)
	}
	panic(fmt.Sprintf("naive: unsupported request %T", r))
}

func (t *change) txn(r kv.TxnRequest) (kv.Response, error) {
	t.inTxn = true
	response := kv.TxnResponse{Succeeded: !slices.ContainsFunc(r.Compare, t.fails)}
	ops := r.Failure
	if response.Succeeded {
		ops = r.Success
	}

	for _, op := range ops {
		inner, err := t.run(op)
		if err != nil {
			return nil, err
		}
		response.Responses = append(response.Responses, inner)
	}
	return response, nil
}

func (t *change) put(r kv.PutRequest) (kv.Response, error) {
	if r.Lease != 0 && !slices.Contains(t.store.leases, r.Lease) {
		return nil, kv.ErrLeaseNotFound
	}
	old, found := t.now[r.Key]
	if !found && (r.IgnoreValue || r.IgnoreLease) {
		return nil, kv.ErrKeyNotFound
	}

	pair := kv.KeyValue{
		Key: r.Key, Value: r.Value, Lease: r.Lease, ModRevision: t.store.Revision() + 1, Version: old.Version + 1,
	}
	pair.CreateRevision = cmp.Or(old.CreateRevision, pair.ModRevision)
	if r.IgnoreValue {
		pair.Value = old.Value
	}
	if r.IgnoreLease {
		pair.Lease = old.Lease
	}

	t.now[r.Key] = pair
	t.events = append(t.events, kv.Event{KV: pair})
	response := kv.PutResponse{Header: t.header()}
	if r.PrevKV && found {
		response.PrevKV = &old
	}
	return response, nil
}

func (t *change) compact(r kv.CompactRequest) (kv.Response, error) {
	switch {
	case r.Revision <= t.store.compacted:
		return nil, kv.ErrCompacted
	case r.Revision > t.store.Revision():
		return nil, kv.ErrFutureRevision
	}
	t.store.compacted = r.Revision
	return kv.CompactResponse{Header: t.header()}, nil
}

// find returns the pairs of state that are in span, sorted by key.
func find(span kv.Span, state map[string]kv.KeyValue) (found []kv.KeyValue) {
	for _, key := range slices.Sorted(maps.Keys(state)) {
		// The range end "\x00" means that there is no upper bound.
		isBeforeEnd := key < span.End || span.End == "\x00" || (span.End == "" && key == span.Key)
		if span.Key <= key && isBeforeEnd {
			found = append(found, state[key])
		}
	}
	return found
}

func (t *change) read(r kv.RangeRequest) (kv.Response, error) {
	state := t.now
	negativeInTxn := t.inTxn && r.Revision < 0
	switch {
	case r.Revision > t.store.Revision():
		return nil, kv.ErrFutureRevision
	case r.Revision < t.store.compacted && (r.Revision > 0 || negativeInTxn):
		return nil, kv.ErrCompacted
	case r.Revision > 0:
		state = t.store.Pairs(r.Revision)
	}

	found := find(r.Span, state)
	response := kv.RangeResponse{Header: t.header(), Count: int64(len(found))}
	if r.CountOnly {
		return response, nil
	}

	within := slices.DeleteFunc(found, func(p kv.KeyValue) bool {
		modifiedEarly := r.MinModRevision != 0 && p.ModRevision < r.MinModRevision
		modifiedLate := r.MaxModRevision != 0 && p.ModRevision > r.MaxModRevision
		createdEarly := r.MinCreateRevision != 0 && p.CreateRevision < r.MinCreateRevision
		createdLate := r.MaxCreateRevision != 0 && p.CreateRevision > r.MaxCreateRevision
		return modifiedEarly || modifiedLate || createdEarly || createdLate
	})

	unbounded := r.MinModRevision == 0 && r.MaxModRevision == 0 && r.MinCreateRevision == 0 && r.MaxCreateRevision == 0
	if r.Order == kv.SortNone && unbounded && r.Limit > 0 {
		within = within[:min(int64(len(within)), r.Limit+1)]
	}

	sortPairs(within, r.Order, r.Target)
	if r.Limit > 0 && r.Limit < int64(len(within)) {
		within = within[:r.Limit]
		response.More = true
	}

	for _, p := range within {
		if r.KeysOnly {
			p.Value = ""
			if r.Target != kv.SortByValue {
				p.Lease = 0
			}
		}
		response.KVs = append(response.KVs, p)
	}
	return response, nil
}

func sortPairs(pairs []kv.KeyValue, order kv.SortOrder, target kv.SortTarget) {
	slices.SortStableFunc(pairs, func(a, b kv.KeyValue) int {
		if order == kv.SortDescend {
			a, b = b, a
		}
		return [...]int{
			kv.SortByKey:     cmp.Compare(a.Key, b.Key),
			kv.SortByVersion: cmp.Compare(a.Version, b.Version),
			kv.SortByCreate:  cmp.Compare(a.CreateRevision, b.CreateRevision),
			kv.SortByMod:     cmp.Compare(a.ModRevision, b.ModRevision),
			kv.SortByValue:   cmp.Compare(a.Value, b.Value),
		}[target]
	})
}

// fails reports whether a comparison is false of one key of its span, or of a missing
// one if there is none.
func (t *change) fails(c kv.Compare) bool {
	found := find(kv.Span{Key: c.Key, End: c.End}, t.before)
	if len(found) == 0 {
		return c.Target == kv.TargetValue || !matches(c, kv.KeyValue{})
	}
	return slices.ContainsFunc(found, func(p kv.KeyValue) bool { return !matches(c, p) })
}

func matches(c kv.Compare, pair kv.KeyValue) bool {
	sign := 0
	switch c.Target {
	case kv.TargetValue:
		sign = cmp.Compare(pair.Value, c.Value)
	case kv.TargetVersion:
		sign = cmp.Compare(pair.Version, c.Number)
	case kv.TargetCreate:
		sign = cmp.Compare(int64(pair.CreateRevision), c.Number)
	case kv.TargetMod:
		sign = cmp.Compare(int64(pair.ModRevision), c.Number)
	case kv.TargetLease:
		sign = cmp.Compare(int64(pair.Lease), c.Number)
	}

	switch c.Operator {
	case kv.Equal:
		return sign == 0
	case kv.NotEqual:
		return sign != 0
	case kv.Less:
		return sign < 0
	case kv.Greater:
		return sign > 0
	}
	return true // as in etcd, an unknown operator always holds
}
