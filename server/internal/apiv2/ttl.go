package apiv2

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// The ID of a lease that this package grants is the bytes "v2:" plus random bits. Other leases are never revoked.
const (
	leaseTag   = 0x76323a
	randomBits = 40
)

// grantLease grants a lease for a v2 key with the given ttl. If ttl is 0, it returns 0, meaning no lease.
func (h *Handler) grantLease(ctx context.Context, ttl kv.TTL) (kv.LeaseID, error) {
	if ttl == 0 {
		return 0, nil
	}

	id := leaseTag<<randomBits | rand.N[kv.LeaseID](1<<randomBits)
	_, err := h.backend.Do(ctx, kv.LeaseGrantRequest{ID: id, TTL: ttl})
	if errors.Is(err, kv.ErrLeaseExists) {
		// The random ID is taken. errConflict makes the caller try again, with another.
		return 0, errConflict
	}
	return id, err
}

// releaseLease revokes a lease that this package granted, if it has no keys. If that fails, the lease expires later.
func (h *Handler) releaseLease(ctx context.Context, id kv.LeaseID) {
	if id>>randomBits != leaseTag {
		return
	}

	l, err := execute[kv.LeaseTimeToLiveResponse](ctx, h, kv.LeaseTimeToLiveRequest{ID: id, Keys: true})
	if err == nil && len(l.Keys) == 0 {
		_, _ = h.backend.Do(ctx, kv.LeaseRevokeRequest{ID: id})
	}
}

// releaseLeases revokes the now unused leases of deleted keys, concurrently so that the revocations share WAL syncs.
// Those that are left when ctx ends expire later.
func (h *Handler) releaseLeases(ctx context.Context, deleted []kv.KeyValue) {
	const workers = 64
	var all sync.WaitGroup
	for part := range slices.Chunk(deleted, 1+len(deleted)/workers) {
		all.Go(func() {
			for _, pair := range part {
				h.releaseLease(ctx, pair.Lease)
			}
		})
	}
	all.Wait()
}

// leaseExpiration returns when a lease expires, rounded up by at most one second. It returns the current time for an
// expired lease, and the zero time for ID 0.
func (h *Handler) leaseExpiration(ctx context.Context, id kv.LeaseID) time.Time {
	if id == 0 {
		return time.Time{}
	}

	// This fails only if the client has disconnected or the server has stopped.
	l, _ := execute[kv.LeaseTimeToLiveResponse](ctx, h, kv.LeaseTimeToLiveRequest{ID: id})
	// l.TTL is rounded down, and is -1 for a lease that is gone.
	return timeAfter(min(l.TTL+1, l.Granted))
}

// timeAfter returns the time ttl seconds from now, in UTC.
func timeAfter(ttl kv.TTL) time.Time { return time.Now().Add(ttl.Duration()).UTC() }

// deadlineFormat is the time layout in which a directory's own key ("/dir/") stores its expiry time. A lease can't be
// used instead, because the keys in the directory may have leases of their own.
const deadlineFormat = "directory expires " + time.RFC3339Nano

// markerValue returns the value for a directory's own key ("/dir/"): its expiry time, or "" if ttl is 0.
func markerValue(ttl kv.TTL) string {
	if ttl == 0 {
		return ""
	}
	return timeAfter(ttl).Format(deadlineFormat)
}

// markerDeadline returns the expiry time stored in a directory's own key ("/dir/"). It is zero for other keys, and for
// directories without a TTL.
func markerDeadline(pair *kv.KeyValue) (t time.Time) {
	// Key[1:] excludes the root, which can't expire.
	if strings.HasPrefix(pair.Key, "/") && strings.HasSuffix(pair.Key[1:], "/") {
		t, _ = time.Parse(deadlineFormat, pair.Value)
	}
	return t
}

// retryAfter is how long the deletion of expired directories waits before it retries after a backend error.
const retryAfter = time.Second

// Run deletes expired directories until the context is done. It is anonymous, and so pauses while authentication is
// enabled: otherwise a user who may write only a directory's own key could have all keys in it deleted.
func (h *Handler) Run(ctx context.Context) {
	for again := true; again; again = waitBeforeRetry(ctx) {
		h.trackDeadlines(ctx)
	}
}

// waitBeforeRetry waits before another attempt. It returns false if the context ends first.
func waitBeforeRetry(ctx context.Context) bool {
	select {
	case <-time.After(retryAfter):
		return true
	case <-ctx.Done():
		return false
	}
}

// trackDeadlines watches the store and keeps an expiry timer for each directory with a TTL. It returns when ctx is
// done or the watch is canceled.
func (h *Handler) trackDeadlines(ctx context.Context) {
	timers := map[string]*time.Timer{}
	defer func() {
		for _, t := range timers {
			t.Stop()
		}
	}()
	track := func(pair kv.KeyValue) {
		if t := timers[pair.Key]; t != nil {
			t.Stop()
			delete(timers, pair.Key)
		}
		if at := markerDeadline(&pair); !at.IsZero() {
			// prevIndex makes the deletion fail if the directory's key has changed since.
			q := &request{action: actionExpire, path: pathOf(pair.Key), prevIndex: pair.ModRevision, recursive: true}
			timers[pair.Key] = time.AfterFunc(time.Until(at), func() { h.expire(ctx, q) })
		}
	}

	state, err := h.backend.State(ctx)
	if err != nil {
		return
	}
	// The span includes actionKey, which every change through v2 writes.
	w, err := h.openWatch(ctx, kv.Span{Key: actionKey, End: kv.Prefix("/").End}, state.Store().Revision()+1)
	if err != nil {
		return
	}
	defer w.Close()

	for pair := range state.Store().All() {
		track(pair)
	}
	for changes, err := range watchRevisions(ctx, w) {
		if err != nil {
			return
		}
		for _, c := range changes {
			track(c.KV)
		}
		h.countLeaseExpiries(changes)
	}
}

// countLeaseExpiries counts the keys that have expired with their leases in one revision. A revision that writes
// actionKey comes from a v2 request instead, such as the deletion of an expired directory, which expire counts.
func (h *Handler) countLeaseExpiries(changes []kv.Event) {
	if slices.ContainsFunc(changes, func(c kv.Event) bool { return c.KV.Key == actionKey }) {
		return
	}
	for _, c := range changes {
		if isExpiry(c) {
			h.stats[statExpirations].Add(1)
		}
	}
}

// expire executes q, the deletion of an expired directory, and retries after internal errors. It does nothing if the
// directory was updated in the meantime.
func (h *Handler) expire(ctx context.Context, q *request) {
	for {
		_, err := h.write(ctx, q)
		if err == nil {
			h.stats[statExpirations].Add(1)
		}
		if err == nil || asAPIError(err).errorCode != internalError || !waitBeforeRetry(ctx) {
			return
		}
	}
}
