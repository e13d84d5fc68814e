package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// The three lists of a transaction, in the order in which txn reads them.
const (
	compareList = iota
	successList
	failureList
)

// txnPrompts are what txn --interactive prints before each of its lists.
var txnPrompts = []string{"compares:", "success requests (get, put, del):", "failure requests (get, put, del):"}

// txnOptions give the parts of a transaction on the command line. etcdctl has no such flags.
var txnOptions = []string{"compare", "then", "else", "action"}

// operations is the parent of the commands that a transaction can contain.
var operations = new(command)

func init() { operations.adopt(operationCommands()) }

func (c *call) runTxn(ctx context.Context) (err error) {
	var parsed etcdctl.Command
	switch {
	case slices.ContainsFunc(txnOptions, c.has):
		parsed, err = c.parseTxnOptions()
	case len(c.args) > 0:
		err = fail(exitBadArguments, "txn command does not accept argument").
			explain("it reads the transaction from standard input: see etcdctl help txn")
	default:
		parsed.Request, err = c.readTxn(ctx)
	}
	if err != nil {
		return err
	}

	request := parsed.Request.(kv.TxnRequest)
	response, err := do[kv.TxnResponse](ctx, c, request)
	var reason string
	if c.client.OnTxn != nil {
		ctx, cancel := c.withTimeout(ctx)
		reason = c.client.OnTxn(ctx, request, response, err)
		cancel()
	}

	if err == nil {
		err = c.printTxn(response, reason)
	}
	if then, ok := parsed.Then.(kv.CompactRequest); ok && err == nil && response.Succeeded {
		// Without a revision of its own, the compaction uses that of the transaction.
		then.Revision = cmp.Or(then.Revision, response.Revision)
		err = c.compact(ctx, then)
	}
	return err
}

func (c *call) printTxn(response kv.TxnResponse, reason string) error {
	note := shell.Note{Text: reason, Failed: !response.Succeeded}
	if kv.Wrote(response) {
		note.Revision = int64(response.Revision)
	}
	text, err := c.render(c.node, response)
	if err != nil {
		return err
	}

	// In the simple format, the note belongs to the first line.
	end := len(text)
	if c.format() == "simple" {
		end = strings.IndexByte(text, '\n') + 1
	}
	c.Printf("%s", text[:end])
	if note != (shell.Note{}) {
		c.NoteOutput(note)
	}
	c.Printf("%s", text[end:])
	return nil
}

// readTxn reads a transaction from standard input.
func (c *call) readTxn(ctx context.Context) (kv.Request, error) {
	// Explain the wait to a user who gets no prompts and has pasted no input.
	if c.Interactive() && !c.isSet("interactive") && len(c.Pasted(1)) == 0 {
		c.Note(shell.Note{
			Text: "enter the compares, success requests, and failure requests, ending each list with an empty line",
		})
	}

	var txn kv.TxnRequest
	for list, prompt := range txnPrompts {
		if c.isSet("interactive") {
			c.Printf("%s\n", prompt)
		}
		if err := c.readTxnList(ctx, &txn, list); err != nil {
			c.discardPastedTxn(ctx)
			return nil, err
		}
	}
	return txn, nil
}

// readTxnList reads one of the three lists into txn.
func (c *call) readTxnList(ctx context.Context, txn *kv.TxnRequest, list int) error {
	isTranscript := c.skipPastedPrompt(ctx, list)
	for n := 0; !c.pastedListEnds(ctx, list); n++ {
		// A web page does not show the last empty line.
		if isTranscript && list == failureList && len(c.Pasted(1)) == 0 {
			break
		}

		line, err := c.ReadLine(ctx)
		line = strings.TrimSpace(line)
		switch {
		case errors.Is(err, io.EOF):
			f := fail(exitInvalidInput, "EOF").
				explain("each of the three lists must end with an empty line, even the last one")
			// Unless a line is cut off, suggest what was read, with the missing empty lines.
			if hasRead := list > compareList || n > 0; hasRead && line == "" {
				f.note.Suggestion, _ = formatTxn(*txn)
			}
			return f
		case err != nil || line == "":
			return err
		// This only bounds the input. The node applies the real limit.
		case n > 100*kv.MaxTxnOps:
			return kv.ErrTooManyOps
		}

		if err := c.addTxnLine(ctx, txn, list, line); err != nil {
			if f, ok := errors.AsType[*exitError](err); ok && promptIndex(line) >= 0 {
				f.note.Text = "this line is a prompt that txn --interactive prints, not input: remove it"
			}
			return err
		}
	}
	return nil
}

