package main

import (
	"iter"

	"github.com/castaway-kv/castaway/server/core"
)

// lane runs the file jobs of one of the core's lanes. One coroutine runs them all, because growing a new stack for each
// would cost more than a put.
type lane struct {
	// job is the job in progress, or nil.
	job *core.Job
	// next runs the job until it needs the disk, and returns the operations. It returns nil when the job has ended.
	next func() (operations []byte, ok bool)
	// suspend makes next return.
	suspend func(operations []byte) bool
	// results are those of the last operations.
	results []byte
}

var allLanes = [...]core.Lane{core.LogLane, core.SnapshotLane}

func newLane() *lane {
	l := &lane{}
	l.next, _ = iter.Pull(func(yield func([]byte) bool) { // it ends with the instance of the module
		l.suspend = yield
		for {
			l.job.Run()
			yield(nil)
		}
	})
	return l
}

// awaitDisk suspends the running job until the host has carried out its operations.
func (s *session) awaitDisk(operations []byte) (results []byte) {
	l := s.runningLane
	l.suspend(operations)
	results, l.results = l.results, nil
	return results
}

// pause suspends the running job with an empty batch, which lets the host decide when it continues.
func (s *session) pause() { s.awaitDisk([]byte{}) }

// canStartJob reports whether startJobs has something to do.
func (s *session) canStartJob() bool {
	for _, id := range allLanes {
		if s.lanes[id].job == nil && s.core.HasJob(id) {
			return true
		}
	}
	return false
}

// startJobs starts the next job of each lane that is idle.
func (s *session) startJobs() {
	for _, id := range allLanes {
		if l := s.lanes[id]; l.job == nil && s.core.HasJob(id) {
			l.job = s.core.NextJob(id)
			s.runJob(id)
		}
	}
	s.drain()
}

// runJob runs the job of a lane until it has ended or needs the disk.
func (s *session) runJob(id core.Lane) {
	l := s.lanes[id]
	s.runningLane = l
	if operations, _ := l.next(); operations != nil {
		s.host.operate(id, operations)
		return
	}

	s.core.Finish(l.job)
	l.job = nil
}
