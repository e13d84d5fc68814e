package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/minimize"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// Limits on the search for hints, which suggest how a violation might be due to a mistake in recording the history.
const (
	maxTrialSteps     = 100_000   // for one check of a modified history
	maxHintSteps      = 1_000_000 // for all such checks together
	maxHintOps        = 20_000    // longer histories get no hints
	maxHintCandidates = 8         // values to try, or operations to name, in one hint
)

// hintSearch looks for recording mistakes, such as a wrong initial value, that would explain a non-linearizable
// history. It checks modified copies of the failing partition until one is linearizable.
type hintSearch struct {
	named   Named
	options Options
	// entries holds the operations of the partition, such as one key, that is not linearizable.
	entries []history.Entry
	// historyIndices[i] is the index of entries[i] in the whole history.
	historyIndices []int
	// subject is the phrase by which messages refer to the non-linearizable object: its key, or "it" if it has none.
	subject   string
	key       string
	stepsLeft int64
	poll      func(int64) bool
}

// Hints implements Prepared.
func (p *prepared[S, I, O]) Hints(v linearize.Verdict, opts linearize.Options) []string {
	if v.Result != linearize.Violation || len(v.Conflict) == 0 || v.Rule == linearize.RuleClientOrder {
		return nil
	}

	t := &hintSearch{named: p.named, options: p.options, stepsLeft: maxHintSteps, poll: opts.Poll}
	// Only the partition of the blamed operation matters.
	in := p.ops[v.Conflict[0]].Input
	for i := range p.entries {
		if p.model.Partition == nil || p.model.Partition(p.ops[i].Input) == p.model.Partition(in) {
			t.entries = append(t.entries, p.entries[i])
			t.historyIndices = append(t.historyIndices, i)
		}
	}
	if len(t.entries) > maxHintOps {
		return nil
	}

	if p.model.Partition != nil {
		t.key = p.entries[v.Conflict[0]].Key
	}
	t.subject = cmp.Or(t.key, "it")
	return slices.Concat(t.initialValueHints(), t.failedOpHints(), t.similarValueHints())
}

// isLinearizable reports whether entries, a modified copy of the history, are linearizable from the given initial
// state. It returns false if the step budget is used up or the model rejects the input.
func (t *hintSearch) isLinearizable(entries []history.Entry, initial Initial) bool {
	if t.stepsLeft <= 0 {
		return false
	}
	p, err := t.named.prepare(t.named, entries, Options{Initial: initial})
	if err != nil {
		return false
	}

	v := p.check(linearize.Options{Steps: min(maxTrialSteps, t.stepsLeft), Poll: t.poll}, false)
	// Also charge a step for parsing each entry.
	t.stepsLeft -= v.Steps + int64(len(entries))
	return v.Result == linearize.Linearizable
}

// initialValueHints returns a hint if another initial value would make the history linearizable. The hint names the
// value if one that occurs in the history works.
func (t *hintSearch) initialValueHints() []string {
	// An "observed" initial value matches any. There is no hint if the user chose that already, or it does not help.
	if t.options.Initial.forKey(t.key).observed || !t.isLinearizable(t.entries, observedInitial) {
		return nil
	}

	// Suggest the form KEY=VALUE only if the user already gives values per key.
	flag := ""
	if len(t.options.Initial.keys) > 0 && t.key != "" {
		flag = t.key + "="
	}

	var tried []any
	for i := range t.entries {
		for _, v := range append(scalarsIn(t.entries[i].Result), scalarsIn(t.entries[i].Value)...) {
			if len(tried) == maxHintCandidates {
				break
			}
			if slices.Contains(tried, v) || !needsNoQuotes(v) {
				continue
			}
			tried = append(tried, v)
			if t.isLinearizable(t.entries, Initial{allKeys: initialValue{given: true, value: v}}) {
				return []string{fmt.Sprintf("%s would be linearizable if the initial value were %s: --initial %s%s",
					t.subject, formatForHint(v), flag, history.Text(v))}
			}
		}
	}
	return []string{fmt.Sprintf("%s would be linearizable with other initial data: --initial %sobserved",
		t.subject, flag)}
}

