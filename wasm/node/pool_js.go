package main

import "sync"

// maxWorkers limits the jobs that a pool has in progress, and so the writes that share a sync.
const maxWorkers = 512

// pool starts jobs in the order in which they were added, and lets them block independently. A goroutine for each
// would start in no particular order, and growing its stack would cost more than a get.
//
// WebAssembly has one thread, so a spare worker runs only if the others block. Jobs that don't are all done by one.
type pool struct {
	mu   sync.Mutex
	jobs []job
	// idle holds a channel for each worker that waits. The last one is woken first, because its stack is still large.
	idle    []chan struct{}
	workers int
	// hasSpare is set from the moment that a worker is woken until it runs.
	hasSpare bool
	// isStarting is set from the start of a job until it lets the next one start.
	isStarting bool
}

// job must call startNext exactly once. Until then, no later job starts.
type job func(startNext func())

func (p *pool) run(j job) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.jobs = append(p.jobs, j)
	p.wakeSpare()
}

func (p *pool) startNext() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isStarting = false
	p.wakeSpare()
}

// canStart reports whether there is a job that may start. The caller must hold p.mu.
func (p *pool) canStart() bool { return len(p.jobs) > 0 && !p.isStarting }

// wakeSpare makes sure that a worker is about to take the next job. The caller must hold p.mu.
func (p *pool) wakeSpare() {
	switch last := len(p.idle) - 1; {
	case p.hasSpare || !p.canStart():
	case last >= 0:
		p.idle[last] <- struct{}{}
		p.idle = p.idle[:last]
		p.hasSpare = true
	case p.workers < maxWorkers:
		p.workers++
		p.hasSpare = true
		go p.work()
	}
}

func (p *pool) work() {
	startNext := p.startNext
	wake := make(chan struct{}, 1)
	for {
		p.mu.Lock()
		p.hasSpare = false
		for p.canStart() {
			j := p.jobs[0]
			p.jobs[0] = nil
			p.jobs = p.jobs[1:]
			p.isStarting = true

			p.mu.Unlock()
			j(startNext)
			p.mu.Lock()
		}

		p.idle = append(p.idle, wake)
		p.mu.Unlock()
		<-wake
	}
}
