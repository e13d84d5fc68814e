package ctl

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// commandLine is a command with its flags and arguments, split by the rules of cobra and pflag, which etcdctl uses.
type commandLine struct {
	command *command
	// flags are in the order of the command line.
	flags []flagValue
	args  []string
	// dash is the number of args before --, or -1 if there is none.
	dash int
}

// flagValue is one use of a flag. Booleans and integers are in their canonical form.
type flagValue struct{ name, value string }

// value returns the last value of a flag, or "".
func (l *commandLine) value(name string) string {
	for _, f := range slices.Backward(l.flags) {
		if f.name == name {
			return f.value
		}
	}
	return ""
}

func (l *commandLine) isSet(name string) bool { return l.value(name) == "true" }

func (l *commandLine) has(name string) bool {
	return slices.ContainsFunc(l.flags, func(f flagValue) bool { return f.name == name })
}

func (l *commandLine) number(name string) int64 {
	n, _ := strconv.ParseInt(l.value(name), 10, 64) // 0 if the flag is absent
	return n
}

// parseCommandLine splits words, which name a descendant of top.
func parseCommandLine(top *command, words []string) (l commandLine, err error) {
	if l.command, words, err = findCommand(top, words); err != nil || l.command.refusal != "" {
		return l, err
	}

	// dash stays -1 unless there is a --.
	l.dash = -1
	for len(words) > 0 {
		word := words[0]
		words = words[1:]
		switch {
		case word == "--":
			l.dash = len(l.args)
			l.args = append(l.args, words...)
			return l, nil
		case l.command.isTypesetFlag(word):
			return l, refuseTypesetFlag(word)
		case len(word) < 2 || word[0] != '-':
			l.args = append(l.args, word)
		case word[1] == '-':
			words, err = l.takeLongFlag(word[2:], words)
		default:
			words, err = l.takeShortFlags(word[1:], words)
		}
		if err != nil {
			return l, l.refuseFlag(word, err)
		}
	}
	return l, nil
}

// findCommand returns the command that words name, and the other words. An unambiguous prefix of a name is enough.
func findCommand(cmd *command, words []string) (*command, []string, error) {
	i := firstOperand(cmd, words)
	if i < 0 || len(cmd.children) == 0 {
		return cmd, words, nil
	}

	matches := lists.Filter(cmd.children, func(c *command) bool { return strings.HasPrefix(c.name, words[i]) })
	switch {
	case len(matches) == 1:
		return findCommand(matches[0], slices.Delete(slices.Clone(words), i, i+1))
	// As in cobra, an unknown name is only an error at the top level. Below it, the word is an argument.
	case cmd.parent == nil:
		return nil, nil, unknownCommand(words[i])
	default:
		return cmd, words, nil
	}
}

// firstOperand returns the index of the first word that is neither a flag of cmd nor its value, or -1. A flag that cmd
// lacks is assumed to have a value.
func firstOperand(cmd *command, words []string) int {
	for i := 0; i < len(words) && words[i] != "--"; i++ {
		word := words[i]
		if word != "" && word[0] != '-' {
			return i
		}

		isBool := slices.ContainsFunc(cmd.allFlags(), func(f flag) bool {
			return f.kind == boolFlag && (word == "--"+f.name || word == "-"+f.short)
		})
		// After -x or --name, the next word is the flag's value.
		if !isBool && !strings.Contains(word, "=") && (len(word) == 2 || strings.HasPrefix(word, "--")) {
			i++
		}
	}
	return -1
}

// takeLongFlag reads "name" or "name=value". It returns rest, the later words, without one that it took as the value.
func (l *commandLine) takeLongFlag(text string, rest []string) ([]string, error) {
	name, value, hasValue := strings.Cut(text, "=")
	flags := l.command.allFlags()
	i := slices.IndexFunc(flags, func(f flag) bool { return f.name == name })
	switch {
	case name == "" || name[0] == '-':
		return nil, fmt.Errorf("bad flag syntax: --%s", text)
	case i < 0:
		return nil, fmt.Errorf("unknown flag: --%s", name)
	case hasValue:
	case flags[i].kind == boolFlag:
		value = "true"
	case len(rest) == 0:
		return nil, fmt.Errorf("flag needs an argument: --%s", text)
	default:
		value = rest[0]
		rest = rest[1:]
	}
	return rest, l.add(flags[i], value)
}

// takeShortFlags reads letters such as "i", "wjson" or "w=json".
// It returns rest, the later words, without one that it took as a value.
func (l *commandLine) takeShortFlags(letters string, rest []string) ([]string, error) {
	flags := l.command.allFlags()
	for letters != "" {
		i := slices.IndexFunc(flags, func(f flag) bool { return f.short == letters[:1] })
		value := letters[1:]
		remaining := ""
		switch {
		case i < 0:
			return nil, fmt.Errorf("unknown shorthand flag: %q in -%s", letters[0], letters)
		case len(value) > 1 && value[0] == '=':
			value = value[1:]
		case flags[i].kind == boolFlag:
			// A boolean takes no value, so the other letters are more flags.
			value, remaining = "true", value
		case value != "":
		case len(rest) == 0:
			return nil, fmt.Errorf("flag needs an argument: %q in -%s", letters[0], letters)
		default:
			value = rest[0]
			rest = rest[1:]
		}
		if err := l.add(flags[i], value); err != nil {
			return nil, err
		}
		letters = remaining
	}
	return rest, nil
}

