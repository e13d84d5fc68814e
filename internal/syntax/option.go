package syntax

import (
	"fmt"
	"slices"
	"strings"
)

// Option describes a command-line option. Exactly one of Flag and Set is non-nil: --NAME sets *Flag, whereas --NAME
// VALUE and --NAME=VALUE call Set. Only a Repeated option can be given more than once.
type Option struct {
	Name string
	// Short is the option's short form without its dash, such as "w" for -w, or "".
	Short    string
	Flag     *bool
	Set      func(text string) error
	Repeated bool

	// The other fields are only for help texts and completion. IsInt says that the value is an integer.
	IsInt bool
	Help  string
}

// ValueError reports that an option's Set has refused a value.
type ValueError struct {
	// Option is the option's name without dashes.
	Option, Value string
	Err           error
}

func (e *ValueError) Error() string { return "--" + e.Option + ": " + e.Err.Error() }
func (e *ValueError) Unwrap() error { return e.Err }

// OptionSet describes the options and arguments of a command.
type OptionSet struct {
	Options []Option
	// Stops are keywords at which Parse stops reading, once it has read at least one positional argument.
	Stops []string
	// Dashes allows arguments that begin with a single dash, such as negative numbers.
	Dashes bool
}

// Parse reads a command's options and positional arguments from r, in any order. It applies the options and returns
// the arguments. The word `--` ends the options.
func (x *OptionSet) Parse(r *Reader) (args []string, err error) {
	seen := map[string]bool{}
	for !r.Done() {
		w := r.remaining[0]
		// A stop word counts only unquoted and after the first argument, which may itself be spelled like one.
		if len(args) > 0 && !w.Literal && slices.Contains(x.Stops, w.Text) {
			break
		}

		r.advance()
		switch {
		case x.isArgument(w):
			args = append(args, w.Text)
		case w.Text == "--":
			args = append(args, Texts(r.remaining)...)
			r.remaining = nil
		default:
			if err := takeOption(w.Text, x.Options, seen, r); err != nil {
				return nil, err
			}
		}
	}
	return args, nil
}

// isArgument reports whether w is a positional argument rather than an option.
func (x *OptionSet) isArgument(w Word) bool {
	return w.Literal || len(w.Text) < 2 || w.Text[0] != '-' || (x.Dashes && w.Text[1] != '-')
}

// takeOption applies the option in arg, such as "--limit=3", and reads its value from r if needed. The set seen holds
// the options given so far, so that duplicates are rejected.
func takeOption(arg string, options []Option, seen map[string]bool, r *Reader) error {
	name, value, hasValue := strings.Cut(arg, "=")
	o, err := findOption(name, options)
	if err != nil {
		return err
	}

	if seen[name] && !o.Repeated {
		return fmt.Errorf("%s is given twice", name)
	}
	seen[name] = true

	if o.Flag != nil {
		if hasValue {
			return fmt.Errorf("%s takes no value, found %s", name, Quote(arg))
		}
		*o.Flag = true
		return nil
	}

	if !hasValue {
		if value, err = r.Next("a value after " + name); err != nil {
			return err
		}
	}
	if err := o.Set(value); err != nil {
		return &ValueError{o.Name, value, err}
	}
	return nil
}

// findOption returns the option spelled name, including its dashes, or an error that suggests valid options.
func findOption(name string, options []Option) (Option, error) {
	for _, o := range options {
		if strings.TrimPrefix(name, "--") == o.Name || (o.Short != "" && name[1:] == o.Short) {
			return o, nil
		}
	}

	var valid []string
	for _, o := range options {
		valid = append(valid, "--"+o.Name)
	}
	const hint = " (quote an argument that begins with a dash)"
	if len(valid) == 0 {
		return Option{}, fmt.Errorf("unknown option %s: there are none%s", Quote(name), hint)
	}
	return Option{}, fmt.Errorf("%w%s", UnknownWord("option", name, valid), hint)
}
