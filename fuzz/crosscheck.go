package fuzz

import (
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// CheckersAgree is the property that the main checker and porcupine never have opposite results.
// A violation is a bug in Castaway, which no fault and no planted bug excuses.
const CheckersAgree = "CheckersAgree"

// DefaultCrossCheckEvery is a value of Campaign.CrossCheckEvery that costs little throughput. It is
// odd, so that the sample includes fault-free runs: see isBurstRun.
const DefaultCrossCheckEvery = 5

// CrossChecks counts the runs whose history was also passed to porcupine, by linearize.Agreement.
type CrossChecks struct {
	Agreed      int `json:"agreed"`
	Disagreed   int `json:"disagreed"`
	OutOfBudget int `json:"out_of_budget"`
	NotCompared int `json:"not_compared"`
}

func (c *CrossChecks) count(a linearize.Agreement) {
	switch a {
	case linearize.Agreed:
		c.Agreed++
	case linearize.Disagreed:
		c.Disagreed++
	case linearize.OutOfBudget:
		c.OutOfBudget++
	case linearize.NotCompared:
		c.NotCompared++
	}
}

func (c *CrossChecks) add(other CrossChecks) {
	c.Agreed += other.Agreed
	c.Disagreed += other.Disagreed
	c.OutOfBudget += other.OutOfBudget
	c.NotCompared += other.NotCompared
}

// crossCheck passes the history to both checkers, even if the run violated another property. A
// disagreement replaces that property.
func (o *Outcome) crossCheck(w *raftsim.World) {
	end := w.Stamps() + 1
	c := w.CrossCheck(end, w.JudgeUntil(end, linearize.Options{Steps: judgeSteps}).Store.Result)
	if o.Agreement = c.Agreement(); o.Agreement == linearize.Disagreed {
		o.Property, o.Detail, o.Excuse = CheckersAgree, c.String(), ""
	}
}
