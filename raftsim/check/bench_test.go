package check

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// BenchmarkRun measures the cost of checking runs of several lengths, in microseconds per operation.
func BenchmarkRun(b *testing.B) {
	for _, load := range []string{"counter", "mixed"} {
		c := raftsim.DefaultConfig(5)
		for i := range 5 {
			var w raftsim.Workload = &workload.CASCounter{Key: "n"}
			if load == "mixed" {
				w = &workload.Mixed{Prefix: "k/", Keys: 5, TTL: 2, Leases: unit.Always / 10, Compact: unit.Always / 50, Serializable: unit.Always / 5}
			}
			c.Clients = append(c.Clients, raftsim.Client{Name: fmt.Sprint(i), Timeout: unit.Second, Workload: w, Think: unit.Range{Min: 10 * unit.Millisecond, Max: 40 * unit.Millisecond}})
		}

		w := simtestutil.NewWorld(b, c)
		for _, n := range []int{500, 2000, 8000, 32000} {
			for w.Record().NumOps() < n {
				w.Step()
			}
			b.Run(fmt.Sprintf("%s/ops=%d", load, n), func(b *testing.B) {
				for b.Loop() {
					if v := RunWithOptions(w, linearize.Options{}); v.Result != linearize.Linearizable {
						b.Fatal(v)
					}
				}
				b.ReportMetric(b.Elapsed().Seconds()*1e6/float64(b.N)/float64(n), "µs/op")
			})
		}
	}
}
