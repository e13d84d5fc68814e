package kubernetes

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

var cost = flag.Bool("cost", false, "run TestCost, which needs Linux")

// TestCost measures figures for docs/reference/performance.md, and prints them in the format that benchstat reads.
func TestCost(t *testing.T) {
	if !*cost {
		t.Skip("make bench PART=kubernetes runs it")
	}
	for _, program := range []string{"etcd", "castaway"} {
		t.Run(program, func(t *testing.T) { measure(t, program) })
	}
}

func measure(t *testing.T, program string) {
	report := func(name string, cpuSeconds float64, memory procfs.ProcStatus) {
		fmt.Printf("Benchmark%s/impl=%s 1 %g cpu-sec %d resident-B %d anonymous-B\n",
			name, program, cpuSeconds, memory.VmRSS, memory.RssAnon)
	}

	url := "unix://" + t.TempDir() + "/socket"
	store := startStore(t, program, url, t.TempDir())
	s := startAPIServer(t, url, 5*time.Minute)
	w := startWorkload(t, s)
	for _, phase := range []struct {
		name string
		run  func()
	}{
		{"IdleMinute", func() { time.Sleep(time.Minute) }},
		{"Create10000Objects", func() { w.write(true); w.check(s) }},
		{"ReplaceAll", func() { w.write(false); w.check(s) }},
	} {
		before, _ := store.usage(t)
		phase.run()
		after, memory := store.usage(t)
		report(phase.name, after-before, memory)
	}
	seconds, memory := s.usage(t)
	report("APIServerItself", seconds, memory)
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
