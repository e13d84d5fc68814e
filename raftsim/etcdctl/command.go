package etcdctl

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
)

// commands lists the supported etcdctl commands. compact is short for compaction.
var commands = []string{
	"put", "get", "del", "txn", "compaction", "compact", "lease", "alarm", "auth", "user", "role", "watch",
}

// Errors in the keys of a command.
var (
	ErrPrefixAndFromKey = errors.New("--prefix and --from-key exclude each other")
	ErrTwoKeys          = errors.New("expected one key with --prefix or --from-key, found two")
	// ErrEmptyRange is wrapped by the error for a watch of no keys.
	ErrEmptyRange = errors.New("the second key must come after the first")
)

// Command is a parsed etcdctl command line. It holds a watch or a request. A few commands, such as `alarm disarm`,
// also hold a second request to send afterwards.
type Command struct {
	// Request is the key-value request that the command sends. It is nil for a watch command.
	Request kv.Request
	// Then is a second request to send after Request, or nil. For example, `alarm disarm` first lists the alarms and
	// then disarms them, and a successful transaction may be followed by a compaction.
	Then kv.Request
	// Watch holds the arguments of a watch command. It is nil for all other commands.
	Watch *action.Watch
	// Ranged is set if the user wrote a prefix range as two keys (`get a b`) instead of `get a --prefix`. Formatting
	// preserves that spelling.
	Ranged bool
	// JSON is set by -w json, which prints the full response.
	JSON bool
	// ShortForm is the normalized text of a transaction in abbreviated syntax, such as `txn --key=k
	// --compare=value=5`, or of an encoded request. It is "" for all other commands.
	ShortForm string
}

// ParseRequest reads a request in the syntax of etcdctl, such as `put counter 6`, `get
// --prefix config/` or
//
//	txn --compare 'value("counter") = "5"' --then 'put counter 6' --else 'get counter'
//
// etcdctl reads the parts of a transaction from standard input. Here they are options, which can be repeated. Quoting
// works as in a scenario. The request is not validated; see kv.Validate. Use [Parse] for commands that are not a
// single request.
func ParseRequest(text string) (kv.Request, error) {
	c, err := Parse(text)
	switch {
	case err != nil:
		return nil, err
	case c.Watch != nil:
		return nil, fmt.Errorf("watch: expected a request, because a watch has many responses")
	case c.Then == kv.Request(kv.AlarmRequest{Action: kv.DisarmAlarm}):
		return nil, fmt.Errorf("alarm disarm: each alarm has a request of its own, which is not possible here")
	case c.Then != nil:
		return nil, fmt.Errorf("txn: --action: a compaction is a separate request, which is not possible here")
	}
	return c.Request, nil
}

// Parse parses any etcdctl command. Unlike [ParseRequest], it also accepts watches, and commands that need a second
// request, such as `alarm disarm`.
func Parse(text string) (Command, error) {
	if err := syntax.CheckText(text); err != nil {
		return Command{}, syntax.WithoutOffset(err)
	}
	words, _, err := syntax.Split(text)
	if err != nil {
		return Command{}, syntax.WithoutOffset(err)
	}

	r := syntax.NewReader(words, 0)
	c, err := parseCommand(&r, 0)
	return c, syntax.WithoutOffset(err)
}

// Read parses an etcdctl command from the remaining words of r.
func Read(r *syntax.Reader) (Command, error) { return parseCommand(r, 0) }

// Commands returns the names of the supported commands.
func Commands() []string { return slices.Clone(commands) }

// parseCommand reads an etcdctl command and its arguments. depth is the number of transactions that enclose it.
func parseCommand(r *syntax.Reader, depth int) (Command, error) {
	// Saved runs contain requests in base64 where etcdctl has no syntax, but never inside a transaction.
	if depth == 0 && r.Accept(encodedKeyword) {
		return parseEncoded(r)
	}

	name, err := r.Choice("command", commands...)
	if err != nil {
		return Command{}, err
	}

	var c Command
	switch name {
	case "put":
		err = c.parsePut(r)
	case "get", "del":
		err = c.parseKeys(r, name)
	case "txn":
		err = c.parseTxn(r, depth)
	case "lease":
		c.Request, err = parseLeaseCommand(r)
	case "alarm":
		c, err = parseAlarm(r)
	case "auth", "user", "role":
		c.Request, err = parseAuthCommand(r, name)
	case "watch":
		c.Watch = new(action.Watch)
		*c.Watch, err = ReadWatch(r, nil)
	default:
		c.Request, err = parseCompaction(r)
	}

	if err != nil {
		return Command{}, fmt.Errorf("%s: %w", name, err)
	}
	return c, nil
}

