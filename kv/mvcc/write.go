package mvcc

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
)

// writer applies a write request that has passed precheck, and so can't fail. All its writes get the next revision.
type writer struct {
	store  *Store
	budget *Budget
	// changes counts the versions that the request has written so far, and so is the next sub-revision.
	changes int64
}

// revision returns the revision for response headers: the store's until the first write, and then the next one.
func (w *writer) revision() kv.Revision {
	if w.changes > 0 {
		return w.nextRevision()
	}
	return w.store.revision
}

// nextRevision returns the revision that this request's writes get.
func (w *writer) nextRevision() kv.Revision { return w.store.revision + 1 }

// commit makes the request's writes the current revision. Each of them pays for reclaiming two changes, so that
// compaction catches up however fast the store is written.
func (w *writer) commit() {
	w.store.revision = w.revision()
	w.store.Reclaim(2 * int(w.changes))
}

// header returns a response header whose revision reflects the request's writes so far.
func (w *writer) header() kv.Header { return kv.Header{Revision: w.revision()} }

// addChange gives v the next sub-revision, and adds it to the store at index position p.
func (w *writer) addChange(p keyPosition, v *version) {
	v.sub = w.changes
	w.store.add(p, v)
	w.changes++
	w.budget.Spend(1)
}

// add makes v the newest version of the key at index position p, and appends v to the changelog.
func (s *Store) add(p keyPosition, v *version) {
	s.index.put(p, v)
	s.log.append(v)
	s.size += v.size()
}

// put writes a new version of r.Key at the next revision.
func (w *writer) put(r kv.PutRequest) kv.PutResponse {
	p := w.store.index.find(r.Key)
	old := p.newest()
	revision := w.nextRevision()
	v := &version{key: r.Key, value: r.Value, create: revision, mod: revision, number: 1, lease: r.Lease, older: old}
	if old != nil {
		v.key = old.key // all versions of a key share one string
	}

	var response kv.PutResponse
	if old.live() {
		v.create = old.create
		v.number = old.number + 1
		if r.IgnoreValue || r.Value == old.value { // equal values share memory, also after a snapshot is loaded
			v.value = old.value
		}
		if r.IgnoreLease {
			v.lease = old.lease
		}
		if r.PrevKV {
			response.PrevKV = new(old.keyValue())
		}
	}

	w.addChange(p, v)
	response.Header = w.header()
	return response
}

// deleteRange writes a tombstone at the next revision for every live key in r.Span.
func (w *writer) deleteRange(r kv.DeleteRangeRequest) kv.DeleteRangeResponse {
	w.budget.Spend(w.store.scanCost(r.Span, 0, w.budget))

	// Collect the keys first, because the index must not change during a scan.
	deleted := slices.Collect(w.store.liveVersions(r.Span, latest))
	deleted = slices.DeleteFunc(deleted, func(v *version) bool { return v.isExcepted(r.Except) })
	for _, v := range deleted {
		w.remove(w.store.index.find(v.key))
	}

	response := kv.DeleteRangeResponse{Header: w.header(), Deleted: int64(len(deleted))}
	if r.PrevKV {
		response.PrevKVs = toKeyValues(deleted, kv.RangeRequest{})
	}
	return response
}

// remove writes a tombstone for the live key at index position p.
func (w *writer) remove(p keyPosition) {
	old := p.newest()
	w.addChange(p, &version{key: old.key, mod: w.nextRevision(), older: old})
}

// txn executes r. compareResults says, in depth-first order, whether the comparisons of r and its nested transactions
// succeeded. txn returns the elements that it did not consume. The response header stays empty, as in etcd's nested
// transactions.
func (w *writer) txn(r kv.TxnRequest, compareResults []bool) (kv.TxnResponse, []bool) {
	response := kv.TxnResponse{Succeeded: compareResults[0]}
	compareResults = compareResults[1:]

	for _, op := range branch(r, response.Succeeded) {
		var result kv.Response
		switch op := op.(type) {
		case kv.RangeRequest:
			result = w.store.readOrDefer(op, w.revision(), w.budget)
		case kv.PutRequest:
			result = w.put(op)
		case kv.DeleteRangeRequest:
			result = w.deleteRange(op)
		case kv.TxnRequest:
			result, compareResults = w.txn(op, compareResults)
		default:
			panic(say.Sprintf("mvcc: unknown operation %T", op))
		}
		response.Responses = append(response.Responses, result)
	}
	return response, compareResults
}

// branch returns r.Success if succeeded is set, and otherwise r.Failure.
func branch(r kv.TxnRequest, succeeded bool) []kv.Request {
	if succeeded {
		return r.Success
	}
	return r.Failure
}
