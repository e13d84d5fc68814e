package seedtest

import (
	"flag"
	"fmt"
	"runtime"
	"strconv"
	"sync"
	"testing"
)

// DefaultSeeds returns the number of seeds for a test that does not choose one: n, or a tenth of it with -short.
func DefaultSeeds(n int) int {
	if testing.Short() {
		return n / 10
	}
	return n
}

// Queue holds the seeds that remain to be tested. It is safe for concurrent use.
type Queue struct {
	mu sync.Mutex
	// The seeds in [next, end) have not been handed out yet.
	next, end uint64
}

// NewQueue returns a queue of the seeds from 0 to count-1, unless -castaway.seed or -castaway.seeds selects others.
// It fails the test if there would be no seed, because an empty test must not pass.
func NewQueue(t testing.TB, count int) *Queue {
	t.Helper()
	if *seedsFlag != 0 {
		count = *seedsFlag
	}
	q := &Queue{end: uint64(max(count, 0))}
	if seed, ok := SingleSeed(); ok {
		q.next, q.end = seed, seed+1
	}
	if q.next >= q.end {
		t.Fatal("castaway: there is no seed to test: check the option Seeds, -castaway.seeds and -castaway.seed")
	}
	return q
}

// StopAt cancels seed and all higher seeds. It does not interrupt seeds that a worker has already taken.
func (q *Queue) StopAt(seed uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.end = min(q.end, seed)
}

// End returns the exclusive upper bound of the seeds to test, which StopAt lowers. It lets a worker skip the canceled
// part of its batch.
func (q *Queue) End() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.end
}

// RunBatches calls run in parallel for consecutive ranges [from, to) of at most size seeds, and waits for all calls.
func (q *Queue) RunBatches(size uint64, run func(from, to uint64)) {
	var workers sync.WaitGroup
	for range parallelism() {
		workers.Go(func() {
			for from, to := q.take(size); from < to; from, to = q.take(size) {
				run(from, to)
			}
		})
	}
	workers.Wait()
}

// RunSubtests calls test in parallel for each seed, in a subtest named like "seed=7", and waits for all of them.
func (q *Queue) RunSubtests(t *testing.T, test func(t *testing.T, seed uint64)) {
	q.RunBatches(1, func(seed, _ uint64) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { test(t, seed) })
	})
}

// take removes up to size seeds from the queue. If none are left, from >= to.
func (q *Queue) take(size uint64) (from, to uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	from = q.next
	if from < q.end {
		q.next += min(size, q.end-from)
	}
	return from, q.next
}

// parallelism returns the number of workers: one per CPU, unless go test -parallel allows fewer.
func parallelism() int {
	workers := runtime.GOMAXPROCS(0)
	if limit, _ := strconv.Atoi(flag.Lookup("test.parallel").Value.String()); limit > 0 {
		return min(workers, limit)
	}
	return workers
}
