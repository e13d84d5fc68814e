package core

import (
	"iter"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// A task is work of several steps, written as blocking code. It is a coroutine, so it has the core to itself until it
// waits. Once the node stops, each wait returns ErrStopped.
type task struct {
	core *Core
	body func(*task)
	// The task continues when isReady, if that isn't nil, or at the time wakeAt.
	isReady func() bool
	wakeAt  time.Duration

	resume func() (struct{}, bool)
	end    func()
	yield  func(struct{}) bool
}

// spawn adds a task, which starts in the current or the next call of Wake or Finish.
func (c *Core) spawn(body func(*task)) { c.tasks = append(c.tasks, &task{core: c, body: body}) }

// resumeTasks runs the tasks until all of them wait, and reports whether any has run.
func (c *Core) resumeTasks() (hasRun bool) {
	canContinue := func(t *task) bool { return t.wakeAt <= c.clock.now || (t.isReady != nil && t.isReady()) }
	for !c.IsStopping() {
		i := slices.IndexFunc(c.tasks, canContinue)
		if i < 0 {
			break
		}

		hasRun = true
		t := c.tasks[i]
		if t.resume == nil {
			t.resume, t.end = iter.Pull(func(yield func(struct{}) bool) {
				t.yield = yield
				t.body(t)
			})
		}
		if _, isWaiting := t.resume(); !isWaiting {
			c.tasks = slices.Delete(c.tasks, i, i+1)
		}
	}
	return hasRun
}

// endTasks lets the tasks of a stopping node return.
func (c *Core) endTasks() {
	for _, t := range c.tasks {
		if t.end != nil {
			t.end()
		}
	}
	c.tasks = nil
}

// wait returns once isReady, or at the given time.
func (t *task) wait(isReady func() bool, wakeAt time.Duration) error {
	t.isReady, t.wakeAt = isReady, wakeAt
	if t.core.IsStopping() || !t.yield(struct{}{}) {
		return ErrStopped
	}
	return nil
}

func (t *task) sleep(d time.Duration) error { return t.wait(nil, t.core.clock.now+d) }

// until returns once isReady, which is still true then.
func (t *task) until(isReady func() bool) error {
	if !t.core.IsStopping() && isReady() {
		return nil
	}
	return t.wait(isReady, Never)
}

// await is like until, but fails with kv.ErrTimeout if the disk gets nothing done for Config.RequestTimeout.
func (t *task) await(isReady func() bool) error {
	c := t.core
	for since := c.clock.now; !isReady(); {
		deadline := max(since, c.progressAt) + c.config.RequestTimeout
		if deadline <= c.clock.now {
			return kv.ErrTimeout
		}
		if err := t.wait(isReady, deadline); err != nil {
			return err
		}
	}
	return t.until(isReady)
}

// awaitApplied is await for the application of an entry.
func (t *task) awaitApplied(index raft.Index) error {
	return t.await(func() bool { return t.core.log.hasApplied(index) })
}

// do has the host run a job, and returns its error. After ErrStopped, the job may still be running.
func (t *task) do(lane Lane, run func() error) error {
	var result error
	isDone := false
	if !t.core.IsStopping() {
		t.core.queue(lane, run, func(err error) { result, isDone = err, true })
	}
	if err := t.until(func() bool { return isDone }); err != nil {
		return err
	}
	return result
}

// doAwaitingDescriptors is like do, for a step of a snapshot that can't be given up.
func (t *task) doAwaitingDescriptors(run func() error) error {
	for {
		if err := t.do(SnapshotLane, run); !files.LacksDescriptors(err) {
			return err
		}
		t.core.progressAt = t.core.clock.now // a timeout would stop an import
		_ = t.sleep(measurementInterval)     // if the node has stopped, do says so
	}
}

// request executes a request of the node itself.
func (t *task) request(request kv.Request) (kv.Response, error) {
	return t.awaitCall(request, t.core.submit)
}

// awaitCall passes a request of the node itself to start, and waits for its outcome.
func (t *task) awaitCall(request kv.Request, start func(*call)) (response kv.Response, result error) {
	isDone := false
	start(t.core.ownCall(request, func(r kv.Response, err error) { response, result, isDone = r, err, true }))
	if err := t.until(func() bool { return isDone }); err != nil {
		return nil, err
	}
	return response, result
}
