package session

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxLabel is the maximum length of a branch's label, in characters.
const maxLabel = 40

// path is the page's data for a branch of the run.
type path struct {
	// scenario is the run as text, including the page's actions.
	scenario *scenario.Scenario
	// label describes the first action of the branch.
	label string
	// acts are the page's actions, ordered by time, including those before the fork. own is the
	// index of the first action after the fork.
	acts []act
	own  int
	// byAct reports whether the branch was created by its first own action.
	byAct bool
	// undone contains the undone actions, the most recent last.
	undone []act

	history *history
	judge   *judge
}

// act is an action of the page, with the scenario before it.
type act struct {
	at     unit.Time
	text   string
	before *scenario.Scenario
}

// current returns the branch with the playhead.
func (s *Session) current() *path { return s.paths[s.timeline.Branch()] }

// act executes an action right after the playhead. If that starts a branch, the branch does not
// contain the page's later actions, but it contains the rest of the scenario.
func (s *Session) act(text string) error {
	if err := s.doAct(text); err != nil {
		return err
	}
	s.current().undone = nil
	return nil
}

func (s *Session) doAct(text string) error {
	p, at := s.current(), s.timeline.World().Now()+1
	keep := sort.Search(len(p.acts), func(i int) bool { return p.acts[i].at > at })
	if keep >= maxAdded {
		return fmt.Errorf("this run already has %d actions: open a scenario to start a new run", maxAdded)
	}
	before := p.scenario
	if keep < len(p.acts) {
		before = p.acts[keep].before
	}
	next, err := before.WithAction(at, text)
	if err != nil {
		return err
	}
	acts := append(slices.Clone(p.acts[:keep]), act{at, text, before})
	if s.atHead() {
		p.acts, p.scenario = acts, next
		p.judge.endsWith(next)
		s.timeline.Reschedule(next.Config().Schedule)
	} else if err := s.fork(&path{scenario: next, judge: newJudge(next), label: shorten(text, maxLabel), acts: acts, own: keep, byAct: true}); err != nil {
		return err
	}
	s.seek(at)
	return nil
}

// atHead reports whether nothing beyond the playhead was simulated.
func (s *Session) atHead() bool {
	w := s.timeline.World()
	return w.Now() == s.timeline.Head() && w.Count() == s.timeline.NumEvents()
}

// fork creates a branch at the playhead.
func (s *Session) fork(p *path) error {
	id, err := s.timeline.Fork(p.scenario.Config().Schedule)
	if errors.Is(err, timeline.ErrTooManyBranches) {
		return fmt.Errorf("there are already %d branches: delete one first", timeline.MaxBranches)
	}
	if err == nil {
		s.paths[id] = p
		s.changed()
	}
	return err
}

// undo removes the last action of the branch. If this action created the branch, undo removes
// the branch too.
func (s *Session) undo() error {
	p := s.current()
	if !p.canUndo() {
		return errors.New("there is nothing to undo in this branch")
	}
	last := p.acts[len(p.acts)-1]
	if len(p.acts)-1 == p.own && p.byAct {
		return s.undoFork(p, last)
	}
	s.timeline.Seek(last.at-1, maxEvents)
	s.timeline.Reschedule(last.before.Config().Schedule)
	p.acts, p.undone, p.scenario = p.acts[:len(p.acts)-1], append(p.undone, last), last.before
	p.forget()
	s.changed()
	return nil
}

// undoFork removes a branch that was created by an action, and returns to its parent.
func (s *Session) undoFork(p *path, last act) error {
	id := s.timeline.Branch()
	parent := s.branch(id).Parent
	s.timeline.Seek(last.at-1, maxEvents)
	if err := s.timeline.Switch(parent, maxEvents); err != nil {
		return err
	}
	s.current().undone = append(slices.Clone(p.undone), last)
	return s.drop(id)
}

// redo repeats the action that was undone last.
func (s *Session) redo() error {
	p := s.current()
	if len(p.undone) == 0 {
		return errors.New("there is nothing to redo in this branch")
	}
	last, rest := p.undone[len(p.undone)-1], p.undone[:len(p.undone)-1]
	s.timeline.Seek(last.at-1, maxEvents)
	if err := s.doAct(last.text); err != nil {
		return err
	}
	p.undone = nil
	s.current().undone = rest
	return nil
}

func (p *path) canUndo() bool { return len(p.acts) > p.own }

// forget discards the data of a future that has changed.
func (p *path) forget() {
	p.judge.stop()
	p.history, p.judge = nil, newJudge(p.scenario)
}

// changed invalidates the comparison after a change of the current branch.
func (s *Session) changed() {
	if s.compared != nil {
		s.compared.known = false
	}
}

// switchTo moves the playhead to another branch.
func (s *Session) switchTo(id timeline.BranchID) error {
	if s.paths[id] == nil {
		return fmt.Errorf("there is no branch %d", id)
	}
	if s.compared != nil && s.compared.id == id {
		s.compared = &comparing{id: s.timeline.Branch()} // the two are swapped
	}
	s.changed()
	return s.timeline.Switch(id, maxEvents)
}

// drop removes a branch.
func (s *Session) drop(id timeline.BranchID) error {
	switch {
	case s.paths[id] == nil:
		return fmt.Errorf("there is no branch %d", id)
	case id == s.timeline.Branch():
		return errors.New("this is the current branch: switch to another one first")
	case id == 0:
		return errors.New("the first branch can't be deleted")
	}
	if err := s.timeline.Drop(id); err != nil {
		return err
	}
	s.paths[id].forget()
	delete(s.paths, id)
	if s.compared != nil && (s.compared.id == id || s.compared.id == s.timeline.Branch()) {
		s.compared = nil
	}
	return nil
}

// branch returns a branch of the timeline.
func (s *Session) branch(id timeline.BranchID) timeline.Branch {
	for _, b := range s.timeline.Branches() {
		if b.ID == id {
			return b
		}
	}
	panic(fmt.Sprintf("session: no branch %d", id))
}

func (s *Session) branches() []protocol.Branch {
	list := []protocol.Branch{}
	for _, b := range s.timeline.Branches() {
		list = append(list, protocol.Branch{
			ID: int(b.ID), Parent: int(b.Parent), At: int64(b.At), Head: int64(b.Head), Events: b.Events, Label: s.paths[b.ID].label,
		})
	}
	return list
}
