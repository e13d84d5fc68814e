package linearize

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Assumption is a choice made while interpreting a history. The verdict might depend on it.
type Assumption struct {
	// Name identifies the kind of assumption for programs, such as "ignored-field". Unlike Text, it never changes.
	Name string `json:"name"`
	// Line is the first line of the file that needed the assumption, or 0 if it concerns the whole history.
	Line int `json:"line,omitempty"`
	// Text is a sentence without its capital letter and period.
	Text string `json:"text"`
}

// String returns the assumption as a sentence.
func (a Assumption) String() string {
	if a.Line > 0 {
		return fmt.Sprintf("Assumption (line %d): %s.", a.Line, a.Text)
	}
	return "Assumption: " + a.Text + "."
}

// Assumptions lists distinct assumptions in the order in which they were made.
type Assumptions []Assumption

// Add appends an assumption, unless an earlier line has already needed it.
func (list *Assumptions) Add(name string, line int, text string) {
	if !slices.ContainsFunc(*list, func(a Assumption) bool { return a.Text == text }) {
		*list = append(*list, Assumption{name, line, text})
	}
}

// formatUnchecked returns a sentence for each reason why guarantees weren't checked.
func formatUnchecked(unchecked []Property) []string {
	var reasons []string
	names := map[string][]string{}
	for _, p := range unchecked {
		if names[p.Reason] == nil {
			reasons = append(reasons, p.Reason)
		}
		names[p.Reason] = append(names[p.Reason], p.Name.Describe())
	}

	return lists.Map(reasons, func(reason string) string {
		return fmt.Sprintf("Not checked: %s, because %s.", english.List(names[reason]), reason)
	})
}
