package virtual

import (
	"reflect"
	"slices"
	"sync"
	"testing/synctest"
)

// Turns lets the goroutines of a bubble run one at a time. Go's own order changes whenever it preempts one, or several
// timers fire together, so a seed would not repeat.
type Turns struct {
	// Wake must cause a call of Run, without blocking.
	Wake func()
	// Shuffle, if set, changes the order of the waiting goroutines. Otherwise the oldest is first.
	Shuffle func(n int, swap func(i, j int))

	mu sync.Mutex
	// waiting holds the goroutines in Await. running is the ID of the one whose turn it is, or 0.
	waiting []waiter
	running int
}

type waiter struct {
	id   int
	turn chan struct{}
}

// Await blocks the calling goroutine, which has the given ID, until it is its turn. No virtual time passes.
func (t *Turns) Await(id int) {
	t.mu.Lock()
	if id == t.running || id == 0 {
		t.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	t.waiting = append(t.waiting, waiter{id, turn})
	t.mu.Unlock()

	t.Wake()
	<-turn
}

// yield ends the turn of the calling goroutine, and waits for its next one.
func (t *Turns) yield(id int) {
	t.mu.Lock()
	t.running = 0
	t.mu.Unlock()
	t.Await(id)
}

// Run runs the goroutines in Await until none is left. All goroutines are blocked before and after it.
func (t *Turns) Run() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(t.waiting) > 0 {
		round := t.waiting
		t.waiting = nil
		slices.SortFunc(round, func(a, b waiter) int { return a.id - b.id })
		if t.Shuffle != nil {
			t.Shuffle(len(round), reflect.Swapper(round))
		}

		for _, w := range round {
			t.running = w.id
			close(w.turn)

			t.mu.Unlock()
			synctest.Wait()
			t.mu.Lock()
		}
	}
	t.running = 0
}
