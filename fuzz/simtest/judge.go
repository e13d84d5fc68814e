package simtest

import (
	"reflect"
	"runtime"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// undecided takes the place of a property's name if the linearizability checker ran out of budget.
const undecided = "undecided"

// checkRun returns the first violated property: of the cluster, of the history, or one of checks. A run with a fault
// outside the fault model always passes.
func checkRun(w *raftsim.World, checks []func(*raftsim.World) error) (property, detail string) {
	if w.Excuse() != "" {
		return "", ""
	}
	v := check.Run(w)
	switch guarantee := linearize.FirstViolated(v.Guarantees); {
	case v.Violation != nil:
		return v.Violation.Property, v.Violation.Detail
	case v.Result == linearize.Undecided:
		return undecided, v.Reason()
	case v.Result == linearize.Violation && v.Store.Result != linearize.Violation && guarantee != nil:
		return string(guarantee.Name), guarantee.Reason
	case v.Result == linearize.Violation:
		return fuzz.Linearizability, v.Reason()
	}
	for _, check := range checks {
		if err := check(w); err != nil {
			return funcName(check), err.Error()
		}
	}
	return "", ""
}

// funcName returns the name of a function without its package.
func funcName(check func(*raftsim.World) error) string {
	name := runtime.FuncForPC(reflect.ValueOf(check).Pointer()).Name()
	name = name[strings.LastIndex(name, "/")+1:]
	_, name, _ = strings.Cut(name, ".")
	return name
}
