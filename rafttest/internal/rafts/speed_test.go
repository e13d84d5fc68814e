//go:build unix

package rafts_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

var speed = flag.Bool("speed", false, "measure runs per minute, and how soon each mistake is found")

// detection is the cost of finding one mistake.
type detection struct {
	name   string
	took   time.Duration
	memory int64 // bytes
	faults int
}

// TestSpeed prints measurements in the format that benchstat reads. Each mistake is one sample of Detect.
func TestSpeed(t *testing.T) {
	if !*speed {
		t.Skip("without -speed")
	}
	const runs = 500
	for _, style := range styles {
		began := time.Now()
		output, _, err := rerunTest(style.name, rafts.None, "GOMAXPROCS=1", "-castaway.members=3", fmt.Sprint("-castaway.seeds=", runs))
		if err != nil {
			t.Fatalf("%s\n%v", output, err)
		}
		fmt.Printf("BenchmarkRuns/%s 1 %.0f runs/min\n", style.name, runs/time.Since(began).Minutes())
	}
	for _, style := range styles {
		for _, known := range rafts.Mistakes {
			if !applies(style.name, known.Mistake) {
				continue
			}
			f := measure(t, style.name, known.Mistake)
			fmt.Printf("BenchmarkDetect 1 %d ns/op %d peak-B %d faults\n", f.took, f.memory, f.faults)
			t.Logf("%s: %v", f.name, f.took)
		}
	}
}

var lastFaults = regexp.MustCompile(`-castaway\.faults=([\d,]+)`)

// measure tests a Raft with a mistake until rafttest finds it.
func measure(t *testing.T, style string, m rafts.Mistake) detection {
	t.Helper()
	began := time.Now()
	output, memory, err := rerunTest(style, m, "")
	f := detection{name: style + ", " + string(m), took: time.Since(began), memory: memory}
	numbers := lastFaults.FindStringSubmatch(output)
	if err == nil || numbers == nil {
		t.Fatalf("%s is not found:\n%s", f.name, output)
	}
	for _, number := range strings.Split(numbers[1], ",") {
		if n, err := strconv.Atoi(number); err == nil && n > 0 {
			f.faults++
		}
	}
	return f
}

// rerunTest runs TestRaft in a process of its own. It returns what that prints, and the most memory that it or one of
// its own processes uses.
func rerunTest(style string, m rafts.Mistake, env string, flags ...string) (output string, memory int64, err error) {
	run := exec.Command(os.Args[0], append(flags, "-test.run=^TestRaft$/^"+style+"$", "-mistake="+string(m))...)
	run.Env = append(os.Environ(), env)
	text, err := run.CombinedOutput()
	if usage, ok := run.ProcessState.SysUsage().(*syscall.Rusage); ok {
		memory = usage.Maxrss << 10
	}
	return string(text), memory, err
}
