package linearize

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
)

// PropertyName is the name of a property of a history or a run, in CamelCase.
type PropertyName string

// PropertyLinearizability is the name under which the result of a linearizability check is reported.
const PropertyLinearizability PropertyName = property.Linearizability

// Describe returns the name as it appears in a sentence. Since "Honesty" means nothing to a newcomer, its definition
// is used instead.
func (n PropertyName) Describe() string {
	if n == property.Honesty {
		return "“a refused request has no effect”"
	}
	return string(n)
}

// PropertyResult says whether a property holds.
type PropertyResult uint8

const (
	// NotChecked means that there was nothing to check, or that data was missing. It is not a pass.
	NotChecked PropertyResult = iota
	// Holds means that the check found no counterexample.
	Holds
	// Violated means that the check found a counterexample.
	Violated
)

// String returns the result in lower case.
func (r PropertyResult) String() string {
	switch r {
	case NotChecked:
		return "not checked"
	case Holds:
		return "holds"
	case Violated:
		return "violated"
	}
	return fmt.Sprintf("property result %d", uint8(r))
}

// Mark returns the word with which a list of checks shows the result: "ok", "FAIL" or "?".
func (r PropertyResult) Mark() string {
	switch r {
	case Holds:
		return "ok"
	case Violated:
		return "FAIL"
	default:
		return "?"
	}
}

// Property is the outcome of checking a guarantee or an invariant other than linearizability.
type Property struct {
	Name   PropertyName   `json:"name"`
	Result PropertyResult `json:"result"`
	// Checked counts the operations, watches or log entries that were checked.
	Checked int `json:"checked"`
	// Reason is one sentence that describes the violation, or says why nothing was checked.
	Reason string `json:"reason,omitempty"`
	// Operations holds the indices in the history of the operations involved in the violation.
	Operations []int `json:"operations,omitempty"`
	// Revision is the store revision at which the violation occurred, or 0 if no revision applies.
	Revision kv.Revision `json:"revision,omitempty"`
}

// MarshalText encodes the result as its String.
func (r PropertyResult) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// String returns the property on one line.
func (p Property) String() string {
	desc := fmt.Sprintf("%s: %v (%d checked)", p.Name.Describe(), p.Result, p.Checked)
	if p.Reason != "" {
		desc += ": " + p.Reason
	}
	return desc
}

// FirstViolated returns the first violated property in list, or nil if there is none.
func FirstViolated(list []Property) *Property {
	for i := range list {
		if list[i].Result == Violated {
			return &list[i]
		}
	}
	return nil
}
