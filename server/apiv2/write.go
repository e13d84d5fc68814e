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

// errConflict: the path has changed between the read and the transaction.
var errConflict = errors.New("the path has changed")

// turns lets writes to one path wait for each other, so that they need not try again. A key in order waits for all other
// writes, because its name is the next index.
type turns struct {
	all   sync.RWMutex
	paths [256]sync.Mutex
}

func (t *turns) take(q *request) (release func()) {
	if q.inOrder {
		t.all.Lock()
		return t.all.Unlock
	}
	own := &t.paths[byte(crc32.ChecksumIEEE([]byte(q.path)))]
	own.Lock()
	t.all.RLock()
	return func() {
		t.all.RUnlock()
		own.Unlock()
	}
}

// write carries out a request that changes something.
func (h *Handler) write(ctx context.Context, q *request) (*event, kv.Revision, error) {
	defer h.turns.take(q)()
	for ctx.Err() == nil {
		// An attempt keeps its turn until it is over, even if the client leaves.
		switch e, err := h.attempt(context.WithoutCancel(ctx), q); {
		case err == nil:
			return e, e.Node.Modified, nil
		case !errors.Is(err, errConflict):
			return nil, 0, err
		}
	}
	return nil, 0, ctx.Err()
}

func (h *Handler) attempt(ctx context.Context, q *request) (*event, error) {
	target := q.path
	if q.inOrder {
		index, err := h.index(ctx)
		if err != nil {
			return nil, err
		}
		target = path.Join(q.path, fmt.Sprintf("%020d", index+1))
	}
	v, err := h.look(ctx, target, 2) // a marker, and whether there is more
	if err == nil {
		err = q.check(v)
	}
	if err != nil {
		return nil, err
	}
	if q.action.deletes() {
		return h.remove(ctx, q, v)
	}
	return h.put(ctx, q, v)
}

// index returns the current revision. That of the backend's status can be older than the last answer.
func (h *Handler) index(ctx context.Context) (kv.Revision, error) {
	answer, err := do[kv.RangeResponse](ctx, h, kv.RangeRequest{Span: kv.Span{Key: noteKey}, CountOnly: true})
	return answer.Revision, err
}

// check returns the error with which etcd refuses a write, if it does.
func (q *request) check(v *view) error {
	t := &v.target
	if t.path == "/" {
		return v.fail(rootReadOnly, "/")
	}
	if err := v.reach(!q.replaces() || q.refresh); err != nil {
		return err
	}
	switch {
	case q.action == actionCreate && t.exists():
		return v.fail(alreadyExists, t.path)
	case q.action == actionCreate:
		return nil
	case t.isDir() && !q.acceptsDir():
		return v.fail(notFile, t.path)
	case t.isDir() && q.action.deletes() && !q.recursive && v.contents[len(v.contents)-1].Key != marker(t.path):
		return v.fail(dirNotEmpty, t.path)
	}
	var differences []string
	if q.prevValue != "" && q.prevValue != t.pair.Value {
		differences = append(differences, fmt.Sprintf("[%s != %s]", q.prevValue, t.pair.Value))
	}
	if q.prevIndex != 0 && q.prevIndex != t.pair.ModRevision {
		differences = append(differences, fmt.Sprintf("[%d != %d]", q.prevIndex, t.pair.ModRevision))
	}
	if len(differences) > 0 {
		return v.fail(compareFailed, strings.Join(differences, " "))
	}
	return nil
}

// replaces reports whether the request makes a new entry, rather than changing one.
func (q *request) replaces() bool { return q.action == actionSet || q.action == actionCreate }

func (q *request) acceptsDir() bool {
	if q.action == actionDelete || q.action == actionExpire {
		return q.dir || q.recursive
	}
	return q.action == actionUpdate && q.value == ""
}

// put writes the target, and the directories above it that are missing.
func (h *Handler) put(ctx context.Context, q *request, v *view) (_ *event, err error) {
	t, txn := v.target, kv.TxnRequest{Compare: v.unchanged()}
	for _, parent := range v.parents {
		if !parent.exists() {
			txn.Success = append(txn.Success, kv.PutRequest{Key: marker(parent.path)})
		}
	}
	put := kv.PutRequest{Key: t.path, Value: q.value}
	if q.refresh {
		put.Value = t.pair.Value
	}
	if t.isDir() || q.dir && q.replaces() {
		put.Key, put.Value = marker(t.path), markerValue(q.ttl)
	} else if put.Lease, err = h.grant(ctx, q.ttl); err != nil {
		return nil, err
	}
	if t.isFile() && put.Key != t.path {
		txn.Success = append(txn.Success, kv.DeleteRangeRequest{Span: kv.Span{Key: t.path}})
	}
	txn.Success = append(txn.Success, put, q.note(t.path), kv.RangeRequest{Span: kv.Span{Key: put.Key}})
	answer, err := h.commit(ctx, txn)
	if err != nil {
		h.release(ctx, put.Lease)
		return nil, err
	}
	defer h.release(ctx, t.pair.Lease) // the answer tells its time to live
	stored := answer.Responses[len(answer.Responses)-1].(kv.RangeResponse).KVs[0]
	return h.change(ctx, q.action, answer.Revision, t, entry{t.path, stored}), nil
}

// remove deletes the target with its contents.
func (h *Handler) remove(ctx context.Context, q *request, v *view) (*event, error) {
	t, txn := v.target, kv.TxnRequest{Compare: v.unchanged()}
	doomed := kv.Span{Key: t.path}
	if t.isDir() {
		if doomed = kv.Prefix(marker(t.path)); !q.recursive {
			txn.Compare = append(txn.Compare, absent(kv.Span{Key: doomed.Key + "\x00", End: doomed.End}))
		}
	}
	txn.Success = []kv.Request{kv.DeleteRangeRequest{Span: doomed, PrevKV: true}, q.note(t.path)}
	answer, err := h.commit(ctx, txn)
	if errors.Is(err, kv.ErrNoSpace) { // a full store has no room for the note, and needs the deletion most
		txn.Success = txn.Success[:1]
		answer, err = h.commit(ctx, txn)
	}
	if err != nil {
		return nil, err
	}
	defer h.releaseAll(ctx, answer.Responses[0].(kv.DeleteRangeResponse).PrevKVs)
	return h.change(ctx, q.action, answer.Revision, t, entry{}), nil
}

func (h *Handler) commit(ctx context.Context, txn kv.TxnRequest) (kv.TxnResponse, error) {
	answer, err := do[kv.TxnResponse](ctx, h, txn)
	if err == nil && !answer.Succeeded {
		err = errConflict
	}
	return answer, err
}
