package etcdtest_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/castaway-kv/castaway/etcdtest"
	"github.com/castaway-kv/castaway/etcdtest/faults"
)

// These subjects check that an aimed fault has its effect, or else that the table says so.

// deleteWithTimeout gives a request a deadline of its own, as production code does.
func deleteWithTimeout(t *testing.T, client *clientv3.Client, key string) error {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	_, err := client.Delete(ctx, key)
	return err
}

// goesOnWithoutLease believes that it has its lease as long as its requests succeed.
func goesOnWithoutLease(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	lease, err := client.Grant(t.Context(), 30)
	if err != nil || deleteWithTimeout(t, client, "first") != nil || deleteWithTimeout(t, client, "second") != nil {
		return
	}

	if r, err := cluster.ReliableClient().TimeToLive(t.Context(), lease.ID); err == nil && r.TTL < 0 {
		t.Error("a former holder has gone on")
	}
}

// releasesTwice tries to release a lock twice, from different lines. If both attempts fail, it renews the lock forever.
func releasesTwice(retryDelay time.Duration) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client := cluster.Client()
		session := retry(func() (*concurrency.Session, error) { return concurrency.NewSession(client) })
		_, _ = cluster.ReliableClient().Put(t.Context(), "lock", "held", clientv3.WithLease(session.Lease()))
		if deleteWithTimeout(t, client, "lock") != nil {
			time.Sleep(retryDelay)
			_ = deleteWithTimeout(t, client, "lock")
		}

		cluster.WaitForFaults()
		time.Sleep(2 * time.Minute)
		if value, _ := get(t, cluster.ReliableClient(), "lock"); value != "" {
			t.Error("the lock is still held")
		}
	}
}

// registersOnce never registers again. One client grants its lease, and another renews it.
func registersOnce(ttl int64) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client, renewer := cluster.Client(), cluster.Client()
		lease := retry(func() (*clientv3.LeaseGrantResponse, error) { return client.Grant(t.Context(), ttl) })
		_, _ = renewer.KeepAlive(t.Context(), lease.ID)
		_, _ = client.Put(t.Context(), "node", "up", clientv3.WithLease(lease.ID))

		cluster.WaitForFaults()
		if value, _ := get(t, cluster.ReliableClient(), "node"); value == "" {
			t.Error("the node is not registered")
		}
	}
}

// watchesFromNow misses a write that falls between its start and the creation of its watch.
func watchesFromNow(writeDelay time.Duration) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		var hasSeen atomic.Bool
		go func() {
			<-cluster.Client().Watch(t.Context(), "k")
			hasSeen.Store(true)
		}()
		time.AfterFunc(writeDelay, func() { _ = put(t, cluster.ReliableClient()) })

		cluster.Eventually(time.Hour, func(context.Context) error {
			if !hasSeen.Load() {
				return errors.New("the write was missed")
			}
			return nil
		})
	}
}

// holdsBriefly has its lease for a few milliseconds.
func holdsBriefly(t *testing.T, cluster *etcdtest.Cluster) {
	client := cluster.Client()
	if lease, err := client.Grant(t.Context(), 10); err == nil {
		_ = put(t, client)
		_, _ = client.Revoke(t.Context(), lease.ID)
	}
	cluster.WaitForFaults()
}

// followsKey watches a key that is written after the faults. With onlyEndpoint, its client knows a single member.
func followsKey(requiresLeader, onlyEndpoint bool) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		ctx, config := t.Context(), cluster.Config()
		if requiresLeader {
			ctx = clientv3.WithRequireLeader(ctx)
		}
		if onlyEndpoint {
			config.Endpoints = config.Endpoints[:1]
		}
		client, _ := clientv3.New(config)
		var hasSeen atomic.Bool
		go func() {
			for ; ctx.Err() == nil && !hasSeen.Load(); time.Sleep(time.Second) {
				r := <-client.Watch(ctx, "k", clientv3.WithRev(1))
				hasSeen.Store(len(r.Events) > 0)
			}
		}()

		go func() { _, _ = client.Get(ctx, "other") }()
		cluster.WaitForFaults()
		_ = put(t, cluster.ReliableClient())
		time.Sleep(time.Minute)
		if !hasSeen.Load() {
			t.Error("the watch is silent")
		}
	}
}

