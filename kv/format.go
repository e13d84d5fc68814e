package kv

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// String returns the request as an etcdctl command, such as `get --prefix config/`.
// Where etcdctl has no option, the option is named after the field.
func (r RangeRequest) String() string {
	return "get " + r.Span.String() +
		formatOption("rev", r.Revision) +
		formatOption("limit", r.Limit) +
		formatOption("order", r.Order) +
		formatOption("sort-by", r.Target) +
		formatOption("min-mod-rev", r.MinModRevision) +
		formatOption("max-mod-rev", r.MaxModRevision) +
		formatOption("min-create-rev", r.MinCreateRevision) +
		formatOption("max-create-rev", r.MaxCreateRevision) +
		formatFlag("keys-only", r.KeysOnly) +
		formatFlag("count-only", r.CountOnly) +
		formatFlag("consistency=s", r.Serializable)
}

// formatOption returns " --name=value", or "" if the value is 0.
func formatOption[T ~int64 | ~uint64 | ~uint8](name string, value T) string {
	if value == 0 {
		return ""
	}
	return say.Sprintf(" --%s=%v", name, value)
}

// formatFlag returns " --name", or "" if the flag is not set.
func formatFlag(name string, set bool) string {
	if set {
		return " --" + name
	}
	return ""
}

// formatEnum returns names[value]. An unknown value is formatted as a number after unknownPrefix.
func formatEnum(value uint8, names []string, unknownPrefix string) string {
	if int(value) < len(names) {
		return names[value]
	}
	return unknownPrefix + strconv.Itoa(int(value))
}

// String returns etcdctl's name of the order.
func (o SortOrder) String() string {
	return formatEnum(uint8(o), []string{"NONE", "ASCEND", "DESCEND"}, "ORDER")
}

// String returns etcdctl's name of the target.
func (t SortTarget) String() string {
	return formatEnum(uint8(t), []string{"KEY", "VERSION", "CREATE", "MODIFY", "VALUE"}, "TARGET")
}

// String returns the request as an etcdctl command, such as `put counter 6`.
func (r PutRequest) String() string {
	text := "put " + quoteArgument(r.Key)
	if !r.IgnoreValue || r.Value != "" {
		text += " " + quoteArgument(r.Value)
	}
	return text + formatOption("lease", r.Lease) + formatFlag("prev-kv", r.PrevKV) +
		formatFlag("ignore-value", r.IgnoreValue) + formatFlag("ignore-lease", r.IgnoreLease)
}

// String returns the request as an etcdctl command, such as `del --from-key m`.
func (r DeleteRangeRequest) String() string {
	return "del " + r.Span.String() + formatFlag("prev-kv", r.PrevKV)
}

// String returns the request as an etcdctl command, such as `compaction 7`.
func (r CompactRequest) String() string { return say.Sprintf("compaction %d", r.Revision) }

// String returns the request as an etcdctl command, such as `lease grant 60`, followed by
// the ID, which etcdctl leaves to the server.
func (r LeaseGrantRequest) String() string {
	return say.Sprintf("lease grant %d", r.TTL) + formatOption("id", r.ID)
}

// String returns the request as an etcdctl command, such as `lease revoke 1f`.
func (r LeaseRevokeRequest) String() string { return "lease revoke " + r.ID.String() }

// String returns the request as an etcdctl command, such as `lease keep-alive --once 1f`.
func (r LeaseKeepAliveRequest) String() string { return "lease keep-alive --once " + r.ID.String() }

// String returns text such as `lease checkpoint 1f`. etcdctl has no such command.
func (r LeaseCheckpointRequest) String() string { return "lease checkpoint " + r.ID.String() }

// String returns the command for r.Request.
func (r TimedRequest) String() string { return r.Request.String() }

// String returns the request as an etcdctl command, such as `lease timetolive 1f`.
func (r LeaseTimeToLiveRequest) String() string {
	return "lease timetolive " + r.ID.String() + formatFlag("keys", r.Keys)
}

// String returns the request as an etcdctl command: `lease list`.
func (LeaseListRequest) String() string { return "lease list" }

// String returns the request in the style of etcdctl, such as `alarm list` or `alarm disarm NOSPACE --member=2`.
func (r AlarmRequest) String() string {
	text := say.Sprintf("alarm %v", r.Action)
	if r.Alarm != NoAlarm {
		text += say.Sprintf(" %v", r.Alarm)
	}
	return text + formatOption("member", r.Member)
}

