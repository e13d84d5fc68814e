package fuzz_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// runText runs a scenario with the same checks as castaway run.
func runText(t testing.TB, text string) *scenario.Result {
	t.Helper()
	s, err := scenario.ParseLong("castaway 1\nmembers 3\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	result, err := fuzz.RunScenario(s, scenario.Options{})
	if err != nil || result.World.Violation() != nil {
		t.Fatalf("the run ended with %+v and %v", result, err)
	}
	return result
}

// restarts returns a scenario that crashes and restarts a member once per second, taking turns among the first few.
func restarts(n, members int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, "at %[1]ds crash S%[2]d\nat %[1]d.5s restart S%[2]d\n", i+1, i%members+1)
	}
	return fmt.Sprintf("%srun %ds", &text, n+2)
}

// largePuts returns a scenario with n puts of 1 MiB.
func largePuts(n int) string {
	return fmt.Sprintf("client A register r writes 100%% value-size 1MiB requests %d\nrun %ds", n, n/5+2)
}

// memoryStats collects garbage, and returns the bytes that are still in use and all that have been allocated.
func memoryStats() (live, allocated float64) {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc), float64(stats.TotalAlloc)
}

// liveCopies returns how many times its values a run with n large puts keeps in memory.
func liveCopies(t testing.TB, n int) float64 {
	before, _ := memoryStats()
	result := runText(t, largePuts(n))
	after, _ := memoryStats()
	if ops := result.World.Record().NumOps(); ops != n {
		t.Fatalf("the run has %d puts, want %d", ops, n)
	}
	return (after - before) / float64(n<<20)
}

// The history and the log each keep a copy of a large value, but the three disks don't.
func TestLargeValuesAreShared(t *testing.T) {
	if copies := liveCopies(t, 16); copies > 3 {
		t.Errorf("the run keeps %.1f times the size of its values, want at most 3", copies)
	}
}

// Once the WAL is long, a restart doesn't decode the records of all earlier restarts again.
func TestRestartsAllocateLinearly(t *testing.T) {
	allocated := func(n int) float64 {
		_, before := memoryStats()
		runText(t, restarts(n, 1))
		_, after := memoryStats()
		return after - before
	}
	// Quadratic growth would be a factor of 16.
	if ratio := allocated(3200) / allocated(800); ratio > 6 {
		t.Errorf("4 times the restarts allocate %.1f times as much", ratio)
	}
}

// BenchmarkRestarts crashes one member over and over, or all three in turn, which also forces elections.
func BenchmarkRestarts(b *testing.B) {
	for _, members := range []int{1, 3} {
		for _, n := range []int{1000, 4000, 16_000} {
			b.Run(fmt.Sprintf("members=%d/n=%d", members, n), func(b *testing.B) {
				for b.Loop() {
					runText(b, restarts(n, members))
				}
			})
		}
	}
}

// BenchmarkLargeValues reports the memory that a run keeps, as a multiple of the size of its values.
func BenchmarkLargeValues(b *testing.B) {
	for _, n := range []int{25, 100, 250} {
		b.Run(fmt.Sprintf("n=%d", n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.ReportMetric(liveCopies(b, n), "copies")
			}
		})
	}
}