// worksUnderLease calls work once, with a time before which its lease can't expire.
func worksUnderLease(work func(t *testing.T, client *clientv3.Client, expiry time.Time) error) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		client, expiry := cluster.Client(), time.Now().Add(30*time.Second)
		if _, err := client.Grant(t.Context(), 30); err != nil {
			return
		}
		time.Sleep(time.Until(expiry) - 20*time.Second) // so that the remaining time is round
		if work(t, client, expiry) == nil {
			t.Error("a former holder has gone on")
		}
	}
}

// readsAndWrites returns nil only if its write succeeds although its read came after the lease had expired.
func readsAndWrites(ctx context.Context, client *clientv3.Client) error {
	leases, err := client.Leases(ctx)
	if err != nil || len(leases.Leases) > 0 {
		return errors.New("no harm is done")
	}
	_, err = client.Put(ctx, "report", "")
	return err
}

func checksBeforeDeadline(t *testing.T, client *clientv3.Client, expiry time.Time) error {
	if time.Now().Add(5 * time.Second).After(expiry) {
		return errors.New("too late")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	return readsAndWrites(ctx, client)
}

func checksAfterDeadline(t *testing.T, client *clientv3.Client, expiry time.Time) error {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
	defer cancel()
	if time.Now().Add(5 * time.Second).After(expiry) {
		return errors.New("too late")
	}
	return readsAndWrites(ctx, client)
}

func inheritsDeadline(t *testing.T, client *clientv3.Client, expiry time.Time) error {
	held, release := context.WithDeadline(t.Context(), expiry)
	defer release()
	ctx, cancel := context.WithTimeout(held, 3*time.Second)
	defer cancel()
	return readsAndWrites(ctx, client)
}

func computesTimeout(t *testing.T, client *clientv3.Client, expiry time.Time) error {
	remaining := time.Until(expiry)
	ctx, cancel := context.WithTimeout(t.Context(), remaining)
	defer cancel()
	return readsAndWrites(ctx, client)
}

func init() {
	type options = []etcdtest.Option
	expiresAtWrites := etcdtest.Only(etcdtest.Fault{Kind: faults.LeaseOutage, At: "write"})
	pausesReads := options{etcdtest.Only(etcdtest.Fault{Kind: faults.ProgramPause, At: "read"})}
	isolates := options{only(faults.IsolatedMember, faults.LostRequest), etcdtest.Seeds(1)}
	for name, s := range map[string]subject{
		"pause-after-check": {
			test: worksUnderLease(checksBeforeDeadline), options: pausesReads, fails: true, readsStacks: true,
			want: []string{"has gone on", "before it sets the deadline for leases"},
		},
		"pause-after-deadline":    {test: worksUnderLease(checksAfterDeadline), options: pausesReads},
		"pause-outlasts-parent":   {test: worksUnderLease(inheritsDeadline), options: pausesReads},
		"pause-and-lease-timeout": {test: worksUnderLease(computesTimeout), options: pausesReads},
		"silent-watch": {
			test: followsKey(false, false), options: isolates, fails: true,
			want: []string{"is silent", "only=isolated-member:watch:"},
		},
		"watch-requires-leader": {test: followsKey(true, false), options: isolates, unwanted: "No fault was tested at"},
		"watch-at-only-endpoint": {
			test: followsKey(false, true), options: isolates, want: []string{"couldn't recover without the member"},
		},
		"pause-between-requests": {
			test: goesOnWithoutLease, options: options{only(faults.ProgramPause, faults.LeaseOutage)}, fails: true,
			want: []string{"has gone on", `suspended for \w+ after del first`},
		},
		"short-outage": {
			test: releasesTwice(10 * time.Second), options: options{only(faults.ClientPartition)}, fails: true,
			want: []string{"still held", `client-partition: c1 is cut off for 5\d\.\ds`},
		},
		"second-cause": {
			test: releasesTwice(2 * time.Minute), options: options{only(faults.LostResponse, faults.LostRequest)}, fails: true,
			want: []string{"still held", `-castaway.only=lost-request:write:\w+,lost-request:write`}, slow: true,
		},
		"other-renewer": {
			test: registersOnce(60), options: options{expiresAtWrites}, fails: true, want: []string{"not registered"},
		},
		"long-lease": {
			test: registersOnce(900), options: options{only(faults.LeaseOutage, faults.LostResponse)},
			fails: true, want: []string{`lease of 15m0s \(effects_test.go:\d+.*\) was not tested.*\n.*Without`},
		},
		"long-lease-without-expiry": {
			test: registersOnce(900), options: options{only(faults.LostResponse)}, unwanted: "expiry of a lease",
		},
		"brief-lease": {test: holdsBriefly, options: options{expiresAtWrites}, want: []string{`ok +put k`}},
		"lease-of-another-renewer": {
			options: options{only(faults.LeaseOutage)},
			fails:   true, want: []string{`no aimed run tested lease-outage because a lease did not expire.\n.*faults.LeaseOutage`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				client := cluster.Client()
				lease := retry(func() (*clientv3.LeaseGrantResponse, error) { return client.Grant(t.Context(), 10) })
				_, _ = cluster.ReliableClient().KeepAlive(t.Context(), lease.ID)
				_ = put(t, client)
				cluster.WaitForFaults()
			},
		},
		"slow-write": {
			test: watchesFromNow(45 * time.Second), options: options{only(faults.WatchGap)}, fails: true,
			want: []string{"the write was missed", "watch-gap: .* is 46s late"},
		},
		"late-deletion": {
			options: options{only(faults.WatchGap)}, fails: true, want: []string{"the deletion was missed", "is 31s late"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				owner := cluster.ReliableClient()
				time.AfterFunc(time.Second, func() { _ = put(t, owner) })
				time.AfterFunc(30*time.Second, func() { _, _ = owner.Delete(t.Context(), "k") })

				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				for r := range cluster.Client().Watch(ctx, "k") {
					if n := len(r.Events); n > 0 && r.Events[n-1].Type == clientv3.EventTypeDelete {
						return
					}
				}
				t.Error("the deletion was missed")
			},
		},
		"no-write": {
			test: watchesFromNow(5 * time.Minute), options: options{only(faults.WatchGap, faults.Compaction)},
			want: []string{`ok +NO +watch k`, "because the watched keys were not written during the gap"},
		},
		"brief-watch": {
			options: options{only(faults.Compaction, faults.LostRequest)},
			want:    []string{"No fault was tested at watch k .* because the compaction didn't make the watch or read fail"},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
				defer cancel()
				<-cluster.Client().Watch(ctx, "k")
				putForAMinute(t, cluster, func() {})
			},
		},
		"stops-later": {
			fails: true, options: options{only(faults.LongOutage, faults.LeaseOutage, faults.QuorumLoss)},
			want: []string{"it has stopped", `also fails without faults when WaitForFaults waits just as long \(10m`},
			test: func(t *testing.T, cluster *etcdtest.Cluster) {
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				go putOnce(t, cluster)
				cluster.Eventually(time.Second, func(context.Context) error {
					if ctx.Err() != nil {
						return fmt.Errorf("it has stopped: %w", ctx.Err())
					}
					return nil
				})
			},
		},
	} {
		s.aims = true
		subjects["effect-"+name] = s
	}
}
