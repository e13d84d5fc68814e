package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"mvdan.cc/sh/v3/syntax"
)

// Config describes a session.
type Config struct {
	// Etcdctl runs the command etcdctl.
	Etcdctl Program
	// Subcommands are the commands of etcdctl that also work without its name, such as put.
	Subcommands []string
	// Sleep waits for a duration, or returns an error if the context ends first. The default is [Sleep].
	Sleep func(context.Context, time.Duration) error
	// Variables are set at the start, but not exported.
	Variables map[string]string
	// HasBudgetPerInput applies the limits of a command line to all queued lines together, for untrusted input.
	HasBudgetPerInput bool
	// Emit receives the events, one at a time. It must not call the session's methods.
	Emit func(Event)
}

// Session is one shell with its variables and jobs. Its methods are safe for concurrent use. Only Close waits.
type Session struct {
	config  Config
	stop    context.CancelFunc
	running sync.WaitGroup

	// mu guards the following fields, the session's tasks and all variables, and is held during Config.Emit.
	mu     sync.Mutex
	queue  []inputLine
	pastes int
	// isUsed is set by the first input. A Ready before it could be mistaken for the end of its output.
	isUsed bool
	// changed is closed and replaced when there is new input, or a task has left the foreground.
	changed    chan struct{}
	foreground *task
	jobs       map[int]*task
	lastJob    int
}

// Limits of a session.
const (
	maxQueuedBytes = 2 << 20
	maxQueuedLines = 10_000
	maxJobs        = 16
	// maxParsedBytes bounds the work on one command, which is parsed again after each of its lines.
	maxParsedBytes = 8 << 20
)

// NewSession starts a session, which emits nothing until it gets input. Call Close to end it.
func NewSession(config Config) *Session {
	if config.Sleep == nil {
		config.Sleep = Sleep
	}

	ctx, stop := context.WithCancel(context.Background())
	s := &Session{config: config, stop: stop, changed: make(chan struct{}), jobs: map[int]*task{}}
	s.running.Go(func() { s.serve(ctx) })
	return s
}

// Close interrupts all commands and jobs, and waits until they have ended.
func (s *Session) Close() {
	s.stop()
	s.running.Wait()
}

// Input queues text as if it had been typed or pasted, followed by Enter.
func (s *Session) Input(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.wake()

	bytes := len(text)
	for _, line := range s.queue {
		bytes += len(line.text) + 1
	}
	if bytes > maxQueuedBytes || len(s.queue)+strings.Count(text, "\n") > maxQueuedLines {
		s.config.Emit(Event{Kind: Stderr, Text: fmt.Sprintf(
			"shell: the input was ignored because it has more than %d lines or %d MiB",
			maxQueuedLines, maxQueuedBytes>>20)})
		return
	}

	s.pastes++
	for _, line := range splitPaste(text, s.config.Subcommands) {
		line.paste = s.pastes
		s.queue = append(s.queue, line)
	}
}

// EndInput is Ctrl-D: it ends the standard input of the program that reads it.
func (s *Session) EndInput() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) < maxQueuedLines {
		s.queue = append(s.queue, inputLine{eof: true})
	}
	s.wake()
}

// Interrupt is Ctrl-C for a job. For job 0, the foreground, it also discards the input that has not been read.
func (s *Session) Interrupt(job int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.jobs[job]
	if job == 0 {
		t = s.foreground
		s.queue = nil
		s.isUsed = true
	}
	if t != nil {
		t.cancel(nil)
	}
}

// Background makes a job of the command in the foreground, so that the shell reads the next one. It must not be called
// while the shell is Ready.
func (s *Session) Background() {
	s.mu.Lock()
	t := s.foreground
	s.mu.Unlock()
	if t != nil && t.becomeJob(Waiting) {
		t.settle()
	}
}

// wake makes the readers of input check the queue again. mu must be held.
func (s *Session) wake() {
	s.isUsed = true
	close(s.changed)
	s.changed = make(chan struct{})
}

