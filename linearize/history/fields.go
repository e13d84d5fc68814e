package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/spell"
)

// The fields that the readers of JSON know. An unknown field is an error, because a
// misspelled value would otherwise be ignored.
var (
	lineFields = []string{
		"type", "client", "process", "request", "response", "error", "f", "key", "value", "result", "time",
		"op", "call", "return", "outcome", "model", "from", "to", "label", "index", "revision",
	}
	// harmlessFields say where an operation ran or why it ended, which no model depends on.
	harmlessFields = []string{"node", "thread", "exception", "final?", "member", "cause", "command", "label"}
	// detailFields are the numbers in Details. They are harmless in a whole operation, which has "call" and "return".
	detailFields = []string{"called", "returned", "index"}
	// annotationFields may be ignored where they have no meaning, as long as an assumption says so. For example, a
	// request can be labeled with its key.
	annotationFields = []string{"time", "called", "returned", "op", "f", "key", "error"}
	// allLineFields lists every field that a line can have, starting with the most common ones.
	allLineFields = slices.Concat(lineFields, harmlessFields, detailFields, annotationFields)

	requestFields = []string{
		"range", "put", "delete_range", "txn", "compact", "lease_grant", "lease_revoke",
		"lease_keep_alive", "lease_time_to_live", "lease_list",
		"key", "end", "revision", "limit", "order", "sort_by", "keys_only", "count_only", "serializable",
		"min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision",
		"value", "lease", "prev_kv", "ignore_value", "ignore_lease", "compare", "success", "failure",
		"target", "operator", "number", "id", "ttl", "keys",
	}
	responseFields = []string{
		"revision", "kvs", "more", "count", "prev_kv", "deleted", "prev_kvs", "succeeded", "responses",
		"id", "ttl", "granted", "keys", "leases",
		"key", "value", "create_revision", "mod_revision", "version", "lease",
	}
)

// unknownFieldError returns an error saying that name is not a valid JSON field. It suggests the closest of
// validNames.
func unknownFieldError(name string, validNames []string) error {
	if meant, ok := closestName(name, validNames); ok {
		return fmt.Errorf("unknown field %s: did you mean %q?", quoteExcerpt(name), meant)
	}
	if len(validNames) == 0 {
		return fmt.Errorf("unknown field %s", quoteExcerpt(name))
	}
	return fmt.Errorf("unknown field %s: use %s", quoteExcerpt(name), strings.Join(validNames, ", "))
}

// closestName returns the element of validNames that name is probably a misspelling of, and whether there is one. It
// accepts a prefix match or an edit distance of up to two.
func closestName(name string, validNames []string) (string, bool) {
	const longest = 32
	if len(name) > longest {
		return "", false
	}

	lower := strings.ToLower(name)
	best := ""
	minDistance := 3
	for _, k := range validNames {
		d := spell.Distance(lower, k)
		switch {
		case len(name) > 1 && strings.HasPrefix(k, lower), len(k) > 2 && strings.HasPrefix(lower, k):
			// A prefix counts as a single edit.
			d = 1
		case d >= len(name):
			continue // nothing in common
		case lower[0] != k[0]:
			// A different first letter counts as an extra edit.
			d++
		}
		winsTie := d == minDistance && len(k) < len(best)
		if d < minDistance || winsTie {
			best = k
			minDistance = d
		}
	}
	return best, best != ""
}

// internName returns name as a string, without allocating if it's a known field.
func internName(name []byte) string {
	for _, known := range allLineFields {
		if string(name) == known {
			return known
		}
	}
	return string(name)
}
