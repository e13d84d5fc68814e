package session

import (
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/scenario/link"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Limits of the cost of a command and the size of a session.
const (
	// maxEvents is the maximum number of events that one command simulates.
	maxEvents = 4000
	// maxAdded is the maximum number of the page's actions in one branch.
	maxAdded = 1000
	// maxMarks is the maximum number of marks in one Find.
	maxMarks = 100
	// maxLandmarks is the maximum number of landmarks in one branch, which limits the session's
	// memory. Each operation of a client has two or three.
	maxLandmarks = 600_000
)

// Engine is the version of this engine, which links contain. It is the same as in the output of
// castaway version.
var Engine = "(devel)"

// Session is one run of the playground, with all its branches.
type Session struct {
	timeline *timeline.Timeline
	// paths contains the page's data for each branch of the timeline.
	paths map[timeline.BranchID]*path
	look  protocol.ViewOptions
	// compared is the comparison with another branch, or nil.
	compared *comparing
	// replay is the comparison with the run of a link, or nil if it has finished.
	replay *replaying
	search *search
	// restoring is a saved run that is being repeated, nil if there is none.
	restoring *restoring
	// live is the run of a cluster outside the page, nil if this is none.
	live *live
	// observer records the events that the page shows, or is nil if the page shows none.
	observer   *observer
	sent       sent
	entryCache entryCache
	// answer contains the command's results beside the frame.
	answer answer
	// onTheWay reports that the playhead has not reached its target. The page will repeat the
	// command, so that the frame can be less accurate.
	onTheWay bool
}

// answer contains the results of one command.
type answer struct {
	start, end                   unit.Time
	notice, link, history, typed string
	completions                  []protocol.Completion
	searches                     bool
}

// sent records what the page already has, so that it is not sent again.
type sent struct {
	// tracks are those of the current branch, compared those of the branch next to it.
	tracks, compared sentTracks
	scenario         string
	// saved is empty if a command may have changed it.
	saved string
}

// New returns a session without an open scenario.
func New() *Session { return &Session{} }

// DoAndRecover is like Do, but reports a panic in the frame: see Frame.Panicked.
func (s *Session) DoAndRecover(c protocol.Command) (f protocol.Frame) {
	before := s.timeline
	defer func() {
		if p := recover(); p != nil {
			f = protocol.Frame{Panicked: true, Problem: problemOf(fmt.Errorf("this is a bug in Castaway (panic: %v)", p))}
			if s.timeline != nil && (s.timeline != before || !opensRun(&c)) {
				f.Link = (&link.Link{Scenario: s.current().scenario}).String()
			}
			*s = Session{}
		}
	}()
	return s.Do(c)
}

// Do executes a command and returns the new frame. If the command fails, Frame.Problem says
// why, and nothing has changed.
func (s *Session) Do(c protocol.Command) (f protocol.Frame) {
	s.answer, s.onTheWay = answer{}, false
	err := s.do(c)
	if s.timeline != nil {
		s.replayOn()
		f = s.frame()
		f.Seeking = s.onTheWay
	}
	f.Start, f.End = int64(s.answer.start), int64(s.answer.end)
	f.Notice, f.Link, f.History, f.Completions = s.answer.notice, s.answer.link, s.answer.history, s.answer.completions
	f.TxnPreview = s.answer.typed
	if s.answer.searches {
		f.Search = s.search.state()
	}
	f.Restoring = s.restoring != nil
	f.Problem = problemOf(err)
	return f
}

// problemOf returns the description of an error, or nil.
func problemOf(err error) *protocol.Problem {
	if err == nil {
		return nil
	}
	var problem *scenario.Error
	if errors.As(err, &problem) {
		return &protocol.Problem{Line: problem.Line, Column: problem.Column, Text: shorten(problem.Text, maxProblem)}
	}
	return &protocol.Problem{Text: shorten(err.Error(), maxProblem)}
}

// maxProblem is the maximum length of a problem's description, in characters.
const maxProblem = 400

func (s *Session) do(c protocol.Command) error {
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
	case protocol.CmdCheckText:
		_, err := scenario.Parse(c.Text)
		return err
	case protocol.CmdSearchBug:
		return s.continueSearch(c)
	default:
		if s.timeline == nil {
			return errors.New("nothing is open: open a scenario first")
		}
		return s.doOpen(c)
	}
}

