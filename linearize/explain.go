package linearize

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/linearize/internal/format"
)

// Explanation is a Verdict prepared for display, as text or as JSON.
type Explanation struct {
	Result    string `json:"result"`
	Algorithm string `json:"algorithm"`
	Rationale string `json:"why"`
	// Operations counts the checked operations, which exclude refused requests and serializable reads.
	Operations   int   `json:"operations"`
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
	// Unconditional is set if the violation would remain even if the history were missing some requests.
	Unconditional bool `json:"unconditional,omitempty"`
	// Minimal is set if every operation listed in Core is needed to show the violation.
	Minimal bool `json:"minimal,omitempty"`
	// Hints suggests recording mistakes, such as a wrong initial value, that would explain the violation.
	Hints []string `json:"hints,omitempty"`
	// ValuesResult is the result of rechecking a violating history while ignoring revisions, or "" if not rechecked.
	ValuesResult string `json:"values,omitempty"`
	// Guarantees holds the results for etcd's other guarantees, such as durability, if they were checked.
	Guarantees []Property `json:"guarantees,omitempty"`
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
}

// NewExplanation prepares verdict v and its contradicting operations c for display. It calls describeOp with the
// history index of each operation to show.
func NewExplanation(v Verdict, c Contradiction, describeOp func(i int) CoreOperation) Explanation {
	e := Explanation{
		Result: v.Result.String(), Algorithm: v.Algorithm.String(), Rationale: v.Rationale,
		Operations: v.Operations, Refused: v.Refused,
		Serializable: v.Serializable, Steps: v.Steps, Rule: v.Rule.String(), Reason: cmp.Or(c.Reason, v.Reason),
		Unconditional: c.Unconditional, Minimal: c.Minimal, Order: v.Order,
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

// String returns the explanation as a few lines of text, without a newline at the end.
func (e Explanation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%s", e.Result, english.Count(e.Operations, "operation"))
	if e.Refused > 0 {
		fmt.Fprintf(&b, ", %d refused ones skipped", e.Refused)
	}
	if e.Serializable > 0 {
		fmt.Fprintf(&b, ", %d serializable ones skipped", e.Serializable)
	}
	b.WriteString(")")

	if e.Algorithm != NoAlgorithm.String() {
		fmt.Fprintf(&b, "\nalgorithm: %s, because %s", e.Algorithm, e.Rationale)
	}
	if e.GuessReason != "" {
		fmt.Fprintf(&b, "\nmodel: %s", e.FormatModel())
	}

	if e.Rule != "" {
		fmt.Fprintf(&b, "\nrule: %s", e.Rule)
	}
	if e.Reason != "" {
		fmt.Fprintf(&b, "\nreason: %s", e.Reason)
	}
	if len(e.Core) > 0 {
		fmt.Fprintf(&b, "\n%s:", e.CoreHeading())
		for _, op := range e.Core {
			fmt.Fprintf(&b, "\n  %s", op)
		}
	}
	if len(e.Timeouts) > 0 {
		fmt.Fprintf(&b, "\n%s:", e.TimeoutsHeading())
		for _, op := range e.Timeouts {
			fmt.Fprintf(&b, "\n  %s", op)
		}
	}

	for _, hint := range e.Hints {
		fmt.Fprintf(&b, "\nhint: %s", hint)
	}
	if e.ValuesResult != "" {
		fmt.Fprintf(&b, "\nthe values alone: %s", e.ValuesResult)
	}
	for _, p := range e.Guarantees {
		if p.Result != NotChecked {
			fmt.Fprintf(&b, "\n%v", p)
		}
	}
	return b.String()
}

// FormatModel returns the model's name and, if the model was inferred from the history, why it was chosen.
func (e Explanation) FormatModel() string {
	if e.GuessReason == "" {
		return e.Model
	}
	return fmt.Sprintf("%s, guessed because %s", e.Model, e.GuessReason)
}

// CoreHeading returns the sentence that introduces the list of contradicting operations (e.Core).
func (e Explanation) CoreHeading() string {
	switch {
	case !e.Minimal && len(e.Core) > 1:
		return "these operations led to it"
	case !e.Minimal:
		return "see"
	case len(e.Core) == 1 && e.Unconditional:
		return "this contradicts itself"
	case len(e.Core) == 1:
		return "nothing in the history explains this response, even if no other operation had one"
	case e.Unconditional:
		return "these responses contradict each other, whatever else happened; each could be right without the others"
	}
	return "these responses contradict each other, even if no other operation had one; " +
		"without any one of them, the others fit"
}

// TimeoutsHeading returns the sentence that introduces e.Timeouts.
func (e Explanation) TimeoutsHeading() string {
	return "what was read can have come from " + english.Plural(len(e.Timeouts), "this write", "these writes")
}

// String returns a line such as `operation 3 of client 2, from 5 to 9: get x: x=1 at revision 2`.
func (op CoreOperation) String() string {
	until := "on, without a response"
	if op.Return > 0 {
		until = fmt.Sprintf("to %d", op.Return)
	}
	return fmt.Sprintf("operation %d of client %s, from %d %s: %s", op.Op, op.Client, op.Call, until, op.Description)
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
