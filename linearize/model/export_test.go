package model

import "github.com/castaway-kv/castaway/linearize"

// CheckWindows checks p so that the first step of the search uses up its budget, and only windows can decide.
func CheckWindows(p Prepared) linearize.Verdict {
	return p.(interface{ checkWindows() linearize.Verdict }).checkWindows()
}

func (p *prepared[S, I, O]) checkWindows() linearize.Verdict {
	const steps = 2000
	m := p.model
	m.Size = func(S) int { return steps << 10 }
	m.Access = nil // the check of unique values takes no steps
	return linearize.CheckModel(m, p.ops, linearize.Options{Steps: steps})
}

// CheckProjections checks only the projections of p. ok is false if its model has none.
func CheckProjections(p Prepared) (v linearize.Verdict, ok bool) {
	return p.(interface {
		projectionsOnly() (linearize.Verdict, bool)
	}).projectionsOnly()
}

func (p *prepared[S, I, O]) projectionsOnly() (v linearize.Verdict, ok bool) {
	if p.projections != nil {
		p.checkProjections(&v, linearize.Options{Steps: 100_000})
	}
	return v, p.projections != nil
}
