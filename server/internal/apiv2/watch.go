package apiv2

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/frontend"
)

// actionKey is written with every v2 change. Its value, such as "compareAndSwap /a/b", gives watchers the action,
// which v3 events lack. It sorts just before the v2 keys.
const actionKey = ".v2-change"

// actionRefresh is stored in actionKey for a TTL refresh, which does not notify watchers.
const actionRefresh = "refresh"

// actionPut returns the put that records q's action and path under actionKey, from which v2 watchers learn them.
func (q *request) actionPut(path string) kv.PutRequest {
	word := string(q.action)
	if q.refresh {
		word = actionRefresh
	}
	return kv.PutRequest{Key: actionKey, Value: word + " " + path}
}

// serveWatch serves a long poll or a stream. If it returns an error, it has sent nothing.
func (h *Handler) serveWatch(ctx context.Context, w http.ResponseWriter, q *request) error {
	index, err := h.currentIndex(ctx)
	if err != nil {
		return err
	}
	// Without a waitIndex, the watch begins with the next change.
	from := cmp.Or(q.waitIndex, index+1)
	if q.waitIndex != 0 && from < h.oldestWatchable() {
		return h.clearedError(from)
	}

	stream, err := h.openWatch(ctx, kv.Span{Key: q.path, End: kv.Prefix(markerKey(q.path)).End}, from)
	if err != nil {
		return err
	}
	defer stream.Close()

	h.stats[statWatchers].Add(1)
	defer h.stats[statWatchers].Add(-1)

	// A long poll with a waitIndex holds back its header so that it can still fail with an error status. Other watches
	// send it right away, since it's the only way for a client to learn where a watch without a waitIndex begins.
	writeHeader := sync.OnceFunc(func() { h.writeHeader(w, http.StatusOK, index) })
	sendsHeaderEarly := q.stream || q.waitIndex == 0
	if sendsHeaderEarly {
		writeHeader()
		flush(w)
	}

	err = h.sendEvents(ctx, q, stream, from, func(e *event) {
		writeHeader()
		writeJSON(w, e)
		if q.stream {
			flush(w)
		}
	})
	switch {
	case err == nil || ctx.Err() != nil:
		writeHeader() // as in etcd, an empty response tells the client to retry
	case !sendsHeaderEarly:
		return err
	case asAPIError(err).errorCode == indexCleared:
		abortWith(w, err)
	}
	return nil
}

// flush sends everything that has been written to w. If the client is gone, the request's context ends.
func flush(w http.ResponseWriter) { _ = http.NewResponseController(w).Flush() }

// abortWith reports err after the status 200 has been sent. It leaves the response incomplete, because clients would
// mistake a complete one for an event, and would retry after an empty one without noticing what they have missed.
func abortWith(w http.ResponseWriter, err error) {
	writeJSON(w, asAPIError(err))
	flush(w)
	_ = http.NewResponseController(w).SetWriteDeadline(time.Unix(1, 0)) // fails only if the client has disconnected
}

// maxWatchLag is how many revisions a watcher can lag; etcd keeps 1,000 events. It is limited because reading
// actionKey takes longer at older revisions.
const maxWatchLag = 10_000

// oldestWatchable returns the lowest revision at which a v2 watch can start. That is above the compacted revision,
// because an event includes the key's previous state.
func (h *Handler) oldestWatchable() kv.Revision {
	now := h.backend.Status()
	return max(now.Compacted, now.Revision-maxWatchLag) + 1
}

// clearedError returns error 401 for a watch that can no longer read the revision from.
func (h *Handler) clearedError(from kv.Revision) error {
	cause := fmt.Sprintf("the requested history has been cleared [%d/%d]", h.oldestWatchable(), from)
	return &apiError{indexCleared, cause, h.backend.Status().Revision}
}

// sendEvents passes the events of the watch q to send. next is the revision at which stream begins. It returns nil once
// a long poll has received its event, and error 401 if the watch can't continue without skipping a change.
func (h *Handler) sendEvents(
	ctx context.Context, q *request, stream frontend.WatchStream, next kv.Revision, send func(*event),
) error {
	for changes, err := range watchRevisions(ctx, stream) {
		var events iter.Seq[*event]
		if err == nil {
			events, err = h.eventsForWatcher(ctx, q, changes)
		}
		switch {
		case errors.Is(err, kv.ErrCompacted):
			return h.clearedError(next)
		case slices.Contains(auth.Denials(), err):
			return errAuthEnabled
		case err != nil:
			return err
		}

		if q.stream {
			// Finish the revision even during a shutdown, because the client will resume after it.
			for e := range events {
				send(e)
			}
		} else if e, err := h.onlyEvent(events); err != nil {
			return err
		} else if e != nil {
			send(e)
			return nil
		}

		next = changes[0].KV.ModRevision + 1
		if next < h.oldestWatchable() {
			return h.clearedError(next)
		}
	}
	return nil
}

// onlyEvent returns the event that a long poll receives for one revision, or nil if there is none. If there are
// several, it returns error 401, because a response can contain only one and the next poll would skip the others.
func (h *Handler) onlyEvent(events iter.Seq[*event]) (only *event, err error) {
	for e := range events {
		if only != nil {
			cause := fmt.Sprintf("several watched keys changed at index %d: read them again", e.Node.Modified)
			return nil, &apiError{indexCleared, cause, h.backend.Status().Revision}
		}
		only = e
	}
	return only, nil
}

