package shell

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	words "github.com/castaway-kv/castaway/internal/syntax"
)

// runner runs statements in one shell or subshell. Only one goroutine uses it.
type runner struct {
	task *task
	// newJob creates the task of a command that ends in &, which outlives this one.
	newJob func() (context.Context, *task)
	vars   variables
	streams
	// source is the text that the statements were parsed from.
	source string
	// status is $?.
	status int
	// substitutionStatus is the exit status of the current command's last $(…), or 0 if it has had none.
	substitutionStatus int
	// nesting counts the enclosing commands that run other commands, such as sh -c.
	nesting int
	// sleepState, if not empty, is the state with which sleep blocks.
	sleepState State
	// jump is "break", "continue" or "exit" while statements are being skipped because of that command.
	jump string
	// inSubstitution is set inside $(…).
	inSubstitution bool
	// keepsBlanks is set during IFS= read.
	keepsBlanks bool
	// loops counts the enclosing loops.
	loops int
	// aliases are those that are being expanded.
	aliases []string
}

// maxNesting bounds runner.nesting.
const maxNesting = 8

// newRunner returns the runner of a command line. Its jobs end with sessionCtx.
func (t *task) newRunner(sessionCtx context.Context, vars variables) *runner {
	return &runner{
		task: t, vars: vars, source: t.text, streams: streams{nil, screen{t, Stdout}, screen{t, Stderr}},
		newJob: func() (context.Context, *task) { return t.session.newTask(sessionCtx, t.budget) },
	}
}

// subshell returns a copy of r whose changes to variables don't affect r.
func (r *runner) subshell() *runner {
	r.task.session.mu.Lock()
	defer r.task.session.mu.Unlock()
	sub := *r
	sub.vars = maps.Clone(r.vars)
	return &sub
}

func (r *runner) nested(run func() int) int {
	if r.nesting == maxNesting {
		r.task.refuse("%w", errTooDeep)
		return statusUsage
	}
	r.nesting++
	defer func() { r.nesting-- }()
	return run()
}

// runText parses and runs a script.
func (r *runner) runText(ctx context.Context, text string) int {
	if !r.task.spendBytes(len(text)) {
		return statusUsage
	}
	statements, err := parse(text)
	if err != nil {
		r.task.refuse("%w", err)
		return statusUsage
	}

	defer func(outer string) { r.source = outer }(r.source)
	r.source = text
	return r.nested(func() int { return r.runList(ctx, statements) })
}

func (r *runner) runList(ctx context.Context, statements []*syntax.Stmt) (status int) {
	for _, s := range statements {
		if r.jump != "" {
			break
		}
		if s.Background {
			status = r.startJob(ctx, s)
		} else {
			status = r.runStatement(ctx, s)
		}
		r.status = status
	}
	return status
}

// startJob runs a statement that ends in &, until it has ended, sleeps or blocks.
func (r *runner) startJob(parent context.Context, s *syntax.Stmt) int {
	if parent.Err() != nil {
		return Interrupted
	}

	ctx, t := r.newJob()
	end := min(int(s.End().Offset()), len(r.source))
	t.text = r.source[min(int(s.Pos().Offset()), end):end]
	if !t.becomeJob(Running) {
		// There are too many jobs. End the parent with the same error.
		r.task.cancel(context.Cause(ctx))
		return statusUsage
	}

	// $! is the job's number, because there are no process IDs.
	r.set("!", fmt.Sprint(t.job), false)
	sub := r.subshell()
	sub.task = t
	sub.sleepState = Running
	sub.streams = streams{emptyInput(), screen{t, Stdout}, screen{t, Stderr}}
	if r.stdout == io.Discard {
		sub.stdout = io.Discard
	}

	// Until the job has settled, interrupting its parent also ends the job.
	defer context.AfterFunc(parent, func() { t.cancel(nil) })()
	return t.start(ctx, func() int { return sub.runStatement(ctx, s) })
}

func (r *runner) runStatement(ctx context.Context, s *syntax.Stmt) int {
	if ctx.Err() != nil || !r.task.spendCommand() {
		return Interrupted
	}

	defer func(outer streams) { r.streams = outer }(r.streams)
	for _, redirect := range s.Redirs {
		r.redirect(ctx, redirect)
	}

	status := r.runCompound(ctx, s.Cmd)
	if r.jump == "exit" { // no enclosing if, loop, or ! changes its status
		return r.status
	}
	if s.Negated {
		return statusOf(status != 0)
	}
	return status
}

