package integration

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	. "github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// idleWorld returns an idle cluster of five members, one second after its start.
func idleWorld(b *testing.B) *World {
	w := simtestutil.NewWorld(b, DefaultConfig(5))
	w.RunUntil(unit.Second)
	return w
}

// BenchmarkIdle measures simulated seconds per second, with five members that only send
// heartbeats.
func BenchmarkIdle(b *testing.B) {
	w := idleWorld(b)
	b.ReportAllocs()
	for b.Loop() {
		w.RunUntil(w.Now() + unit.Second)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "sim-s/s")
}

// BenchmarkBusy measures events per second under load. Each iteration is a new run, because the
// log grows.
func BenchmarkBusy(b *testing.B) {
	b.ReportAllocs()
	events := int64(0)
	ops := 0
	for b.Loop() {
		w := busyWorld(b)
		w.RunUntil(2 * unit.Second)
		events += w.Steps()
		ops += w.Record().NumOps()
	}
	b.ReportMetric(float64(events)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(float64(ops)/b.Elapsed().Seconds(), "ops/s")
}

// BenchmarkFaults measures simulated seconds per second with all kinds of faults, five members,
// and eight clients that send about 40 requests per simulated second.
func BenchmarkFaults(b *testing.B) {
	const length = 20 * unit.Second
	b.ReportAllocs()
	events := int64(0)
	ops := 0
	seed := uint64(0)
	for b.Loop() {
		seed++
		w := simtestutil.NewWorld(b, longStressConfig(seed, length))
		w.RunUntil(length)
		if w.Violation() != nil {
			b.Fatal(w.Violation())
		}
		events += w.Steps()
		ops += w.Record().NumOps()
	}

	runs := float64(length/unit.Second) * float64(b.N)
	b.ReportMetric(runs/b.Elapsed().Seconds(), "sim-s/s")
	b.ReportMetric(float64(events)/b.Elapsed().Seconds(), "events/s")
	b.ReportMetric(float64(ops)/runs, "ops/sim-s")
}

// longStressConfig returns a long run with five faults or repairs per second.
func longStressConfig(seed uint64, length unit.Time) Config {
	rng := mix.NewSource(seed)
	c := DefaultConfig(5)
	c.Seed = seed
	c.Options.LeaseRead = true
	c.Clocks = Clocks{Offset: unit.Second, Drift: 1000}
	c.Network.Drop = 10_000
	c.Network.Duplicate = 10_000
	c.Network.Reorder = unit.Always / 2
	c.Snapshots = Snapshots{Every: 200, Keep: 20, Chunk: 4096}
	for i := range 8 {
		c.Clients = append(c.Clients, Client{
			Name: fmt.Sprint("c", i), Timeout: 500 * unit.Millisecond, Think: unit.Range{Min: 40 * unit.Millisecond, Max: 60 * unit.Millisecond},
			Workload: &workload.CASCounter{Key: fmt.Sprint("k", i/2)},
		})
	}
	c.Schedule = generate.Everything.AllFaults(&c, length, 400, rng)
	return c
}

// largeWorld returns a world whose members have 10,000 keys and as many log entries.
func largeWorld(b *testing.B) *World {
	c := DefaultConfig(5)
	c.Snapshots.Every = 0
	for i := range 8 {
		c.Clients = append(c.Clients, Client{Name: fmt.Sprint(i), Timeout: unit.Second, Workload: &keyFiller{prefix: fmt.Sprint("k", i, "/")}})
	}

	w := simtestutil.NewWorld(b, c)
	for w.Inspector().CommitIndex() < 10_000 {
		w.RunUntil(w.Now() + 100*unit.Millisecond)
	}
	if n := w.CommittedStore().Revision(); n < 10_000 {
		b.Fatalf("%d revisions", n)
	}
	return w
}

// keyFiller puts one key after the other.
type keyFiller struct {
	prefix string
	n      int
}

// Next implements Workload.
func (f *keyFiller) Next(*Turn) (kv.Request, bool) {
	f.n++
	return kv.PutRequest{Key: fmt.Sprint(f.prefix, f.n), Value: "0123456789abcdef"}, true
}

// Clone implements Workload.
func (f *keyFiller) Clone() Workload {
	c := *f
	return &c
}

// BenchmarkClone measures the clone of a world whose members have 10,000 keys and as many log
// entries.
func BenchmarkClone(b *testing.B) {
	w := largeWorld(b)
	b.ReportAllocs()
	for b.Loop() {
		w.Clone()
	}
}

// BenchmarkCheckpoint measures the cost of a clone of the same world, and of the next 256
// events. The number of bytes is proportional to the changes.
func BenchmarkCheckpoint(b *testing.B) {
	w := largeWorld(b)
	b.ReportAllocs()
	for b.Loop() {
		checkpoints = append(checkpoints[:0], w.Clone())
		for range 256 {
			w.Step()
		}
	}
}

var checkpoints []*World

// busyWorld returns a cluster of five members with ten clients that put as fast as they can.
func busyWorld(b *testing.B) *World {
	c := DefaultConfig(5)
	for i := range 10 {
		c.Clients = append(c.Clients, Client{
			Name: fmt.Sprint(i), Timeout: unit.Second, Workload: &simtestutil.Putter{Key: fmt.Sprint("k", i)},
		})
	}
	return simtestutil.NewWorld(b, c)
}
