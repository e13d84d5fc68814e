package simserver

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// spoolEarly makes the spools of the test use their files almost at once.
func spoolEarly(t *testing.T) {
	before := maxBuffered
	maxBuffered = 10_000
	t.Cleanup(func() { maxBuffered = before })
}

// Clients of all kinds keep going through outages that outlast the checker's window and several compactions, while the
// record is on disk.
func TestLongRunRaisesNoFalseAlarm(t *testing.T) {
	spoolEarly(t)
	plan := gotest.ReadPlan(t, 1)
	for i := range uint64(max(plan.Count, 1)) { // Count is 0 if only a time is given
		seed := plan.First + i
		runScenario(t, fmt.Sprint("seed ", seed), func(t *testing.T, c *Cluster) {
			ctx, stop := context.WithCancel(t.Context())
			var clients sync.WaitGroup
			for i := range uint64(16) {
				clients.Go(func() { sendAnything(as(ctx, fmt.Sprint("c", i%12)), c, rand.New(rand.NewPCG(seed, i))) })
			}

			faults := []string{
				"isolate S3", "isolate leader", "pause leader", "crash S2", "pause client c1 6s", "members add S4",
				"delay response by 5s",
			}
			for _, i := range rand.New(rand.NewPCG(seed, 0)).Perm(len(faults)) {
				time.Sleep(time.Second)
				inject(t, c, faults[i])
				time.Sleep(7500 * time.Millisecond)
				inject(t, c, "end-faults")
			}
			if seed%4 == 2 { // its trace names every lost write, however old
				inject(t, c, "isolate S2")
				time.Sleep(3 * time.Second)
				inject(t, c, "force-new-cluster S2")
				time.Sleep(time.Second)
			}

			stop()
			clients.Wait()
			w, err := verify(c)
			if err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}

			got := c.Checked()
			if got.Entries < 5000 || got.Unknown == 0 || got.Events < 1000 || c.records.spool.file == nil {
				t.Errorf("seed %d: the run proves little: %+v", seed, got)
			}

			var paged, whole bytes.Buffer
			must(t, errors.Join(c.WriteHistory(&paged), check.WriteHistory(w, &whole)))
			if !bytes.Equal(paged.Bytes(), whole.Bytes()) {
				t.Errorf("seed %d: the history differs from that of the replay", seed)
			}
		})
	}
}

// sendAnything sends random requests to random members, and opens watches, until ctx ends.
func sendAnything(ctx context.Context, c *Cluster, rng *rand.Rand) {
	var pending sync.WaitGroup
	defer pending.Wait()
	for g := (&traffic{intN: rng.IntN}); ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		member := raft.ID(1 + g.intN(3))
		g.revision = c.Member(member).Status().Revision
		request := g.request()
		switch {
		case g.rarely(500):
			r := g.watch()
			duration := oneOf(g, time.Second, 20*time.Second)
			pending.Go(func() { watchFor(ctx, c, member, r, duration) })
		case g.rarely(1000):
			request = kv.CompactRequest{Revision: g.revision - kv.Revision(g.intN(3000))}
		}
		pending.Go(func() { _, _ = c.Member(member).Do(ctx, request) }) // any error is fine
	}
}

// fill makes the record too large for the checkers of whole histories.
func fill(t *testing.T, c *Cluster, member raft.ID) {
	t.Helper()
	for range 200 {
		_, err := c.Member(member).Do(t.Context(), kv.RangeRequest{Key: strings.Repeat("k", 50_000)})
		must(t, err)
	}
	if size := c.records.spool.size(); size <= maxRecheckBytes {
		t.Fatalf("the record has only %d bytes", size)
	}
}

