package session

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// The page knows when each check had something to examine, except for checks without recorded
// data.
func TestTallyKnowsEveryCheck(t *testing.T) {
	w, err := raftsim.New(raftsim.Default(3))
	if err != nil {
		t.Fatal(err)
	}
	var counted counters
	for i, op := range []linearize.Operation{
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Answered, Response: kv.PutResponse{}},
		{Request: kv.RangeRequest{Span: kv.Span{Key: "k"}, Serializable: true, Revision: 2}, Outcome: linearize.Answered, Response: kv.RangeResponse{}},
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Refused, Err: kv.ErrTimeout},
	} {
		op.Return = int64(i + 1)
		counted.add(&raftsim.Op{Operation: op})
	}
	checked := counted.checked(w, 3)
	for _, name := range linearize.PropertyNames() {
		if _, known := checked[name]; known == slices.Contains(unrecorded, name) {
			t.Errorf("%q must be either in counters.checked or in unrecorded, see counters.go: in counters.checked is %v", name, known)
		}
	}
}

// Every violated check is shown, even if the page does not list it otherwise.
func TestEveryBrokenCheckIsShown(t *testing.T) {
	w, err := raftsim.New(raftsim.Default(3))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(linearize.PropertyNames(), "a new check") {
		v := check.Verdict{Result: linearize.Violation, Guarantees: []linearize.Property{{Name: name, Result: linearize.Broken}}}
		if !slices.Contains(checksOf(w, &v, beyondNames, nil), protocol.Check{Name: string(name), Result: protocol.ResultViolation}) {
			t.Errorf("%s breaks, and is not among the checks", name)
		}
	}
}
