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

// undecided is the property of runs that the judge of histories gave up on.
const undecided = "undecided"

// judge returns what a run broke first, and how: a property of the cluster, of what clients saw,
// or a check. A fault beyond the model excuses everything.
func judge(w *raftsim.World, checks []func(*raftsim.World) error) (property, detail string) {
	if w.Excuse() != "" {
		return "", ""
	}
	v := check.Run(w)
	switch beyond := linearize.FirstViolated(v.Guarantees); {
	case v.Violation != nil:
		return v.Violation.Property, v.Violation.Detail
	case v.Result == linearize.Undecided:
		return undecided, v.Reason()
	case v.Result == linearize.Violation && v.Store.Result != linearize.Violation && beyond != nil:
		return string(beyond.Name), beyond.Reason
	case v.Result == linearize.Violation:
		return fuzz.Linearizability, v.Reason()
	}
	for _, check := range checks {
		if err := check(w); err != nil {
			return nameOf(check), err.Error()
		}
	}
	return "", ""
}

// nameOf returns the name of a function without its package.
func nameOf(check func(*raftsim.World) error) string {
	name := runtime.FuncForPC(reflect.ValueOf(check).Pointer()).Name()
	name = name[strings.LastIndex(name, "/")+1:]
	_, name, _ = strings.Cut(name, ".")
	return name
}