// A stale read is reported, and is in the saved run, whether it happens in a short run, or early or late in a long one.
func TestCheckReportsBug(t *testing.T) {
	for _, when := range []string{"short", "early", "late"} {
		runScenario(t, "bug local-leader-read\nrules etcd no-check-quorum", func(t *testing.T, c *Cluster) {
			if when == "late" {
				fill(t, c, 1)
			}
			inject(t, c, "isolate S1")
			time.Sleep(5 * time.Second)
			_, err := c.Member(2).Do(t.Context(), kv.PutRequest{Key: "x"})
			must(t, errors.Join(err, c.Check()))
			_, err = c.Member(1).Do(t.Context(), kv.RangeRequest{Key: "x"})
			must(t, err)
			if when == "early" {
				fill(t, c, 2)
			}
			if err := c.Check(); !errors.Is(err, ErrBug) || !strings.Contains(err.Error(), "get x") {
				t.Errorf("%s: error = %v, want the stale read", when, err)
			}

			var text strings.Builder
			must(t, c.WriteScenario(&text))
			if check.Run(replay(t, text.String())).Err() == nil {
				t.Errorf("%s: the replay has no violation", when)
			}
		})
	}
}

// The TTL of a keep-alive is checked too, whatever the length of the run.
func TestCheckReportsWrongTTL(t *testing.T) {
	for _, long := range []bool{false, true} {
		runScenario(t, "", func(t *testing.T, c *Cluster) {
			_, err := c.Member(1).Do(t.Context(), kv.LeaseGrantRequest{ID: 1, TTL: 1000})
			must(t, err)
			if long {
				fill(t, c, 1)
			}

			renew := func() {
				_, err := c.Member(1).Do(t.Context(), kv.LeaseKeepAliveRequest{ID: 1})
				must(t, err)
			}

			renew()
			must(t, c.Check())
			c.Locked(func() { c.nextCheck = math.MaxInt64 }) // so that it sees only the changed response
			renew()
			c.Observe(func(w *raftsim.World) {
				op := w.Record().Op(w.Record().NumOps() - 1)
				response := op.Response.(kv.LeaseKeepAliveResponse)
				response.TTL++
				op.Response = response
				w.Record().SetOp(w.Record().NumOps()-1, op)
			})
			if err := c.Check(); !errors.Is(err, ErrBug) || !strings.Contains(err.Error(), "keep-alive") {
				t.Errorf("long %v: error = %v, want the keep-alive", long, err)
			}
		})
	}
}

// A fault outside the model excuses only the violations that follow it.
func TestExcuseDoesNotApplyBackward(t *testing.T) {
	for _, staleRead := range []bool{false, true} {
		runScenario(t, "bug local-leader-read\nrules etcd no-check-quorum\nbeyond-model", func(t *testing.T, c *Cluster) {
			inject(t, c, "isolate S1")
			time.Sleep(5 * time.Second)
			_, err := c.Member(2).Do(t.Context(), kv.PutRequest{Key: "x", Value: "v"})
			must(t, err)
			get := kv.RangeRequest{Key: "x"}
			if staleRead {
				_, err = c.Member(1).Do(t.Context(), get)
				must(t, err)
			}

			inject(t, c, "disk S2 corrupt-value x")
			_, err = c.Member(2).Do(t.Context(), get)
			must(t, err)
			if err, excuse := c.Check(), c.Checked().Excuse; errors.Is(err, ErrBug) != staleRead || (excuse == "") != staleRead {
				t.Errorf("stale read %v: error = %v, excuse %q", staleRead, err, excuse)
			}
		})
	}
}

func TestCheckSaysWhatWasChecked(t *testing.T) {
	runScenario(t, "", func(t *testing.T, c *Cluster) {
		if err := c.Check(); !errors.Is(err, ErrNoRequests) {
			t.Errorf("without requests: error = %v, want %v", err, ErrNoRequests)
		}
		go watchFor(t.Context(), c, 2, watch.CreateRequest{Key: "k", Start: 1}, time.Second)
		for _, r := range []kv.Request{kv.PutRequest{Key: "k"}, kv.RangeRequest{Key: "k"}} {
			_, err := c.Member(1).Do(t.Context(), r)
			must(t, err)
		}

		time.Sleep(2 * time.Second)
		must(t, c.Check())
		if got, want := c.Checked().String(), "2 operations, 1 log entry, and 1 watch event"; got != want {
			t.Errorf("checked %q, want %q", got, want)
		}
		if c.records.spool.file != nil || c.actions.lines.file != nil {
			t.Error("a short run has created a file")
		}
	})
}

