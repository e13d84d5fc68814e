package main

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// measureAbuses runs each abuse whose name matches on a new server. It reports the worst latency of a bystander, the
// peak memory, and the peak memory of a restart after kill -9.
func measureAbuses(impl implementation, match *regexp.Regexp) error {
	for _, a := range abuses {
		if !match.MatchString(a.name) {
			continue
		}
		if err := impl.withServer("http", a.measure); err != nil {
			return fmt.Errorf("%s: %w", a.name, err)
		}
	}
	return nil
}

func (a abuse) measure(s *server) error {
	ctx := context.Background()
	err := s.withAbuser(ctx, func(ctx context.Context, x *abuser) error { return x.fill(ctx, a.puts, a.keys) })
	if err != nil {
		return err
	}

	worst, lostLeases, err := s.withBystander(ctx, func() error { return s.withAbuser(ctx, a.run) })
	if err != nil {
		return err
	}
	s.report(a.name, worst.Seconds(), "worst-latency-sec")
	s.report(a.name, float64(lostLeases), "lost-leases")
	// VmHWM is the peak resident memory, in /proc/PID/status.
	if err := s.reportMemory(a.name, "VmHWM", "peak-MB"); err != nil {
		return err
	}

	s.kill()
	if err := s.start(); err != nil {
		return fmt.Errorf("no restart: %w", err)
	}
	// A successful put shows that the recovery is complete.
	err = s.withAbuser(ctx, func(ctx context.Context, x *abuser) error {
		_, err := x.put(ctx, "a", 1)
		return err
	})
	return cmp.Or(err, s.reportMemory(a.name, "VmHWM", "restart-MB"))
}

// withBystander calls f while a well-behaved client gets a key, puts one, and keeps a lease of 5 s alive. It returns
// that client's worst latency, and 1 if it lost its lease.
func (s *server) withBystander(ctx context.Context, f func() error) (worst time.Duration, lostLeases int, err error) {
	conn, err := s.dial()
	if err != nil {
		return 0, 0, err
	}
	defer conn.Close() //nolint:errcheck // the measurement is over

	kv := pb.NewKVClient(conn)
	leases := pb.NewLeaseClient(conn)
	key := []byte("bystander")
	lease, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 5})
	if err != nil {
		return 0, 0, err
	}
	keepAlives, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return 0, 0, err
	}

	requests := []func() error{
		func() error { _, err := kv.Range(ctx, &pb.RangeRequest{Key: key}); return err },
		func() error { _, err := kv.Put(ctx, &pb.PutRequest{Key: key}); return err },
		func() error {
			_ = keepAlives.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}) // Recv reports the error
			r, err := keepAlives.Recv()
			if r.GetTTL() <= 0 {
				lostLeases = 1
			}
			return err
		},
	}

	var done atomic.Bool
	latencies := make([]time.Duration, len(requests))
	// One goroutine runs f. Each of the others repeats a request, for the last time after f has returned.
	err = parallel(len(requests)+1, len(requests)+1, func(i int) error {
		if i == len(requests) {
			defer done.Store(true)
			return f()
		}
		for last := false; !last; time.Sleep(25 * time.Millisecond) {
			last = done.Load()
			began := time.Now()
			if err := requests[i](); err != nil {
				return fmt.Errorf("the bystander: %w", err)
			}
			latencies[i] = max(latencies[i], time.Since(began))
		}
		return nil
	})
	return slices.Max(latencies), lostLeases, err
}
