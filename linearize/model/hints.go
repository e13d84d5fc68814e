package model

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// Limits on the search for hints.
const (
	trialSteps  = 100_000   // for one check of a modified history
	trialsTotal = 1_000_000 // for all such checks together
	trialMost   = 20_000    // longer histories get no hints
	trialKinds  = 8         // values to try, or operations to name, in one hint
)

// trials checks modified copies of the violating partition, to find a modification that makes it linearizable.
type trials struct {
	named   Named
	options Options
	// entries holds the partition's operations, and historyIndices their indices in the whole history.
	entries []history.Entry
	numbers []int
	// subject is the subject of a hint's sentence: the key, or "it".
	subject string
	key     string
	left    int64
	poll    func(int64) bool
}

func (p *prepared[S, I, O]) Hints(v linearize.Verdict, opts linearize.Options) []string {
	if v.Result != linearize.Violation || len(v.Conflict) == 0 {
		return nil
	}
	t := &trials{named: p.named, options: p.options, subject: "it", left: trialsTotal, poll: opts.Poll}
	in := p.ops[v.Conflict[0]].Input
	for i := range p.entries {
		if p.model.Partition == nil || p.model.Partition(p.ops[i].Input) == p.model.Partition(in) {
			t.entries = append(t.entries, p.entries[i])
			t.numbers = append(t.numbers, i)
		}
	}
	if len(t.entries) > trialMost {
		return nil
	}
	if p.model.Partition != nil {
		if t.key = p.entries[v.Conflict[0]].Key; t.key != "" {
			t.subject = t.key
		}
	}
	return slices.Concat(t.beginnings(), t.failures(), t.texts())
}

// judge checks a modified history. The verdict is undecided if the budget is used up or the history is invalid.
func (t *trials) judge(entries []history.Entry, initial Initial) linearize.Verdict {
	if t.left <= 0 {
		return linearize.Verdict{}
	}
	p, err := t.named.prepare(t.named, entries, Options{Initial: initial})
	if err != nil {
		return linearize.Verdict{}
	}
	v := p.Check(linearize.Options{Steps: min(trialSteps, t.left), Poll: t.poll})
	t.left -= v.Steps + int64(len(entries))
	return v
}

func (t *trials) holds(entries []history.Entry, initial Initial) bool {
	return t.judge(entries, initial).Result == linearize.Linearizable
}

// beginnings tries other initial values: first any value, then those in the history.
func (t *trials) beginnings() []string {
	if t.options.Initial.of(t.key).observed || !t.holds(t.entries, Observed) {
		return nil
	}
	flag := ""
	if len(t.options.Initial.keys) > 0 && t.key != "" {
		flag = t.key + "="
	}
	var tried []any
	for i := range t.entries {
		for _, v := range append(leaves(t.entries[i].Result), leaves(t.entries[i].Value)...) {
			if len(tried) == trialKinds {
				break
			}
			if slices.Contains(tried, v) || !writable(v) {
				continue
			}
			tried = append(tried, v)
			if t.holds(t.entries, Initial{rest: start{given: true, value: v}}) {
				return []string{fmt.Sprintf("%s would be linearizable if the initial value were %s: --initial %s%s", t.subject, shown(v), flag, history.Text(v))}
			}
		}
	}
	return []string{fmt.Sprintf("%s would be linearizable with other initial data: --initial %sobserved", t.subject, flag)}
}

// writable reports whether a value can be passed to --initial without quotes.
func writable(v any) bool {
	text := history.Text(v)
	return text != "observed" && parseScalar(text) == v && !strings.ContainsFunc(text, func(r rune) bool {
		return !strings.ContainsRune("-_.:/", r) && (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
	}) && text != ""
}

// leaves returns the scalars inside a value.
func leaves(v any) []any {
	switch v := v.(type) {
	case []any:
		var all []any
		for _, e := range v {
			all = append(all, leaves(e)...)
		}
		return all
	case map[string]any:
		return nil
	}
	return []any{scalar(v)}
}

// failures looks for a minimal set of failed operations that would explain the history if they had taken effect.
func (t *trials) failures() []string {
	var failed []int
	for i := range t.entries {
		if t.entries[i].Outcome == linearize.Refused {
			failed = append(failed, i)
		}
	}
	if len(failed) == 0 || !t.happened(failed) {
		return nil
	}
	for size := max(1, len(failed)/2); ; size /= 2 {
		for from := 0; from < len(failed); {
			rest := slices.Concat(failed[:from], failed[min(from+size, len(failed)):])
			if len(rest) > 0 && t.happened(rest) {
				failed = rest
			} else {
				from += size
			}
		}
		if size == 1 {
			break
		}
	}
	if len(failed) > trialKinds {
		return nil
	}
	names := make([]string, len(failed))
	for k, i := range failed {
		e := &t.entries[i]
		names[k] = fmt.Sprintf("operation %d (client %s: %s)", t.numbers[i], e.Name, e.Words())
		if why := e.Err; why != nil && why.Error() != "failed" {
			names[k] += fmt.Sprintf(", which failed with %v,", why)
		}
	}
	return []string{fmt.Sprintf("%s would be linearizable if %s had happened: \"fail\" means that it did not; for a time-out, record \"info\"",
		t.subject, strings.Join(names, " and "))}
}

// happened reports whether the history is linearizable if some failed operations may have
// happened.
func (t *trials) happened(failed []int) bool {
	entries := slices.Clone(t.entries)
	for _, i := range failed {
		entries[i].Outcome = linearize.Unknown
	}
	return t.holds(entries, t.options.Initial)
}

// texts looks for two similar values, such as true and "true", that would explain the history if they were equal.
func (t *trials) texts() []string {
	alike := map[string][]any{}
	var order []string
	for i := range t.entries {
		for _, v := range append(leaves(t.entries[i].Value), leaves(t.entries[i].Result)...) {
			look := loose(v)
			if !slices.Contains(alike[look], v) {
				if alike[look] = append(alike[look], v); len(alike[look]) == 2 {
					order = append(order, look)
				}
			}
		}
	}
	for _, look := range order[:min(len(order), trialKinds)] {
		one, other := alike[look][0], alike[look][1]
		if _, isText := one.(string); !isText {
			one, other = other, one
		}
		entries := slices.Clone(t.entries)
		for i := range entries {
			entries[i].Value, entries[i].Result = replace(entries[i].Value, one, other), replace(entries[i].Result, one, other)
		}
		if t.holds(entries, t.options.Initial) {
			return []string{fmt.Sprintf("%s would be linearizable if %s and %s were the same", t.subject, shown(one), shown(other))}
		}
	}
	return nil
}

// replace replaces a scalar by another one everywhere in a value.
func replace(v, old, by any) any {
	if list, ok := v.([]any); ok {
		list = slices.Clone(list)
		for i := range list {
			list[i] = replace(list[i], old, by)
		}
		return list
	}
	if _, ok := v.(map[string]any); !ok && scalar(v) == old {
		return by
	}
	return v
}

// loose normalizes case, white space, number format and spellings of nil, so that similar values become equal.
func loose(v any) string {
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

// shown formats a value for a hint, so that strings can be distinguished from other types.
func shown(v any) string {
	if text, ok := v.(string); ok {
		return fmt.Sprintf("the text %q", text)
	}
	return history.Text(v)
}
