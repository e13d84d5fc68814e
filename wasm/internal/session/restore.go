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

// restoring repeats a saved run in a session of its own.
type restoring struct {
	branches []savedBranch
	// current is the branch with the playhead. compared is the branch to compare it with, or
	// −1.
	current, compared int
	// heads are the heads of the branches. playhead is the position of the playhead.
	heads    []place
	playhead place

	run *Session
	// err is why it can't be repeated.
	err  error
	step func() (struct{}, bool)
	stop func()
}

// place is a position in a branch: a time, and the number of events up to it. It can be between
// two events of the same time.
type place struct {
	time   unit.Time
	events int64
}

func newPlace(time, events int64) place {
	return place{max(0, min(unit.Time(time), scenario.MaxRun)), events}
}

var errSaved = errors.New("the saved run can't be read")

// restore starts to repeat a saved run, or continues with it.
func (s *Session) restore(c *protocol.Command) error {
	if c.Text != "" {
		r, err := readSaved(c)
		if err != nil {
			return err
		}
		s.stopRestoring()
		s.restoring = r
	}
	r := s.restoring
	if r == nil {
		return errors.New("there is no run to restore")
	}
	if _, more := r.step(); more {
		return nil
	}
	s.restoring = nil
	if r.err != nil {
		return fmt.Errorf("the saved run can't be repeated: %w", r.err)
	}
	s.leave()
	r.run.look, r.run.search = s.look, s.search
	*s = *r.run
	return nil
}

func (s *Session) stopRestoring() {
	if s.restoring != nil {
		s.restoring.stop()
		s.restoring.run.leave()
		s.restoring = nil
	}
}

func readSaved(c *protocol.Command) (*restoring, error) {
	in := &savedReader{rest: c.Text}
	if len(c.Text) > maxSaved || in.text() != savedFormat {
		return nil, errSaved
	}
	r := &restoring{run: New(), playhead: newPlace(c.Time, int64(c.Events))}
	n := in.number(1, timeline.MaxBranches)
	r.current, r.compared = in.number(0, n-1), in.number(-1, n-1)
	for i := range n {
		r.branches = append(r.branches, in.path(i))
		r.heads = append(r.heads, savedHead(c, i, n, r.playhead))
	}
	if in.bad || in.rest != "" {
		return nil, errSaved
	}
	r.step, r.stop = iter.Pull(func(yield func(struct{}) bool) {
		r.err = r.play(func() bool { return yield(struct{}{}) })
	})
	return r, nil
}

// errStopped ends play if its result is no longer needed.
var errStopped = errors.New("stopped")

// play creates the branches one after the other, and moves the playhead to its position. It
// pauses when it has simulated as much as one command may.
func (r *restoring) play(pause func() bool) error {
	for i := range r.branches {
		b := &r.branches[i]
		if b.base == "" && i > 0 {
			b.base = r.branches[b.parent].base
		}
		if err := b.write(pause); err != nil {
			return err
		}
		if err := r.begin(i); err != nil {
			return err
		}
		for more := true; more; {
			more = r.goTo(r.heads[i])
			// Effects of operations must be recorded before the playhead leaves the branch.
			r.run.tracks(r.run.playhead())
			if !pause() {
				return errStopped
			}
		}
	}
	if err := r.switchTo(r.current); err != nil {
		return err
	}
	r.goTo(r.playhead)
	if r.compared >= 0 && r.compared != r.current {
		r.run.compared = &comparing{id: timeline.BranchID(r.compared)}
	}
	for !r.run.current().judge.isReady(r.run.timeline.World()) {
		if !pause() {
			return errStopped
		}
	}
	return nil
}

// maxRead is the maximum length of the scenarios that one command parses, in bytes.
const maxRead = 256 << 10

// write builds the scenario of a branch from its base and its actions.
func (b *savedBranch) write(pause func() bool) error {
	next, err := scenario.Parse(b.base)
	read := len(b.base)
	for i := range b.acts {
		if err != nil {
			return err
		}
		b.acts[i].before = next
		next, err = next.WithAction(b.acts[i].at, b.acts[i].text)
		if read += len(b.base); read > maxRead {
			read = 0
			if !pause() {
				return errStopped
			}
		}
	}
	if err != nil {
		return err
	}
	b.scenario, b.judge = next, newJudge(next)
	return nil
}

// head returns the head of branch i of n.
func savedHead(c *protocol.Command, i, n int, playhead place) place {
	switch {
	case len(c.Heads) != n: // only the current branch was saved
		return playhead
	case len(c.Counts) != n:
		return newPlace(c.Heads[i], math.MaxInt64)
	}
	return newPlace(c.Heads[i], c.Counts[i])
}

// begin creates branch i at its fork.
func (r *restoring) begin(i int) error {
	b := &r.branches[i]
	if i == 0 {
		err := r.run.begin(b.scenario)
		r.run.paths[0] = &b.path
		return err
	}
	if !sameCluster(r.branches[b.parent].scenario, b.scenario) {
		return errSaved
	}
	if err := r.switchTo(b.parent); err != nil {
		return err
	}
	r.goTo(place{b.at, min(r.heads[i].events, r.run.timeline.NumEvents())})
	return r.run.fork(&b.path)
}

// switchTo moves the playhead to the start of a branch. At a later time, the switch could
// simulate more than the saved part.
func (r *restoring) switchTo(i int) error {
	t := r.run.timeline
	t.SeekEvent(0, 0)
	err := t.Switch(timeline.BranchID(i), 0)
	t.SeekEvent(0, 0)
	return err
}

// goTo moves the playhead towards a position. It reports whether the playhead must be moved
// further.
func (r *restoring) goTo(to place) bool {
	t := r.run.timeline
	if t.World().Now() < to.time-1 {
		if r.run.seek(to.time - 1); r.run.onTheWay {
			return !r.run.isFull()
		}
	}
	for last := t.NumEvents() + maxEvents; t.World().Count() < last; t.Step(1) {
		if next, ok := t.World().Next(); !ok || next > to.time || t.World().Count() >= to.events {
			if t.World().Now() < to.time {
				t.Seek(to.time, maxEvents)
			}
			return false
		}
	}
	return !r.run.isFull()
}
