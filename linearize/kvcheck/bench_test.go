package kvcheck

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// busyHistory returns a linearizable history and its applied log. Every client always has a request in flight, about
// half of them write unique values, and a tenth get no response.
func busyHistory(seed uint64, operations, clients, keys int) (linearize.History, []linearize.AppliedEntry) {
	choose := kvtest.Seeded(seed)
	store := spec.New(spec.Options{})
	h := make(linearize.History, 0, operations)
	var applied []linearize.AppliedEntry
	inflight := make([]int, clients) // the operation of each client
	names := make([]string, keys)
	for i := range names {
		names[i] = fmt.Sprintf("/registry/%04d", i)
	}

	now := int64(0)
	call := func(client int) {
		now++
		key := names[choose(keys)]
		var r kv.Request
		switch n := choose(100); {
		case n < 40:
			r = kv.PutRequest{Key: key, Value: fmt.Sprint(len(h))}
		case n < 45:
			r = kv.DeleteRangeRequest{Key: key}
		case n < 55:
			var mod kv.Revision
			if c := store.Lookup(key); c != nil {
				mod = c.Pair.ModRevision
			}
			r = kv.TxnRequest{
				Compare: []kv.Compare{{Key: key, Target: kv.TargetMod, Number: int64(mod)}},
				Success: []kv.Request{kv.PutRequest{Key: key, Value: fmt.Sprint(len(h))}},
				Failure: []kv.Request{kv.RangeRequest{Key: key}},
			}
		default:
			r = kv.RangeRequest{Key: key}
		}
		inflight[client] = len(h)
		h = append(h, linearize.Operation{Client: client, Call: now, Request: r, Outcome: linearize.Unknown})
	}

	for c := range clients {
		call(c)
	}
	index := uint64(0)
	for len(h) < operations || now < int64(2*operations) {
		client := choose(clients)
		op := &h[inflight[client]]
		lost := choose(100) < 10
		if !lost || choose(2) == 0 {
			before := store.Revision()
			if err := store.Apply(op.Request); err != nil {
				panic(err)
			}
			index++
			if store.Revision() != before {
				applied = append(applied, linearize.AppliedEntry{
					Index: index, Revision: store.Revision(), Op: inflight[client], Request: op.Request, Changed: true,
				})
			}
		}

		now++
		op.Return = now
		if lost {
			op.Outcome = linearize.Unknown
		} else {
			op.Outcome, op.Response = linearize.Completed, store.Response(op.Request)
		}
		if len(h) == operations {
			break
		}
		call(client)
	}
	return h, applied
}

func benchmark(b *testing.B, h linearize.History, opts linearize.Options) {
	var v linearize.Verdict
	b.ReportAllocs()
	for b.Loop() {
		v = Check(h, opts)
	}
	if v.Result != linearize.Linearizable {
		b.Fatal(v)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(len(h)), "ns/operation")
}

// 64 clients always busy, 10% unknown, with the applied log.
func BenchmarkWithLog(b *testing.B) {
	for _, n := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprintf("clients=64/operations=%d", n), func(b *testing.B) {
			h, applied := busyHistory(1, n, 64, 100)
			benchmark(b, h, linearize.Options{Applied: applied})
		})
	}
}

// The same without the log, so that a search must find the missing revisions.
func BenchmarkWithoutLog(b *testing.B) {
	for _, clients := range []int{4, 16, 64} {
		for _, keys := range []int{8, 100} {
			b.Run(fmt.Sprintf("clients=%d/keys=%d/operations=10000", clients, keys), func(b *testing.B) {
				h, _ := busyHistory(1, 10_000, clients, keys)
				benchmark(b, h, linearize.Options{})
			})
		}
	}
}

// For comparison: porcupine alone. The metric "finished" is the share of runs that it decides.
func BenchmarkPorcupineAlone(b *testing.B) {
	for _, n := range []int{100, 1000} {
		b.Run(fmt.Sprintf("clients=64/operations=%d", n), func(b *testing.B) {
			h, _ := busyHistory(1, n, 64, 100)
			finished := 0.0
			for b.Loop() {
				if crosscheck.ForStore(h).Check(linearize.Options{}).Result != linearize.Undecided {
					finished++
				}
			}
			b.ReportMetric(finished/float64(b.N), "finished")
		})
	}
}

// leaseHistory returns the history of one client that sends the requests of each round, for the leases 1 to n.
func leaseHistory(tb testing.TB, n int, round func(id kv.LeaseID) []kv.Request) (h linearize.History) {
	tb.Helper()
	store := machine.New(machine.DefaultConfig(1))
	store.Promote(0, 0)
	for i := range n {
		for _, r := range round(kv.LeaseID(i + 1)) {
			response, err := store.Apply(0, r)
			if err != nil {
				tb.Fatal(err)
			}
			now := int64(2 * len(h))
			h = append(h, linearize.Operation{
				Call: now, Return: now + 1, Request: r, Outcome: linearize.Completed, Response: response,
			})
		}
	}
	return h
}

// Many leases are alive at once, or many lease requests share one revision.
func BenchmarkLeases(b *testing.B) {
	grant := func(id kv.LeaseID) kv.Request { return kv.LeaseGrantRequest{ID: id, TTL: 60} }
	for _, tc := range []struct {
		name  string
		round func(id kv.LeaseID) []kv.Request
	}{
		{"with keys", func(id kv.LeaseID) []kv.Request {
			return []kv.Request{grant(id), kv.PutRequest{Key: fmt.Sprint(id), Lease: id}}
		}},
		{"without writes", func(id kv.LeaseID) []kv.Request {
			return []kv.Request{grant(id), kv.LeaseKeepAliveRequest{ID: id}, kv.Get("x")}
		}},
	} {
		for _, n := range []int{500, 5000} {
			b.Run(fmt.Sprintf("%s/leases=%d", tc.name, n), func(b *testing.B) {
				benchmark(b, leaseHistory(b, n, tc.round), linearize.Options{})
			})
		}
	}
}

// Each lease has one key, and only a read of that key shows that the lease has expired.
func BenchmarkExpiries(b *testing.B) {
	for _, n := range []int{500, 5000} {
		b.Run(fmt.Sprintf("leases=%d", n), func(b *testing.B) {
			h := leaseHistory(b, n, func(id kv.LeaseID) []kv.Request {
				return []kv.Request{kv.LeaseGrantRequest{ID: id, TTL: 60}, kv.PutRequest{Key: fmt.Sprint(id), Lease: id}}
			})
			for i := range n {
				now, revision := int64(2*len(h)), h[len(h)-1].Response.At()+1
				h = append(h, kvtest.Completed(0, now, now+1, kvtest.Get(fmt.Sprint(kv.LeaseID(i+1))), kvtest.NotFound(revision)))
			}
			benchmark(b, h, linearize.Options{})
		})
	}
}
