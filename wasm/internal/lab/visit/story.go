package visit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// step is a part of the story: the moves and captions of one moment, and what follows until the next step. The first
// step has none, and is the start of the cluster.
type step struct {
	// at and last are the times of its first and last parts.
	at, last unit.Time
	// parts are its lines, without the captions. [Run.clauseOf] describes each one for the title.
	parts   []scenario.Statement
	caption string
	// waitsUntil is the end of its MoveWait, or 0.
	waitsUntil unit.Time
	// answer is that of the scenario's question, and appears at answerAt. It needs no step of its own, because it sums
	// up what the last one has shown.
	answer   string
	answerAt unit.Time
	// isPreparation is set before scenario.PositionMark. The story then has only the caption, as the title.
	isPreparation bool
}

// playedStep holds what is known about a step only once it has been simulated. leader, down, and paused describe the
// cluster and its clients just before the step.
type playedStep struct {
	leader raft.ID
	down   []action.Target
	paused []string
	notes  []raftplay.Note
}

// stop returns the time at which the button Step shows s. That is the time of its last line. If its last part is a
// typed command, it is the next tick, when that command has sent its request.
func (s *step) stop() unit.Time {
	if n := len(s.parts); n > 0 && kindOf(s.parts[n-1]) == protocol.MoveType {
		return max(s.last, roundUp(s.parts[n-1].At, tick))
	}
	return s.last
}

// currentStep returns the step of the story that the position is in.
func (r *Run) currentStep() *step { return &r.steps[len(r.played)-1] }

// nextStep returns when the next step begins.
func (r *Run) nextStep() (at unit.Time, ok bool) {
	if len(r.played) >= len(r.steps) {
		return 0, false
	}
	return r.steps[len(r.played)].at, true
}

// Start returns the time at which playback should begin: just before the step that follows the start of the cluster. It
// is 0 if there is no such step, or if the start has a caption to show.
func (r *Run) Start() unit.Time {
	if len(r.steps) > 1 && r.steps[0].caption == "" {
		return max(0, r.steps[1].at-10*unit.Millisecond)
	}
	return 0
}

// maxCaptionLength bounds the caption of a step and the description of a run, in characters.
const maxCaptionLength = 600

// addSteps adds lines to the story.
func (r *Run) addSteps(lines []scenario.Statement) {
	prepared := preparedAt(r.scenario)
	r.steps[0].isPreparation = prepared > 0
	for _, l := range lines {
		if l.IsAnswer() {
			r.lastStep().answer = display.Truncate(l.Caption, maxCaptionLength)
			r.lastStep().answerAt = l.At
			continue
		}
		if l.IsProof() && r.script.hasAnswer() {
			continue // it's a caption for the question's page, and not a step
		}

		isPreparation := !l.IsMove() && l.At <= prepared && l.Mark != scenario.PositionMark
		if l.Caption != "" || (!isPreparation && r.hasTitle(l)) {
			r.addLine(l, isPreparation)
		}
	}
}

// addLine adds l to the last step of the story, or to a new one if l comes later.
func (r *Run) addLine(l scenario.Statement, isPreparation bool) {
	// Lines within two ticks share a step: a command sends its request one tick after it was typed, and a move that
	// belongs with that command comes one tick after the request.
	if l.At > r.lastStep().last+2*tick {
		r.steps = append(r.steps, step{at: l.At, isPreparation: isPreparation})
	}

	s := r.lastStep()
	s.last = l.At
	if l.Caption != "" {
		s.caption = display.Truncate(strings.TrimSpace(s.caption+" "+l.Caption), maxCaptionLength)
		return
	}

	s.parts = append(s.parts, l)
	if kindOf(l) == protocol.MoveWait {
		wait, _ := unit.ParseTime(l.Input.Text)
		s.waitsUntil = l.At + wait
	}
}

func (r *Run) lastStep() *step { return &r.steps[len(r.steps)-1] }

// preparedAt returns the time of scenario.PositionMark, or -1. Until then, the story omits the scenario's actions.
func preparedAt(sc *scenario.Scenario) unit.Time {
	for _, mark := range sc.Marks() {
		if mark.Name == scenario.PositionMark {
			return mark.At
		}
	}
	return -1
}

// beginStep advances the story to its next step. It stores the narration of the current step, and records who leads,
// which members could be restarted, and which clients are paused, for the title of the next one.
func (r *Run) beginStep() {
	r.played[len(r.played)-1].notes = r.recorder.EndTurn().Narration
	r.finder.stopAtLastNews(r.currentStep().stop())

	next := playedStep{leader: r.world.Leader()}
	for _, id := range r.world.MemberIDs() {
		if r.world.Replica(id) == nil && !r.world.Member(id).Dead {
			next.down = append(next.down, action.Target(id))
		}
	}
	for _, name := range r.actors {
		if simshell.IsPaused(r.world, name) {
			next.paused = append(next.paused, name)
		}
	}
	r.played = append(r.played, next)
}

// The limits of the story.
const (
	// maxPastSteps is the number of steps before the position, and maxFutureSteps the number after it.
	maxPastSteps   = 200
	maxFutureSteps = 50
	// maxCommandLines is the number of lines for one command and its output.
	maxCommandLines = 100
)

