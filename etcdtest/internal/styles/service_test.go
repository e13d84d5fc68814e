package styles

import (
	"context"
	"io"
	"log/slog"
	"math/rand"
	"strconv"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"golang.org/x/sync/errgroup"
)

// This file has the helpers that the programs share, like the internal library of a company.

const (
	requestTimeout = 3 * time.Second
	minBackoff     = 100 * time.Millisecond
	maxBackoff     = 5 * time.Second
)

// logger formats its records as in production, and discards them to keep the test output readable.
var logger = slog.New(slog.NewTextHandler(io.Discard, nil))

// sleep waits for d, or returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}

// retry calls do until it succeeds or ctx ends, with exponential backoff and jitter.
func retry(ctx context.Context, do func(context.Context) error) error {
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := do(ctx)
		if err == nil {
			return nil
		}
		logger.Warn("retrying", "error", err, "backoff", backoff)
		if err := sleep(ctx, backoff/2+time.Duration(rand.Int63n(int64(backoff/2)))); err != nil {
			return err
		}
	}
}

// every calls do at once and then at each tick, until ctx ends. It only logs errors, because the next tick retries.
func every(ctx context.Context, period time.Duration, do func(context.Context) error) error {
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		if err := do(ctx); err != nil {
			logger.Error("periodic task failed", "error", err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
	}
}

// sendOnce sends a request with a timeout. After an error, a write may have taken effect, or may still do so.
func sendOnce(ctx context.Context, client *clientv3.Client, op clientv3.Op) (clientv3.OpResponse, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), requestTimeout)
	defer cancel()
	return client.Do(ctx, op)
}

// send repeats a request until it gets a response or ctx ends.
func send(ctx context.Context, client *clientv3.Client, op clientv3.Op) (r clientv3.OpResponse, err error) {
	err = retry(ctx, func(ctx context.Context) error {
		r, err = sendOnce(ctx, client, op)
		return err
	})
	return r, err
}

// guarded returns a transaction that executes op if the comparison holds, and otherwise the operations in orElse.
func guarded(comparison clientv3.Cmp, op clientv3.Op, orElse ...clientv3.Op) clientv3.Op {
	return clientv3.OpTxn([]clientv3.Cmp{comparison}, []clientv3.Op{op}, orElse)
}

// isUnchanged holds if the key is absent, or has not been written after the revision.
func isUnchanged(key string, revision int64) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(key), "<", revision+1)
}

// getInt returns the integer value and the mod revision of a key. Both are 0 if the key does not exist.
func getInt(ctx context.Context, client *clientv3.Client, key string) (n int, revision int64, err error) {
	r, err := send(ctx, client, clientv3.OpGet(key))
	if err != nil || r.Get().Count == 0 {
		return 0, 0, err
	}
	n, err = strconv.Atoi(string(r.Get().Kvs[0].Value))
	return n, r.Get().Kvs[0].ModRevision, err
}

// grant retries until it has a lease. A lease whose response was lost has no keys, and expires unnoticed.
func grant(ctx context.Context, client *clientv3.Client, ttl time.Duration) (*clientv3.LeaseGrantResponse, error) {
	var lease *clientv3.LeaseGrantResponse
	err := retry(ctx, func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), requestTimeout)
		defer cancel()
		lease, err = client.Grant(ctx, int64(ttl.Seconds()))
		return err
	})
	return lease, err
}

// newSession grants the lease itself, because a timeout on the context of NewSession would also end the session.
func newSession(ctx context.Context, client *clientv3.Client, ttl time.Duration) (*concurrency.Session, error) {
	lease, err := grant(ctx, client, ttl)
	if err != nil {
		return nil, err
	}
	return concurrency.NewSession(client,
		concurrency.WithLease(lease.ID), concurrency.WithTTL(int(lease.TTL)), concurrency.WithContext(ctx))
}

// cleanUp is for deferred requests. It gives do a new timeout, because ctx may have ended.
func cleanUp(ctx context.Context, do func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if err := do(ctx); err != nil {
		logger.Warn("clean-up failed", "error", err)
	}
}

// serve runs the loops of a service, a health check and a metrics reporter, until ctx ends or a loop fails.
func serve(ctx context.Context, client *clientv3.Client, loops ...func(context.Context) error) {
	var isHealthy atomic.Bool
	checkHealth := func(ctx context.Context) error {
		_, err := sendOnce(ctx, client, clientv3.OpGet("health"))
		isHealthy.Store(err == nil)
		return err
	}
	reportMetrics := func(context.Context) error {
		logger.Info("metrics", "healthy", isHealthy.Load())
		return nil
	}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return every(ctx, 30*time.Second, checkHealth) })
	group.Go(func() error { return every(ctx, 10*time.Second, reportMetrics) })
	for _, loop := range loops {
		group.Go(func() error { return loop(ctx) })
	}
	logger.Info("service stopped", "error", group.Wait())
}
