// Package mutant selects the active mutant of a program, and limits its CPU time and memory. It exists only in the
// build overlay of tools/mutate.
package mutant

import (
	"fmt"
	"os"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/internal/cputime"
)

// Is reports whether the mutant with this ID runs instead of the original code.
func Is(id uint64) bool {
	if noting {
		noteReached(id)
	}
	return id == active
}

// noting is set in a run of tests without a mutant.
var noting = active == 0 && strings.HasPrefix(os.Args[min(1, len(os.Args)-1)], "-test.")

// reached has the IDs that noteReached has seen.
var reached sync.Map

// noteReached appends id to the file that MUTANT_REACHED names.
func noteReached(id uint64) {
	if _, ok := reached.Load(id); ok {
		return
	}
	reached.Store(id, true)
	if f, err := os.OpenFile(os.Getenv("MUTANT_REACHED"), os.O_WRONLY|os.O_APPEND, 0); err == nil {
		fmt.Fprintf(f, "%08x\n", id)
		f.Close()
	}
}

// active is the ID of the selected mutant, or 0.
var active, _ = strconv.ParseUint(os.Getenv("MUTANT"), 16, 32)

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
