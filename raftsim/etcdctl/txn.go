package etcdctl

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
)

// txnBuilder accumulates the options of a txn command into a request.
type txnBuilder struct {
	kv.TxnRequest
	// depth is the number of enclosing transactions.
	depth int
	// key is the value of the last --key option. Comparisons such as --compare=value=5 apply to it.
	key string
	// then is the compaction to send after the transaction succeeds (--action=compaction), or nil if there is none.
	then kv.Request
	// canonical accumulates the normalized text of the txn flags parsed so far.
	canonical strings.Builder
	// short is set once a flag of the abbreviated txn syntax (--key, --action) has been parsed.
	short bool
}

// parseTxn reads a transaction, either in the long form with etcdctl's comparisons and commands, or in the short form
// that some tutorials use:
//
//	txn --key=/counter --compare=value=5 --action=/counter,put,6 --action=/status,put,success
func (c *Command) parseTxn(r *syntax.Reader, depth int) error {
	if depth > kv.MaxTxnOps {
		return fmt.Errorf("transactions are nested more than %d levels deep", kv.MaxTxnOps)
	}

	v := flagValues{txn: txnBuilder{depth: depth}}
	args, err := c.parseFlags(r, "txn", &v)
	if err == nil && len(args) > 0 {
		err = fmt.Errorf("unexpected %s: expected --compare, --then, --else, --key, or --action before it",
			syntax.Quote(args[0]))
	}

	t := &v.txn
	c.Request, c.Then = t.TxnRequest, t.then
	if t.short {
		c.ShortForm = "txn" + t.canonical.String()
		if c.JSON {
			c.ShortForm += " -w json"
		}
	}
	return err
}

// branchSetter returns the setter of --then or --else, which parses a command and appends it to ops.
func (t *txnBuilder) branchSetter(ops *[]kv.Request, flagName string) func(string) error {
	return func(text string) error {
		op, err := parseTxnOp(text, t.depth+1)
		if err != nil {
			return err
		}

		*ops = append(*ops, op)
		// Only the canonical text of the outermost transaction is used.
		if t.depth == 0 {
			t.canonical.WriteString(" " + flagName + " " + kv.Quote(kv.Command(op)))
		}
		return nil
	}
}

// recordShortOption appends name=text to t.canonical, and notes that the short syntax (--key, --action) is in use.
func (t *txnBuilder) recordShortOption(name, text string) {
	t.short = true
	t.canonical.WriteString(" " + name + "=")
	if syntax.FindSubstitute(name+"="+text) != 0 {
		t.canonical.WriteString(strconv.Quote(text))
	} else if text != "" {
		t.canonical.WriteString(kv.Quote(text))
	}
}

// parseTxnOp parses text as an operation of a transaction branch. depth is the number of enclosing transactions.
func parseTxnOp(text string, depth int) (kv.Request, error) {
	// Each level holds its own unquoted copy of the text.
	const maxDeepBytes = 1 << 20
	if depth > maxReadableDepth+1 && len(text) > maxDeepBytes {
		return nil, fmt.Errorf("an operation nested more than %d levels deep is limited to 1 MiB", maxReadableDepth+1)
	}

	words, _, err := syntax.Split(text)
	if err != nil {
		return nil, syntax.WithoutOffset(err)
	}
	if len(words) > 0 {
		switch words[0].Text {
		case "lease", "alarm", "watch", "compact", "compaction":
			return nil, fmt.Errorf("%s can't be in a transaction: expected put, get, del, or txn", words[0].Text)
		}
	}

	r := syntax.NewReader(words, 0)
	c, err := parseCommand(&r, depth)
	if err == nil && c.JSON {
		err = fmt.Errorf("-w json belongs to the whole transaction")
	}
	if err == nil && c.Then != nil {
		err = fmt.Errorf("a compaction belongs to the outermost transaction")
	}
	return c.Request, syntax.WithoutOffset(err)
}

// setKey handles --key, which names the key for later comparisons such as --compare=value=5.
func (t *txnBuilder) setKey(text string) error {
	t.key = text
	if text == "" {
		return fmt.Errorf("expected a key, found an empty word")
	}
	t.recordShortOption("--key", text)
	return nil
}

