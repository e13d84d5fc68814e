package session

import (
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxLabelLength is the maximum length of a branch's label, in characters.
const maxLabelLength = 40

// branch holds the scenario and the undo history of one timeline branch, an alternative version of the run.
type branch struct {
	// scenario is the run as text, including the user's actions.
	scenario *scenario.Scenario
	// label is the branch's name in the UI, usually the action that forked it, such as "crash S1".
	label string
	// actions are the user's actions in time order. The first numInherited of them precede the fork, and can't be
	// undone in this branch.
	actions      []userAction
	numInherited int
	// forkedByAction is set if the user created this branch by rewinding and adding a fault or request. Undoing that
	// action deletes the branch.
	forkedByAction bool
	// undone is the redo stack: the actions that the user has undone, the most recently undone last.
	undone []userAction
}

// userAction is an action that the user added to the run, with the scenario to return to if it is undone.
type userAction struct {
	at     unit.Time
	text   string
	before *scenario.Scenario
}

// currentBranch returns the scenario and undo history of the timeline branch that is being shown.
func (s *Session) currentBranch() *branch { return s.branches[s.timeline.Branch()] }

// act executes actionText, such as "crash S2", just after the current playback position. It clears the redo stack.
func (s *Session) act(actionText string) error {
	if err := s.scheduleAction(actionText); err != nil {
		return err
	}
	s.currentBranch().undone = nil
	return nil
}

// scheduleAction adds actionText, such as "crash S2", to the scenario just after the playback position, and executes
// it. If the user has rewound, it forks a branch. The new branch omits the user's later actions.
func (s *Session) scheduleAction(actionText string) error {
	br := s.currentBranch()
	at := s.timeline.World().Now() + 1
	keep := sort.Search(len(br.actions), func(i int) bool { return br.actions[i].at > at })
	if keep >= maxActions {
		return fmt.Errorf("this run already has %d actions: open a scenario to start a new run", maxActions)
	}

	before := br.scenario
	if keep < len(br.actions) {
		before = br.actions[keep].before
	}
	next, err := before.WithAction(at, actionText)
	if err != nil {
		return err
	}

	actions := append(slices.Clone(br.actions[:keep]), userAction{at, actionText, before})
	if s.atHead() {
		br.actions = actions
		br.scenario = next
		s.timeline.Reschedule(next.Config().Schedule)
	} else {
		label := display.Truncate(actionText, maxLabelLength)
		forked := &branch{scenario: next, label: label, actions: actions, numInherited: keep, forkedByAction: true}
		if err := s.fork(forked); err != nil {
			return err
		}
	}
	s.seek(at)
	return nil
}

// atHead reports whether the playback position is at the end of what has been simulated, i.e. the user has not
// rewound.
func (s *Session) atHead() bool {
	w := s.timeline.World()
	return w.Now() == s.timeline.Head() && w.Steps() == s.timeline.NumEvents()
}

// fork starts an alternative version of the run (a branch) at the playback position, and switches to it. The new
// branch continues with br's scenario.
func (s *Session) fork(br *branch) error {
	id, err := s.timeline.Fork(br.scenario.Config().Schedule)
	if errors.Is(err, timeline.ErrTooManyBranches) {
		return fmt.Errorf("there are already %d branches: delete one first", timeline.MaxBranches)
	}
	if err == nil {
		s.branches[id] = br
	}
	return err
}

// undo removes the user's last action, such as a crash, from the current timeline branch. If that action forked the
// branch, undo deletes the branch too.
func (s *Session) undo() error {
	br := s.currentBranch()
	if !br.canUndo() {
		return errors.New("there is nothing to undo in this branch")
	}

	last := br.actions[len(br.actions)-1]
	if len(br.actions)-1 == br.numInherited && br.forkedByAction {
		return s.undoFork(br, last)
	}

	// Return to the playback position at which the user acted, a nanosecond before the action.
	s.timeline.Seek(last.at-1, maxEvents)
	s.timeline.Reschedule(last.before.Config().Schedule)
	br.actions = br.actions[:len(br.actions)-1]
	br.undone = append(br.undone, last)
	br.scenario = last.before
	s.builder.Invalidate(s.timeline.Branch())
	return nil
}

// undoFork undoes forkAction, the user action that forked the current branch br. It switches to the parent branch and
// deletes br.
func (s *Session) undoFork(br *branch, forkAction userAction) error {
	id := s.timeline.Branch()
	branches := s.timeline.Branches()
	parent := branches[slices.IndexFunc(branches, func(b timeline.Branch) bool { return b.ID == id })].Parent
	// Return to the playback position at which the user acted, a nanosecond before the action.
	s.timeline.Seek(forkAction.at-1, maxEvents)
	if err := s.timeline.Switch(parent, maxEvents); err != nil {
		return err
	}
	s.currentBranch().undone = append(slices.Clone(br.undone), forkAction)
	return s.dropBranch(id)
}

// redo repeats the action that was undone last.
func (s *Session) redo() error {
	br := s.currentBranch()
	if len(br.undone) == 0 {
		return errors.New("there is nothing to redo in this branch")
	}

	last := br.undone[len(br.undone)-1]
	rest := br.undone[:len(br.undone)-1]
	// scheduleAction adds a nanosecond, so the action gets its original time.
	s.timeline.Seek(last.at-1, maxEvents)
	if err := s.scheduleAction(last.text); err != nil {
		return err
	}
	// If the action has forked a branch, the rest of the redo stack moves there.
	br.undone = nil
	s.currentBranch().undone = rest
	return nil
}

// canUndo reports whether the user has added an action to br itself. Actions inherited from its parent don't count.
func (br *branch) canUndo() bool { return len(br.actions) > br.numInherited }

// switchBranch moves the playhead to the same simulated time in branch id.
func (s *Session) switchBranch(id timeline.BranchID) error {
	if s.branches[id] == nil {
		return fmt.Errorf("there is no branch %d", id)
	}
	if s.compared == id {
		s.compared = s.timeline.Branch() // the current and the compared branch trade places
	}
	s.result.end = s.branches[id].scenario.Length()
	return s.timeline.Switch(id, maxEvents)
}

// dropBranch deletes timeline branch id, which must be neither the current nor the main branch.
func (s *Session) dropBranch(id timeline.BranchID) error {
	switch {
	case s.branches[id] == nil:
		return fmt.Errorf("there is no branch %d", id)
	case id == s.timeline.Branch():
		return errors.New("this is the current branch: switch to another one first")
	case id == 0:
		return errors.New("the first branch can't be deleted")
	}

	if err := s.timeline.Drop(id); err != nil {
		return err
	}
	s.builder.Invalidate(id)
	delete(s.branches, id)
	if s.compared == id || s.compared == s.timeline.Branch() {
		s.compared = timeline.NoBranch
	}
	return nil
}

// listBranches describes all branches of the timeline for the UI.
func (s *Session) listBranches() (list []protocol.Branch) {
	for _, b := range s.timeline.Branches() {
		list = append(list, protocol.Branch{
			ID:     int(b.ID),
			Parent: int(b.Parent),
			At:     int64(b.At),
			Head:   int64(b.Head),
			Events: b.Events,
			Label:  s.branches[b.ID].label,
		})
	}
	return list
}

// compare shows branch id side by side with the current branch. A negative id ends the comparison.
func (s *Session) compare(id timeline.BranchID) error {
	switch {
	case id < 0:
		s.compared = timeline.NoBranch
		return nil
	case s.branches[id] == nil:
		return fmt.Errorf("there is no branch %d", id)
	case id == s.timeline.Branch():
		return fmt.Errorf("branch %d is the current one: compare it with another", id)
	}
	s.compared = id
	return nil
}
