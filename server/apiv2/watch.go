package apiv2

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
)

// noteKey is written with every change. Its value, such as "compareAndSwap /a/b", tells watchers what the events of v3 don't.
// It comes just before the keys of v2.
const noteKey = ".v2-change"

// refreshed stands in a note instead of the action, if watchers are not to hear of it.
const refreshed = "refresh"

func (q *request) note(path string) kv.PutRequest {
	word := string(q.action)
	if q.refresh {
		word = refreshed
	}
	return kv.PutRequest{Key: noteKey, Value: word + " " + path}
}

// wait serves a long poll or a stream. After an error it has sent nothing.
func (h *Handler) wait(ctx context.Context, w http.ResponseWriter, q *request) error {
	index, err := h.index(ctx)
	if err != nil {
		return err
	}
	from := cmp.Or(q.waitIndex, index+1)
	if oldest := h.oldest(); q.waitIndex != 0 && from < oldest {
		return &failure{indexCleared, fmt.Sprintf("the requested history has been cleared [%d/%d]", oldest, from), index}
	}
	h.stats[watchers].Add(1)
	defer h.stats[watchers].Add(-1)
	h.begin(w, http.StatusOK, index)
	h.follow(ctx, w, q, from)
	return nil
}

// window is how many revisions a watcher can lag; etcd has 1,000 events. The older a note is, the longer the store needs to find it.
const window = 10_000

// oldest returns the first revision that can be watched. An event needs the revision before it, too.
func (h *Handler) oldest() kv.Revision {
	now := h.backend.Status()
	return max(now.Compacted, now.Revision-window) + 1
}

// follow sends events. If it can't go on, it ends the answer as etcd does, and the client asks again.
func (h *Handler) follow(ctx context.Context, w http.ResponseWriter, q *request, from kv.Revision) {
	flush := func() { _ = http.NewResponseController(w).Flush() } // the context ends if the client is gone
	flush()
	span := kv.Span{Key: q.path, End: kv.Prefix(marker(q.path)).End}
	for changes := range h.revisions(ctx, span, from) {
		events, err := h.translate(ctx, q, changes)
		if err != nil {
			return
		}
		for _, e := range events {
			if send(w, e); !q.stream {
				return
			}
			flush()
		}
		if changes[0].KV.ModRevision+1 < h.oldest() {
			return
		}
	}
}

// revisions iterates over the changes in a span, one revision at a time. It ends with the context, or if it falls behind a
// compaction.
func (h *Handler) revisions(ctx context.Context, span kv.Span, from kv.Revision) iter.Seq[[]kv.Event] {
	return func(yield func([]kv.Event) bool) {
		w := h.backend.Watch(ctx)
		defer w.Close()
		for w.Create(watch.CreateRequest{Span: span, Start: from, PrevKV: true}); ; w.Next() {
			var r watch.Response
			var open bool
			select {
			case r, open = <-w.Responses():
			case <-ctx.Done():
			}
			if !open || r.Canceled {
				return
			}
			for first, i := 0, 1; i <= len(r.Events); i++ {
				if i < len(r.Events) && r.Events[i].KV.ModRevision == r.Events[first].KV.ModRevision {
					continue
				}
				if !yield(r.Events[first:i]) {
					return
				}
				first = i
			}
		}
	}
}

func (q *request) hears(path string) bool {
	return path == q.path && path != "/" || q.recursive && visible(q.path, path)
}

// translate returns what a watcher gets of the changes of one revision.
func (h *Handler) translate(ctx context.Context, q *request, changes []kv.Event) (events []*event, err error) {
	at := changes[0].KV.ModRevision
	// A directory that v3 has made has no marker: its deletion shows only in its contents.
	if !slices.ContainsFunc(changes, func(c kv.Event) bool { return c.Kind == kv.EventDelete || q.hears(pathOf(c.KV.Key)) }) {
		return nil, nil
	}
	note, err := do[kv.RangeResponse](ctx, h, kv.RangeRequest{Span: kv.Span{Key: noteKey}, Revision: at, MinModRevision: at})
	if err != nil {
		return nil, err
	}
	for _, pair := range note.KVs {
		if word, path, ok := strings.Cut(pair.Value, " /"); ok {
			return h.fromV2(ctx, q, action(word), "/"+path, changes)
		}
	}
	for _, c := range changes {
		if q.hears(pathOf(c.KV.Key)) && (q.stream || events == nil) {
			events = append(events, h.fromV3(ctx, c))
		}
	}
	return events, nil
}

// fromV2 returns the event for a request of v2, if the watcher hears of it. It does if a deleted directory takes its path along.
func (h *Handler) fromV2(ctx context.Context, q *request, a action, path string, changes []kv.Event) ([]*event, error) {
	at := changes[0].KV.ModRevision
	taken := a.deletes() && strings.HasPrefix(q.path, marker(path)) &&
		slices.ContainsFunc(changes, func(c kv.Event) bool { return strings.HasPrefix(c.KV.Key+"/", marker(q.path)) })
	if a == refreshed || !q.hears(path) && !taken {
		return nil, nil
	}
	before, after := entry{path: path}, entry{path: path}
	for _, c := range changes { // there are two if a directory replaces a key
		if pathOf(c.KV.Key) != path {
			continue
		}
		if after.pair = c.KV; c.Prev != nil {
			before.pair = *c.Prev
		}
	}
	if a.deletes() && !before.exists() { // a directory without a marker, or above the watched path
		v, err := h.lookAt(ctx, []string{path}, at-1, 1)
		if err != nil {
			return nil, err
		}
		before = v.target
	}
	return []*event{h.change(ctx, a, at, before, after)}, nil
}

// fromV3 returns the event for a change by v3, or by the end of a lease.
func (h *Handler) fromV3(ctx context.Context, c kv.Event) *event {
	a, before := actionSet, entry{path: pathOf(c.KV.Key)}
	if c.Prev != nil {
		before.pair = *c.Prev
	}
	if expired(c) {
		a = actionExpire
	} else if c.Kind == kv.EventDelete {
		a = actionDelete
	}
	return h.change(ctx, a, c.KV.ModRevision, before, entry{before.path, c.KV})
}

// expired reports whether a change without a note counts as an expiry. The store does not say why a key was deleted.
func expired(c kv.Event) bool { return c.Kind == kv.EventDelete && c.Prev != nil && c.Prev.Lease != 0 }