func statusOf(succeeded bool) int {
	if succeeded {
		return 0
	}
	return 1
}

func (r *runner) redirect(ctx context.Context, redirect *syntax.Redirect) {
	output := &r.stdout
	if redirect.N != nil && redirect.N.Value == "2" {
		output = &r.stderr
	}
	// checkSupported accepts no file but /dev/null.
	switch redirect.Op {
	case syntax.Hdoc, syntax.DashHdoc:
		r.stdin = bufio.NewReader(strings.NewReader(r.expandHereDocument(ctx, redirect)))
	case syntax.WordHdoc:
		r.stdin = bufio.NewReader(strings.NewReader(r.expandText(ctx, redirect.Word) + "\n"))
	case syntax.RdrIn:
		r.stdin = emptyInput()
	case syntax.RdrAll:
		r.stdout, r.stderr = io.Discard, io.Discard
	case syntax.DplOut:
		*output = map[string]io.Writer{"1": r.stdout, "2": r.stderr}[redirect.Word.Lit()]
	default:
		*output = io.Discard
	}
}

func (r *runner) runCompound(ctx context.Context, command syntax.Command) int {
	switch c := command.(type) {
	case nil: // only redirections
		return 0
	case *syntax.CallExpr:
		return r.runCall(ctx, c)
	case *syntax.BinaryCmd:
		if c.Op == syntax.Pipe || c.Op == syntax.PipeAll {
			return r.runPipe(ctx, c)
		}
		r.status = r.runStatement(ctx, c.X)
		// && runs its right side after a success, and || after a failure.
		needsRight := (r.status == 0) == (c.Op == syntax.AndStmt)
		if r.jump != "" || !needsRight {
			return r.status
		}
		return r.runStatement(ctx, c.Y)
	case *syntax.Block:
		return r.runList(ctx, c.Stmts)
	case *syntax.Subshell:
		return r.subshell().runList(ctx, c.Stmts)
	case *syntax.DeclClause:
		// The only declaration that is supported is export.
		r.export(ctx, c.Args)
		return 0
	case *syntax.IfClause:
		for ; c != nil; c = c.Else {
			// A final else has no condition, and an empty list succeeds.
			if r.runList(ctx, c.Cond) == 0 {
				return r.runList(ctx, c.Then)
			}
		}
		return 0
	case *syntax.WhileClause:
		return r.runLoop(ctx, c.Do, func() bool { return (r.runList(ctx, c.Cond) == 0) != c.Until })
	case *syntax.ForClause:
		loop := c.Loop.(*syntax.WordIter)
		items := r.expandFields(ctx, loop.Items)
		return r.runLoop(ctx, c.Do, func() bool {
			if len(items) == 0 {
				return false
			}
			r.set(loop.Name.Value, items[0], false)
			items = items[1:]
			return true
		})
	default:
		panic(fmt.Sprintf("shell: checkSupported has accepted a %T", c))
	}
}

// runLoop runs body while next returns true.
func (r *runner) runLoop(ctx context.Context, body []*syntax.Stmt, next func() bool) (status int) {
	r.loops++
	defer func() { r.loops-- }()
	for r.jump == "" && next() && ctx.Err() == nil && r.task.spendCommand() {
		status = r.runList(ctx, body)
		if r.jump == "continue" {
			r.jump = ""
		}
	}

	// break ends only this loop, but exit also ends the enclosing ones.
	if r.jump != "exit" {
		r.jump = ""
	}
	return status
}

// runPipe runs both sides of a pipe at once, so that the output of a watch can be filtered.
func (r *runner) runPipe(ctx context.Context, c *syntax.BinaryCmd) int {
	leftCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	in, out := io.Pipe()
	left, right := r.subshell(), r.subshell()
	left.stdout = &capture{out, r.task, cancel}
	right.stdin = bufio.NewReader(in)
	if c.Op == syntax.PipeAll {
		left.stderr = left.stdout
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		left.runStatement(leftCtx, c.X)
		_ = out.Close()
	}()

	status := right.runStatement(ctx, c.Y)
	// This makes further writes of the left side fail, which ends it.
	_ = in.Close()
	<-done
	return status
}