// parseFlags reads the flags of command into v, and returns its other arguments.
func (c *Command) parseFlags(r *syntax.Reader, command string, v *flagValues) ([]string, error) {
	args, err := (&syntax.OptionSet{Options: v.options(command)}).Parse(r)
	c.JSON = v.json
	return args, err
}

// parsePut reads the arguments of `put`.
func (c *Command) parsePut(r *syntax.Reader) error {
	var v flagValues
	args, err := c.parseFlags(r, "put", &v)
	if err != nil {
		return err
	}

	put := v.put
	put.PrevKV = v.prevKV
	if put.IgnoreValue && len(args) == 1 {
		args = append(args, "")
	}
	if len(args) != 2 {
		return wrongArguments("a key and a value", args)
	}

	put.Key, put.Value = args[0], args[1]
	c.Request = put
	return nil
}

// parseKeys reads the arguments of command, which is `get` or `del`.
func (c *Command) parseKeys(r *syntax.Reader, command string) error {
	var v flagValues
	args, err := c.parseFlags(r, command, &v)
	if err != nil {
		return err
	}

	span, err := v.span(args)
	// Two keys that happen to span a prefix must not be formatted with --prefix later.
	c.Ranged = len(args) == 2 && span == kv.Prefix(args[0])
	if command == "get" {
		v.get.Span = span
		c.Request = v.get
	} else {
		c.Request = kv.DeleteRangeRequest{Span: span, PrevKV: v.prevKV}
	}
	return err
}

// parseCompaction reads the revision argument of etcdctl's `compaction` command.
func parseCompaction(r *syntax.Reader) (kv.Request, error) {
	n, err := r.Int("a revision", math.MinInt64, math.MaxInt64)
	if err == nil {
		err = r.ExpectEnd()
	}
	return kv.CompactRequest{Revision: kv.Revision(n)}, err
}

// leaseIDSetter returns an option setter that parses a hexadecimal lease ID into id.
func leaseIDSetter(id *kv.LeaseID) func(string) error {
	return func(text string) (err error) {
		*id, err = parseLeaseID(text)
		return err
	}
}

// parseLeaseID parses a hexadecimal lease ID, as etcdctl prints it.
func parseLeaseID(text string) (kv.LeaseID, error) {
	n, err := strconv.ParseInt(text, 16, 64)
	if err != nil {
		return 0, fmt.Errorf("expected the id of a lease in hexadecimal digits, such as 1f, found %s",
			syntax.Quote(text))
	}
	return kv.LeaseID(n), nil
}

// intSetter returns an option setter that parses an integer into n. Like etcd's API, it allows negative ones.
func intSetter[N ~int64](n *N) func(string) error {
	return func(text string) error {
		v, err := syntax.ParseInt(text, math.MinInt64, math.MaxInt64)
		*n = N(v)
		return err
	}
}

// wrongArguments returns the error for too few or too many arguments.
func wrongArguments(expected string, args []string) error {
	return fmt.Errorf("expected %s, found %s", expected, english.Count(len(args), "word"))
}

// span returns the key range that the positional arguments args select, given the flags in v.
func (v *flagValues) span(args []string) (kv.Span, error) {
	switch {
	case len(args) > 2:
		return kv.Span{}, fmt.Errorf(
			"expected a key, or a key and the end of a range, found %d words: use one command for each key", len(args))
	case len(args) == 0:
		return kv.Span{}, fmt.Errorf("expected a key, or a key and the end of a range, found 0 words")
	case v.prefix && v.fromKey:
		return kv.Span{}, ErrPrefixAndFromKey
	case len(args) == 2 && (v.prefix || v.fromKey):
		return kv.Span{}, ErrTwoKeys
	case len(args) == 2:
		return kv.Span{Key: args[0], End: args[1]}, nil
	case v.prefix:
		return kv.Prefix(args[0]), nil
	case v.fromKey && args[0] == "":
		// A range can't start at the empty key, so use the range of all keys.
		return kv.Prefix(""), nil
	case v.fromKey:
		// As in etcd, this End means that there is no upper bound.
		return kv.Span{Key: args[0], End: "\x00"}, nil
	default:
		return kv.Span{Key: args[0]}, nil
	}
}

// parseAlarm reads `list` or `disarm`. Like etcdctl's, `disarm` lists the alarms and then disarms
// each of them.
func parseAlarm(r *syntax.Reader) (Command, error) {
	name, err := r.Choice("alarm command", "list", "disarm")
	if err != nil {
		return Command{}, err
	}

	c := Command{Request: kv.AlarmRequest{}}
	if name == "disarm" {
		c.Then = kv.AlarmRequest{Action: kv.DisarmAlarm}
	}
	if err = r.ExpectEnd(); err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return c, err
}
