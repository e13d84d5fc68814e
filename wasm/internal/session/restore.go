package session

import (
	"errors"
	"fmt"
	"iter"
	"math"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// restoreJob replays a saved run in a separate session, as a coroutine that advances with each restore command.
type restoreJob struct {
	branches []savedBranch
	// current is the branch with the playhead. compared is the branch to compare it with, or
	// −1.
	current, compared int
	// heads are the heads of the branches. playhead is the position of the playhead.
	heads    []position
	playhead position

	session *Session
	// err is the result of the replay, once it has finished.
	err  error
	step func() (struct{}, bool)
	stop func()
}

// position is a position in a branch: a time, and the number of events up to it. It can be between
// two events of the same time.
type position struct {
	time   unit.Time
	events int64
}

func newPosition(time, events int64) position {
	return position{max(0, min(unit.Time(time), unit.MaxDuration)), events}
}

var errCorruptSave = errors.New("the saved run can't be read")

// restore starts or continues to replay a saved run. When the replay is complete, it replaces the current run.
func (s *Session) restore(c *protocol.Command) error {
	if c.Text != "" {
		r, err := newRestoreJob(c)
		if err != nil {
			return err
		}
		s.stopRestoring()
		s.restoreJob = r
	}
	r := s.restoreJob
	if r == nil {
		return errors.New("there is no run to restore")
	}
	if _, more := r.step(); more {
		return nil
	}
	s.restoreJob = nil
	if r.err != nil {
		return fmt.Errorf("the saved run can't be replayed: %w", r.err)
	}
	s.close()
	r.session.options, r.session.search = s.options, s.search
	*s = *r.session
	return nil
}

func (s *Session) stopRestoring() {
	if s.restoreJob != nil {
		s.restoreJob.stop()
		s.restoreJob.session.close()
		s.restoreJob = nil
	}
}

func newRestoreJob(c *protocol.Command) (*restoreJob, error) {
	in := &saveReader{rest: c.Text}
	if len(c.Text) > maxSavedBytes || in.text() != savedFormat {
		return nil, errCorruptSave
	}
	r := &restoreJob{session: New(), playhead: newPosition(c.Time, int64(c.Events))}
	n := in.number(1, timeline.MaxBranches)
	r.current, r.compared = in.number(0, n-1), in.number(-1, n-1)
	for i := range n {
		r.branches = append(r.branches, in.branch(i))
		r.heads = append(r.heads, savedHead(c, i, n, r.playhead))
	}
	if in.failed || in.rest != "" {
		return nil, errCorruptSave
	}
	r.step, r.stop = iter.Pull(func(yield func(struct{}) bool) {
		r.err = r.replay(func() bool { return yield(struct{}{}) })
	})
	return r, nil
}

// errStopped aborts a replay whose result is no longer needed.
var errStopped = errors.New("stopped")

// replay creates the branches one after the other, and moves the playhead to its position. It
// pauses when it has simulated as much as one command may.
func (r *restoreJob) replay(pause func() bool) error {
	for i := range r.branches {
		b := &r.branches[i]
		if b.base == "" && i > 0 {
			b.base = r.branches[b.parent].base
		}
		if err := b.buildScenario(pause); err != nil {
			return err
		}
		if err := r.createBranch(i); err != nil {
			return err
		}
		for more := true; more; {
			more = r.moveTowards(r.heads[i])
			// Effects of operations must be recorded before the playhead leaves the branch.
			r.session.builder.IndexRun()
			if !pause() {
				return errStopped
			}
		}
	}
	if err := r.switchTo(r.current); err != nil {
		return err
	}
	r.moveTowards(r.playhead)
	if r.compared >= 0 && r.compared != r.current {
		r.session.compared = timeline.BranchID(r.compared)
	}
	for !r.session.builder.PrepareVerdict() {
		if !pause() {
			return errStopped
		}
	}
	return nil
}

// maxParseBytes is the maximum length of the scenarios that one command parses, in bytes.
const maxParseBytes = 256 << 10

// buildScenario builds the scenario of a branch from its base and its actions.
func (b *savedBranch) buildScenario(pause func() bool) error {
	next, err := scenario.Parse(b.base)
	read := len(b.base)
	for i := range b.actions {
		if err != nil {
			return err
		}
		b.actions[i].before = next
		next, err = next.WithAction(b.actions[i].at, b.actions[i].text)
		if read += len(b.base); read > maxParseBytes {
			read = 0
			if !pause() {
				return errStopped
			}
		}
	}
	if err != nil {
		return err
	}
	b.scenario = next
	return nil
}

// savedHead returns the position up to which branch i of n is replayed.
func savedHead(c *protocol.Command, i, n int, playhead position) position {
	switch {
	case len(c.Heads) != n: // only the current branch was saved
		return playhead
	case len(c.Counts) != n:
		return newPosition(c.Heads[i], math.MaxInt64)
	}
	return newPosition(c.Heads[i], c.Counts[i])
}

// createBranch starts the run if i is 0, and otherwise forks branch i from its parent.
func (r *restoreJob) createBranch(i int) error {
	b := &r.branches[i]
	if i == 0 {
		err := r.session.startRun(b.scenario)
		r.session.branches[0] = &b.branch
		return err
	}
	if !sameCluster(r.branches[b.parent].scenario, b.scenario) {
		return errCorruptSave
	}
	if err := r.switchTo(b.parent); err != nil {
		return err
	}
	r.moveTowards(position{b.at, min(r.heads[i].events, r.session.timeline.NumEvents())})
	return r.session.fork(&b.branch)
}

// switchTo moves the playhead to the start of a branch. At a later time, the switch could
// simulate more than the saved part.
func (r *restoreJob) switchTo(i int) error {
	t := r.session.timeline
	t.SeekEvent(0, 0)
	err := t.Switch(timeline.BranchID(i), 0)
	t.SeekEvent(0, 0)
	return err
}

// moveTowards moves the playhead towards a position. It reports whether the playhead must be moved
// further.
func (r *restoreJob) moveTowards(to position) bool {
	t := r.session.timeline
	if t.World().Now() < to.time-1 {
		if r.session.seek(to.time - 1); r.session.seeking {
			return !r.session.isFull()
		}
	}
	for last := t.NumEvents() + maxEvents; t.World().Steps() < last; t.Step(1) {
		if next, ok := t.World().NextStepTime(); !ok || next > to.time || t.World().Steps() >= to.events {
			if t.World().Now() < to.time {
				t.Seek(to.time, maxEvents)
			}
			return false
		}
	}
	return !r.session.isFull()
}
