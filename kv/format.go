package kv

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// String returns the request as an etcdctl command, such as `get --prefix config/`.
// Where etcdctl has no option, the option is named after the field.
func (r RangeRequest) String() string {
	var text strings.Builder
	text.WriteString("get " + r.Span.String())
	number := func(option string, n int64) {
		if n != 0 {
			fmt.Fprintf(&text, " --%s=%d", option, n)
		}
	}
	number("rev", int64(r.Revision))
	number("limit", r.Limit)
	if r.Order != SortNone {
		fmt.Fprintf(&text, " --order=%v", r.Order)
	}
	if r.Target != SortByKey {
		fmt.Fprintf(&text, " --sort-by=%v", r.Target)
	}
	number("min-mod-rev", int64(r.MinModRevision))
	number("max-mod-rev", int64(r.MaxModRevision))
	number("min-create-rev", int64(r.MinCreateRevision))
	number("max-create-rev", int64(r.MaxCreateRevision))
	text.WriteString(formatFlag("keys-only", r.KeysOnly) + formatFlag("count-only", r.CountOnly))
	text.WriteString(formatFlag("consistency=s", r.Serializable))
	return text.String()
}

// formatFlag returns " --name", or "" if the flag is not set.
func formatFlag(name string, set bool) string {
	if set {
		return " --" + name
	}
	return ""
}

// String returns etcdctl's name of the order.
func (o SortOrder) String() string {
	switch o {
	case SortNone:
		return "NONE"
	case SortAscend:
		return "ASCEND"
	case SortDescend:
		return "DESCEND"
	default:
		return fmt.Sprintf("ORDER%d", uint8(o))
	}
}

// String returns etcdctl's name of the target.
func (t SortTarget) String() string {
	switch t {
	case SortByKey:
		return "KEY"
	case SortByVersion:
		return "VERSION"
	case SortByCreate:
		return "CREATE"
	case SortByMod:
		return "MODIFY"
	case SortByValue:
		return "VALUE"
	default:
		return fmt.Sprintf("TARGET%d", uint8(t))
	}
}

// String returns the request as an etcdctl command, such as `put counter 6`.
func (r PutRequest) String() string {
	text := "put " + quoteIfNeeded(r.Key)
	if !r.IgnoreValue || r.Value != "" {
		text += " " + quoteIfNeeded(r.Value)
	}
	if r.Lease != 0 {
		text += " --lease=" + r.Lease.String()
	}
	return text + formatFlag("prev-kv", r.PrevKV) +
		formatFlag("ignore-value", r.IgnoreValue) + formatFlag("ignore-lease", r.IgnoreLease)
}

// String returns the request as an etcdctl command, such as `del --from-key m`.
func (r DeleteRangeRequest) String() string {
	return "del " + r.Span.String() + formatFlag("prev-kv", r.PrevKV)
}

// String returns the request as an etcdctl command, such as `compaction 7`.
func (r CompactRequest) String() string { return fmt.Sprintf("compaction %d", r.Revision) }

// String returns the request as an etcdctl command, such as `lease grant 60`, followed by
// the ID, which etcdctl leaves to the server.
func (r LeaseGrantRequest) String() string {
	text := fmt.Sprintf("lease grant %d", r.TTL)
	if r.ID != 0 {
		text += " --id=" + r.ID.String()
	}
	return text
}

// String returns the request as an etcdctl command, such as `lease revoke 1f`.
func (r LeaseRevokeRequest) String() string { return "lease revoke " + r.ID.String() }

// String returns the request as an etcdctl command, such as `lease keep-alive --once 1f`.
func (r LeaseKeepAliveRequest) String() string { return "lease keep-alive --once " + r.ID.String() }

// String returns the request as an etcdctl command, such as `lease timetolive 1f`.
func (r LeaseTimeToLiveRequest) String() string {
	return "lease timetolive " + r.ID.String() + formatFlag("keys", r.Keys)
}

