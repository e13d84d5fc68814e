// Package mutant selects the active mutant of a program, and limits its CPU time and memory. It exists only in the
// build overlay of tools/mutate.
package mutant

import (
	"fmt"
	"os"
	"runtime/metrics"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
)

// Active is the ID of the mutant that runs instead of the original code, or 0.
var Active, _ = strconv.ParseUint(os.Getenv("MUTANT"), 16, 32)

func init() {
	if limit, err := time.ParseDuration(os.Getenv("MUTANT_LIMIT")); err == nil {
		go watch(limit)
	}
}

// watch interrupts the process after limit of CPU time. It ends one that continues, or that has too much memory.
func watch(limit time.Duration) {
	const grace, maxHeap = 5 * time.Second, 3 << 30
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	self, _ := os.FindProcess(os.Getpid())
	for interrupted := false; ; time.Sleep(100 * time.Millisecond) {
		metrics.Read(heap)
		switch used := cputime.Used(); {
		case heap[0].Value.Uint64() > maxHeap:
			fmt.Println("\nmutant: out of memory")
			os.Exit(1)
		case used > limit+grace:
			fmt.Println("\nmutant: hangs")
			os.Exit(1)
		case used > limit && !interrupted:
			interrupted = self.Signal(os.Interrupt) == nil
		}
	}
}