// serve reads and runs commands until ctx ends.
func (s *Session) serve(ctx context.Context) {
	vars := variables{}
	for name, value := range s.config.Variables {
		vars[name] = variable{value: value}
	}

	status := 0
	b := newBudget()
	for ctx.Err() == nil {
		s.mu.Lock()
		if !s.config.HasBudgetPerInput || len(s.queue) == 0 {
			b = newBudget()
		}
		lineCtx, t := s.newTask(ctx, b)
		s.foreground = t
		s.mu.Unlock()

		statements, err := t.readCommand(lineCtx)
		switch {
		case lineCtx.Err() != nil || (err == nil && len(statements) == 0):
			t.cancel(nil)
			continue
		case err != nil:
			// Start the task anyway, without statements, so that its end reports the error.
			t.cancel(refusal{err})
			statements = nil
		}

		r := t.newRunner(ctx, vars)
		r.status = status
		status = t.start(lineCtx, func() int { return r.runList(lineCtx, statements) })
	}
}

// awaitLine returns the next line of the terminal without consuming it, or io.EOF if t is a job.
func (t *task) awaitLine(ctx context.Context, prompt Prompt) (inputLine, error) {
	s := t.session
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case ctx.Err() != nil:
			return inputLine{}, ctx.Err()
		case t.job != 0:
			return inputLine{}, io.EOF
		case len(s.queue) > 0 && s.queue[0].eof:
			s.pop()
			return inputLine{}, io.EOF
		case len(s.queue) > 0:
			return s.queue[0], nil
		}

		t.flush()
		// Before the first input, a Ready could be mistaken for the end of that input's output.
		if s.isUsed {
			s.config.Emit(Event{Kind: Ready, Prompt: prompt})
		}

		changed := s.changed
		s.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		s.mu.Lock()
	}
}

// pop removes the first line of the queue. mu must be held.
func (s *Session) pop() {
	s.queue[0] = inputLine{}
	s.queue = s.queue[1:]
}

// dropPaste removes what is left of a paste, and reports whether that had a command. mu must be held.
func (s *Session) dropPaste(paste int) (hadCommand bool) {
	for len(s.queue) > 0 && s.queue[0].paste == paste {
		hadCommand = hadCommand || (!s.queue[0].output && s.queue[0].command != "")
		s.pop()
	}
	return hadCommand
}

// consume removes the line that awaitLine has returned, and emits the events. It does nothing after an interrupt,
// which has discarded that line.
func (t *task) consume(ctx context.Context, events ...Event) {
	s := t.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() == nil && len(s.queue) > 0 {
		t.paste = s.queue[0].paste
		s.pop()
		for _, e := range events {
			s.config.Emit(e)
		}
	}
}

// readCommand reads lines until they make up a complete command. A line without a command yields no statements.
func (t *task) readCommand(ctx context.Context) ([]*syntax.Stmt, error) {
	first, err := t.awaitLine(ctx, CommandPrompt)
	switch {
	case err != nil: // the shell itself ignores Ctrl-D
		return nil, nil // the caller checks ctx
	case first.pasted && first.command == "":
		t.consume(ctx)
		return nil, nil
	case first.output:
		t.consume(ctx, Event{Kind: Skipped, Text: first.text})
		return nil, nil
	}

	t.consume(ctx, Event{Kind: Echo, Prompt: CommandPrompt, Text: first.command})
	t.text = first.command
	// The whole text is parsed again after each line, so parsed bounds the total work.
	for parsed := 0; parsed < maxParsedBytes; parsed += len(t.text) {
		incomplete := io.ErrUnexpectedEOF
		if !endsInBackslash(t.text) {
			statements, err := parse(t.text)
			if !isIncomplete(err) {
				return statements, err
			}
			incomplete = err
		}

		next, err := t.awaitLine(ctx, ContinuationPrompt)
		if err != nil {
			return nil, incomplete
		}
		// A transcript also has the shell's continuation prompts.
		if first.prompted && (next.text == ">" || strings.HasPrefix(next.text, "> ")) {
			next.text = strings.TrimPrefix(next.text[1:], " ")
		}
		t.consume(ctx, Event{Kind: Echo, Prompt: ContinuationPrompt, Text: next.text})
		t.text += "\n" + next.text
	}

	t.session.mu.Lock()
	defer t.session.mu.Unlock()
	t.session.queue = nil // the rest of a here-document must not run as commands
	return nil, errors.New("the command is too long; the rest of the input is ignored")
}

// endsInBackslash reports whether the last line of text continues on the next one.
func endsInBackslash(text string) bool {
	last := text[strings.LastIndexByte(text, '\n')+1:]
	backslashes := len(last) - len(strings.TrimRight(last, `\`))
	return backslashes%2 == 1 && !isComment(last)
}
