package kubernetes

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

var rounds = flag.Int("rounds", 0, "how often TestCost measures each store; it needs Linux")

// figure is a measured value.
type figure struct {
	name  string
	value float64
}

// TestCost prints the table of docs/serve/kubernetes.md.
func TestCost(t *testing.T) {
	if *rounds == 0 {
		t.Skip("make bench-kubernetes runs it")
	}
	results := map[string][][]figure{}
	for range *rounds {
		for _, program := range []string{"castaway", "etcd"} {
			if !t.Run(program, func(t *testing.T) { results[program] = append(results[program], measure(t, program)) }) {
				return
			}
		}
	}
	fmt.Println("| | castaway | etcd | ratio (range) |\n|---|---|---|---|")
	for i, f := range results["etcd"][0] {
		var ours, theirs, ratios []float64
		for round := range *rounds {
			a, b := results["castaway"][round][i].value, results["etcd"][round][i].value
			ours, theirs, ratios = append(ours, a), append(theirs, b), append(ratios, a/b)
		}
		fmt.Printf("| %s | %.3g | %.3g | %.2f (%.2f to %.2f) |\n", f.name, median(ours), median(theirs), median(ratios), slices.Min(ratios), slices.Max(ratios))
	}
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func measure(t *testing.T, program string) (figures []figure) {
	url := "unix://" + t.TempDir() + "/socket"
	store := startStore(t, program, url, t.TempDir())
	s := startAPIServer(t, url, 5*time.Minute)
	w := startWorkload(t, s)
	for _, phase := range []struct {
		name string
		run  func()
	}{
		{"a minute at rest", func() { time.Sleep(time.Minute) }},
		{"creating 10,000 objects", func() { w.write(true); w.check(s) }},
		{"replacing them all", func() { w.write(false); w.check(s) }},
	} {
		before, _ := store.usage(t)
		phase.run()
		after, memory := store.usage(t)
		figures = append(figures,
			figure{phase.name + ": processor time, s", after - before},
			figure{"memory after that, MB", float64(memory.VmRSS) / 1e6},
			figure{"… without mapped files", float64(memory.RssAnon) / 1e6})
	}
	seconds, memory := s.usage(t)
	return append(figures, figure{"kube-apiserver itself: processor time, s", seconds}, figure{"its memory at the end, MB", float64(memory.VmRSS) / 1e6})
}

func (p *process) usage(t *testing.T) (seconds float64, memory procfs.ProcStatus) {
	proc, err := procfs.NewProc(p.Process.Pid)
	must(t, err)
	stat, err := proc.Stat()
	must(t, err)
	memory, err = proc.NewStatus()
	must(t, err)
	return stat.CPUTime(), memory
}
