package ctl

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// parse returns the request of a command line, with args in place of its arguments.
func (l *commandLine) parse(args ...string) (etcdctl.Command, error) {
	options := l.command.path()[1:]
	for _, f := range requestFlags(strings.Join(options, " ")) {
		switch value := l.value(f.name); {
		case !l.has(f.name):
		// An empty value for these two selects the default.
		case value == "" && (f.name == "order" || f.name == "sort-by"):
		case f.kind != boolFlag:
			options = append(options, "--"+f.name+"="+value)
		case l.isSet(f.name):
			options = append(options, "--"+f.name)
		}
	}
	return readCommand(options, args)
}

// readCommand parses a command with its options, followed by args, which are never taken for options.
func readCommand(command, args []string) (etcdctl.Command, error) {
	var words []syntax.Word
	for i, text := range slices.Concat(command, args) {
		words = append(words, syntax.Word{Text: text, Literal: i >= len(command)})
	}
	r := syntax.NewReader(words, 0)
	return etcdctl.Read(&r)
}

// rephrase turns an error of the parser into etcdctl's error for the same mistake in a get, put or del.
func rephrase(err error) error {
	switch bad, isValue := errors.AsType[*syntax.ValueError](err); {
	case errors.Is(err, etcdctl.ErrPrefixAndFromKey):
		return fail(exitBadArguments, "`--prefix` and `--from-key` cannot be set at the same time, choose one")
	case errors.Is(err, etcdctl.ErrTwoKeys):
		return fail(exitBadArguments,
			"too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
	case !isValue:
		return fail(exitBadArguments, "%w", err)
	case bad.Option == "lease":
		_, err := strconv.ParseInt(bad.Value, 16, 64) // etcdctl quotes this error
		return fail(exitBadArguments, "bad lease ID (%w), expecting ID in Hex", err).
			explain("use an ID printed by lease grant")
	case bad.Option == "order":
		return fail(exitBadFeature, "bad sort order %s", bad.Value).explain("use ASCEND or DESCEND")
	case bad.Option == "sort-by":
		return fail(exitBadFeature, "bad sort target %s", bad.Value).explain("%v", bad.Err)
	// The only other option whose value can be invalid is --consistency.
	default:
		return fail(exitBadFeature, "unknown consistency flag %q", bad.Value).explain("%v", bad.Err)
	}
}

// parseOperation returns the request of a get, put or del. l is c's own command line, or a line of its transaction.
func (c *call) parseOperation(ctx context.Context, l *commandLine) (kv.Request, error) {
	name := l.command.name
	args := l.args
	var err error
	switch {
	case name == "put":
		args, err = c.putArguments(ctx, l)
	case len(args) == 0 || (name == "del" && len(args) > 2):
		f := fail(exitBadArguments, "%s command needs one argument as key and an optional argument as range_end", name)
		if len(args) == 0 && name == "get" {
			f.note = shell.Note{Text: "for all keys, use an empty prefix", Suggestion: `etcdctl get "" --prefix`}
		}
		err = f
	case name == "get":
		err = checkGet(l)
	}
	if err != nil {
		return nil, err
	}

	if len(args) > 2 {
		c.hint("etcdctl ignores the words after %s; put quotes around text that contains spaces", syntax.Quote(args[1]))
	}
	parsed, err := l.parse(lists.First(args, 2)...)
	if err != nil {
		return nil, rephrase(err)
	}

	if get, ok := parsed.Request.(kv.RangeRequest); ok && l.has("rev") && get.Revision == 0 {
		c.hint("revision 0 means the newest one; the empty store is revision 1")
	}
	if put, ok := parsed.Request.(kv.PutRequest); ok && put.Lease != 0 {
		// Remember the lease, for the note if it turns out not to exist.
		c.lease = put.Lease
	}
	if name == "del" && len(args) == 2 && !l.isSet("range") {
		c.Errorf("Warning: Keys between %q and %q will be deleted. Please interrupt the command within next 2 seconds "+
			"to cancel. You can provide `--range` flag to avoid the delay.\n", args[0], args[1])
		err = c.client.sleep(ctx, 2*time.Second)
	}
	return parsed.Request, err
}

// putArguments returns the key and the value of a put. A missing value is read from standard input.
func (c *call) putArguments(ctx context.Context, l *commandLine) ([]string, error) {
	errCount := fail(exitBadArguments, "put command needs 1 argument and input from stdin or 2 arguments")
	switch {
	case len(l.args) == 0:
		return nil, errCount
	case l.isSet("ignore-value") && len(l.args) > 1:
		return nil, fail(exitBadArguments, "put command needs only 1 argument when 'ignore-value' is set")
	case l.isSet("ignore-value") || len(l.args) > 1:
		return l.args, nil
	// A put within a transaction can't read its value from standard input.
	case l != &c.commandLine:
		return nil, errCount
	case c.Interactive():
		c.Note(shell.Note{Text: "there is no value, so put reads it from the next lines, until Ctrl-D"})
	}

	value, err := c.ReadAll(ctx)
	if err == nil && value == "" {
		err = errCount
	}
	return []string{l.args[0], value}, err
}

// checkGet refuses the flags that etcdctl refuses, although a server would accept them.
func checkGet(l *commandLine) error {
	if l.isSet("keys-only") && l.isSet("count-only") {
		return fail(exitBadArguments, "`--keys-only` and `--count-only` cannot be set at the same time, choose one")
	}
	if order := l.value("order"); strings.EqualFold(order, "none") {
		return fail(exitBadFeature, "bad sort order %s", order)
	}
	for _, field := range []string{"create", "mod"} {
		if low, high := l.number("min-"+field+"-rev"), l.number("max-"+field+"-rev"); high > 0 && low > high {
			return fail(exitBadFeature, "getMin%sRev(=%d) > getMax%[1]sRev(=%[3]d)",
				english.Capitalize(field), low, high)
		}
	}

	// etcdctl does not send negative revisions.
	l.flags = slices.DeleteFunc(l.flags, func(f flagValue) bool {
		return strings.HasSuffix(f.name, "rev") && strings.HasPrefix(f.value, "-")
	})
	return nil
}

func (c *call) runOperation(ctx context.Context) error {
	request, err := c.parseOperation(ctx, &c.commandLine)
	if err != nil {
		return err
	}

	response, err := do[kv.Response](ctx, c, request)
	switch {
	case err != nil:
		return err
	case c.isSet("count-only") && c.format() != "fields":
		f := fail(exitBadArguments, "--count-only is only for `--write-out=fields`")
		f.note = shell.Note{Text: "add -w fields", Suggestion: "etcdctl " + syntax.ShellJoin(c.Args) + " -w fields"}
		return f
	case c.isSet("print-value-only") && c.format() != "simple":
		return fail(exitBadArguments, "print-value-only is only for `--write-out=simple`")
	}

	if err := c.print(response); err != nil {
		return err
	}

	if kv.Wrote(response) {
		c.NoteOutput(shell.Note{Revision: int64(response.At())})
	}
	if r, ok := response.(kv.RangeResponse); ok && len(r.KVs) == 0 && c.format() == "simple" {
		text := "no key matches"
		if len(c.args) > 1 {
			text = "no key is in this range; to read two keys, use two commands"
		}
		c.NoteOutput(shell.Note{Text: text})
	}
	return nil
}

func (c *call) runCompaction(ctx context.Context) error {
	if len(c.args) != 1 {
		return fail(exitBadArguments, "compaction command needs 1 argument")
	}
	parsed, err := c.parseNumber(10)
	if err != nil {
		return err
	}
	return c.compact(ctx, parsed.(kv.CompactRequest))
}

// parseNumber returns the request of a command whose one argument is a number in the given base.
func (c *call) parseNumber(base int) (kv.Request, error) {
	n, err := strconv.ParseInt(c.args[0], base, 64)
	if err != nil {
		return nil, err
	}
	parsed, err := c.parse(strconv.FormatInt(n, base))
	return parsed.Request, err
}

func (c *call) compact(ctx context.Context, request kv.CompactRequest) error {
	_, err := do[kv.Response](ctx, c, request)
	if err == nil {
		c.Printf("compacted revision %d\n", request.Revision)
	}
	return err
}
