package session

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/view"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// Engine is the Castaway version that is recorded in share links. The Makefile sets it at build time.
var Engine = "(devel)"

// Session is the state of the lab's engine.
type Session struct {
	awaitIdle func()
	options   protocol.ViewOptions

	run     *visit.Run
	builder view.Builder
	// undone and done are the states that Redo and Undo lead to, the nearest last.
	done, undone []bookmark
	// detours are the latest presses of Step that have ended between stops, as at a heartbeat. Back retraces them.
	detours []detour
	// linkVerifier is set while a link's run is compared with its hashes.
	linkVerifier *linkVerifier

	// jobs is the rest of the last command. Each is called until it is done, and an error cancels the others.
	jobs   []func() (isDone bool, err error)
	result protocol.Result
	// isSaved is set if the page has the present script.
	isSaved bool
}

// bookmark is a version of the run, and a time in it.
type bookmark struct {
	script visit.Script
	at     unit.Time
}

// detour is one press of Step that has ended between two stops. Stops are the times between which the buttons Step and
// Back usually move; see stops.go in package visit.
type detour struct{ from, to unit.Time }

// maxDetours bounds the memory for Back. Beyond it, Back goes to the last stop.
const maxDetours = 1000

// New returns a session without a run. awaitIdle is as in simshell.New. Call Close to end its goroutines.
func New(awaitIdle func()) *Session { return &Session{awaitIdle: awaitIdle} }

// Close ends the run.
func (s *Session) Close() {
	if s.run != nil {
		s.run.Close()
	}
}

// DoAndRecover is like Do, but after a panic, it resets the session and returns a result with Panicked set.
func (s *Session) DoAndRecover(c protocol.Command) (f protocol.Frame) {
	defer func() {
		p := recover()
		if p == nil {
			return
		}
		err := fmt.Errorf("this is a bug in Castaway (panic: %v)", p)
		f.Result = protocol.Result{Panicked: true, Problem: protocol.NewProblem(err)}
		if s.run != nil {
			f.Result.Link = (&link.Link{Scenario: s.run.Settings()}).String()
		}
		*s = *New(s.awaitIdle)
	}()
	return s.Do(c)
}

// Do executes a command, or a part of it.
func (s *Session) Do(c protocol.Command) (f protocol.Frame) {
	var err error
	if c.Kind != protocol.CmdContinue {
		s.jobs = nil
		s.result = protocol.Result{}
		c.Time = max(0, min(c.Time, int64(unit.MaxDuration)))
		err = s.dispatch(&c)
	}
	for isDone := true; err == nil && isDone && len(s.jobs) > 0; {
		if isDone, err = s.jobs[0](); isDone {
			s.jobs = s.jobs[1:]
		}
	}
	if err != nil {
		s.jobs = nil
		s.result.Problem = protocol.NewProblem(err)
	}

	if s.run != nil {
		if len(s.jobs) > 0 || !s.run.Checker().Prepare(s.run.World()) {
			return protocol.Frame{Result: protocol.Result{IsPending: true}}
		}
		f = s.frame()
	}
	f.Result = s.result
	s.result = protocol.Result{}
	return f
}

func (s *Session) frame() protocol.Frame {
	r := s.run
	s.continueLinkVerification()
	s.result.Notice = cmp.Or(r.Notice, s.result.Notice)
	r.Notice = ""
	if !s.isSaved && !r.IsLive {
		s.result.Saved = r.Text()
		s.result.SavedLines = linesOf(r.Script().Draft())
		s.isSaved = true
	}

	f := s.builder.Frame(r, s.options)
	f.Goals = listGoals(r.Settings(), r.World())
	f.Setup.CanUndo = len(s.done) > 0 || r.HasMoves()
	return f
}