// openWatch returns a stream with a watcher of span, which the caller must close. It returns an error with the reason
// if the watcher is refused, for example because the server has too many.
func (h *Handler) openWatch(ctx context.Context, span kv.Span, from kv.Revision) (_ frontend.WatchStream, err error) {
	w := h.backend.Watch(ctx)
	w.Create(watch.CreateRequest{Span: span, Start: from, PrevKV: true})

	select {
	case r, open := <-w.Responses():
		switch {
		case !open:
			err = cmp.Or(w.Err(), server.ErrStopped)
		case r.Canceled:
			err = r.Err()
		default:
			return w, nil
		}
	case <-ctx.Done():
		err = ctx.Err()
	}

	w.Close()
	return nil, err
}

// watchRevisions iterates over the changes on a stream from openWatch, one revision at a time. It ends when the
// context does or the node stops. If the watcher is canceled, it yields the reason and then ends.
func watchRevisions(ctx context.Context, w frontend.WatchStream) iter.Seq2[[]kv.Event, error] {
	return func(yield func([]kv.Event, error) bool) {
		for {
			// This acknowledges the previous response, at first the one that openWatch has read.
			w.Next()
			var r watch.Response
			var open bool
			select {
			case r, open = <-w.Responses():
			case <-ctx.Done():
			}
			if !open {
				return
			}
			if r.Canceled {
				yield(nil, r.Err())
				return
			}

			// Events[first:i] is a run of events with the same revision.
			for first, i := 0, 1; i <= len(r.Events); i++ {
				if i < len(r.Events) && r.Events[i].KV.ModRevision == r.Events[first].KV.ModRevision {
					continue
				}
				if !yield(r.Events[first:i], nil) {
					return
				}
				first = i
			}
		}
	}
}

// watchesPath reports whether the watch request q covers path.
func (q *request) watchesPath(path string) bool {
	return (path == q.path && path != "/") || (q.recursive && visible(q.path, path))
}

// eventsForWatcher converts the changes of one revision to the events that watcher q receives. They are converted one
// at a time, because a revision can have very many, and many watchers.
func (h *Handler) eventsForWatcher(ctx context.Context, q *request, changes []kv.Event) (iter.Seq[*event], error) {
	at := changes[0].KV.ModRevision
	// Consider every deletion, because it may remove a watched directory. A directory created through the v3 API has
	// no key of its own, so only the keys inside it produce events.
	relevant := func(c kv.Event) bool { return c.Kind == kv.EventDelete || q.watchesPath(pathOf(c.KV.Key)) }
	if !slices.ContainsFunc(changes, relevant) {
		return slices.Values([]*event{}), nil
	}

	// Only a change through v2 has written actionKey in the same revision.
	note, err := execute[kv.RangeResponse](ctx, h, kv.RangeRequest{
		Key: actionKey, Revision: at, MinModRevision: at,
	})
	if err != nil {
		return nil, err
	}
	for _, pair := range note.KVs {
		// The value is the action and the path, such as "set /a/b".
		if word, path, ok := strings.Cut(pair.Value, " /"); ok {
			events, err := h.eventsFromV2(ctx, q, action(word), "/"+path, changes)
			return slices.Values(events), err
		}
	}

	return func(yield func(*event) bool) {
		for _, c := range changes {
			if q.watchesPath(pathOf(c.KV.Key)) && !yield(h.eventFromV3(ctx, c)) {
				return
			}
		}
	}, nil
}

// eventsFromV2 returns the event that the watch request q receives for the v2 action a on path, if any. A watch also
// sees the deletion of a directory that contains its path.
func (h *Handler) eventsFromV2(
	ctx context.Context, q *request, a action, path string, changes []kv.Event,
) ([]*event, error) {
	at := changes[0].KV.ModRevision
	isWatched := func(c kv.Event) bool { return strings.HasPrefix(c.KV.Key+"/", markerKey(q.path)) }
	parentDeleted := a.isDelete() && strings.HasPrefix(q.path, markerKey(path)) &&
		slices.ContainsFunc(changes, isWatched)
	if a == actionRefresh || (!q.watchesPath(path) && !parentDeleted) {
		return nil, nil
	}

	before, after := entry{path: path}, entry{path: path}
	for _, c := range changes { // two changes have this path if a directory replaces a key
		if pathOf(c.KV.Key) != path {
			continue
		}
		after.pair = c.KV
		if c.Prev != nil {
			before.pair = *c.Prev
		}
	}

	if a.isDelete() && !before.exists() { // a directory without a marker, or above the watched path
		v, err := h.readPathsAt(ctx, []string{path}, at-1, 1)
		if err != nil {
			return nil, err
		}
		before = v.target
	}
	return []*event{h.changeEvent(ctx, a, at, before, after)}, nil
}

// eventFromV3 returns the v2 event for c, a change caused by a v3 client or by a lease's expiry.
func (h *Handler) eventFromV3(ctx context.Context, c kv.Event) *event {
	a := actionSet
	before := entry{path: pathOf(c.KV.Key)}
	if c.Prev != nil {
		before.pair = *c.Prev
	}

	if isExpiry(c) {
		a = actionExpire
	} else if c.Kind == kv.EventDelete {
		a = actionDelete
	}
	return h.changeEvent(ctx, a, c.KV.ModRevision, before, entry{before.path, c.KV})
}

// isExpiry reports whether v2 watchers should see the v3 event c as an expiry. The store does not record why a key was
// deleted, so every deletion of a key with a lease counts.
func isExpiry(c kv.Event) bool { return c.Kind == kv.EventDelete && c.Prev != nil && c.Prev.Lease != 0 }