// needsNoQuotes reports whether a value can be passed to --initial without quotes.
func needsNoQuotes(v any) bool {
	const safe = "-_.:/0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	text := history.Text(v)
	isWord := text != "" && strings.Trim(text, safe) == ""
	// "observed" is a keyword of --initial, and a string such as "true" would be parsed as another type.
	return isWord && text != "observed" && parseScalar(text) == v
}

// scalarsIn flattens v, a scalar or nested lists, into its scalars. It skips maps.
func scalarsIn(v any) []any {
	switch v := v.(type) {
	case []any:
		var all []any
		for _, e := range v {
			all = append(all, scalarsIn(e)...)
		}
		return all
	case map[string]any:
		return nil
	}
	return []any{toScalar(v)}
}

// failedOpHints returns a hint if the history would be linearizable had a few operations that are recorded as failed
// taken effect. The hint names a minimal set of them.
func (t *hintSearch) failedOpHints() []string {
	var failed []int
	for i := range t.entries {
		if t.entries[i].Outcome == linearize.Refused {
			failed = append(failed, i)
		}
	}
	if len(failed) == 0 || !t.passesIfUnknown(failed) {
		return nil
	}

	failed, _ = minimize.Core(failed, func(rest []int) (passes, decided bool) { return t.passesIfUnknown(rest), true })
	if len(failed) > maxHintCandidates {
		return nil
	}

	names := make([]string, len(failed))
	for k, i := range failed {
		e := &t.entries[i]
		names[k] = format.Operation(t.historyIndices[i], e.Name, e.DescribeCall())
		if why := e.Err; why != nil && !errors.Is(why, format.ErrNoMessage) {
			names[k] += fmt.Sprintf(", which failed with %v,", why)
		}
	}
	return []string{fmt.Sprintf("%s would be linearizable if %s had taken effect: \"fail\" means that it did not; "+
		"for a timeout, record \"info\"",
		t.subject, strings.Join(names, " and "))}
}

// passesIfUnknown reports whether the history becomes linearizable if the operations at failedIndices, which are
// recorded as failed, may have taken effect after all.
func (t *hintSearch) passesIfUnknown(failedIndices []int) bool {
	entries := slices.Clone(t.entries)
	for _, i := range failedIndices {
		entries[i].Outcome = linearize.Unknown
	}
	return t.isLinearizable(entries, t.options.Initial)
}

// similarValueHints returns a hint if treating two similar values, such as true and "true", as equal would make the
// history linearizable.
func (t *hintSearch) similarValueHints() []string {
	alike := map[string][]any{}
	var order []string // the normalized values that have several spellings
	for i := range t.entries {
		for _, v := range append(scalarsIn(t.entries[i].Value), scalarsIn(t.entries[i].Result)...) {
			normalized := normalizeLoosely(v)
			if !slices.Contains(alike[normalized], v) {
				if alike[normalized] = append(alike[normalized], v); len(alike[normalized]) == 2 {
					order = append(order, normalized)
				}
			}
		}
	}

	for _, normalized := range lists.First(order, maxHintCandidates) {
		one, other := alike[normalized][0], alike[normalized][1]
		// If only one of the two is a string, that is the one to replace.
		if _, isText := one.(string); !isText {
			one, other = other, one
		}

		entries := mapScalars(t.entries, func(v any) any {
			if toScalar(v) == one {
				return other
			}
			return v
		})
		if t.isLinearizable(entries, t.options.Initial) {
			return []string{fmt.Sprintf("%s would be linearizable if %s and %s were the same",
				t.subject, formatForHint(one), formatForHint(other))}
		}
	}
	return nil
}

// normalizeLoosely normalizes case, white space, number format and spellings of nil, so that similar values become
// equal.
func normalizeLoosely(v any) string {
	text := strings.ToLower(strings.TrimSpace(history.Text(v)))
	switch text {
	case "", "null", "none":
		return "nil"
	}

	if whole, fraction, ok := strings.Cut(text, "."); ok && strings.Trim(fraction, "0") == "" {
		text = whole
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		return strconv.FormatInt(n, 10)
	}
	return text
}

// formatForHint formats a value for a hint, so that strings can be distinguished from other types.
func formatForHint(v any) string {
	switch v.(type) {
	case string, strictText:
		return fmt.Sprintf("the text %q", v)
	}
	return history.Text(v)
}