// Without a temporary directory, the run stays in memory. If its file fails later, the check does not pass.
func TestDiskFailures(t *testing.T) {
	runScenario(t, "", func(t *testing.T, c *Cluster) {
		fill(t, c, 1)
		must(t, c.records.spool.file.Close())
		if err := c.WriteHistory(&bytes.Buffer{}); !errors.Is(err, errSpool) {
			t.Errorf("WriteHistory: error = %v, want %v", err, errSpool)
		}
		inject(t, c, "force-new-cluster S1") // it reads all operations
		time.Sleep(time.Second)
		if err := c.Check(); !errors.Is(err, ErrUndecided) {
			t.Errorf("Check: error = %v, want %v", err, ErrUndecided)
		}
	})

	t.Setenv("TMPDIR", "/no/such/directory")
	runScenario(t, "", func(t *testing.T, c *Cluster) {
		fill(t, c, 1)
		_, err := verify(c)
		must(t, errors.Join(err, c.WriteHistory(&bytes.Buffer{})))
	})
}

// There are more watches and simultaneous requests than a scenario can have clients with a workload.
func TestThousandsAtOnce(t *testing.T) {
	const n = 1050
	runScenario(t, "", func(t *testing.T, c *Cluster) {
		var clients sync.WaitGroup
		for i := range n {
			ctx := as(t.Context(), fmt.Sprint("c", i%7))
			span := kv.Span{Key: fmt.Sprint(i)}
			clients.Go(func() { watchFor(ctx, c, 3, watch.CreateRequest{Span: span}, 3*time.Second) })
			for _, r := range []kv.Request{kv.PutRequest{Key: span.Key}, kv.RangeRequest{Span: span}, kv.LeaseGrantRequest{TTL: 9}} {
				clients.Go(func() {
					time.Sleep(time.Second)
					if _, err := c.Member(2).Do(ctx, r); err != nil {
						t.Error(err)
					}
				})
			}
		}

		clients.Wait()
		_, err := verify(c)
		must(t, err)
		if got, want := c.Checked().Counts, (check.Counts{Operations: 3 * n, Entries: 2 * n, Watches: n, Events: n}); got != want {
			t.Errorf("checked %+v, want %+v", got, want)
		}
	})
}

// While a client's CORRUPT alarm forbids the revocation of an expired lease, its keep-alive rightly gets no response.
func TestKeepAliveDuringAlarm(t *testing.T) {
	runScenario(t, "", func(t *testing.T, c *Cluster) {
		raise := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: 1, Alarm: kv.Corrupt}
		for _, r := range []kv.Request{kv.LeaseGrantRequest{ID: 1, TTL: 1}, raise} {
			_, err := c.Member(1).Do(t.Context(), r)
			must(t, err)
		}
		time.Sleep(3 * time.Second)
		if _, err := c.Member(1).Do(t.Context(), kv.LeaseKeepAliveRequest{ID: 1}); !errors.Is(err, kv.ErrTimeout) {
			t.Errorf("error = %v, want a timeout", err)
		}
		_, err := verify(c)
		must(t, err)
	})
}

// Neither the requests of a run nor its snapshots stay in memory.
func TestMemoryLevelsOff(t *testing.T) {
	spoolEarly(t)
	runScenario(t, "snapshots every 20 keep 5", func(t *testing.T, c *Cluster) {
		liveBytesAfter := func(puts int) uint64 {
			for i := range puts {
				r, err := c.Member(1).Do(t.Context(), kv.PutRequest{Key: fmt.Sprint(i % 50), Value: strings.Repeat("v", 1000)})
				if err == nil && i%50 == 0 {
					_, err = c.Member(1).Do(t.Context(), kv.CompactRequest{Revision: r.At()})
				}
				must(t, err)
			}
			var stats runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&stats)
			return stats.HeapAlloc
		}

		// The checker's window holds between 1,024 and 2,048 entries, so that 2 MB come and go.
		if before, after := liveBytesAfter(2000), liveBytesAfter(5000); after > before+3<<20 {
			t.Errorf("5 MB of puts have increased the heap from %d to %d bytes", before, after)
		}
	})
}