// String returns etcdctl's name of the action.
func (a AlarmAction) String() string {
	return formatEnum(uint8(a), []string{"list", "raise", "disarm"}, "action")
}

// String returns etcdctl's name of the alarm.
func (a Alarm) String() string {
	return formatEnum(uint8(a), []string{"NONE", "NOSPACE", "CORRUPT"}, "ALARM")
}

// String returns the transaction in one line, such as
// `txn value(counter)="5" → put counter 6; put status ok else get counter`.
func (r TxnRequest) String() string {
	text := "txn "
	if len(r.Compare) > 0 {
		text += join(r.Compare, " and ") + " "
	}
	text += "→ " + formatBranch(r.Success)
	if len(r.Failure) > 0 {
		text += " else " + formatBranch(r.Failure)
	}
	return text
}

// formatBranch formats the operations of a transaction's Success or Failure branch, separated by semicolons.
func formatBranch(ops []Request) string {
	if len(ops) == 0 {
		return "nothing"
	}

	text := make([]string, len(ops))
	for i, op := range ops {
		text[i] = say.Sprintf("%v", op)
		if _, nested := op.(TxnRequest); nested {
			text[i] = "(" + text[i] + ")"
		}
	}
	return strings.Join(text, "; ")
}

// String returns the span as arguments of etcdctl: one key, a key and an end, `--prefix p` or `--from-key k`.
func (s Span) String() string {
	switch {
	case s.End == "":
		return quoteArgument(s.Key)
	case s == Prefix(""):
		// This span starts at the key "\x00", so the next case would not recognize it.
		return `--prefix ""`
	case s == Prefix(s.Key):
		return "--prefix " + quoteArgument(s.Key)
	case s.End == endOfKeys:
		return "--from-key " + quoteArgument(s.Key)
	default:
		return quoteArgument(s.Key) + " " + quoteArgument(s.End)
	}
}

// String returns the comparison in the format of etcdctl, such as `mod(config)=7`. A range
// of keys is written in the parentheses as in a get.
func (c Compare) String() string {
	operand := c.operand()
	if c.Target == TargetValue {
		operand = strconv.Quote(operand)
	}
	return say.Sprintf("%v(%v)%v%s", c.Target, c.Span(), c.Operator, operand)
}

// operand returns the right-hand side of the comparison, without quotes.
func (c Compare) operand() string {
	switch c.Target {
	case TargetValue:
		return c.Value
	case TargetLease:
		return LeaseID(c.Number).String()
	default:
		return strconv.FormatInt(c.Number, 10)
	}
}

// String returns etcdctl's name of the target.
func (t Target) String() string {
	return formatEnum(uint8(t), []string{"version", "create", "mod", "value", "lease"}, "target")
}

// String returns etcdctl's sign for the operator.
func (o Operator) String() string {
	return formatEnum(uint8(o), []string{"=", ">", "<", "!="}, "operator")
}

// join formats each item with %v, and joins the results with separator.
func join[T any](items []T, separator string) string {
	text := make([]string, len(items))
	for i, item := range items {
		text[i] = say.Sprintf("%v", item)
	}
	return strings.Join(text, separator)
}

// quoteArgument is like quoteIfNeeded, but also quotes a word that would look like a typing mistake in a scenario.
// Responses don't use it, because stored scenarios compare their text.
func quoteArgument(s string) string {
	if syntax.FindSubstitute(s) != 0 {
		return strconv.Quote(s)
	}
	return quoteIfNeeded(s)
}

// quoteIfNeeded returns s as one word, in Go's quotes if necessary.
func quoteIfNeeded(s string) string {
	// A leading - or # would look like an option or a comment.
	if s == "" || s[0] == '-' || s[0] == '#' || strings.ContainsFunc(s, needsQuotes) {
		return strconv.Quote(s)
	}
	return s
}

// needsQuotes reports whether a key or value that contains r must be quoted when printed.
func needsQuotes(r rune) bool {
	// A fast path for the two ranges of ASCII with the letters and digits, of which long values mostly consist.
	inLetterRange := r > '=' && r < unicode.MaxASCII
	inDigitRange := r >= '*' && r <= ':'
	if inLetterRange || inDigitRange {
		return r == '\\'
	}
	return r == unicode.ReplacementChar || !unicode.IsGraphic(r) || unicode.IsSpace(r) ||
		strings.ContainsRune(`"'\;()=`, r)
}
