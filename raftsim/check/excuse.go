package check

import (
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// findExcuses fills in v.Excuses for the violations in w's history up to logicalTime.
//
// A checker doesn't say when a violation happened, so we check the history again up to the fault. If the property was
// already violated by then, the fault is no excuse, and v reports that earlier violation.
func (v *Verdict) findExcuses(w *raftsim.World, logicalTime int64, options linearize.Options) {
	if e, view := w.WithoutCorruption(logicalTime); e != nil {
		v.excuseAllBut(RunUntil(view, logicalTime, options), e)
		return
	}

	earlier := map[int64]*Verdict{} // by the logical time of the fault
	before := func(e *raftsim.Excuse) *Verdict {
		if earlier[e.LogicalTime] == nil {
			earlier[e.LogicalTime] = new(checkHistory(w, moment{e.LogicalTime, e.At}, options))
		}
		return earlier[e.LogicalTime]
	}

	if e := w.ExcuseFor(Linearizability, logicalTime); e != nil && v.isNotLinearizable() {
		if b := before(e); b.isNotLinearizable() {
			adoptViolation(&v.Store, b.Store)
			adoptViolation(&v.Commands, b.Commands)
		} else if b.Store.Result == linearize.Linearizable && b.Commands.Result == linearize.Linearizable {
			v.setExcuse(Linearizability, e)
		}
	}

	for i, p := range v.Guarantees {
		e := w.ExcuseFor(string(p.Name), logicalTime)
		if e == nil || p.Result != linearize.Violated {
			continue
		}
		if b := before(e).Guarantees[i]; b.Result == linearize.Violated {
			v.Guarantees[i] = b
		} else {
			v.setExcuse(string(p.Name), e)
		}
	}
}

// excuseAllBut excuses v's violations with e, except that it takes over those of rest, the verdict without e's effects.
func (v *Verdict) excuseAllBut(rest Verdict, e *raftsim.Excuse) {
	v.Excuses = rest.Excuses
	if rest.isNotLinearizable() {
		adoptViolation(&v.Store, rest.Store)
	} else if v.isNotLinearizable() {
		v.setExcuse(Linearizability, e)
	}

	for i, p := range v.Guarantees {
		if rest.Guarantees[i].Result == linearize.Violated {
			v.Guarantees[i] = rest.Guarantees[i]
		} else if p.Result == linearize.Violated {
			v.setExcuse(string(p.Name), e)
		}
	}
}

// adoptViolation makes v explain the violation in a part of its history, if there is one. The counts stay the same.
func adoptViolation(v *linearize.Verdict, part linearize.Verdict) {
	if part.Result == linearize.Violation {
		v.Result = part.Result
		v.Reason = part.Reason
		v.Rule = part.Rule
		v.Conflict = part.Conflict
	}
}

// Add adds the result of another check of w, such as a workload's invariant or a test's own assertion. If p is
// violated, logicalTime identifies the first client event that could have revealed the violation, or is 0 if no fault
// can excuse it.
func (v *Verdict) Add(w *raftsim.World, p linearize.Property, logicalTime int64) {
	v.Guarantees = append(v.Guarantees, p)
	if p.Result != linearize.Violated {
		return
	}

	v.Result = linearize.Violation
	reliesOn := string(p.Name)
	if Meaning(reliesOn) == "" { // we can't know what a user's property needs, except that the store is linearizable
		reliesOn = Linearizability
	}
	e := w.ExcuseFor(reliesOn, logicalTime)
	for _, i := range p.Operations {
		if e == nil && logicalTime > 0 {
			e = w.CorruptionOf(new(w.Record().Op(i)))
		}
	}
	v.setExcuse(string(p.Name), e)
}

func (v *Verdict) setExcuse(property string, e *raftsim.Excuse) {
	if v.Excuses == nil {
		v.Excuses = map[string]*raftsim.Excuse{}
	}
	v.Excuses[property] = e
}
