package linearize

import (
	"fmt"
	"slices"
	"strings"
)

// Explanation is a Verdict prepared for display, as text or as JSON.
type Explanation struct {
	Result string `json:"result"`
	Judge  string `json:"judge"`
	Why    string `json:"why"`
	// Operations counts the checked operations. Refused and Serializable count the skipped ones.
	Operations   int   `json:"operations"`
	Refused      int   `json:"refused,omitempty"`
	Serializable int   `json:"serializable,omitempty"`
	Steps        int64 `json:"steps"`
	// Model names the model that was used. GuessReason says why it was chosen, if the user did not name one.
	Model   string `json:"model,omitempty"`
	Guessed string `json:"guessed,omitempty"`
	// Rule is the violated rule. Reason says in one sentence how it is violated, or why the history is undecided.
	Rule   string `json:"rule,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Core lists the operations that contradict each other. See Contradiction for Unconditional and Minimal.
	Core    []CoreOperation `json:"core,omitempty"`
	Open    bool            `json:"open,omitempty"`
	Minimal bool            `json:"minimal,omitempty"`
	// Hints suggest changes of the input that would make the violation disappear.
	Hints []string `json:"hints,omitempty"`
	// Values is the result of checking a violation again while ignoring revisions. It is empty if that was not done.
	Values string `json:"values,omitempty"`
	// Beyond holds the results of guarantee.Check, if it was run.
	Beyond []Property `json:"beyond,omitempty"`
	// Order is the linearization, as indices into the history. It is complete if the history is linearizable.
	Order []int `json:"order"`
}

// CoreOperation is one of the operations that an Explanation lists as contradicting each other.
type CoreOperation struct {
	Op     int    `json:"op"`
	Client string `json:"client"`
	Call   int64  `json:"call"`
	Return int64  `json:"return,omitempty"`
	// Words shows the request and its response.
	Words string `json:"words"`
}

// NewExplanation explains a verdict and its contradiction. describe returns operation i of the history.
func NewExplanation(v Verdict, c Contradiction, describe func(i int) CoreOperation) Explanation {
	e := Explanation{
		Result: v.Result.String(), Judge: v.Judge.String(), Why: v.Why, Operations: v.Operations, Refused: v.Refused,
		Serializable: v.Serializable, Steps: v.Steps, Rule: v.Rule.String(), Reason: v.Reason, Open: c.Open, Minimal: c.Minimal, Order: v.Order,
	}
	for _, i := range c.Operations {
		e.Core = append(e.Core, describe(i))
	}
	return e
}

// String returns the explanation as a few lines of text, without a newline at the end.
func (e Explanation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%d operations", e.Result, e.Operations)
	if e.Refused > 0 {
		fmt.Fprintf(&b, ", %d refused ones left out", e.Refused)
	}
	if e.Serializable > 0 {
		fmt.Fprintf(&b, ", %d serializable ones left out", e.Serializable)
	}
	b.WriteString(")")
	if e.Judge != NoJudge.String() {
		fmt.Fprintf(&b, "\njudge: %s, because %s", e.Judge, e.Why)
	}
	if e.Guessed != "" {
		fmt.Fprintf(&b, "\nmodel: %s", e.ModelWords())
	}
	if e.Rule != "" {
		fmt.Fprintf(&b, "\nrule: %s", e.Rule)
	}
	if e.Reason != "" {
		fmt.Fprintf(&b, "\nreason: %s", e.Reason)
	}
	if len(e.Core) > 0 {
		fmt.Fprintf(&b, "\n%s:", e.CoreWords())
		for _, w := range e.Core {
			fmt.Fprintf(&b, "\n  %s", w)
		}
	}
	for _, hint := range e.Hints {
		fmt.Fprintf(&b, "\nhint: %s", hint)
	}
	if e.Values != "" {
		fmt.Fprintf(&b, "\nthe values alone: %s", e.Values)
	}
	for _, p := range e.Beyond {
		if p.Result != NotChecked {
			fmt.Fprintf(&b, "\n%v", p)
		}
	}
	return b.String()
}

// ModelWords returns the model's name and, if it was guessed, the reason.
func (e Explanation) ModelWords() string {
	if e.Guessed == "" {
		return e.Model
	}
	return fmt.Sprintf("%s, guessed because %s", e.Model, e.Guessed)
}

// CoreWords returns the sentence that introduces the core.
func (e Explanation) CoreWords() string {
	switch {
	case !e.Minimal && len(e.Core) > 1:
		return "these operations led to it"
	case !e.Minimal:
		return "see"
	case len(e.Core) == 1 && e.Open:
		return "this contradicts itself"
	case len(e.Core) == 1:
		return "nothing in the history explains this answer, even if no other operation had one"
	case e.Open:
		return "these answers contradict each other, whatever else happened; each could be right without the others"
	}
	return "these answers contradict each other, even if no other operation had one; without any one of them, the others fit"
}

// String returns a line such as `operation 3 of client 2, from 5 to 9: get x: x=1 at
// revision 2`.
func (w CoreOperation) String() string {
	until := "on, without an answer"
	if w.Return > 0 {
		until = fmt.Sprintf("to %d", w.Return)
	}
	return fmt.Sprintf("operation %d of client %s, from %d %s: %s", w.Op, w.Client, w.Call, until, w.Words)
}

// Explain explains a verdict of Check. For a violation it also searches for a minimal core
// and runs CheckValues, with a limited budget.
func Explain(h History, v Verdict, opts Options) Explanation {
	c := Core(h, v, opts)
	e := NewExplanation(v, c, func(i int) CoreOperation {
		op := &h[i]
		w := CoreOperation{Op: i, Client: fmt.Sprint(op.Client), Call: op.Call, Return: op.Return, Words: op.Describe()}
		if op.Outcome == Unknown {
			w.Return = 0
		}
		return w
	})
	if v.Result == Violation && v.Judge == Witness {
		e.Values = CheckValues(h, Options{Steps: maxValuesSteps, Poll: opts.Poll}).Result.String()
	}
	return e
}

// ExplainModel explains a verdict of CheckModel, with the operations that ModelCore finds.
func ExplainModel[S, I, O any](m Model[S, I, O], history []Event[I, O], v Verdict, opts Options) Explanation {
	return NewExplanation(v, ModelCore(m, history, v, opts), func(i int) CoreOperation {
		op := &history[i]
		w := CoreOperation{Op: i, Client: fmt.Sprint(op.Client), Call: op.Call, Return: op.Return, Words: m.Words(op)}
		if op.Outcome == Unknown {
			w.Return = 0
		}
		return w
	})
}

// Limits on the work of Explain and FindCore.
const (
	maxValuesSteps   = 500_000   // for CheckValues
	maxTrialSteps    = 50_000    // for one check of a relaxed history
	maxMinimizeSteps = 3_000_000 // for all such checks together
	maxMinimizeOps   = 400       // longer histories are not minimized
)

// Core returns, for a violation that Check found, operations whose answers contradict each
// other.
func Core(h History, v Verdict, opts Options) Contradiction {
	if v.Result != Violation || len(v.Conflict) == 0 {
		return Contradiction{}
	}
	if v.ValuesOnly {
		return findValuesCore(h, v, opts)
	}
	k := &coreMinimizer{history: h, stepsLeft: maxMinimizeSteps, poll: opts.Poll}
	if v.Rule == RuleRealTime || v.Rule == RuleOneWriter {
		return sortedCore(Contradiction{Operations: slices.Clone(v.Conflict), Open: true, Minimal: true})
	}
	var scratch Verdict
	if found := newReplayPlan(h, &scratch).findConflictingPair(); found != nil {
		return sortedCore(Contradiction{Operations: found.conflict, Open: true, Minimal: true})
	}
	if len(h) > maxMinimizeOps {
		return sortedCore(Contradiction{Operations: slices.Clone(v.Conflict)})
	}
	k.minimize(v)
	return sortedCore(Contradiction{Operations: k.kept, Minimal: k.minimal})
}

func sortedCore(c Contradiction) Contradiction {
	slices.Sort(c.Operations)
	return c
}

// coreMinimizer searches for a minimal set of contradicting responses.
type coreMinimizer struct {
	history   History
	kept      []int // the operations whose responses still count
	stepsLeft int64
	poll      func(int64) bool
	minimal   bool // no check of the latest pass was undecided
}

// minimize discards responses in halves, quarters, and so on down to single ones, as long as the violation remains.
func (k *coreMinimizer) minimize(v Verdict) {
	for i := range k.history {
		op := &k.history[i]
		if op.Outcome == Answered && !IsSerializable(op.Request) {
			k.kept = append(k.kept, i)
		}
	}
	if k.isViolation(v.Conflict) {
		k.kept = slices.Clone(v.Conflict)
	}
	for size := max(1, len(k.kept)/2); ; size /= 2 {
		k.minimal = true
		for from := 0; from < len(k.kept); {
			to := min(from+size, len(k.kept))
			rest := slices.Concat(k.kept[:from], k.kept[to:])
			if len(rest) > 0 && k.isViolation(rest) {
				k.kept = rest
			} else {
				from = to
			}
		}
		if size <= 1 {
			return
		}
	}
}

// isViolation reports whether the responses of the kept operations contradict each other. It returns false if the budget
// runs out.
func (k *coreMinimizer) isViolation(kept []int) bool {
	if k.stepsLeft <= 0 {
		k.minimal = false
		return false
	}
	var v Verdict
	c := &checker{verdict: &v, replayPlan: newReplayPlan(k.relaxedHistory(kept), &v)}
	c.budget.Limit, c.budget.Poll = min(maxTrialSteps, k.stepsLeft), k.poll
	c.run()
	k.stepsLeft -= c.budget.Steps + 100
	if v.Result == Undecided {
		k.minimal = false
	}
	return v.Result == Violation
}

// relaxedHistory returns the history with the outcomes of all but the kept operations changed to Unknown.
func (k *coreMinimizer) relaxedHistory(kept []int) History {
	keep := make([]bool, len(k.history))
	for _, i := range kept {
		keep[i] = true
	}
	var h History
	for i, op := range k.history {
		switch {
		case keep[i]:
			h = append(h, op)
		case op.Outcome != Refused && (MayWrite(op.Request) || IsLeaseRequest(op.Request)):
			h = append(h, Operation{Client: op.Client, Call: op.Call, Request: op.Request, Outcome: Unknown})
		}
	}
	return h
}
