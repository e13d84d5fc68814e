package shell

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Limits on the variables and aliases of a shell.
const (
	maxVariables     = 200
	maxVariableBytes = 4 << 20
)

// aliasPrefix makes the name of an alias differ from that of every variable.
const aliasPrefix = "alias "

type variable struct {
	value    string
	exported bool
}

// variables holds the variables and aliases of a shell. Session.mu guards it, because a command line that has become a
// job still shares it with the foreground.
type variables map[string]variable

func (r *runner) variable(name string) variable {
	if name == "?" {
		return variable{value: strconv.Itoa(r.status)}
	}
	r.task.session.mu.Lock()
	defer r.task.session.mu.Unlock()
	return r.vars[name]
}

var (
	// systemVariables have a value in a real terminal, but none here until they are set. PATH is left out, because
	// tutorials only extend it.
	systemVariables = strings.Fields(`HOME HOSTNAME HOSTTYPE LOGNAME MACHTYPE OLDPWD OPTIND OSTYPE PWD SHELL SHLVL
		TERM USER`)
	// bashVariables are computed by bash, whatever has been assigned to them. So are those that start with BASH.
	bashVariables = strings.Fields(`$ 0 # - _ @ EPOCHREALTIME EPOCHSECONDS EUID GROUPS IFS LINENO PIPESTATUS PPID RANDOM
		SECONDS SHELLOPTS SRANDOM UID`)
)

// expandVariable returns the value of $name. It ends the task if a real shell would have another.
func (r *runner) expandVariable(name string) string {
	value := r.variable(name).value
	isComputed := slices.Contains(bashVariables, name) || strings.HasPrefix(name, "BASH")
	if isComputed || (value == "" && slices.Contains(systemVariables, name)) {
		r.task.refuse("this terminal has no $%s; replace it with a value", name)
	}
	return value
}

// set changes a variable. One that has been exported stays so.
func (r *runner) set(name, value string, export bool) {
	if name == "IFS" {
		r.task.refuse("this terminal has no IFS, except in IFS= read")
		return
	}

	r.task.session.mu.Lock()
	defer r.task.session.mu.Unlock()

	_, exists := r.vars[name]
	bytes := len(name) + len(value)
	for other, v := range r.vars {
		if other != name {
			bytes += len(other) + len(v.value)
		}
	}

	if bytes > maxVariableBytes || (!exists && len(r.vars) >= maxVariables) {
		r.task.refuse("there can be at most %d variables, totaling %d MiB", maxVariables, maxVariableBytes>>20)
		return
	}
	r.vars[name] = variable{value, export || r.vars[name].exported}
}

func (r *runner) unset(name string) {
	r.task.session.mu.Lock()
	defer r.task.session.mu.Unlock()
	delete(r.vars, name)
}

// alias returns the text of an alias, or "" if there is none or it is being expanded.
func (r *runner) alias(name string) string {
	if slices.Contains(r.aliases, name) {
		return ""
	}
	return r.variable(aliasPrefix + name).value
}

// assign makes assignments from left to right, so each one sees those before it.
func (r *runner) assign(ctx context.Context, assignments []*syntax.Assign, export bool) {
	for _, a := range assignments {
		r.assignValue(ctx, a, r.expandText(ctx, a.Value), export)
	}
}

// export makes the assignments of an export command. Because they are its arguments, all are expanded first.
func (r *runner) export(ctx context.Context, assignments []*syntax.Assign) {
	var values []string
	for _, a := range assignments {
		values = append(values, r.expandText(ctx, a.Value))
	}
	for i, a := range assignments {
		r.assignValue(ctx, a, values[i], true)
	}
}

// assignValue makes an assignment whose right side has been expanded to value.
func (r *runner) assignValue(ctx context.Context, a *syntax.Assign, value string, export bool) {
	// Naked is export NAME without a value, which keeps the old one.
	if a.Naked || a.Append {
		value = r.variable(a.Name.Value).value + value
	}
	if ctx.Err() == nil && r.task.spendBytes(len(value)) {
		r.set(a.Name.Value, value, export)
	}
}