// maxFlags bounds the flags of a command. A transaction can have three lists of 128 as options.
const maxFlags = 1000

func (l *commandLine) add(f flag, text string) (err error) {
	var value any = text
	switch f.kind {
	case boolFlag:
		value, err = strconv.ParseBool(text)
	case intFlag:
		value, err = strconv.ParseInt(text, 0, 64)
	case durationFlag:
		_, err = time.ParseDuration(text)
	case textFlag:
	}

	if err != nil {
		return fmt.Errorf("invalid argument %q for %q flag: %w", text, f, err)
	}

	l.flags = append(l.flags, flagValue{f.name, fmt.Sprint(value)})
	if len(l.flags) > maxFlags {
		return fmt.Errorf("%w: there are more than %d flags", ErrUnlikeEtcd, maxFlags)
	}
	return nil
}

// typesetDashes are what word processors and blogs turn the hyphens of a flag into.
const typesetDashes = "–—−"

// isTypesetFlag reports whether word is one of the command's flags, but for its dash.
func (c *command) isTypesetFlag(word string) bool {
	name, _, _ := strings.Cut(strings.TrimLeft(word, typesetDashes+"-"), "=")
	isNamed := func(f flag) bool { return f.name == name || f.short == name }
	return strings.TrimLeft(word, typesetDashes) != word && name != "" && slices.ContainsFunc(c.allFlags(), isNamed)
}

// refuseTypesetFlag returns the error for such a word. etcdctl would take it for an argument, and so "del a –prefix"
// would delete nearly all keys after a.
func refuseTypesetFlag(word string) *exitError {
	f := fail(exitBadArguments, "%w: %s has a long dash, so it isn't a flag; to use it as text, put -- before it",
		ErrUnlikeEtcd, word)
	rest := strings.TrimLeft(word, typesetDashes+"-")
	name, _, _ := strings.Cut(rest, "=")
	f.refused = syntax.ShellJoin([]string{word})
	f.nearest = syntax.ShellJoin([]string{strings.Repeat("-", min(len(name), 2)) + rest})
	return f
}

// refuseFlag returns the error for word, a flag that could not be read because of err.
func (l *commandLine) refuseFlag(word string, err error) *exitError {
	f := &exitError{status: exitFailure, err: err, epilogue: l.command.usage()}
	f.refused, _, _ = strings.Cut(word, "=")
	// Dropping the flag is no safe suggestion: it may be one like --dry-run.
	f.note = shell.Note{
		Text:       "compare " + f.refused + " with the flags above and the global ones:",
		Suggestion: "etcdctl options",
	}

	names := lists.Map(l.command.allFlags(), func(valid flag) string { return "--" + valid.name })
	// A flag of one letter is too short for a guess.
	if len(f.refused) > 2 {
		f.nearest = syntax.Nearest(f.refused, names)
	}
	return f
}

// replacements has what to use instead of the commands of version 2 that have no simple correction.
var replacements = map[string]string{
	"mk": "txn", "rmdir": "del --prefix", "mkdir": "keys with a common prefix",
	"cluster-health": "endpoint health", "exec-watch": "watch KEY -- COMMAND",
}

func unknownCommand(name string) error {
	f := fail(exitFailure, "unknown command %q for %q", name, root.name)
	f.refused = name
	if instead := replacements[name]; instead != "" {
		f = f.explain("version 3 has no %s: use %s", name, instead)
	}

	for _, c := range root.children {
		lower := strings.ToLower(name)
		if c.name != "help" && (strings.HasPrefix(c.name, lower) || isWithinEdits(lower, c.name, 2)) {
			f.epilogue += "\t" + c.name + "\n"
		}
	}

	if f.epilogue != "" {
		f.epilogue = "\nDid you mean this?\n" + f.epilogue + "\n"
	}
	f.epilogue += "Run 'etcdctl --help' for usage.\n"
	return f
}

// isWithinEdits reports whether a becomes b by inserting, deleting or replacing at most n bytes.
func isWithinEdits(a, b string, n int) bool {
	switch {
	case a == "" || b == "":
		return len(a)+len(b) <= n
	case a[0] == b[0]:
		return isWithinEdits(a[1:], b[1:], n)
	default:
		return n > 0 &&
			(isWithinEdits(a[1:], b, n-1) || isWithinEdits(a, b[1:], n-1) || isWithinEdits(a[1:], b[1:], n-1))
	}
}
