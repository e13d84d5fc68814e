package main

import "sync"

// queue runs jobs one at a time, in the order in which they were added. Unlike a channel, it never makes the sender
// wait. A single goroutine runs them all, because growing a new stack for each job would cost more than a get.
type queue struct {
	mu   sync.Mutex
	jobs []func()
	// added holds a token if the goroutine has yet to see some jobs.
	added chan struct{}
}

func startQueue() *queue {
	q := &queue{added: make(chan struct{}, 1)}
	go q.work()
	return q
}

func (q *queue) add(job func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.jobs = append(q.jobs, job)
	if len(q.added) == 0 {
		q.added <- struct{}{}
	}
}

func (q *queue) work() {
	var batch []func()
	for range q.added {
		q.mu.Lock()
		batch, q.jobs = q.jobs, batch[:0]
		q.mu.Unlock()

		for i, job := range batch {
			batch[i] = nil // its request might be large
			job()
		}
	}
}