// addCompare handles --compare. text is either `value("k") = "5"`, as in etcdctl, or the short form `value=5`.
func (t *txnBuilder) addCompare(text string) error {
	name := text
	if i := strings.IndexAny(text, "=!<>("); i >= 0 {
		name = text[:i]
	}

	// The short form has an operator before any parenthesis. Leave everything else to ParseCompare.
	if name == text || text[len(name)] == '(' {
		c, err := ParseCompare(text)
		if err == nil {
			t.Compare = append(t.Compare, c)
			// To spell the option, format a transaction with only this comparison.
			t.canonical.WriteString(kv.Command(kv.TxnRequest{Compare: []kv.Compare{c}})[len("txn"):])
		}
		return err
	}

	c, err := t.shortCompare(strings.TrimSpace(name), text[len(name):])
	if err != nil {
		return fmt.Errorf("comparison %s: %w", syntax.Quote(text), err)
	}
	t.Compare = append(t.Compare, c)
	t.recordShortOption("--compare", text)
	return nil
}

// shortCompare parses an abbreviated comparison, which tests the key given by the preceding --key flag. For `value=5`,
// name is "value" and rest is "=5". A bare `value=` tests that the key does not exist.
func (t *txnBuilder) shortCompare(name, rest string) (kv.Compare, error) {
	c := kv.Compare{Key: t.key}
	if t.key == "" {
		return c, fmt.Errorf(`expected --key before it, or a comparison such as value("counter") = "5"`)
	}

	var err error
	if c.Target, err = parseCompareTarget(name); err != nil {
		return c, err
	}
	if c.Operator, rest, err = cutOperator(rest); err != nil {
		return c, err
	}

	if c.Target == kv.TargetValue && c.Operator == kv.Equal && rest == "" {
		// A missing key has create revision 0.
		c.Target = kv.TargetCreate
		return c, nil
	}
	if c.Target != kv.TargetValue {
		rest = strings.TrimSpace(rest)
	}
	return c, setOperand(&c, rest)
}

// compactionAction is the --action value that requests a compaction, which is sent after the transaction.
const compactionAction = "compaction"

// addAction handles --action. text is `KEY,put,VALUE`, `KEY,create,VALUE`, `KEY,delete` or `compaction[,REVISION]`.
func (t *txnBuilder) addAction(text string) error {
	t.recordShortOption("--action", text)
	parts := strings.SplitN(text, ",", 3)
	// With three parts, "compaction" is an ordinary key.
	if parts[0] == compactionAction && len(parts) < 3 {
		return t.setCompaction(parts[1:])
	}
	if len(parts) < 2 {
		return fmt.Errorf("%s is not an action: expected one such as /counter,put,6 or /counter,delete or compaction",
			syntax.Quote(text))
	}

	key, verb := parts[0], parts[1]
	switch {
	case verb == "delete" && len(parts) == 2:
		t.Success = append(t.Success, kv.Delete(key))
	case verb == "put" && len(parts) == 3:
		t.Success = append(t.Success, kv.PutRequest{Key: key, Value: parts[2]})
	case verb == "create" && len(parts) == 3:
		// The key must not exist yet, that is, have create revision 0.
		t.Compare = append(t.Compare, kv.Compare{Key: key, Target: kv.TargetCreate})
		t.Success = append(t.Success, kv.PutRequest{Key: key, Value: parts[2]})
	case verb == "put" || verb == "create":
		return fmt.Errorf("%s lacks a value: expected %s,%s,VALUE", syntax.Quote(text), key, verb)
	case verb == "delete":
		return fmt.Errorf("%s is too long: expected %s,delete", syntax.Quote(text), key)
	default:
		return syntax.UnknownWord("action", verb, []string{"put", "delete", "create"})
	}
	return nil
}

// setCompaction handles --action=compaction[,REVISION]. rest holds the revision, if one was given.
func (t *txnBuilder) setCompaction(rest []string) error {
	if t.then != nil {
		return fmt.Errorf("there is already a compaction")
	}

	// Revision 0 stands for the revision of the transaction itself.
	var n int64
	if len(rest) > 0 {
		var err error
		if n, err = syntax.ParseInt(rest[0], 1, math.MaxInt64); err != nil {
			return err
		}
	}
	t.then = kv.CompactRequest{Revision: kv.Revision(n)}
	return nil
}
