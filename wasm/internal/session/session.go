package session

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/view"
)

// Limits on the work of one command and on the size of a session.
const (
	// maxEvents is the maximum number of events that one UI command simulates, which keeps the UI responsive.
	maxEvents = 4000
	// maxActions is the maximum number of user actions in one branch.
	maxActions = 1000
	// maxLandmarks bounds memory use by limiting the notable events (landmarks) that the timeline retains for one
	// branch. Each client operation produces two or three.
	maxLandmarks = 600_000
)

// Engine is the Castaway version that is recorded in share links. The Makefile sets it at build time.
var Engine = "(devel)"

// Session is the playground engine's state: the open run with its timeline branches, undo history and view options.
type Session struct {
	timeline *timeline.Timeline
	// branches holds the scenario and undo history of each branch of the timeline.
	branches map[timeline.BranchID]*branch
	options  protocol.ViewOptions
	// compared is the branch that is shown next to the current one, or NoBranch.
	compared timeline.BranchID
	// linkVerifier checks that a run opened from a share link reproduces the sender's event hashes. It is nil if no
	// such check is in progress.
	linkVerifier *linkVerifier
	// restoreJob is set while a saved session is being replayed.
	restoreJob *restoreJob
	// live is non-nil while the session replays the run of an external `castaway cluster` process.
	live    *liveRun
	builder *view.Builder
	// sentScenario is the scenario text last sent to the UI, kept to avoid resending unchanged text.
	sentScenario string
	// sentSave is set if the UI already has the current serialized session (Frame.Saved), so it need not be resent.
	sentSave bool
	// result collects one-time output of the current UI command, such as a share link, for the next frame.
	result commandResult
	// seeking is set if the current command hit its work limit before the playhead reached its target.
	seeking bool
}

// commandResult holds the one-time output of a UI command, such as a share link, until it is copied into the Frame.
type commandResult struct {
	start, end                        unit.Time
	notice, link, history, txnPreview string
	completions                       []protocol.Completion
	grade                             *protocol.Grade
}

// New returns a session without an open scenario.
func New() *Session { return &Session{} }

// DoAndRecover is like Do, but recovers from a panic: it resets the session and returns a frame with Panicked set.
func (s *Session) DoAndRecover(c protocol.Command) (f protocol.Frame) {
	before := s.timeline
	defer func() {
		if p := recover(); p != nil {
			f = protocol.Frame{
				Panicked: true,
				Problem:  toProblem(fmt.Errorf("this is a bug in Castaway (panic: %v)", p)),
			}
			// Link to the run that panicked. If opening a new run has panicked early, the old one is not to blame.
			if s.timeline != nil && (s.timeline != before || !opensRun(&c)) {
				f.Link = (&link.Link{Scenario: s.currentBranch().scenario}).String()
			}
			*s = Session{}
		}
	}()
	return s.Do(c)
}

// Do executes a command and returns the new frame. If the command fails, Frame.Problem says
// why, and nothing has changed.
func (s *Session) Do(c protocol.Command) (f protocol.Frame) {
	s.result = commandResult{}
	s.seeking = false
	err := s.dispatch(c)
	if s.timeline != nil {
		s.continueLinkVerification(c.Kind == protocol.CmdAdvance)
		f = s.frame()
	}

	f.Start, f.End = int64(s.result.start), int64(s.result.end)
	f.Notice = s.result.notice
	f.Link = s.result.link
	f.History = s.result.history
	f.Completions = s.result.completions
	f.TxnPreview = s.result.txnPreview
	f.Grade = s.result.grade
	f.Restoring = s.restoreJob != nil
	f.Problem = toProblem(err)
	return f
}

// frame builds the UI's state at the playhead, including the branch list, undo state and changed scenario text.
func (s *Session) frame() protocol.Frame {
	f := s.builder.Frame(view.Options{
		ViewOptions: s.options,
		Compared:    s.compared,
		Live:        s.live != nil,
		Seeking:     s.seeking,
	})

	br := s.currentBranch()
	f.Goals = listGoals(br.scenario, s.timeline.World())

	f.Branches = s.listBranches()
	f.CanUndo = br.canUndo()
	f.CanRedo = len(br.undone) > 0
	if text := br.scenario.String(); text != s.sentScenario {
		f.Scenario = text
		s.sentScenario = text
	}
	if !s.sentSave {
		f.Saved = s.save()
		s.sentSave = true
	}
	return f
}

// toProblem converts err to the UI's error type, keeping the line and column of a scenario error. It returns nil for
// nil.
func toProblem(err error) *protocol.Problem {
	if err == nil {
		return nil
	}
	if problem, ok := errors.AsType[*scenario.Error](err); ok {
		return &protocol.Problem{
			Line:   problem.Line,
			Column: problem.Column,
			Text:   display.Truncate(problem.Text, maxProblemLength),
		}
	}
	return &protocol.Problem{Text: display.Truncate(err.Error(), maxProblemLength)}
}

// maxProblemLength is the maximum length of an error message sent to the UI, in characters.
const maxProblemLength = 400

// dispatch executes the UI command c. It passes commands that require a loaded scenario on to dispatchPlayback.
func (s *Session) dispatch(c protocol.Command) error {
	switch c.Kind {
	case protocol.CmdOpen:
		return s.open(c.Text)
	case protocol.CmdOpenLink:
		return s.openLink(c.Text)
	case protocol.CmdRestore:
		return s.restore(&c)
	case protocol.CmdFollow:
		return s.follow(&c)
	case protocol.CmdExtend:
		return s.extend(&c)
	default:
		if s.timeline == nil {
			return errors.New("nothing is open: open a scenario first")
		}
		return s.dispatchPlayback(c)
	}
}

