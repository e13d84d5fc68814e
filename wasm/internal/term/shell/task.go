package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
)

// Exit statuses, as in bash.
const (
	statusUsage    = 2
	statusNotFound = 127
	// Interrupted is the exit status of a program that Ctrl-C has ended.
	Interrupted = 130
)

// Limits of one command line, including the jobs that it starts.
const (
	maxCommands     = 10_000
	maxHandledBytes = 32 << 20
	maxPrintedBytes = 4 << 20
	maxPrintedLines = 10_000
)

// budget is what a command line may still use.
type budget struct{ commands, handledBytes, printedBytes, printedLines int }

func newBudget() *budget {
	return &budget{maxCommands, maxHandledBytes, maxPrintedBytes, maxPrintedLines}
}

// refusal is the cause of a task's cancellation if the shell has ended it, and not the user.
type refusal struct{ error }

// task is the execution of one command line, or of a command that ends in &. It starts in the foreground, and can
// become a job.
type task struct {
	session *Session
	// text is the command as the user wrote it.
	text   string
	cancel context.CancelCauseFunc
	// settled is closed when the next command may start, and ended when the task has ended.
	settled, ended chan struct{}
	// settle closes settled, unless it is closed already.
	settle func()

	// The following fields are guarded by session.mu.
	budget *budget
	job    int
	state  State
	status int
	// paste identifies the call of Input that the last line came from.
	paste int
	// unfinished holds output that lacks its line break so far.
	unfinished     []byte
	unfinishedKind Kind
}

func (s *Session) newTask(ctx context.Context, b *budget) (context.Context, *task) {
	ctx, cancel := context.WithCancelCause(ctx)
	t := &task{session: s, cancel: cancel, budget: b, settled: make(chan struct{}), ended: make(chan struct{})}
	t.settle = sync.OnceFunc(func() { close(t.settled) })
	return ctx, t
}

// start calls run in a goroutine, and waits until it has ended or blocks. It returns the exit status, or 0 if the task
// is a job. ctx is the task's context.
func (t *task) start(ctx context.Context, run func() int) int {
	s := t.session
	s.running.Go(func() { t.end(ctx, run()) })
	<-t.settled

	s.mu.Lock()
	defer s.mu.Unlock()
	if t.job != 0 {
		return 0
	}
	return t.status
}

// end reports that the task has ended with an exit status, or why the shell has refused it.
func (t *task) end(ctx context.Context, status int) {
	s := t.session
	s.mu.Lock()
	defer s.mu.Unlock()

	t.flush()
	if refused, ok := errors.AsType[refusal](context.Cause(ctx)); ok {
		status = statusUsage
		t.emit(Event{Kind: Stderr, Text: "shell: " + refused.Error()})
		// With an empty variable, a line such as del "$prefix" --prefix would delete every key.
		if t.job == 0 && !isIndependent(t.text) && s.dropPaste(t.paste) {
			const text = "shell: the rest of the paste was ignored because it may depend on this command"
			t.emit(Event{Kind: Stderr, Text: text})
		}
	}

	t.status = status
	t.emit(Event{Kind: Ended, Status: status})
	delete(s.jobs, t.job)
	t.cancel(nil)
	close(t.ended)
	t.settle()
}

// refuse ends the task with an error message.
func (t *task) refuse(format string, args ...any) { t.cancel(refusal{fmt.Errorf(format, args...)}) }

// becomeJob makes the task a job unless it is one, and sets its state. If there are too many jobs, it ends the task.
func (t *task) becomeJob(state State) bool {
	s := t.session
	s.mu.Lock()
	defer s.mu.Unlock()

	// Job 0 means that the task is still in the foreground.
	switch {
	case t.job == 0 && len(s.jobs) >= maxJobs:
		t.refuse("%d jobs are running: stop one first", maxJobs)
		return false
	case t.job == 0:
		t.flush()
		s.lastJob++
		t.job = s.lastJob
		s.jobs[s.lastJob] = t
		t.emit(Event{Kind: Started, Text: t.text, State: state})
		if s.foreground == t {
			s.foreground = nil
			s.wake()
		}
	case t.state != state:
		t.emit(Event{Kind: Changed, State: state})
	}
	t.state = state
	return true
}

// spendCommand and spendBytes charge the budget. If that is used up, they end the task and return false.
func (t *task) spendCommand() bool    { return t.spend(1, 0) }
func (t *task) spendBytes(n int) bool { return t.spend(0, n) }

func (t *task) spend(commands, bytes int) bool {
	t.session.mu.Lock()
	defer t.session.mu.Unlock()

	b := t.budget
	b.commands -= commands
	b.handledBytes -= bytes
	switch {
	case b.commands < 0:
		t.refuse("stopped after %d commands", maxCommands)
	case b.handledBytes < 0:
		t.refuse("stopped after %d MiB of data", maxHandledBytes>>20)
	default:
		return true
	}
	return false
}

// emit reports an event of the task. session.mu must be held.
func (t *task) emit(e Event) {
	e.Job = t.job
	t.session.config.Emit(e)
}

// flush emits the unfinished line, if any. session.mu must be held.
func (t *task) flush() {
	if len(t.unfinished) > 0 {
		t.emit(Event{Kind: t.unfinishedKind, Text: string(t.unfinished)})
		t.unfinished = nil
	}
}

var errOverBudget = errors.New("shell: too much output")

// screen is standard output or standard error when it is not redirected.
type screen struct {
	task *task
	kind Kind
}

func (w screen) Write(p []byte) (int, error) {
	t := w.task
	t.session.mu.Lock()
	defer t.session.mu.Unlock()
	if t.budget.handledBytes < 0 { // a filter's result would be that of a part of its input
		return 0, errOverBudget
	}

	// Standard output and standard error never share a line.
	if t.unfinishedKind != w.kind {
		t.flush()
		t.unfinishedKind = w.kind
	}

	for line := range bytes.Lines(p) {
		text, complete := bytes.CutSuffix(line, []byte("\n"))
		t.budget.printedBytes -= len(line)
		if complete {
			t.budget.printedLines--
		}
		if t.budget.printedBytes < 0 || t.budget.printedLines < 0 {
			t.refuse("stopped after %d lines or %d MiB of output", maxPrintedLines, maxPrintedBytes>>20)
			return 0, errOverBudget
		}

		t.unfinished = append(t.unfinished, text...)
		if complete {
			t.emit(Event{Kind: w.kind, Text: string(t.unfinished)})
			t.unfinished = nil
		}
	}
	return len(p), nil
}
