//go:build unix

package rafts_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts"
)

func BenchmarkRuns(b *testing.B) {
	depth.SkipIfShort(b, "it takes minutes")
	const runs = 500
	for _, style := range styles {
		b.Run(style.name, func(b *testing.B) {
			for b.Loop() {
				output, _, err := rerunTest(style.name, rafts.None, "GOMAXPROCS=1", "-castaway.members=3", fmt.Sprint("-castaway.seeds=", runs))
				if err != nil {
					b.Fatalf("%s\n%v", output, err)
				}
			}
			b.ReportMetric(float64(b.N*runs)/b.Elapsed().Minutes(), "runs/min")
		})
	}
}

// BenchmarkDetect measures how soon each mistake is found and shrunk, and how many faults are left.
func BenchmarkDetect(b *testing.B) {
	depth.SkipIfShort(b, "it takes minutes")
	for _, style := range styles {
		for _, known := range rafts.Mistakes {
			if !applies(style.name, known.Mistake) {
				continue
			}
			b.Run(style.name+"/"+string(known.Mistake), func(b *testing.B) {
				for b.Loop() {
					output, memory, err := rerunTest(style.name, known.Mistake, "")
					if err == nil {
						b.Fatalf("it is not found:\n%s", output)
					}
					b.ReportMetric(float64(memory), "peak-B")
					b.ReportMetric(float64(len(faultNumber.FindAllString(faultsFlag.FindString(output), -1))), "faults")
				}
			})
		}
	}
}

var (
	faultsFlag  = regexp.MustCompile(`-castaway\.faults=[\d,]+`)
	faultNumber = regexp.MustCompile(`[1-9]\d*`)
)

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
