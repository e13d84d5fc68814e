package model

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// composite is a list or a map encoded as a string, so that it is comparable. Inner strings are quoted, so that one
// with a space is not mistaken for two.
type composite string

// toScalar makes v comparable with ==, by encoding lists and maps as strings of type composite. A string that is an
// integer becomes that integer, because Redis clients return "7" for 7.
func toScalar(v any) any {
	switch v := v.(type) {
	case nil, bool, int64, composite, strictText:
		return v
	case []any:
		return composite("[" + strings.Join(lists.Map(v, formatElement), " ") + "]")
	case map[string]any:
		items := lists.Map(slices.Sorted(maps.Keys(v)), func(k string) string {
			return formatElement(k) + " " + formatElement(v[k])
		})
		return composite("{" + strings.Join(items, ", ") + "}")
	}

	text := history.Text(v)
	// Only the canonical spelling counts, so "07" and "+7" stay strings.
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && strconv.FormatInt(n, 10) == text {
		return n
	}
	return text
}

// formatElement formats v, an element of a list or map. It quotes strings, so that the encoding is unambiguous.
func formatElement(v any) string {
	switch v := toScalar(v).(type) {
	case string, strictText:
		return strconv.Quote(history.Text(v))
	default:
		return history.Text(v)
	}
}

// countElements returns the length of v if it's a list or a map, and otherwise 0.
func countElements(v any) int {
	list, _ := v.([]any)
	fields, _ := v.(map[string]any)
	return len(list) + len(fields)
}

// readResult returns the result of the read e. It fails if e has an argument, unless the argument just repeats the
// result, as in the histories of the Knossos checker.
func readResult(e *history.Entry) (any, error) {
	if e.Outcome != linearize.Completed || e.Value == nil || toScalar(e.Value) == toScalar(e.Result) {
		return e.Result, nil
	}

	if e.Result == nil {
		return nil, fmt.Errorf(`a %s with the value %s but without a result: put the value that was read in "result"`,
			e.F, history.Text(e.Value))
	}
	return nil, fmt.Errorf(`a %s is called with %s, which this model does not expect: `+
		`put a key in "key", or use --independent for pairs [key value]`,
		e.F, history.Text(e.Value))
}

// expectAck returns an error unless e's result is a plain acknowledgment: missing, true, "ok", or e's own argument.
func expectAck(e *history.Entry) error {
	if e.Outcome != linearize.Completed {
		return nil
	}

	result := toScalar(e.Result)
	text, _ := result.(string)
	if strings.EqualFold(text, "ok") || result == nil || result == true || result == toScalar(e.Value) {
		return nil
	}

	if result == false {
		return fmt.Errorf(`%s returned false: record an operation that had no effect as "fail" or refused`, e.F)
	}
	return fmt.Errorf("%s returned %s, which this model can't check: it expects nothing, true, ok, or the value again",
		e.F, history.Text(e.Result))
}

// noteUnusedFields records an assumption for each field of m, a part of an operation, that isn't among the used ones.
func noteUnusedFields(m map[string]any, part string, line int, assumptions *linearize.Assumptions, used ...string) {
	const maxAssumptions = 30 // one line mustn't produce thousands of notes
	var unused []string
	//castaway:unordered the names are sorted below
	for name, value := range m {
		if value != nil && !slices.Contains(used, name) {
			unused = append(unused, name)
		}
	}

	slices.Sort(unused)
	for _, name := range unused {
		text := "still more fields of the values were ignored"
		if len(*assumptions) < maxAssumptions {
			text = fmt.Sprintf("the field %q of %s doesn't matter to this model and was ignored", name, part)
		}
		assumptions.Add("ignored-field", line, text)
	}
}

// hashUint returns a deterministic hash of x.
func hashUint(x uint64) uint64 { return mix.Bits(x + 1) }

func hashString(s string) uint64 {
	var h mix.Hash
	h.String(s)
	return h.Sum()
}

// hashValue returns a hash of a scalar.
func hashValue(v any) uint64 {
	switch v := v.(type) {
	case nil:
		return 0
	case int64:
		return hashUint(uint64(v))
	case string:
		return hashString(v)
	}
	return hashString(fmt.Sprint(v))
}

// withOutcome appends "ok" or "no response" to the description of an operation.
func withOutcome(desc string, hasResponse bool) string {
	if hasResponse {
		return desc + ": ok"
	}
	return desc + ": no response"
}

// withKey returns the operation name f followed by key, such as "read x", or just f if key is empty.
func withKey(f, key string) string {
	if key == "" {
		return f
	}
	return f + " " + key
}