// String returns the request as an etcdctl command: `lease list`.
func (LeaseListRequest) String() string { return "lease list" }

// String returns the request in the style of etcdctl, such as `alarm list` or `alarm disarm NOSPACE --member=2`.
func (r AlarmRequest) String() string {
	text := fmt.Sprintf("alarm %v", r.Action)
	if r.Alarm != NoAlarm {
		text += fmt.Sprintf(" %v", r.Alarm)
	}
	if r.Member != 0 {
		text += fmt.Sprintf(" --member=%d", r.Member)
	}
	return text
}

// String returns etcdctl's name of the action.
func (a AlarmAction) String() string {
	switch a {
	case ListAlarms:
		return "list"
	case RaiseAlarm:
		return "raise"
	case DisarmAlarm:
		return "disarm"
	default:
		return fmt.Sprintf("action%d", uint8(a))
	}
}

// String returns etcdctl's name of the alarm.
func (a Alarm) String() string {
	switch a {
	case NoAlarm:
		return "NONE"
	case NoSpace:
		return "NOSPACE"
	case Corrupt:
		return "CORRUPT"
	default:
		return fmt.Sprintf("ALARM%d", uint8(a))
	}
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
		text[i] = fmt.Sprint(op)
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
		return quoteIfNeeded(s.Key)
	case s == Prefix(""):
		return `--prefix ""`
	case s == Prefix(s.Key):
		return "--prefix " + quoteIfNeeded(s.Key)
	case s.End == endOfKeys:
		return "--from-key " + quoteIfNeeded(s.Key)
	default:
		return quoteIfNeeded(s.Key) + " " + quoteIfNeeded(s.End)
	}
}

// String returns the comparison in the format of etcdctl, such as `mod(config)=7`. A range
// of keys is written in the parentheses as in a get.
func (c Compare) String() string {
	operand := strconv.FormatInt(c.Number, 10)
	if c.Target == TargetValue {
		operand = strconv.Quote(c.Value)
	}
	if c.Target == TargetLease {
		operand = LeaseID(c.Number).String()
	}
	return fmt.Sprintf("%v(%v)%v%s", c.Target, c.Span(), c.Operator, operand)
}

// String returns etcdctl's name of the target.
func (t Target) String() string {
	switch t {
	case TargetVersion:
		return "version"
	case TargetCreate:
		return "create"
	case TargetMod:
		return "mod"
	case TargetValue:
		return "value"
	case TargetLease:
		return "lease"
	default:
		return fmt.Sprintf("target%d", uint8(t))
	}
}

// String returns etcdctl's sign for the operator.
func (o Operator) String() string {
	switch o {
	case Equal:
		return "="
	case Greater:
		return ">"
	case Less:
		return "<"
	case NotEqual:
		return "!="
	default:
		return fmt.Sprintf("operator%d", uint8(o))
	}
}

// join formats each item with fmt.Sprint, and joins the results with separator.
func join[T any](items []T, separator string) string {
	text := make([]string, len(items))
	for i, item := range items {
		text[i] = fmt.Sprint(item)
	}
	return strings.Join(text, separator)
}

// quoteIfNeeded returns s as one word, in Go's quotes if necessary.
func quoteIfNeeded(s string) string {
	if s == "" || s[0] == '-' || s[0] == '#' || strings.ContainsFunc(s, needsQuotes) {
		return strconv.Quote(s)
	}
	return s
}

// needsQuotes reports whether a key or value that contains r must be quoted when printed.
func needsQuotes(r rune) bool {
	if r > '=' && r < unicode.MaxASCII || r >= '*' && r <= ':' { // letters and digits, which long values mostly are
		return r == '\\'
	}
	return r == unicode.ReplacementChar || !unicode.IsGraphic(r) || unicode.IsSpace(r) ||
		strings.ContainsRune(`"'\;()=`, r)
}