// promptIndex returns the list that a line of a transcript is the prompt of, or -1. Their wording varies.
func promptIndex(line string) int {
	line = strings.TrimLeft(line, "# ")
	return slices.IndexFunc([]string{"compares:", "success requests", "failure requests"}, func(prompt string) bool {
		return strings.HasPrefix(line, prompt)
	})
}

// skipPastedPrompt drops the prompt for a list from a pasted transcript, with the empty lines and comments before it.
// It reports whether there was one.
func (c *call) skipPastedPrompt(ctx context.Context, list int) bool {
	const maxLinesBefore = 8
	lines := c.Pasted(maxLinesBefore + 1)
	i := slices.IndexFunc(lines, func(l shell.PastedLine) bool {
		return (l.Text != "" && l.Text[0] != '#') || promptIndex(l.Text) >= 0
	})
	if i < 0 || promptIndex(lines[i].Text) != list {
		return false
	}

	for range i + 1 {
		c.Discard(ctx)
	}
	return true
}

// pastedListEnds reports whether a pasted transcript goes on without the empty line that ends a list. It drops
// comments.
func (c *call) pastedListEnds(ctx context.Context, list int) bool {
	for ; ctx.Err() == nil; c.Discard(ctx) {
		next := c.Pasted(1)
		if len(next) == 0 {
			break
		}
		text := next[0].Text
		outcome := strings.TrimLeft(text, "# ")
		// The list ends at a shell command, at a later list's prompt, or at the transaction's printed outcome.
		if next[0].ForShell || promptIndex(text) > list || outcome == "SUCCESS" || outcome == "FAILURE" {
			return true
		}
		if !strings.HasPrefix(text, "#") {
			break
		}
	}
	return false
}

// discardPastedTxn drops the rest of a pasted transaction after an error. The shell would otherwise run the requests of
// both branches, because it accepts them without the word etcdctl.
func (c *call) discardPastedTxn(ctx context.Context) {
	discarded := false
	for next := c.Pasted(1); len(next) > 0 && !next[0].ForShell && ctx.Err() == nil; next = c.Pasted(1) {
		c.Discard(ctx)
		discarded = true
	}
	if discarded {
		c.hint("the pasted lines up to the next etcdctl command are ignored")
	}
}

// addTxnLine parses a line of one of the three lists into txn.
func (c *call) addTxnLine(ctx context.Context, txn *kv.TxnRequest, list int, line string) error {
	if list == compareList {
		compare, err := parseCompare(line)
		txn.Compare = append(txn.Compare, compare)
		return err
	}

	words, err := splitRequest(line)
	if err != nil {
		return err
	}
	if len(words) < 2 {
		return fail(exitInvalidInput, "invalid txn compare request: %s", line).explain("a request needs a key")
	}

	l, err := parseCommandLine(operations, words)
	// The command is still the parent, operations, if the line names none of get, put and del.
	if err != nil || l.command == operations {
		f := fail(exitInvalidInput, "invalid txn request: %s", line)
		if l.command != nil && err != nil {
			return f.explain("%v", err)
		}
		return f.explain("expected get, put, or del, or an empty line to end this list")
	}

	request, err := c.parseOperation(ctx, &l)
	if list == successList {
		txn.Success = append(txn.Success, request)
	} else {
		txn.Failure = append(txn.Failure, request)
	}
	return err
}

// parseCompare is stricter than etcdctl.ParseCompare, so that what works here also works with etcdctl.
func parseCompare(line string) (kv.Compare, error) {
	target, rest, hasParenthesis := strings.Cut(line, "(")
	var key, operator, operand string
	n, _ := fmt.Sscanf(rest, "%q) %s %q", &key, &operator, &operand)

	var f *exitError
	switch {
	case !hasParenthesis:
		f = fail(exitInvalidInput, "malformed comparison: %s", line)
	case n != 3:
		f = fail(exitInvalidInput, "malformed comparison: %s; got %s(%q) %s %q", line, target, key, operator, operand)
	case !slices.Contains(strings.Fields("ver version c create m mod val value lease"), target):
		f = fail(exitInvalidInput, "malformed comparison: %s (unknown target %s)", line, target)
	case !slices.Contains([]string{"=", "!=", "<", ">"}, operator):
		return kv.Compare{}, fail(exitInvalidInput, "%w: the operator must be =, !=, <, or >: %s", ErrUnlikeEtcd, line)
	default:
		compare, err := etcdctl.ParseCompare(fmt.Sprintf("%s(%q) %s %q", target, key, operator, operand))
		if err != nil {
			return compare, fail(exitInvalidInput, "invalid txn compare request: %s", line).explain("%v", err)
		}
		return compare, nil
	}

	// If the lenient parser understands the line, show how etcdctl wants it written.
	if meant, err := etcdctl.ParseCompare(line); err == nil && meant.End == "" {
		return meant, f.explain("etcdctl needs exactly these quotes and spaces: %s", formatCompare(meant))
	}
	return kv.Compare{}, f.explain(`expected a compare such as value("key") = "text", or an empty line to end the list`)
}

