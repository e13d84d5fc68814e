package shell

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// Program runs a command, and returns its exit status. ctx ends when the user interrupts it.
type Program func(ctx context.Context, p *Process) int

// Process is a running command.
type Process struct {
	// Args are the arguments after the command's name.
	Args []string
	name string
	*runner
}

// streams are the standard streams of a command.
type streams struct {
	// stdin is nil for the terminal.
	stdin          *bufio.Reader
	stdout, stderr io.Writer
}

// Printf writes to standard output. If that fails, the process's context ends.
func (p *Process) Printf(format string, args ...any) {
	n, _ := fmt.Fprintf(p.stdout, format, args...)
	// The other writers charge the budget themselves.
	if p.stdout == io.Discard {
		p.task.spendBytes(n)
	}
}

// Errorf writes to standard error.
func (p *Process) Errorf(format string, args ...any) {
	_, _ = fmt.Fprintf(p.stderr, format, args...)
}

// Getenv returns the value of an exported variable, or "".
func (p *Process) Getenv(name string) string {
	if v := p.variable(name); v.exported {
		return v.value
	}
	return ""
}

// Line returns the command line that the process is a part of, as the user wrote it.
func (p *Process) Line() string { return p.task.text }

// Job returns the number of the job that the process belongs to, or 0 for the foreground.
func (p *Process) Job() int {
	p.task.session.mu.Lock()
	defer p.task.session.mu.Unlock()
	return p.task.job
}

// IsInLoop reports whether a for, while, or until loop has started the process.
func (p *Process) IsInLoop() bool { return p.loops > 0 }

// Unsupported says that the process has failed at something that would work in a real terminal. If other commands would
// go on with an empty text in place of its result, the command line ends.
func (p *Process) Unsupported() {
	if p.inSubstitution || slices.Contains(stateCommands, p.name) {
		p.task.refuse("stopped because the result of %s is missing", p.name)
	}
}

// Note adds a note to the last line on the screen.
func (p *Process) Note(note Note) {
	t := p.task
	t.session.mu.Lock()
	defer t.session.mu.Unlock()
	// A negative budget means that the output was cut off, so the note's line may be missing.
	if t.budget.printedBytes >= 0 && t.budget.printedLines >= 0 {
		t.budget.printedBytes -= len(note.Text) + len(note.Suggestion)
		t.flush()
		t.emit(Event{Kind: Remark, Note: &note})
	}
}

// NoteOutput adds a note to the line that the process has just printed, unless its output is redirected.
func (p *Process) NoteOutput(note Note) {
	if _, shown := p.stdout.(screen); shown {
		p.Note(note)
	}
}

// Block says that the process now waits for other clients, or for the user to stop it. Its command line becomes a job,
// and the shell reads the next command. state describes the job; call Block again to change it.
func (p *Process) Block(state State) {
	if t := p.task; t.becomeJob(state) {
		t.settle()
	}
}

// Renew resets the limits on printing. A process that runs until it is stopped calls it whenever it has waited.
func (p *Process) Renew() {
	t := p.task
	t.session.mu.Lock()
	defer t.session.mu.Unlock()
	t.budget.printedBytes = maxPrintedBytes
	t.budget.printedLines = maxPrintedLines
}

// Run runs another command with additional variables of the form NAME=value, and returns its exit status. If that
// command sleeps, it blocks with the given state.
func (p *Process) Run(ctx context.Context, args, env []string, state State) int {
	r := p.subshell()
	r.stdin = emptyInput()
	r.sleepState = state
	for _, assignment := range env {
		name, value, _ := strings.Cut(assignment, "=")
		r.set(name, value, true)
	}
	return r.nested(func() int { return r.runCommand(ctx, args) })
}

func emptyInput() *bufio.Reader { return bufio.NewReaderSize(strings.NewReader(""), 16) }

// Interactive reports whether standard input is the terminal.
func (p *Process) Interactive() bool { return p.stdin == nil }

// ReadLine returns the next line of standard input without its line break. At the end of the input, it returns io.EOF
// together with a last line that has no line break, or "".
func (p *Process) ReadLine(ctx context.Context) (string, error) {
	if p.stdin != nil {
		line, err := p.stdin.ReadString('\n')
		return strings.TrimSuffix(line, "\n"), err
	}

	line, err := p.task.awaitLine(ctx, InputPrompt)
	if err != nil {
		return "", err
	}
	p.task.consume(ctx, Event{Kind: Echo, Prompt: InputPrompt, Text: line.text})
	if !p.task.spendBytes(len(line.text) + 1) {
		return "", errOverBudget
	}
	return line.text, nil
}

// ReadAll returns the rest of standard input.
func (p *Process) ReadAll(ctx context.Context) (string, error) {
	var text strings.Builder
	for {
		line, err := p.ReadLine(ctx)
		text.WriteString(line)
		if errors.Is(err, io.EOF) {
			return text.String(), nil
		} else if err != nil {
			return "", err
		}
		text.WriteByte('\n')
	}
}

// ReadCommand reads a line from the terminal for a program that has commands of its own. It removes a pasted prompt. If
// accept refuses the line, that is left for the shell, and the error is io.EOF.
func (p *Process) ReadCommand(ctx context.Context, accept func(line string) bool) (string, error) {
	line, err := p.task.awaitLine(ctx, InputPrompt)
	if err != nil {
		return "", err
	}
	if !accept(line.command) {
		return "", io.EOF
	}
	p.task.consume(ctx, Event{Kind: Echo, Prompt: InputPrompt, Text: line.command})
	return line.command, nil
}

// Pasted returns up to n of the next lines on the terminal, if they were pasted together with the last line that was
// read. They may include the program's own prompts and output.
func (p *Process) Pasted(n int) (lines []PastedLine) {
	t := p.task
	t.session.mu.Lock()
	defer t.session.mu.Unlock()
	for _, line := range t.session.queue {
		// A job does not read the terminal, nor does a process whose input is redirected.
		if p.stdin != nil || t.job != 0 || line.paste != t.paste || len(lines) == n {
			break
		}
		lines = append(lines, PastedLine{strings.TrimSpace(line.text), line.isForShell()})
	}
	return lines
}

// PastedLine is a line that [Process.Pasted] returns.
type PastedLine struct {
	// Text has no blanks at either end.
	Text string
	// ForShell is set if the line has a shell's prompt, or calls etcdctl.
	ForShell bool
}

// Discard drops the first of the lines that Pasted has returned, without showing it.
func (p *Process) Discard(ctx context.Context) { p.task.consume(ctx) }
