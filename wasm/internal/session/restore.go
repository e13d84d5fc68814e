package session

import (
	"errors"
	"fmt"
	"iter"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// restoreJob replays a saved run in a separate session, as a coroutine that advances with each restore command.
type restoreJob struct {
	branches []savedBranch
	// current is the index of the branch that was on screen when the session was saved. compared is the index of the
	// branch shown beside it, or -1 if there was none.
	current, compared int
	// playhead is the playback position at which the session was saved.
	playhead position

	session *Session
	// err is the error that ended the replay of the saved session, or nil if there was none.
	err  error
	step func() (struct{}, bool)
	stop func()
}

// position identifies a point in a run by its time and the number of events executed. The count distinguishes events
// that have the same time.
type position struct {
	time   unit.Time
	events int64
}

// newPosition returns the position for time, in nanoseconds and clamped to the valid range, and an event count.
func newPosition(time, events int64) position {
	return position{max(0, min(unit.Time(time), unit.MaxDuration)), events}
}

// errCorruptSave is returned when a saved session is malformed or inconsistent.
var errCorruptSave = errors.New("the saved run can't be read")

// restore does one slice of the work of rebuilding a saved session. A nonempty c.Text holds a saved session to start
// on; an empty one continues the restore in progress. The last slice replaces s by the rebuilt session.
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
	r.session.options = s.options
	*s = *r.session
	return nil
}

// stopRestoring cancels the replay of a saved session, if one is in progress.
func (s *Session) stopRestoring() {
	if s.restoreJob != nil {
		s.restoreJob.stop()
		s.restoreJob.session.close()
		s.restoreJob = nil
	}
}

// newRestoreJob decodes the saved session in c.Text, and returns a job that is ready to replay it.
func newRestoreJob(c *protocol.Command) (*restoreJob, error) {
	in := &saveReader{rest: c.Text}
	if len(c.Text) > maxSavedBytes || len(c.Counts) != len(c.Heads) || in.readString() != savedFormat {
		return nil, errCorruptSave
	}

	r := &restoreJob{session: New(), playhead: newPosition(c.Time, int64(c.Events))}
	n := in.readInt(1, timeline.MaxBranches)
	r.current = in.readInt(0, n-1)
	r.compared = in.readInt(-1, n-1)
	for i := range n {
		b := in.readBranch(i)
		b.head = savedHead(c, i, n, r.playhead)
		r.branches = append(r.branches, b)
	}
	if in.failed || in.rest != "" {
		return nil, errCorruptSave
	}

	r.step, r.stop = iter.Pull(func(yield func(struct{}) bool) {
		r.err = r.replay(func() bool { return yield(struct{}{}) })
	})
	return r, nil
}

// errStopped is returned when the restore of a saved session is canceled.
var errStopped = errors.New("stopped")

// replay re-creates each saved branch and then restores the playhead. After each slice of work it calls pause, which
// yields to the UI and returns false to cancel.
func (r *restoreJob) replay(pause func() bool) error {
	for i := range r.branches {
		b := &r.branches[i]
		// A branch's scenario text is not saved if it equals that of its parent.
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
			more = r.moveTowards(b.head)
			// Index the operations' apply times now: they come from the simulator's state, which is replaced when the
			// next branch is restored.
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

// maxParseBytes is how many bytes of scenario text a restore parses before it yields to the UI.
const maxParseBytes = 256 << 10

// buildScenario sets b.scenario by parsing b.base and adding the user's actions. It periodically calls pause, which
// yields to the UI and returns false to cancel.
func (b *savedBranch) buildScenario(pause func() bool) error {
	next, err := scenario.Parse(b.base)
	read := len(b.base)
	for i := range b.actions {
		if err != nil {
			return err
		}
		b.actions[i].before = next
		next, err = next.WithAction(b.actions[i].at, b.actions[i].text)
		// Each added action counts as parsing the whole scenario again.
		if read += len(b.base); read > maxParseBytes {
			read = 0
			if !pause() {
				return errStopped
			}
		}
	}
	b.scenario = next
	return err
}

// savedHead returns how far timeline branch i had been simulated when the session was saved. It returns defaultPos
// unless the restore command c lists that position for all numBranches branches.
func savedHead(c *protocol.Command, i, numBranches int, defaultPos position) position {
	if len(c.Heads) != numBranches { // only the current branch was saved
		return defaultPos
	}
	return newPosition(c.Heads[i], c.Counts[i])
}

// createBranch re-creates timeline branch i of a saved session. Branch 0 starts a new run; any other is forked from
// its parent.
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
	r.moveTowards(position{b.at, min(b.head.events, r.session.timeline.NumEvents())})
	return r.session.fork(&b.branch)
}

// switchTo makes timeline branch i current in the session being restored, at time 0. Switching at a later time could
// simulate more of that branch than had been simulated when it was saved.
func (r *restoreJob) switchTo(i int) error {
	t := r.session.timeline
	t.SeekEvent(0, 0)
	err := t.Switch(timeline.BranchID(i), 0)
	t.SeekEvent(0, 0)
	return err
}

// moveTowards moves the playhead a bounded distance towards targetPos, and reports whether it must be called again.
func (r *restoreJob) moveTowards(targetPos position) bool {
	t := r.session.timeline
	if t.World().Now() < targetPos.time-1 {
		r.session.seek(targetPos.time - 1)
		if r.session.seeking {
			return !r.session.isFull()
		}
	}

	// Several events can have the target's time, so approach it one event at a time.
	for last := t.NumEvents() + maxEvents; t.World().Steps() < last; t.Step(1) {
		if !r.session.hasEventBy(targetPos.time) || t.World().Steps() >= targetPos.events {
			if t.World().Now() < targetPos.time {
				t.Seek(targetPos.time, maxEvents)
			}
			return false
		}
	}
	return !r.session.isFull()
}
