package linearize

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// Explanation is a Verdict prepared for display, as text or as JSON.
type Explanation struct {
	Result    string `json:"result"`
	Algorithm string `json:"algorithm"`
	Rationale string `json:"why"`
	// Operations counts the checked operations, which exclude refused requests and serializable reads.
	Operations int `json:"operations"`
	// Unknown counts the checked operations without a response.
	Unknown      int   `json:"unknown,omitempty"`
	Refused      int   `json:"refused,omitempty"`
	Serializable int   `json:"serializable,omitempty"`
	Steps        int64 `json:"steps"`
	// Model names the sequential specification that the history was checked against, such as "register".
	Model string `json:"model,omitempty"`
	// GuessReason says why the model was inferred from the history, if the user did not name a model.
	GuessReason string `json:"guessed,omitempty"`
	// Rule is the violated consistency condition, for example that revisions never decrease in real time.
	Rule string `json:"rule,omitempty"`
	// Reason says in one sentence why the history is not linearizable, or why the checker could not decide.
	Reason string `json:"reason,omitempty"`
	// Core lists a small set of operations whose responses contradict each other.
	Core []CoreOperation `json:"core,omitempty"`
	// Timeouts lists writes without a response that explain what the operations in Core saw.
	Timeouts []CoreOperation `json:"timeouts,omitempty"`
	// StaleReads lists the serializable reads that are known to have missed an acknowledged write. That is allowed.
	StaleReads []CoreOperation `json:"stale_reads,omitempty"`
	// Unconditional is set if the violation would remain even if the history were missing some requests.
	Unconditional bool `json:"unconditional,omitempty"`
	// Minimal is set if every operation listed in Core is needed to show the violation.
	Minimal bool `json:"minimal,omitempty"`
	// Hints suggests recording mistakes, such as a wrong initial value, that would explain the violation.
	Hints []string `json:"hints,omitempty"`
	// ValuesResult is the result of rechecking a violating history while ignoring revisions, or "" if not rechecked.
	ValuesResult string `json:"values,omitempty"`
	// ValuesOnly is set if the revisions and versions in the responses were not checked.
	ValuesOnly bool `json:"values_only,omitempty"`
	// Guarantees holds the results for etcd's other guarantees, such as durability, if they were checked.
	Guarantees []Property `json:"guarantees,omitempty"`
	// Unchecked lists the guarantees that were relevant but couldn't be checked. Each reason can follow "because".
	Unchecked []Property `json:"unchecked,omitempty"`
	// Assumptions lists the choices that were made in interpreting the history.
	Assumptions Assumptions `json:"assumptions,omitempty"`
	// Order is the linearization, as indices into the history. It is complete if the history is linearizable.
	Order []int `json:"order"`
}

// CoreOperation is an operation prepared for display, such as one of those that contradict each other.
type CoreOperation struct {
	Op      int     `json:"op"`
	Client  string  `json:"client"`
	Call    int64   `json:"call"`
	Return  int64   `json:"return,omitempty"`
	Outcome Outcome `json:"-"`
	// Description shows the request and its response.
	Description string `json:"description"`
	// Times, if set, holds the timestamps as written in the history file, in which case Call and Return are only ranks.
	Times string `json:"times,omitempty"`
}

// NewExplanation prepares verdict v and its contradicting operations c for display. It calls describeOp with the
// history index of each operation to show.
func NewExplanation(v Verdict, c Contradiction, describeOp func(i int) CoreOperation) Explanation {
	e := Explanation{
		Result: v.Result.String(), Algorithm: v.Algorithm.String(), Rationale: v.Rationale,
		Operations: v.Operations, Unknown: v.Coverage().Unknown, Refused: v.Refused,
		Serializable: v.Serializable, Steps: v.Steps, Rule: v.Rule.String(), Reason: cmp.Or(c.Reason, v.Reason),
		Unconditional: c.Unconditional, Minimal: c.Minimal, Order: v.Order, ValuesOnly: v.ValuesOnly,
	}

	for _, i := range c.Operations {
		op := describeOp(i)
		if op.Outcome == Unknown {
			// A Return of 0 is displayed as "without a response", whenever the client gave up.
			op.Return = 0
		}
		e.Core = append(e.Core, op)
	}
	for _, i := range c.Timeouts {
		op := describeOp(i)
		op.Return = 0
		e.Timeouts = append(e.Timeouts, op)
	}
	return e
}

// Coverage returns which operations were checked, and which were left out.
func (e Explanation) Coverage() Coverage {
	return Coverage{
		Operations: e.Operations, Unknown: e.Unknown, Refused: e.Refused,
		Serializable: e.Serializable, Stale: len(e.StaleReads),
	}
}

// Headline returns the result in words, such as "not linearizable".
func (e Explanation) Headline() string {
	if e.Result != Violation.String() {
		return e.Result
	}
	// Only a violation of linearizability has a rule.
	if p := FirstViolated(e.Guarantees); p != nil && e.Rule == "" {
		return "violates " + p.Name.Describe()
	}
	return Violation.Describe()
}