// Story returns the steps around the position. One that has not begun yet has only its time and its title. current has
// the sentences of the step in progress.
func (r *Run) Story(current []raftplay.Note) (story []protocol.Step) {
	first := max(0, len(r.played)-maxPastSteps)
	output := r.output()
	requests := r.requestsOfSteps(first)
	for i := first; i < min(len(r.steps), len(r.played)+maxFutureSteps); i++ {
		s := &r.steps[i]
		out := protocol.Step{Number: i, Time: int64(s.at), IsFuture: i >= len(r.played)}
		if out.IsFuture {
			out.Title = r.title(s, playedStep{})
		} else {
			r.addNarration(&out, current)
			r.addDurations(&out, requests[i])
			out.Lines = s.commandLines(output)
		}

		if s.isPreparation {
			out.Title = s.caption
			out.Caption = ""
			out.Notes = nil
		}
		if i == 0 {
			out.Title = "The cluster starts"
		}
		if i > 0 || r.showsStart() {
			story = append(story, out)
		}
	}
	return story
}

// addNarration sets the title, the caption and the sentences of a step that has begun, and its answer once that is due.
// current is as in Story.
func (r *Run) addNarration(out *protocol.Step, current []raftplay.Note) {
	s := &r.steps[out.Number]
	played := r.played[out.Number]

	out.Title = r.title(s, played)
	out.Caption = s.caption
	out.Notes = played.notes
	if isInProgress := out.Number == len(r.played)-1; isInProgress {
		out.Notes = current
	}
	if r.world.Now() >= s.answerAt {
		out.Answer = s.answer
	}
}

// commandLines returns the lines of the commands that are typed in s, given the result of [Run.output].
func (s *step) commandLines(output map[unit.Time][]protocol.Line) (lines []protocol.Line) {
	for _, p := range s.parts {
		if kindOf(p) == protocol.MoveType {
			lines = append(lines, output[p.At]...)
		}
	}
	return lines
}

// showsStart reports whether the story includes the start of the cluster. The lab's own cluster has started before the
// visitor arrives, so that step is omitted unless it has a violation, or the visitor has rewound into it.
func (r *Run) showsStart() bool {
	v := r.world.Violation()
	hasEarlyViolation := v != nil && v.Time < Opening
	return !r.IsOwn() || hasEarlyViolation || r.world.Now() < Opening
}

// StepTime returns when the step in progress has begun.
func (r *Run) StepTime() unit.Time { return r.currentStep().at }

// output returns the lines that each command has shown up to the position, by the time at which it was typed. They are
// the command itself, what it has printed, and the shell's remarks about it.
func (r *Run) output() map[unit.Time][]protocol.Line {
	all := map[unit.Time][]protocol.Line{}
	for _, e := range r.shells.Events(r.world.Now()) {
		l := protocol.Line{Kind: e.Kind, Count: 1}
		switch {
		case e.Kind == shell.Remark && e.Note.Text != "":
			l.Text = e.Note.Text
			l.Suggestion = e.Note.Suggestion
		case e.Kind == shell.Echo || e.Kind == shell.Stdout || e.Kind == shell.Stderr:
			l.Text = string(e.Prompt) + e.Text
		default:
			continue
		}
		all[e.TypedAt] = appendLine(all[e.TypedAt], l)
	}
	return all
}

// appendLine adds l to the lines of a command. Output that repeats the last line only raises its Count. At
// maxCommandLines, a remark replaces the second quarter of the lines, so that the first and the latest ones stay.
func appendLine(lines []protocol.Line, l protocol.Line) []protocol.Line {
	n := len(lines)
	isRepeated := n > 0 && lines[n-1].Kind == l.Kind && lines[n-1].Text == l.Text
	if isRepeated && l.Kind != shell.Echo {
		lines[n-1].Count++
		return lines
	}

	if n == maxCommandLines {
		omission := protocol.Line{Kind: shell.Remark, Text: "some lines are omitted", Count: 1}
		lines = slices.Replace(lines, maxCommandLines/4, maxCommandLines/2, omission)
	}
	return append(lines, l)
}

// Terminal is the state of a client's shell.
type Terminal struct {
	Prompt shell.Prompt
	// Jobs includes the foreground while a command runs there.
	Jobs []protocol.Job
}

// Terminal returns the state of a client's shell at the position. The shell itself is at the head, so Terminal
// reconstructs that state from the shell's events up to the position.
func (r *Run) Terminal(client string) Terminal {
	const foreground = 0 // the number of the job that runs there
	t := Terminal{Prompt: shell.CommandPrompt}
	jobs := map[int]protocol.Job{}
	for _, e := range r.shells.Events(r.world.Now()) {
		switch {
		case e.Client != client:
		case e.Kind == shell.Echo:
			t.Prompt = shell.CommandPrompt
			if beginsCommand := e.Prompt == shell.CommandPrompt; beginsCommand {
				jobs[foreground] = protocol.Job{Text: e.Text}
			}
		case e.Kind == shell.Started || e.Kind == shell.Changed:
			jobs[e.Job] = protocol.Job{Number: e.Job, Text: cmp.Or(e.Text, jobs[e.Job].Text), State: e.State}
		case e.Kind == shell.Ended:
			delete(jobs, e.Job)
		case e.Kind == shell.Ready:
			t.Prompt = e.Prompt
			if hasCommandEnded := e.Prompt == shell.CommandPrompt; hasCommandEnded {
				delete(jobs, foreground)
			}
		}
	}

	for _, number := range slices.Sorted(maps.Keys(jobs)) {
		job := jobs[number]
		job.Text = display.Truncate(strings.TrimPrefix(job.Text, "etcdctl "), 60)
		t.Jobs = append(t.Jobs, job)
	}
	return t
}
