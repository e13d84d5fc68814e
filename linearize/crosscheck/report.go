package crosscheck

import (
	"fmt"

	"github.com/castaway-kv/castaway/linearize"
)

// These constants limit the cost of double-checking a history with porcupine. They count steps and estimated bytes
// rather than time, so that the result is the same on every machine.
const (
	// maxRunSteps limits how often porcupine may apply an operation to the model while it checks one history.
	maxRunSteps = 100_000
	maxRunBytes = 64 << 20
)

// Agreement says whether porcupine confirms the result of Castaway's own linearizability checker. It is empty if
// porcupine did not run.
type Agreement string

const (
	// Agreed means that porcupine and our own linearizability checker reached the same definite result.
	Agreed Agreement = "agreed"
	// Disagreed means that porcupine contradicted our own linearizability checker, which is a bug in Castaway.
	Disagreed Agreement = "disagreed"
	// OutOfBudget means that porcupine ran out of steps or memory, so our own checker's verdict is unconfirmed.
	OutOfBudget Agreement = "out-of-budget"
	// NotCompared means that our own checker was undecided, or that the history is malformed.
	NotCompared Agreement = "not-compared"
)

// Report holds the linearizability results of Castaway's own checker and of porcupine for one history.
type Report struct {
	// Main is the result of Castaway's own checker. It covers only linearizability, not etcd's other guarantees.
	Main linearize.Result
	// Porcupine is porcupine's verdict on the same history.
	Porcupine linearize.Verdict
}

// Run checks h with porcupine, within 100,000 steps and 64 MB. The report pairs porcupine's verdict with mainResult,
// the result of Castaway's own checker for h.
func Run(h linearize.History, mainResult linearize.Result) Report {
	return ForStore(h).Compare(mainResult)
}

// Compare is like [Run] for the history and the model of c.
func (c *Checker) Compare(mainResult linearize.Result) Report {
	c.maxBytes = maxRunBytes
	return Report{Main: mainResult, Porcupine: c.Check(linearize.Options{Steps: maxRunSteps})}
}

// Fallback tries porcupine when Castaway's own checker can't decide. own is that checker's verdict under opts. If it is
// undecided, Fallback calls newChecker and returns porcupine's verdict, provided that porcupine reaches one within the
// same budget. In all other cases, it returns own.
func Fallback(own linearize.Verdict, newChecker func() *Checker, opts linearize.Options) linearize.Verdict {
	if own.Result != linearize.Undecided || own.Err != nil || (opts.Poll != nil && !opts.Poll(own.Steps)) {
		return own
	}

	v := newChecker().Check(opts)
	if v.Result == linearize.Undecided {
		return own
	}
	v.Rationale = "Castaway's own checker was undecided"
	v.Steps += own.Steps
	return v
}

// Agreement says whether porcupine confirms the result of Castaway's own linearizability checker.
func (c Report) Agreement() Agreement {
	switch {
	case c.Main == linearize.Undecided, c.Porcupine.Err != nil:
		return NotCompared
	case c.Porcupine.Result == linearize.Undecided:
		return OutOfBudget
	case c.Main == c.Porcupine.Result:
		return Agreed
	}
	return Disagreed
}

// String says in one line whether porcupine agrees with Castaway's own linearizability checker.
func (c Report) String() string {
	if c.Porcupine.Err != nil {
		return fmt.Sprintf("porcupine could not check the history: %v", c.Porcupine.Err)
	}

	ours := c.Main.Describe()
	theirs := c.Porcupine.Result.Describe()
	switch c.Agreement() {
	case Agreed:
		return "Castaway's checker and porcupine agree that the history is " + ours
	case OutOfBudget:
		return c.Porcupine.Reason + "; the verdict of Castaway's checker stands"
	case Disagreed:
		return fmt.Sprintf("Castaway's checker finds the history %s, but porcupine finds it %s: "+
			"this is a bug in Castaway, so please report it with the scenario", ours, theirs)
	default:
		return "Castaway's checker was undecided, but porcupine finds the history " + theirs
	}
}