// String returns the explanation as a few lines of text, without a newline at the end.
func (e Explanation) String() string {
	lines := []string{fmt.Sprintf("%s (%s)", e.Headline(), e.Coverage().Checked())}
	if e.Reason != "" {
		lines[0] += ": " + e.Reason
	}
	for _, section := range e.Sections() {
		lines = append(lines, section.Heading+":")
		for _, op := range section.Operations {
			lines = append(lines, "  "+op.String())
		}
	}

	lines = append(lines, e.Notes()...)
	for _, p := range e.Guarantees {
		if p.Result != NotChecked {
			lines = append(lines, p.String())
		}
	}
	return strings.Join(lines, "\n")
}

// Section is a list of operations that an explanation shows.
type Section struct {
	// Heading is a sentence without its period.
	Heading    string
	Operations []CoreOperation
}

// Sections returns the operations that contradict each other, the writes that explain what they saw, and the first
// stale reads. It omits empty lists.
func (e Explanation) Sections() []Section {
	const maxStaleReads = 3
	staleReads := lists.First(e.StaleReads, maxStaleReads)

	writes := english.Plural(len(e.Timeouts), "this write", "these writes")
	reads := english.Plural(len(staleReads), "This serializable read was", "These serializable reads were")
	sections := []Section{
		{e.coreHeading(), e.Core},
		{"The data that was read could have come from " + writes, e.Timeouts},
		{reads + " stale", staleReads},
	}
	return slices.DeleteFunc(sections, func(s Section) bool { return len(s.Operations) == 0 })
}

// coreHeading returns the sentence that introduces e.Core.
func (e Explanation) coreHeading() string {
	switch n := len(e.Core); {
	case !e.Minimal:
		return english.Plural(n, "The checker could not explain this operation", "These operations are involved")
	case n == 1 && e.Unconditional:
		return "This response contradicts itself"
	case n == 1:
		return "Nothing in the history explains this response"
	case n == 2:
		return "These two can't both be right"
	default:
		return fmt.Sprintf("These %d can't all be right", n)
	}
}

// Notes returns the sentences that help to interpret the result: hints, assumptions, and what was left out.
func (e Explanation) Notes() (notes []string) {
	for _, hint := range e.Hints {
		notes = append(notes, "Hint: "+hint+".")
	}
	switch e.ValuesResult {
	case Linearizable.String():
		notes = append(notes, "Only the revisions are wrong: the values alone would be linearizable.")
	case Violation.String():
		notes = append(notes, "The values alone, without their revisions, are not linearizable either.")
	}

	if e.GuessReason != "" {
		notes = append(notes,
			fmt.Sprintf("The history was checked with the model %s, because %s.", e.Model, e.GuessReason))
	}
	for _, a := range e.Assumptions {
		notes = append(notes, a.String())
	}
	if e.ValuesOnly {
		notes = append(notes, "Only keys and values were checked, not revisions.")
	}
	if leftOut := e.Coverage().LeftOut(); leftOut != "" {
		notes = append(notes, leftOut)
	}
	return append(notes, formatUnchecked(e.Unchecked)...)
}

// FormatMethod returns sentences describing how the checker reached the result, or "" if it didn't run.
func (e Explanation) FormatMethod() string {
	if e.Algorithm == NoAlgorithm.String() {
		return ""
	}

	steps := english.Count(int(e.Steps), "step")
	text := fmt.Sprintf("Algorithm: %s, because %s. It took %s.", e.Algorithm, e.Rationale, steps)
	if e.Rule != "" {
		text += " Linearizability requires that " + e.Rule + "."
	}
	return text
}

// Period returns the logical times of the operation's call and return, such as "5 to 9", or "from 5 on" if it had no
// response.
func (op CoreOperation) Period() string {
	if op.Times != "" {
		return op.Times
	}
	if op.Return > 0 || op.Outcome == Completed {
		return fmt.Sprintf("%d to %d", op.Call, op.Return)
	}
	return fmt.Sprintf("from %d on", op.Call)
}

// String returns a line such as `operation 3 of client 2, 5 to 9: get x: x=1 at revision 2`.
func (op CoreOperation) String() string {
	return fmt.Sprintf("operation %d of client %s, %s: %s", op.Op, op.Client, op.Period(), op.Description)
}

// ExplainModel prepares verdict v of CheckModel for display. For a violation, it finds the contradicting operations.
func ExplainModel[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict, opts Options) Explanation {
	return NewExplanation(v, FindModelCore(m, history, v, opts), func(i int) CoreOperation {
		op := &history[i]
		return CoreOperation{
			Op: i, Client: format.Client(op.Client, opts.ClientName), Call: op.Call, Return: op.Return,
			Outcome: op.Outcome, Description: m.DescribeEvent(op),
		}
	})
}
