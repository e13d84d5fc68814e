package apiv2

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/kv"
)

// errConflict is returned when an optimistic write must be retried, because another client changed the key or one of
// its parent directories after the write had read them.
var errConflict = errors.New("the path has changed")

// pathLocks serializes v2 writes to the same path, so that they need not retry. A POST locks all paths, because it
// names its new key after the store's next revision.
type pathLocks struct {
	all   sync.RWMutex
	paths [256]sync.Mutex
}

// lock locks q's path. It locks all paths if q is a POST, which creates a key named after the next revision.
func (t *pathLocks) lock(q *request) (release func()) {
	if q.inOrder {
		t.all.Lock()
		return t.all.Unlock
	}

	// Paths share 256 locks, by their hash.
	own := &t.paths[byte(crc32.ChecksumIEEE([]byte(q.path)))]
	own.Lock()
	t.all.RLock()
	return func() {
		t.all.RUnlock()
		own.Unlock()
	}
}

// write executes a mutating request, retrying after conflicts. It returns the response body.
func (h *Handler) write(ctx context.Context, q *request) (*event, error) {
	defer h.locks.lock(q)()
	for ctx.Err() == nil {
		if e, err := h.tryWrite(ctx, q); !errors.Is(err, errConflict) {
			return e, err
		}
	}
	return nil, ctx.Err()
}

// tryWrite reads q's path, and then applies q in a transaction. It returns errConflict if another write changed the
// path in between.
func (h *Handler) tryWrite(ctx context.Context, q *request) (*event, error) {
	target := q.path
	if q.inOrder {
		// A POST names its key after the next revision, padded so that the keys sort by age.
		index, err := h.currentIndex(ctx)
		if err != nil {
			return nil, err
		}
		target = path.Join(q.path, fmt.Sprintf("%020d", index+1))
	}

	v, err := h.readPath(ctx, target, 2) // the marker, and one more key if the directory is not empty
	if err == nil {
		err = q.checkPreconditions(v)
	}
	if err != nil {
		return nil, err
	}

	if q.action.isDelete() {
		return h.remove(ctx, q, v)
	}
	return h.put(context.WithoutCancel(ctx), q, v) // so that it leaves no unused lease
}

// currentIndex returns the store's revision, which v2 calls the index. It performs a read, because Backend.Status may
// be stale.
func (h *Handler) currentIndex(ctx context.Context) (kv.Revision, error) {
	resp, err := execute[kv.RangeResponse](ctx, h, kv.RangeRequest{Key: actionKey, CountOnly: true})
	return resp.Revision, err
}

// checkPreconditions returns etcd's v2 error if the write q is not allowed, given v, the current state of its path.
func (q *request) checkPreconditions(v *pathView) error {
	t := &v.target
	if t.path == "/" {
		return v.newError(rootReadOnly, "/")
	}
	if err := v.checkReachable(!q.isSetOrCreate() || q.refresh); err != nil {
		return err
	}

	// A directory's own key (its marker) sorts first, so any other last key is a child.
	hasChildren := len(v.contents) > 0 && v.contents[len(v.contents)-1].Key != markerKey(t.path)
	switch {
	case q.action == actionCreate && t.exists():
		return v.newError(alreadyExists, t.path)
	case q.action == actionCreate:
		return nil
	case t.isDir() && !q.acceptsDir():
		return v.newError(notFile, t.path)
	case hasChildren && q.action.isDelete() && !q.recursive:
		return v.newError(dirNotEmpty, t.path)
	}

	var differences []string
	if q.prevValue != "" && q.prevValue != t.pair.Value {
		differences = append(differences, fmt.Sprintf("[%s != %s]", q.prevValue, t.pair.Value))
	}
	if q.prevIndex != 0 && q.prevIndex != t.pair.ModRevision {
		differences = append(differences, fmt.Sprintf("[%d != %d]", q.prevIndex, t.pair.ModRevision))
	}
	if len(differences) > 0 {
		return v.newError(compareFailed, strings.Join(differences, " "))
	}
	return nil
}

