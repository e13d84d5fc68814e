package shrink

import (
	"errors"
	"math"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Cause explains in three steps how a planted bug breaks a property. The steps are in the order
// of time, and the last one is the break itself.
type Cause struct {
	// Property is the one that broke, and Detail how.
	Property, Detail string
	// Decision is the number of the event in which the wrong rule decided what follows, and Decided
	// its time: with right answers from there on, nothing breaks.
	Decision int64
	Decided  unit.Time
	// Action is the place in the schedule of the last action without which nothing breaks, −1 if
	// it breaks without any.
	Action int
	// At is when the property broke: the length of the shortest run that breaks it.
	At unit.Time
}

// ErrNoRule: the bug replaces no rule, but options or a client, so that no call of a rule decides.
var ErrNoRule = errors.New("fuzz: the bug replaces no rule")

// Explain finds the cause of the violation in a case with a planted bug. It runs the case again and
// again: with right answers from a certain call of the rule on, and without some actions.
func Explain(c *fuzz.Case) (Cause, error) {
	whole, err := fuzz.Run(c, nil)
	if err != nil {
		return Cause{}, err
	}
	if whole.Property == "" {
		return Cause{}, errors.New("fuzz: the case breaks no property")
	}
	cause := Cause{Property: whole.Property, Detail: whole.Detail, At: brokeAt(c, &whole), Action: lastNeeded(c)}
	var t trial
	if !t.wrap(c) {
		return cause, ErrNoRule
	}
	breaks := func(wrong int) bool {
		t.wrong = wrong
		o, err := t.run()
		return err == nil && o.Property != ""
	}
	t.wrong = math.MaxInt
	if _, err := t.run(); err != nil {
		return Cause{}, err
	}
	cause.Decision, cause.Decided, err = t.find(smallest(t.differ, breaks))
	return cause, err
}

// smallest returns the smallest number up to high for which enough is true. It must be true for all
// numbers from there to high.
func smallest[N int | unit.Time](high N, enough func(N) bool) N {
	low := N(0)
	for low < high {
		if middle := low + (high-low)/2; enough(middle) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

// brokeAt returns when the property broke. The cluster's properties are checked all the time, but
// the history only at the end of a run.
func brokeAt(c *fuzz.Case, whole *fuzz.Outcome) unit.Time {
	breaks := func(length unit.Time) bool {
		short := *c
		short.Length = length
		o, err := fuzz.Run(&short, nil)
		return err == nil && o.Property == whole.Property
	}
	if !breaks(whole.At - 1) {
		return whole.At
	}
	return smallest(whole.At, breaks)
}

// lastNeeded returns the place of the last action without which nothing breaks, or −1.
func lastNeeded(c *fuzz.Case) int {
	for i := range slices.Backward(c.Config.Schedule) {
		without := *c
		without.Config.Schedule = slices.Delete(slices.Clone(c.Config.Schedule), i, i+1)
		if o, err := fuzz.Run(&without, nil); err == nil && o.Property == "" {
			return i
		}
	}
	return -1
}

// trial runs a case in which the planted rule gives only its first answers wrongly.
type trial struct {
	c fuzz.Case
	// wrong is how many answers may differ from those of the right rule, and differ how many would
	// have, so far.
	wrong, differ int
}

// wrap replaces the planted rule. It returns false if there is none.
func (t *trial) wrap(c *fuzz.Case) bool {
	t.c = c.WithBugApplied()
	t.c.Bug = "" // it is planted already
	return t.wrapIn(reflect.ValueOf(&t.c.Config.Rules).Elem(), reflect.ValueOf(raftsim.StandardRules()))
}

// wrapIn replaces the rule in which two sets of rules differ.
func (t *trial) wrapIn(planted, right reflect.Value) bool {
	for i := range planted.NumField() {
		p, r := planted.Field(i), right.Field(i)
		switch {
		case p.Kind() == reflect.Struct:
			if t.wrapIn(p, r) {
				return true
			}
		case p.Kind() == reflect.Func && p.Pointer() != r.Pointer():
			wrong := reflect.ValueOf(p.Interface())
			p.Set(reflect.MakeFunc(p.Type(), func(args []reflect.Value) []reflect.Value {
				a, b := wrong.Call(args), r.Call(args)
				if reflect.DeepEqual(a[0].Interface(), b[0].Interface()) {
					return a
				}
				if t.differ++; t.differ <= t.wrong {
					return a
				}
				return b
			}))
			return true
		}
	}
	return false
}

func (t *trial) run() (fuzz.Outcome, error) {
	t.differ = 0
	return fuzz.Run(&t.c, nil)
}

// find returns number and time of the event in which the rule gave a certain wrong answer.
func (t *trial) find(answer int) (int64, unit.Time, error) {
	t.wrong, t.differ = answer, 0
	w, err := raftsim.New(t.c.Config)
	if err != nil {
		return 0, 0, err
	}
	for t.differ < answer {
		if next, ok := w.NextStepTime(); !ok || next > t.c.Length {
			return 0, 0, errors.New("fuzz: the decision does not come again")
		}
		w.Step()
	}
	return w.Steps(), w.Now(), nil
}