// capture is output that another command reads. It counts against the budget.
type capture struct {
	to   io.Writer
	task *task
	// broken is called when a write fails, like SIGPIPE.
	broken func()
}

func (c *capture) Write(p []byte) (n int, err error) {
	if !c.task.spendBytes(len(p)) {
		return 0, errOverBudget
	}
	if n, err = c.to.Write(p); err != nil {
		c.broken()
	}
	return n, err
}

func (r *runner) runCall(ctx context.Context, c *syntax.CallExpr) int {
	if len(c.Args) > 0 {
		if text := r.alias(c.Args[0].Lit()); text != "" {
			return r.runAlias(ctx, c, text)
		}
	}

	r.substitutionStatus = 0
	args := r.expandFields(ctx, c.Args)
	if len(args) == 0 {
		r.assign(ctx, c.Assigns, false)
		return r.substitutionStatus
	}

	switch {
	case len(c.Assigns) == 0:
	case args[0] == "read" && len(c.Assigns) == 1 && c.Assigns[0].Name.Value == "IFS":
		r.keepsBlanks = true
		defer func() { r.keepsBlanks = false }()
	case slices.Contains(stateCommands, args[0]): // they would have no effect in the subshell below
		r.task.refuse("this terminal has no assignments in front of %s", args[0])
	default:
		r = r.subshell()
		r.assign(ctx, c.Assigns, true)
	}
	return r.runCommand(ctx, args)
}

// runAlias runs a call whose first word stands for text.
func (r *runner) runAlias(ctx context.Context, c *syntax.CallExpr, text string) int {
	text += " " + words.ShellJoin(r.expandFields(ctx, c.Args[1:]))
	if len(c.Assigns) > 0 {
		r = r.subshell()
		r.assign(ctx, c.Assigns, true)
	}

	// An alias is not expanded again within its own text.
	defer func(outer []string) { r.aliases = outer }(r.aliases)
	r.aliases = append(slices.Clip(r.aliases), c.Args[0].Lit())
	return r.runText(ctx, text)
}

// runCommand runs the program args[0].
func (r *runner) runCommand(ctx context.Context, args []string) int {
	if ctx.Err() != nil || !r.task.spendCommand() {
		return Interrupted
	}

	config := r.task.session.config
	name := args[0]
	p := &Process{Args: args[1:], name: name, runner: r}
	// A built-in program is also found in /bin and /usr/bin.
	base := strings.TrimPrefix(strings.TrimPrefix(name, "/usr"), "/bin/")
	program := builtins[base]
	switch {
	case isEtcdctlPath(name):
		program = config.Etcdctl
	// A command of etcdctl also works without that name. But help alone is the shell's.
	case slices.Contains(config.Subcommands, name) && (name != "help" || len(args) > 1):
		program = config.Etcdctl
		p.Args = args
	case program == nil:
		program = notFound
	}
	return program(ctx, p)
}

// notFound explains that there is no such program. If the command runs etcdctl in a container, it runs that part.
func notFound(ctx context.Context, p *Process) int {
	if slices.Contains([]string{"docker", "podman", "kubectl", "oc"}, p.name) {
		for i, arg := range p.Args {
			isScript := i > 0 && p.Args[i-1] == "-c" && strings.Contains(arg, "etcdctl ")
			if !isScript && !isEtcdctlPath(arg) {
				continue
			}

			p.Note(Note{Text: "there are no containers here, so etcdctl runs directly"})
			if isScript {
				return p.subshell().runText(ctx, arg)
			}
			return p.runCommand(ctx, p.Args[i:])
		}
	}

	p.Errorf("shell: %s: command not found\n", p.name)
	note := Note{Text: "this terminal has etcdctl and a few tools; type help for a list"}
	names := append([]string{"etcdctl"}, p.task.session.config.Subcommands...)
	if p.name == "etcd" || p.name == "goreman" || p.name == "systemctl" {
		note.Text = "you don't need to start a server here: go straight to etcdctl"
	} else if near := words.Nearest(p.name, names); near != "" && !slices.Contains(otherPrograms, p.name) {
		note = Note{Text: "did you mean " + near + "?", Suggestion: words.ShellJoin(append([]string{near}, p.Args...))}
	}
	p.Note(note)
	p.Unsupported()
	return statusNotFound
}
