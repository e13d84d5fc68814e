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

// The IDs of this package's leases begin with the bytes "v2:". It never revokes others.
const (
	leaseTag   = 0x76323a
	randomBits = 40
)

// grant returns a new lease, or 0 for no time to live.
func (h *Handler) grant(ctx context.Context, ttl kv.TTL) (kv.LeaseID, error) {
	if ttl == 0 {
		return 0, nil
	}
	id := leaseTag<<randomBits | rand.N[kv.LeaseID](1<<randomBits)
	_, err := h.backend.Do(ctx, kv.LeaseGrantRequest{ID: id, TTL: ttl})
	if errors.Is(err, kv.ErrLeaseExists) {
		return 0, errConflict
	}
	return id, err
}

// release revokes a lease of ours that has no keys. If that fails, it expires.
func (h *Handler) release(ctx context.Context, id kv.LeaseID) {
	if id>>randomBits != leaseTag {
		return
	}
	if l, err := do[kv.LeaseTimeToLiveResponse](ctx, h, kv.LeaseTimeToLiveRequest{ID: id, Keys: true}); err == nil && len(l.Keys) == 0 {
		_, _ = h.backend.Do(ctx, kv.LeaseRevokeRequest{ID: id})
	}
}

// releaseAll releases the leases of deleted keys, many at a time, so that they share syncs.
func (h *Handler) releaseAll(ctx context.Context, deleted []kv.KeyValue) {
	const workers = 64
	var all sync.WaitGroup
	for part := range slices.Chunk(deleted, 1+len(deleted)/workers) {
		all.Go(func() {
			for _, pair := range part {
				h.release(ctx, pair.Lease)
			}
		})
	}
	all.Wait()
}

// leaseEnd returns when a lease ends, up to a second late. It is now for a lease that has ended, and zero for none.
func (h *Handler) leaseEnd(ctx context.Context, id kv.LeaseID) time.Time {
	if id == 0 {
		return time.Time{}
	}
	l, _ := do[kv.LeaseTimeToLiveResponse](ctx, h, kv.LeaseTimeToLiveRequest{ID: id}) // it fails only if the client or the server is gone
	return after(min(l.TTL+1, l.Granted))
}

func after(ttl kv.TTL) time.Time { return time.Now().Add(time.Duration(ttl) * time.Second).UTC() }

// deadlineFormat is that of the marker of a directory with a time to live. A lease can't delete the contents, because these can
// have leases of their own.
const deadlineFormat = "directory expires " + time.RFC3339Nano

func markerValue(ttl kv.TTL) string {
	if ttl == 0 {
		return ""
	}
	return after(ttl).Format(deadlineFormat)
}

// deadline returns when a directory expires. It is zero if it doesn't, or if the pair is no marker.
func deadline(pair *kv.KeyValue) (t time.Time) {
	if strings.HasPrefix(pair.Key, "/") && strings.HasSuffix(pair.Key[1:], "/") {
		t, _ = time.Parse(deadlineFormat, pair.Value)
	}
	return t
}

// retryAfter is how long expiry waits after an error of the backend.
const retryAfter = time.Second

// Run deletes directories whose time is over, until the context ends.
func (h *Handler) Run(ctx context.Context) {
	for again := true; again; again = pause(ctx) {
		h.trackDeadlines(ctx)
	}
}

// pause waits before another attempt. It returns false if the context ends first.
func pause(ctx context.Context) bool {
	select {
	case <-time.After(retryAfter):
		return true
	case <-ctx.Done():
		return false
	}
}

// trackDeadlines keeps a timer for each marker with a deadline, as long as it can follow the store.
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
		if at := deadline(&pair); !at.IsZero() {
			q := &request{action: actionExpire, path: pathOf(pair.Key), prevIndex: pair.ModRevision, recursive: true}
			timers[pair.Key] = time.AfterFunc(time.Until(at), func() { h.expire(ctx, q) })
		}
	}
	state, err := h.backend.State(ctx)
	if err != nil {
		return
	}
	for pair := range state.Store().All() {
		track(pair)
	}
	for changes := range h.revisions(ctx, kv.Span{Key: noteKey, End: kv.Prefix("/").End}, state.Store().Revision()+1) {
		noted := slices.ContainsFunc(changes, func(c kv.Event) bool { return c.KV.Key == noteKey })
		for _, c := range changes {
			if track(c.KV); !noted && expired(c) {
				h.stats[expiries].Add(1)
			}
		}
	}
}

// expire deletes a directory, unless its marker has changed.
func (h *Handler) expire(ctx context.Context, q *request) {
	for {
		_, _, err := h.write(ctx, q)
		if err == nil {
			h.stats[expiries].Add(1)
		}
		if err == nil || asFailure(err).code != internal || !pause(ctx) {
			return
		}
	}
}
