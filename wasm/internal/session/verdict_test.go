package session

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Every guarantee is either tracked by coverage or listed as unrecorded.
func TestCoverageTracksEveryGuarantee(t *testing.T) {
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}
	var counted coverage
	for i, op := range []linearize.Operation{
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Answered, Response: kv.PutResponse{}},
		{Request: kv.RangeRequest{Span: kv.Span{Key: "k"}, Serializable: true, Revision: 2}, Outcome: linearize.Answered, Response: kv.RangeResponse{}},
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Refused, Err: kv.ErrTimeout},
	} {
		op.Return = int64(i + 1)
		counted.add(&record.Op{Operation: op})
	}
	checked := counted.exercised(w, 3)
	for _, name := range guarantee.Names() {
		if _, known := checked[name]; known == slices.Contains(unrecordedGuarantees, name) {
			t.Errorf("%q must be in exactly one of coverage.exercised (%v) and unrecordedGuarantees", name, known)
		}
	}
}

// Every violated property is shown, even if it is not normally listed.
func TestEveryViolationIsListed(t *testing.T) {
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(guarantee.Names(), "a new check") {
		v := check.Verdict{Result: linearize.Violation, Guarantees: []linearize.Property{{Name: name, Result: linearize.Violated}}}
		if !slices.Contains(listChecks(w, &v, listedGuarantees, nil), protocol.Check{Name: string(name), Result: protocol.ResultViolation}) {
			t.Errorf("%s is violated, but is not among the checks", name)
		}
	}
}