// isSetOrCreate reports whether q writes a new key or directory (set, create), so that the path need not exist.
func (q *request) isSetOrCreate() bool { return q.action == actionSet || q.action == actionCreate }

// acceptsDir reports whether q may operate on an existing directory.
func (q *request) acceptsDir() bool {
	if q.action == actionDelete || q.action == actionExpire {
		return q.dir || q.recursive
	}
	// An update without a value changes only the TTL.
	return q.action == actionUpdate && q.value == ""
}

// put writes the key or directory v.target and its missing parents. It returns errConflict if v is out of date.
func (h *Handler) put(ctx context.Context, q *request, v *pathView) (_ *event, err error) {
	t := v.target
	txn := kv.TxnRequest{Compare: v.unchangedGuards()}
	for _, parent := range v.parents {
		if !parent.exists() {
			txn.Success = append(txn.Success, kv.PutRequest{Key: markerKey(parent.path)})
		}
	}

	put := kv.PutRequest{Key: t.path, Value: q.value}
	if q.refresh {
		put.Value = t.pair.Value
	}
	if t.isDir() || (q.dir && q.isSetOrCreate()) {
		put.Key = markerKey(t.path)
		put.Value = markerValue(q.ttl)
	} else if put.Lease, err = h.grantLease(ctx, q.ttl); err != nil {
		return nil, err
	}
	if t.isFile() && put.Key != t.path { // a directory replaces the key
		txn.Success = append(txn.Success, kv.Delete(t.path))
	}
	// The final read returns the stored key with its revisions, for the response.
	txn.Success = append(txn.Success, put, q.actionPut(t.path), kv.Get(put.Key))

	resp, err := h.commit(ctx, txn)
	if err != nil {
		h.releaseLease(ctx, put.Lease)
		return nil, err
	}
	defer h.releaseLease(ctx, t.pair.Lease) // deferred because the response includes the previous TTL
	stored := resp.Responses[len(resp.Responses)-1].(kv.RangeResponse).KVs[0]
	return h.changeEvent(ctx, q.action, resp.Revision, t, entry{t.path, stored}), nil
}

// remove deletes the key or directory v.target with its contents. It returns errConflict if v is out of date.
func (h *Handler) remove(ctx context.Context, q *request, v *pathView) (*event, error) {
	t := v.target
	txn := kv.TxnRequest{Compare: v.unchangedGuards()}
	span := kv.Span{Key: t.path}
	if t.isDir() {
		span = kv.Prefix(markerKey(t.path))
		if !q.recursive {
			// The directory must still be empty: no key may follow its own (the marker).
			txn.Compare = append(txn.Compare, absentGuard(kv.Span{Key: span.Key + "\x00", End: span.End}))
		}
	}

	txn.Success = []kv.Request{kv.DeleteRangeRequest{Span: span, PrevKV: true}, q.actionPut(t.path)}
	resp, err := h.commit(ctx, txn)
	if errors.Is(err, kv.ErrNoSpace) { // a full store has no room for actionKey, but must allow deletions
		txn.Success = txn.Success[:1]
		resp, err = h.commit(ctx, txn)
	}
	if err != nil {
		return nil, err
	}

	defer h.releaseLeases(ctx, resp.Responses[0].(kv.DeleteRangeResponse).PrevKVs)
	return h.changeEvent(ctx, q.action, resp.Revision, t, entry{}), nil
}

// commit executes txn, and returns errConflict if its comparisons fail. It ignores cancellation, so that the path stays
// locked until the write completes even if the client disconnects.
func (h *Handler) commit(ctx context.Context, txn kv.TxnRequest) (kv.TxnResponse, error) {
	resp, err := execute[kv.TxnResponse](context.WithoutCancel(ctx), h, txn)
	if err == nil && !resp.Succeeded {
		err = errConflict
	}
	return resp, err
}