// dispatchPlayback executes c if it moves the playhead or changes the view, and otherwise calls dispatchEditing.
func (s *Session) dispatchPlayback(c protocol.Command) error {
	if s.isFull() && movesForward(&c, s.timeline.World().Now()) {
		return fmt.Errorf("this run is too large to continue: it has %d important events. "+
			"Go back to an earlier time, or open a shorter run", maxLandmarks)
	}

	switch c.Kind {
	case protocol.CmdAdvance:
		to := min(s.timeLimit(), s.timeline.World().Now()+unit.Time(max(0, c.Time)))
		if !c.StopAtActivity || s.advanceWhileIdle(to) {
			s.seekAndCheck(to)
		}
	case protocol.CmdSeek:
		s.seekAndCheck(unit.Time(max(0, c.Time)))
	case protocol.CmdStep:
		n := int64(max(-maxEvents, min(c.Events, maxEvents)))
		if s.live != nil {
			// The external cluster's next inputs are unknown, so stay within what has been simulated.
			n = min(n, s.timeline.NumEvents()-s.timeline.World().Steps())
		}
		s.timeline.Step(n)
	case protocol.CmdFind:
		return s.find(&c)
	case protocol.CmdSetView:
		return s.setView(c.View)
	case protocol.CmdShowViolation:
		return s.showViolation()
	default:
		return s.dispatchEditing(c)
	}
	return nil
}

// isFull reports whether playback can't advance, because it has reached the end of a run that has hit the limit on
// recorded events (maxLandmarks).
func (s *Session) isFull() bool { return s.timeline.NumLandmarks() >= maxLandmarks && s.atHead() }

// opensRun reports whether c loads a new simulation: from scenario text, a link, a saved session or an external
// cluster.
func opensRun(c *protocol.Command) bool {
	return c.Kind == protocol.CmdOpen || c.Kind == protocol.CmdOpenLink ||
		c.Kind == protocol.CmdRestore || c.Kind == protocol.CmdFollow
}

// movesForward reports whether c advances playback, whose current simulated time is given by now.
func movesForward(c *protocol.Command, now unit.Time) bool {
	switch c.Kind {
	case protocol.CmdAdvance:
		return c.Time > 0
	case protocol.CmdSeek:
		return c.Time > int64(now)
	case protocol.CmdStep, protocol.CmdFind:
		return c.Events > 0
	case protocol.CmdAct:
		return true
	default:
		return false
	}
}

// dispatchEditing executes the commands that edit the run or its branches, and those that share, export or
// autocomplete.
func (s *Session) dispatchEditing(c protocol.Command) error {
	isAllowedLive := c.Kind == protocol.CmdDetach || c.Kind == protocol.CmdExport || c.Kind == protocol.CmdComplete
	if s.live != nil && !isAllowedLive {
		return errLiveReadOnly
	}

	// The command may change the session, so the next frame must serialize it again.
	s.sentSave = false
	switch c.Kind {
	case protocol.CmdDetach:
		return s.detach()
	case protocol.CmdAct:
		return s.act(c.Text)
	case protocol.CmdUndo:
		return s.undo()
	case protocol.CmdRedo:
		return s.redo()
	case protocol.CmdEdit:
		return s.edit(c.Text)
	case protocol.CmdInjectBug:
		return s.injectBug(c.Text)
	case protocol.CmdSwitchBranch:
		return s.switchBranch(timeline.BranchID(c.Branch))
	case protocol.CmdDropBranch:
		return s.dropBranch(timeline.BranchID(c.Branch))
	case protocol.CmdCompare:
		return s.compare(timeline.BranchID(c.Branch))
	case protocol.CmdShare:
		return s.share(s.submission())
	case protocol.CmdGrade:
		return s.grade(c.Text)
	case protocol.CmdExport:
		return s.export()
	case protocol.CmdComplete:
		s.result.completions = s.complete(c.Text)
		s.result.txnPreview = previewTxn(c.Text)
		return nil
	default:
		return fmt.Errorf("unknown command %q", display.Truncate(string(c.Kind), 40))
	}
}

// open parses a scenario and starts its run.
func (s *Session) open(text string) error {
	parsed, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	return s.startRun(parsed)
}

// startRun replaces the current run by a new one. The view options are kept.
func (s *Session) startRun(parsed *scenario.Scenario) error {
	world, err := raftsim.New(parsed.Config())
	if err != nil {
		return err
	}
	parsed.TrackGoals(world)

	s.close()
	t := timeline.New(world)
	branches := map[timeline.BranchID]*branch{0: {scenario: parsed, label: "main"}}
	scenarioOf := func(id timeline.BranchID) *scenario.Scenario { return branches[id].scenario }
	*s = Session{
		timeline: t,
		branches: branches,
		builder:  view.NewBuilder(t, scenarioOf, maxEvents),
		compared: timeline.NoBranch,
		options:  s.options,
		result:   commandResult{start: playbackStart(parsed), end: parsed.Length()},
	}
	// Execute the events at time 0.
	s.seek(0)
	return nil
}

// close cancels the current run's unfinished history checks, and any restore of a saved session.
func (s *Session) close() {
	for id := range s.branches {
		s.builder.Invalidate(id)
	}
	s.stopRestoring()
}

// setView validates options, and makes them the display options for all later frames.
func (s *Session) setView(options *protocol.ViewOptions) error {
	if options == nil {
		return errors.New("setView: the command has no view options")
	}
	for _, id := range []int{options.Member, options.Inspect} {
		if id < 0 || id > action.MaxIDs {
			return fmt.Errorf("there is no member %d", id)
		}
	}
	if options.Revision < 0 || options.Window < 0 || options.Until < 0 {
		return errors.New("setView: revision, window and until must not be negative")
	}
	s.options = *options
	return nil
}
