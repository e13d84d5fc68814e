package etcdctl

import (
	"fmt"
	"math"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
)

// compareTargets lists the fields that a comparison can test, with etcdctl's abbreviations.
var compareTargets = []struct {
	name, short string
	target      kv.Target
}{
	{"value", "val", kv.TargetValue},
	{"version", "ver", kv.TargetVersion},
	{"create", "c", kv.TargetCreate},
	{"mod", "m", kv.TargetMod},
	{"lease", "l", kv.TargetLease},
}

// ParseCompare reads a comparison such as `value("counter") = "5"` or `mod(config)=7`.
// etcdctl requires quotes around both operands; here they are optional.
func ParseCompare(text string) (kv.Compare, error) {
	compare, err := parseCompareFields(text)
	if err != nil {
		return kv.Compare{}, fmt.Errorf("comparison %s: %w", syntax.Quote(text), err)
	}
	return compare, nil
}

// parseCompareFields parses a transaction's comparison, such as `value("n") = "5"`. Errors do not quote the input.
func parseCompareFields(text string) (c kv.Compare, err error) {
	name, rest, ok := strings.Cut(text, "(")
	if !ok {
		return c, fmt.Errorf(`expected one such as value("counter") = "5"`)
	}

	if c.Target, err = parseCompareTarget(strings.TrimSpace(name)); err != nil {
		return c, err
	}
	if rest, err = cutKeys(&c, rest); err != nil {
		return c, err
	}
	if c.Operator, rest, err = cutOperator(strings.TrimSpace(rest)); err != nil {
		return c, err
	}

	value, rest, err := cutOperand(rest, "")
	if err != nil {
		return c, err
	}
	if rest != "" {
		return c, fmt.Errorf("unexpected %s at its end", syntax.Quote(rest))
	}
	return c, setOperand(&c, value)
}

// setOperand parses text as the right-hand side of c: a value, a lease ID or a number, depending on c.Target.
func setOperand(c *kv.Compare, text string) (err error) {
	switch c.Target {
	case kv.TargetValue:
		c.Value = text
	case kv.TargetLease:
		var id kv.LeaseID
		id, err = parseLeaseID(text)
		c.Number = int64(id)
	default:
		c.Number, err = syntax.ParseInt(text, math.MinInt64, math.MaxInt64)
	}
	return err
}

// cutKeys parses a comparison's key range into c. s starts just after the "(", and rest is the text after the ")". The
// range is one key, two keys, or --prefix or --from-key with a key.
func cutKeys(c *kv.Compare, s string) (rest string, err error) {
	var span flagValues
	rest, span.prefix = strings.CutPrefix(strings.TrimSpace(s), "--prefix ")
	if !span.prefix {
		rest, span.fromKey = strings.CutPrefix(rest, "--from-key ")
	}

	var args []string
	for range 2 {
		var arg string
		if arg, rest, err = cutOperand(rest, ") \t"); err != nil {
			return "", err
		}
		args = append(args, arg)

		rest = strings.TrimSpace(rest)
		if rest == "" || rest[0] == ')' {
			break
		}
	}

	rest, ok := strings.CutPrefix(rest, ")")
	if !ok {
		return "", fmt.Errorf("expected ) after the key")
	}
	keys, err := span.span(args)
	c.Key, c.End = keys.Key, keys.End
	return rest, err
}

// parseCompareTarget returns the field that a transaction's comparison tests, given a name such as "value" or "mod".
func parseCompareTarget(name string) (kv.Target, error) {
	var valid []string
	for _, t := range compareTargets {
		if name == t.name || name == t.short {
			return t.target, nil
		}
		valid = append(valid, t.name)
	}
	return 0, syntax.UnknownWord("target", name, valid)
}

// cutOperator parses the comparison operator at the start of s, and returns it with the rest of s.
func cutOperator(s string) (kv.Operator, string, error) {
	for _, o := range []kv.Operator{kv.NotEqual, kv.Equal, kv.Less, kv.Greater} {
		if rest, ok := strings.CutPrefix(s, o.String()); ok {
			return o, rest, nil
		}
	}
	return 0, "", fmt.Errorf("expected =, !=, <, or > after the key, found %s", syntax.Quote(s))
}

// cutOperand splits a possibly quoted operand off the start of s. An unquoted operand ends at the first of stopChars,
// or at the end of s.
func cutOperand(s, stopChars string) (operand, rest string, err error) {
	s = strings.TrimSpace(s)
	if s != "" && (s[0] == '"' || s[0] == '\'') {
		operand, rest, err = syntax.CutPiece(s)
		return operand, strings.TrimSpace(rest), err
	}

	end := strings.IndexAny(s, stopChars)
	if end < 0 {
		end = len(s)
	}
	operand = strings.TrimSpace(s[:end])
	if operand == "" || strings.ContainsAny(operand, " \t\"'") {
		return "", "", fmt.Errorf("expected a word or a quoted text, found %s", syntax.Quote(operand))
	}
	return operand, s[end:], nil
}
