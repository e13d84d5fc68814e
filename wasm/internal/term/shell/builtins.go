package shell

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"mvdan.cc/sh/v3/syntax"

	"github.com/castaway-kv/castaway/internal/lists"
)

// builtins are all programs except etcdctl. init fills it, because some of them run others.
var builtins map[string]Program

func init() {
	succeed := func(context.Context, *Process) int { return 0 }
	builtins = map[string]Program{
		"true": succeed, ":": succeed, "clear": succeed, "false": func(context.Context, *Process) int { return 1 },
		"echo": echo, "printf": printf, "seq": seq, "sleep": sleep, "test": test, "[": test, "help": help,
		"break": jump, "continue": jump, "exit": jump, "alias": alias, "unalias": unset, "unset": unset,
		"read": read, "env": env, "sudo": env, "sh": sh, "bash": sh, "jobs": jobs, "kill": kill, "wait": wait,
		"cat": cat, "cut": cut, "awk": awk, "grep": grep, "egrep": grep, "head": head, "tail": tail, "tr": tr,
		"wc": wc, "base64": base64Filter, "jq": jq,
	}
}

func help(_ context.Context, p *Process) int {
	p.Printf("%s", `Type or paste etcdctl commands. "etcdctl help" lists them, and the word etcdctl is optional.

  etcdctl put greeting hello
  etcdctl get greeting
  id=$(etcdctl lease grant 60 | cut -d' ' -f2)
  etcdctl put session open --lease=$id

A command that blocks, such as watch or lock, keeps running as a job while you type the next one.

Shell: variables, export, alias, $(…), $((…)), pipes, <<EOF, <<<, ; && || &, if, for, while
Tools: echo, printf, read, sleep, seq, test, env, sh -c, jobs, kill, wait
Filters, in their simple forms: awk, base64, cat, cut, grep, head, jq, tail, tr, wc
There are no files and no other programs.
`)
	return 0
}

// usage refuses arguments that the built-in version of a program lacks. forms lists what works.
func (p *Process) usage(forms string) int {
	p.Errorf("%s: this terminal supports only: %s\n", p.name, forms)
	p.Unsupported()
	return statusUsage
}

func isOption(arg string) bool { return len(arg) > 1 && arg[0] == '-' }

// options splits p.Args into options of one letter and operands. In spec, a colon follows each option that has a
// value. ok is false if there is any other option.
// In values, an option without a value maps to "set".
func (p *Process) options(spec string) (values map[byte]string, operands []string, ok bool) {
	values = map[byte]string{}
	for i := 0; i < len(p.Args); i++ {
		arg := p.Args[i]
		if !isOption(arg) {
			operands = append(operands, arg)
			continue
		}

		for rest := arg[1:]; rest != ""; {
			letter := rest[0]
			rest = rest[1:]
			switch {
			case letter == ':' || strings.IndexByte(spec, letter) < 0:
				return nil, nil, false
			case !strings.Contains(spec, string(letter)+":"):
				values[letter] = "set"
			case rest != "":
				values[letter] = rest
				rest = ""
			case i+1 == len(p.Args):
				return nil, nil, false
			default:
				i++
				values[letter] = p.Args[i]
			}
		}
	}
	return values, operands, true
}

var echoOptions = regexp.MustCompile(`^-[neE]+$`)

func echo(ctx context.Context, p *Process) int {
	args := p.Args
	options := ""
	// Only leading words made of -n, -e and -E are options. Of -e and -E, the last one counts.
	for len(args) > 0 && echoOptions.MatchString(args[0]) {
		options += args[0]
		args = args[1:]
	}

	text := strings.Join(args, " ")
	if strings.LastIndexByte(options, 'e') > strings.LastIndexByte(options, 'E') {
		text = p.task.interpretEscapes(text, echoEscapes)
	}
	if ctx.Err() != nil {
		return Interrupted
	}
	if !strings.Contains(options, "n") {
		text += "\n"
	}
	p.Printf("%s", text)
	return 0
}

var conversion = regexp.MustCompile(`%(?:[-0]?\d{0,3}[dx]|-?(?:[1-9]\d{0,2})?s|[b%])?`)

