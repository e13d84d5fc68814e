package scenario

import (
	"fmt"
	"slices"
	"strings"
)

// option describes a command-line option. Exactly one of Flag and Set is non-nil: --NAME sets *Flag, whereas --NAME
// VALUE and --NAME=VALUE call Set. Only a Repeated option can be given more than once.
type option struct {
	name string
	// short is the name after a single dash, or "".
	short    string
	flag     *bool
	value    func(text string) error
	repeated bool
}

// syntax describes the options and arguments of a command.
type syntax struct {
	options []option
	// stops are words that end the command after its first argument.
	stops []string
	// dashes allows arguments that begin with a single dash, such as negative numbers.
	dashes bool
}

// parse reads the options of a command, which can be anywhere, and returns its arguments.
// The word `--` ends the options.
func (x *syntax) parse(r *reader) (args []string, err error) {
	seen := map[string]bool{}
	for !r.empty() {
		w := r.remaining[0]
		if len(args) > 0 && !w.literal && slices.Contains(x.stops, w.text) {
			break
		}
		r.remaining, r.at = r.remaining[1:], w.at
		switch {
		case x.isArgument(w):
			args = append(args, w.text)
		case w.text == "--":
			args = append(args, texts(r.remaining)...)
			r.remaining = nil
		default:
			if err := takeOption(w.text, x.options, seen, r); err != nil {
				return nil, err
			}
		}
	}
	return args, nil
}

func (x *syntax) isArgument(w word) bool {
	return w.literal || len(w.text) < 2 || w.text[0] != '-' || x.dashes && w.text[1] != '-'
}

func takeOption(text string, options []option, seen map[string]bool, r *reader) error {
	name, value, hasValue := strings.Cut(text, "=")
	o, err := findOption(name, options)
	if err != nil {
		return err
	}
	if seen[name] && !o.repeated {
		return fmt.Errorf("%s is given twice", name)
	}
	seen[name] = true
	if o.flag != nil {
		if hasValue {
			return fmt.Errorf("%s takes no value, found %s", name, quote(text))
		}
		*o.flag = true
		return nil
	}
	if !hasValue {
		if value, err = r.next("a value after " + name); err != nil {
			return err
		}
	}
	if err := o.value(value); err != nil {
		return fmt.Errorf("--%s: %w", o.name, err)
	}
	return nil
}

func findOption(name string, options []option) (option, error) {
	var valid []string
	for _, o := range options {
		if name == "--"+o.name || o.short != "" && name == "-"+o.short {
			return o, nil
		}
		valid = append(valid, "--"+o.name)
	}
	const hint = " (quote an argument that begins with a dash)"
	if len(valid) == 0 {
		return option{}, fmt.Errorf("unknown option %s: there are none%s", quote(name), hint)
	}
	return option{}, fmt.Errorf("%w%s", unknown("option", name, valid), hint)
}

func texts(words []word) []string {
	var all []string
	for _, w := range words {
		all = append(all, w.text)
	}
	return all
}