func formatCompare(c kv.Compare) string {
	operand := strconv.FormatInt(c.Number, 10)
	if c.Target == kv.TargetValue {
		operand = c.Value
	}
	return fmt.Sprintf("%v(%q) %v %q", c.Target, c.Key, c.Operator, operand)
}

// splitRequest splits a line of standard input into words, as etcdctl does. Quotes count only at the start of a word,
// and one that is never closed is ignored.
func splitRequest(line string) (words []string, err error) {
	unclosed := 0
	for line = strings.TrimLeft(line, " \t"); line != ""; line = strings.TrimLeft(line, " \t") {
		end := strings.IndexAny(line, " \t")
		if end < 0 {
			end = len(line)
		}
		word := line[:end]

		if quote := line[0]; quote == '"' || quote == '\'' {
			end = closingQuote(line) + 1
			if end == 0 {
				// The quote is never closed, so skip it.
				line = line[1:]
				unclosed++
				if unclosed > 100 { // each one costs a scan of the line
					return nil, fail(exitInvalidInput, "%w: too many quotes are never closed", ErrUnlikeEtcd)
				}
				continue
			}
			word = line[1 : end-1]
			if quote == '"' {
				if word, err = strconv.Unquote(line[:end]); err != nil {
					return nil, fail(exitInvalidInput, "%w", err).explain("double-quoted text uses Go's escapes")
				}
			}
		}
		words = append(words, word)
		line = line[end:]
	}
	return words, nil
}

// closingQuote returns the index of the quote that ends the quoted text at the start of line, or -1.
func closingQuote(line string) int {
	for i := 1; i < len(line); i++ {
		if line[i] == line[0] {
			return i
		} else if line[i] == '\\' && line[0] == '"' {
			i++
		}
	}
	return -1
}

// parseTxnOptions parses a transaction whose parts are options, and adds a note with etcdctl's real syntax.
func (c *call) parseTxnOptions() (etcdctl.Command, error) {
	options := []string{"txn"}
	for _, f := range c.flags {
		if f.name == "key" || slices.Contains(txnOptions, f.name) {
			options = append(options, "--"+f.name+"="+f.value)
		}
	}

	const invented = "etcdctl has no such options for txn, although some tutorials show them"
	parsed, err := readCommand(options, c.args)
	if err != nil {
		return parsed, fail(exitBadArguments, "%w: %w", ErrUnlikeEtcd, err).
			explain("%s: see etcdctl help txn", invented)
	}

	note := shell.Note{Text: invented + ", and it can't express this transaction"}
	if script, ok := formatTxn(parsed.Request.(kv.TxnRequest)); ok {
		note = shell.Note{Text: invented + ". It reads the transaction from standard input:", Suggestion: script}
	}
	if parsed.Then != nil {
		c.hint("a compaction is a separate request, not part of the transaction")
	}
	c.hints = append(c.hints, note)
	return parsed, nil
}

// formatTxn returns the command with which etcdctl runs txn. ok is false if there is none.
func formatTxn(txn kv.TxnRequest) (script string, ok bool) {
	lines := []string{"etcdctl txn <<'EOF'"}
	for _, compare := range txn.Compare {
		// etcdctl can't compare a range, and panics on a comparison of leases.
		if compare.End != "" || compare.Target == kv.TargetLease {
			return "", false
		}
		lines = append(lines, formatCompare(compare))
	}

	for _, branch := range [][]kv.Request{txn.Success, txn.Failure} {
		lines = append(lines, "")
		for _, request := range branch {
			line := kv.Command(request)
			// etcdctl has no nested transactions, and takes a word that begins with a dash for a flag even if quoted.
			if _, isNested := request.(kv.TxnRequest); isNested || strings.Contains(line, " '-") {
				return "", false
			}
			lines = append(lines, line)
		}
	}
	return strings.Join(append(lines, "", "EOF"), "\n"), true
}