func printf(ctx context.Context, p *Process) int {
	// The pattern matches a lone % where a conversion is not supported.
	if len(p.Args) == 0 || isOption(p.Args[0]) || slices.Contains(conversion.FindAllString(p.Args[0], -1), "%") {
		return p.usage("printf FORMAT [ARGUMENT…], with %s, %d, %x, and %b")
	}

	format := p.Args[0]
	args := p.Args[1:]
	status := 0
	literals := conversion.Split(format, -1)
	for i, literal := range literals {
		literals[i] = p.task.interpretEscapes(literal, formatEscapes)
	}
	verbs := conversion.FindAllString(format, -1)
	for ctx.Err() == nil && p.task.spendBytes(len(format)) { // the format is reused while there are arguments
		before := len(args)
		var out strings.Builder
		for i, verb := range verbs {
			out.WriteString(literals[i])
			arg := ""
			if len(args) > 0 && !strings.HasSuffix(verb, "%") {
				arg = args[0]
				args = args[1:]
			}
			text, ok := p.convert(verb, arg)
			if !ok {
				p.Errorf("printf: %s: invalid number\n", arg)
				status = 1
			}
			if ctx.Err() != nil || !p.task.spendBytes(len(text)) {
				return statusUsage
			}
			out.WriteString(text)
		}

		p.Printf("%s%s", &out, literals[len(verbs)])
		// A format that takes no arguments is printed only once.
		if len(args) == 0 || len(args) == before {
			break
		}
	}
	return status
}

// convert formats one argument of printf. ok is false if it should be a number, but is none.
func (p *Process) convert(verb, arg string) (text string, ok bool) {
	switch verb[len(verb)-1] {
	case '%':
		return "%", true
	case 's':
		// Bash measures the width in bytes and Go in characters, so pad a stand-in with one character for each byte.
		standIn := strings.Repeat("x", len(arg))
		return strings.Replace(fmt.Sprintf(verb, standIn), standIn, arg, 1), true
	case 'b':
		return p.task.interpretEscapes(arg, argumentEscapes), true
	case 'x':
		n, ok := parseInteger(cmp.Or(arg, "0"))
		return fmt.Sprintf(verb, uint64(n)), ok
	default:
		n, ok := parseInteger(cmp.Or(arg, "0"))
		return fmt.Sprintf(verb, n), ok
	}
}

func seq(ctx context.Context, p *Process) int {
	const forms = "seq [FIRST] LAST"
	if len(p.Args) != 1 && len(p.Args) != 2 {
		return p.usage(forms)
	}

	bounds := append([]string{"1"}, p.Args...)[len(p.Args)-1:] // FIRST is 1 by default
	first, err1 := strconv.ParseInt(bounds[0], 10, 32)
	last, err2 := strconv.ParseInt(bounds[1], 10, 32)
	if err1 != nil || err2 != nil {
		return p.usage(forms)
	}

	for i := first; i <= last && ctx.Err() == nil && p.task.spendBytes(lineCost); i++ {
		p.Printf("%d\n", i)
	}
	return 0
}

func sleep(ctx context.Context, p *Process) int {
	text := strings.Join(p.Args, " ")
	d, err := time.ParseDuration(text)
	if err != nil {
		// A number without a unit means seconds.
		d, err = time.ParseDuration(text + "s")
	}
	if err != nil {
		return p.usage("sleep SECONDS")
	}

	// In a background job, or under lock or watch, the shell reads the next command during the sleep.
	if p.sleepState != "" {
		p.Block(p.sleepState)
	}
	if p.task.session.config.Sleep(ctx, d) != nil {
		return Interrupted
	}
	return 0
}

// Sleep waits for d on the wall clock. It returns the error of ctx if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func test(_ context.Context, p *Process) int {
	const forms = "[ A = B ], [ A != B ], [ -z A ], [ -n A ], and -eq, -ne, -lt, -le, -gt, -ge for integers"
	args := p.Args
	if p.name == "[" {
		if len(args) == 0 || args[len(args)-1] != "]" {
			return p.usage(forms)
		}
		args = args[:len(args)-1]
	}

	switch {
	case len(args) < 2:
		return statusOf(len(args) == 1 && args[0] != "")
	case len(args) == 2 && (args[0] == "-z" || args[0] == "-n"):
		return statusOf((args[1] == "") == (args[0] == "-z"))
	case len(args) != 3:
		return p.usage(forms)
	case args[1] == "=" || args[1] == "==" || args[1] == "!=":
		return statusOf((args[0] == args[2]) == (args[1] != "!="))
	}

	a, err1 := strconv.ParseInt(args[0], 10, 64)
	b, err2 := strconv.ParseInt(args[2], 10, 64)
	holds, known := map[string]bool{
		"-eq": a == b, "-ne": a != b, "-lt": a < b, "-le": a <= b, "-gt": a > b, "-ge": a >= b,
	}[args[1]]
	if err1 != nil || err2 != nil || !known {
		return p.usage(forms)
	}
	return statusOf(holds)
}

