package linearize

import "fmt"

// The budget of a cross-check. It is counted, not measured, so the result is the same everywhere.
const (
	// CrossCheckSteps is the number of steps that porcupine may take.
	CrossCheckSteps = 100_000
	maxRunBytes     = 64 << 20
)

// Agreement says how porcupine's result relates to that of the main checker. It is empty if there
// was no cross-check.
type Agreement string

const (
	// Agreed means that both checkers decided, with the same result.
	Agreed Agreement = "agreed"
	// Disagreed means that they decided with opposite results, which is a bug in Castaway.
	Disagreed Agreement = "disagreed"
	// OutOfBudget means that porcupine did not decide. The main verdict stands.
	OutOfBudget Agreement = "out-of-budget"
	// NotCompared means that the main checker did not decide. Its verdict stands.
	NotCompared Agreement = "not-compared"
)

// CrossCheck holds the results of two checkers on the linearizability of one history.
type CrossCheck struct {
	// Main is the main checker's result for linearizability alone, without other guarantees.
	Main Result
	// Porcupine is the verdict of a Checker.
	Porcupine Verdict
}

// NewCrossCheck passes a history to porcupine. main is the main checker's result on it.
func NewCrossCheck(h History, main Result) CrossCheck {
	c := NewPorcupine(h)
	c.maxBytes = maxRunBytes
	return CrossCheck{Main: main, Porcupine: c.Check(Options{Steps: CrossCheckSteps})}
}

// Agreement compares the two results.
func (c CrossCheck) Agreement() Agreement {
	switch {
	case c.Main == Undecided:
		return NotCompared
	case c.Porcupine.Result == Undecided:
		return OutOfBudget
	case c.Main == c.Porcupine.Result:
		return Agreed
	}
	return Disagreed
}

// String describes the agreement in one line.
func (c CrossCheck) String() string {
	is := [...]string{Undecided: "undecided", Linearizable: "linearizable", Violation: "not linearizable"}
	switch c.Agreement() {
	case Agreed:
		return "Castaway's checker and porcupine agree that the history is " + is[c.Main]
	case OutOfBudget:
		return c.Porcupine.Reason + "; the verdict of Castaway's checker stands"
	case Disagreed:
		return fmt.Sprintf("Castaway's checker finds the history %s, but porcupine finds it %s: "+
			"this is a bug in Castaway, please report it with the scenario", is[c.Main], is[c.Porcupine.Result])
	default:
		return "Castaway's checker did not decide; for porcupine, the history is " + is[c.Porcupine.Result]
	}
}