// doOpen executes a command that needs an open scenario.
func (s *Session) doOpen(c protocol.Command) error {
	if s.isFull() && movesForward(&c, s.timeline.World().Now()) {
		return fmt.Errorf("this run is too large to continue: it has %d important events. Go back to an earlier time, or open a shorter run", maxLandmarks)
	}
	switch c.Kind {
	case protocol.CmdAdvance:
		to := min(s.end(), s.timeline.World().Now()+unit.Time(max(0, c.Time)))
		if !c.StopAtActivity || s.isCalmUntil(to) {
			s.travel(to)
		}
	case protocol.CmdSeek:
		s.travel(unit.Time(max(0, c.Time)))
	case protocol.CmdStep:
		n := int64(max(-maxEvents, min(c.Events, maxEvents)))
		if s.live != nil {
			n = min(n, s.timeline.NumEvents()-s.timeline.World().Count())
		}
		s.timeline.Step(n)
	case protocol.CmdFind:
		return s.find(c.Mark, c.Events)
	case protocol.CmdSetView:
		return s.lookAt(c.View)
	case protocol.CmdShowViolation:
		return s.showViolation()
	default:
		return s.doMore(c)
	}
	return nil
}

// isFull reports whether the playhead is at the end of a run that has reached its maximum size.
func (s *Session) isFull() bool { return s.timeline.NumLandmarks() >= maxLandmarks && s.atHead() }

// opensRun reports whether a command replaces the current run.
func opensRun(c *protocol.Command) bool {
	return c.Kind == protocol.CmdOpen || c.Kind == protocol.CmdOpenLink || c.Kind == protocol.CmdRestore || c.Kind == protocol.CmdFollow
}

// movesForward reports whether a command moves the playhead forward.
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

// doMore executes the commands that change the run or return additional results.
func (s *Session) doMore(c protocol.Command) error {
	if s.live != nil && c.Kind != protocol.CmdDetach && c.Kind != protocol.CmdExport && c.Kind != protocol.CmdComplete {
		return errLive
	}
	s.sent.saved = ""
	switch c.Kind {
	case protocol.CmdDetach:
		return s.keep()
	case protocol.CmdAct:
		return s.act(c.Text)
	case protocol.CmdUndo:
		return s.undo()
	case protocol.CmdRedo:
		return s.redo()
	case protocol.CmdEdit:
		return s.edit(c.Text)
	case protocol.CmdPlantBug:
		return s.plant(c.Text)
	case protocol.CmdSwitchBranch:
		return s.switchTo(timeline.BranchID(c.Branch))
	case protocol.CmdDropBranch:
		return s.drop(timeline.BranchID(c.Branch))
	case protocol.CmdCompare:
		return s.compare(timeline.BranchID(c.Branch))
	case protocol.CmdShare:
		return s.share()
	case protocol.CmdExport:
		return s.export()
	case protocol.CmdComplete:
		s.answer.completions, s.answer.typed = s.complete(c.Text), typed(c.Text)
		return nil
	default:
		return fmt.Errorf("unknown command %q", shorten(string(c.Kind), 40))
	}
}

// open opens a scenario.
func (s *Session) open(text string) error {
	parsed, err := scenario.Parse(text)
	if err != nil {
		return err
	}
	return s.begin(parsed)
}

// begin starts a new run. The selection of what the page shows does not change.
func (s *Session) begin(parsed *scenario.Scenario) error {
	world, err := raftsim.New(parsed.Config())
	if err != nil {
		return err
	}
	parsed.TrackGoals(world)
	s.leave()
	*s = Session{
		timeline: timeline.New(world), paths: map[timeline.BranchID]*path{0: {scenario: parsed, judge: newJudge(parsed), label: "main"}},
		look: s.look, search: s.search, answer: answer{start: start(parsed), end: parsed.Length()},
	}
	s.seek(0)
	return nil
}

// leave stops all computations of a session that is about to be replaced.
func (s *Session) leave() {
	for _, p := range s.paths {
		p.forget()
	}
	s.stopRestoring()
}

func (s *Session) lookAt(look *protocol.ViewOptions) error {
	if look == nil {
		return errors.New("look: at what? The command has no Look")
	}
	for _, id := range []int{look.Member, look.Inspect} {
		if id < 0 || id > action.MaxIDs {
			return fmt.Errorf("there is no member %d", id)
		}
	}
	if look.Revision < 0 || look.Window < 0 || look.Until < 0 {
		return errors.New("look: a revision, a window and a moment are not less than 0")
	}
	s.look = *look
	return nil
}

// looksAt returns the member with the number id, or 0 if it does not exist.
func looksAt(w *raftsim.World, id int) raft.ID {
	for _, member := range w.MemberIDs() {
		if member == raft.ID(id) {
			return member
		}
	}
	return 0
}

// travel is like seek, but stops just before its target until the verdict there is known. Thus
// no command takes long because of the judge.
func (s *Session) travel(to unit.Time) {
	to = min(to, s.end())
	if now := s.timeline.World().Now(); to > 0 && to != now {
		if s.seek(to - 1); s.onTheWay {
			return
		}
		w := s.timeline.World()
		if w.Now() == to-1 && !s.current().judge.isReady(w) {
			s.onTheWay = true
			return
		}
	}
	s.seek(to)
}

func (s *Session) seek(to unit.Time) {
	to = min(to, s.end())
	s.timeline.Seek(to, maxEvents)
	s.onTheWay = s.timeline.World().Now() < to && s.goesOn()
}