func (s *Session) dispatch(c *protocol.Command) error {
	switch c.Kind {
	case protocol.CmdOpen, protocol.CmdOpenLink, protocol.CmdExample, protocol.CmdFollow:
		return s.open(c)
	case protocol.CmdSetView:
		s.options = *cmp.Or(c.View, &protocol.ViewOptions{})
		return nil
	case protocol.CmdComplete:
		s.result.Completions = ctl.Complete(c.Text)
		return nil
	case protocol.CmdDecode:
		return s.decode(c.Text)
	case protocol.CmdOutline:
		return s.outline(c.Text)
	default:
	}
	if s.run == nil {
		return errors.New("nothing is open: open a scenario first")
	}

	t := unit.Time(c.Time)
	switch c.Kind {
	case protocol.CmdPlay:
		s.repeat(func() bool { return s.run.Play(t) })
	case protocol.CmdSeek:
		s.seek(t)
	case protocol.CmdStep:
		s.step()
	case protocol.CmdBack:
		s.back()
	case protocol.CmdSnap:
		s.snap(t)
	case protocol.CmdFinish:
		s.seek(cmp.Or(t, s.now()))
		s.finish()
	case protocol.CmdExtend:
		return s.extend(c)
	case protocol.CmdDetach:
		return s.open(&protocol.Command{Kind: protocol.CmdOpen, Text: s.run.Text(), Time: int64(s.now())})
	case protocol.CmdInspect:
		if w := s.run.WorldAt(t); w != nil {
			s.result.Message = view.Inspect(w, c.ID)
		}
	case protocol.CmdScenario, protocol.CmdExperiment, protocol.CmdShare, protocol.CmdGrade:
		s.completeRun()
		s.then(func() error { return s.publish(c) })
	case protocol.CmdExport:
		return s.export()
	default:
		return s.change(c)
	}
	return nil
}

func (s *Session) now() unit.Time { return s.run.World().Now() }

// then adds a job that is called once.
func (s *Session) then(job func() error) {
	s.jobs = append(s.jobs, func() (bool, error) { return true, job() })
}

// repeat adds a job that can't fail.
func (s *Session) repeat(job func() (isDone bool)) {
	s.jobs = append(s.jobs, func() (bool, error) { return job(), nil })
}

func (s *Session) seek(t unit.Time) { s.repeat(func() bool { return s.run.Seek(t) }) }

// step adds a job that goes to the next stop. If a shell only sleeps, the run may have no further stop, so the search
// gives up eventually.
func (s *Session) step() {
	const maxSearches = 60 // each covers at least a second
	searches := 1
	from := s.now()
	target, kind := s.run.StepTarget()
	s.repeat(func() bool {
		if !s.run.Seek(target) {
			return false
		}

		// The search can't foresee what a shell does when it wakes, so the run may have passed a stop.
		if passed := s.run.BackTarget(); from < passed && passed < s.now() {
			target = passed
			kind = visit.AtStop
			return false
		}

		if kind == visit.OnTheWay && searches < maxSearches {
			searches++
			target, kind = s.run.StepTarget()
			return false
		}

		// Back would not find a time between stops by itself.
		if kind != visit.AtStop && s.now() > from {
			s.detours = append(lists.Last(s.detours, maxDetours), detour{from, s.now()})
		}
		return true
	})
}

// snap adds the jobs that go to the last stop up to the time t.
func (s *Session) snap(t unit.Time) {
	s.seek(t + 1) // BackTarget looks only before the position, and t itself may be a stop
	s.then(func() error {
		s.seek(s.run.BackTarget())
		return nil
	})
}

// back adds a job that goes to the previous stop, or to where Step has come from.
func (s *Session) back() {
	if last := len(s.detours) - 1; last >= 0 && s.detours[last].to == s.now() {
		s.seek(s.detours[last].from)
		s.detours = s.detours[:last]
		return
	}
	s.seek(s.run.BackTarget())
}

// finish adds a job that plays the step in progress to its end. A loop may have none.
func (s *Session) finish() {
	const maxBeats, beatsPerCall = 300, 30
	beats := 0
	s.repeat(func() bool {
		for step := s.run.StepTime(); ; {
			beat, _ := s.run.NextBeat()
			if beats++; beat.Kind != protocol.BeatMove || beats > maxBeats {
				return true
			}
			isDone := s.run.Seek(unit.Time(beat.Until))
			if next := s.run.StepTime(); next > step {
				return s.run.Seek(next - 1)
			}
			if !isDone || beats%beatsPerCall == 0 {
				return false
			}
		}
	})
}

// completeRun adds the jobs that let the shells run all commands of the script, and come back.
func (s *Session) completeRun() {
	if !s.run.IsComplete() {
		s.seek(s.run.End())
		s.finish()
		s.seek(s.now())
	}
}
