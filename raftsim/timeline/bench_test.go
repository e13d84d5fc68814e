package timeline

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// longTimeline returns a timeline of a million events under load, and its size in megabytes.
func longTimeline(b *testing.B) (*Timeline, float64) {
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	tl := New(simtestutil.BusyWorld(b))
	tl.SeekEvent(1_000_000, 1_000_000)
	runtime.GC()
	runtime.ReadMemStats(&after)
	return tl, float64(after.HeapAlloc-before.HeapAlloc) / (1 << 20)
}

// BenchmarkSeek measures seeks to random times in a run of a million events. It reports the CPU time of the slowest
// ones and the memory of the whole timeline.
func BenchmarkSeek(b *testing.B) {
	tl, size := longTimeline(b)
	rng := mix.Hash(1)
	var took []time.Duration
	for b.Loop() {
		rng.Word(1)
		began := cputime.Used()
		tl.Seek(unit.Time(rng.Sum()%uint64(tl.Head())), 0)
		took = append(took, cputime.Used()-began)
	}

	slices.Sort(took)
	b.ReportMetric(took[len(took)*95/100].Seconds()*1000, "ms-p95")
	b.ReportMetric(took[len(took)-1].Seconds()*1000, "ms-max")
	b.ReportMetric(size, "MB")
	b.ReportMetric(float64(len(tl.branch.checkpoints)), "checkpoints")
}

// BenchmarkStepBack measures repeated single steps back, at the end of a million events.
func BenchmarkStepBack(b *testing.B) {
	tl, _ := longTimeline(b)
	for b.Loop() {
		if tl.World().Steps() < 500_000 {
			tl.Seek(tl.Head(), 0)
		}
		tl.Step(-1)
	}
}