// jump implements break, continue and exit. The shell itself never ends: exit skips the rest of the command line.
func jump(_ context.Context, p *Process) int {
	if p.name == "exit" {
		// Without a number, the status is that of the previous command.
		status, err := strconv.Atoi(cmp.Or(strings.Join(p.Args, " "), strconv.Itoa(p.status)))
		if err != nil {
			return p.usage("exit [STATUS]")
		}
		p.jump = p.name
		p.status = int(uint8(status))
		return p.status
	}

	if p.loops == 0 || len(p.Args) > 0 {
		return p.usage(p.name + " without arguments, in a loop")
	}
	p.jump = p.name
	return 0
}

func read(ctx context.Context, p *Process) int {
	options, names, ok := p.options("r")
	if !ok || len(names) != 1 || !syntax.ValidName(names[0]) || p.Interactive() {
		return p.usage("read [-r] NAME" + piped)
	}

	line, err := p.ReadLine(ctx)
	if options['r'] == "" && strings.Contains(line, `\`) {
		return p.usage("read -r NAME, if the line has a backslash")
	}
	line = strings.ReplaceAll(line, "\x00", "")
	if !p.keepsBlanks {
		line = strings.Trim(line, " \t")
	}
	p.set(names[0], line, false)
	return statusOf(err == nil)
}

func alias(_ context.Context, p *Process) int {
	const forms = "alias NAME=TEXT"
	if len(p.Args) == 0 {
		return p.usage(forms)
	}
	for _, arg := range p.Args {
		name, text, ok := strings.Cut(arg, "=")
		if !ok || name == "" {
			return p.usage(forms)
		}
		p.set(aliasPrefix+name, text, false)
	}
	return 0
}

func unset(_ context.Context, p *Process) int {
	_, names, ok := p.options("v")
	if !ok {
		return p.usage(p.name + " NAME…")
	}
	for _, name := range names {
		if p.name == "unalias" {
			name = aliasPrefix + name
		}
		p.unset(name)
	}
	return 0
}

// env also serves as sudo.
func env(ctx context.Context, p *Process) int {
	r := p.subshell()
	args := p.Args
	// sudo's -E, which keeps the environment, is accepted and ignored.
	for ; len(args) > 0 && (assignment.MatchString(args[0]) || args[0] == "-E"); args = args[1:] {
		if name, value, ok := strings.Cut(args[0], "="); ok {
			r.set(name, value, true)
		}
	}

	if len(args) > 0 {
		return r.nested(func() int { return r.runCommand(ctx, args) })
	}

	for _, name := range slices.Sorted(maps.Keys(r.vars)) {
		if v := r.vars[name]; v.exported {
			p.Printf("%s=%s\n", name, v.value)
		}
	}
	return 0
}

func sh(ctx context.Context, p *Process) int {
	if len(p.Args) != 2 || p.Args[0] != "-c" {
		return p.usage(p.name + " -c COMMAND")
	}

	r := p.subshell()
	// A new shell inherits only the exported variables.
	maps.DeleteFunc(r.vars, func(_ string, v variable) bool { return !v.exported })
	r.status = 0
	return r.runText(ctx, p.Args[1])
}

// otherJobs returns the jobs that args name as %1 or 1, or all if args is empty. It omits the process's own job.
func (p *Process) otherJobs(args []string) (tasks []*task) {
	s := p.task.session
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, job := range slices.Sorted(maps.Keys(s.jobs)) {
		named := slices.Contains(args, fmt.Sprint(job)) || slices.Contains(args, fmt.Sprint("%", job))
		if s.jobs[job] != p.task && (named || len(args) == 0) {
			tasks = append(tasks, s.jobs[job])
		}
	}
	return tasks
}

func jobs(_ context.Context, p *Process) int {
	for _, t := range p.otherJobs(nil) {
		p.Printf("[%d]  Running  %s\n", t.job, t.text)
	}
	return 0
}

// kill interrupts jobs, and waits until they have ended, so that the next command finds their locks released.
func kill(ctx context.Context, p *Process) int {
	args := lists.Without(p.Args, func(arg string) bool { return arg == "-INT" || arg == "-TERM" })
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return p.usage("kill %JOB or kill $!, which act like Ctrl-C")
	}

	tasks := p.otherJobs(args)
	if len(tasks) == 0 {
		p.Errorf("kill: %s: no such job\n", args[0])
		return 1
	}

	for _, t := range tasks {
		t.cancel(nil)
	}
	return awaitTasks(ctx, tasks)
}

func wait(ctx context.Context, p *Process) int {
	if p.sleepState != "" {
		p.Block(p.sleepState)
	}
	return awaitTasks(ctx, p.otherJobs(p.Args))
}

func awaitTasks(ctx context.Context, tasks []*task) int {
	for _, t := range tasks {
		select {
		case <-t.ended:
		case <-ctx.Done():
			return Interrupted
		}
	}
	return 0
}
