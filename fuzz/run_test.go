package fuzz

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// Every violated guarantee becomes a finding, with a name that needs no quotes in a scenario.
func TestEveryViolationIsAFinding(t *testing.T) {
	passed := linearize.Verdict{Result: linearize.Linearizable}
	for _, name := range append(guarantee.Names(), "NewGuarantee") {
		var o Outcome
		o.setVerdict(&check.Verdict{
			Result: linearize.Violation, Store: passed, Commands: passed,
			Guarantees: []linearize.Property{{Name: name, Result: linearize.Violated, Reason: "it is so"}},
		})
		if o.Property == "" || strings.Contains(o.Property, " ") || o.Detail != "it is so" {
			t.Errorf("%s is violated, but the outcome is %+v", name, o)
		}
	}
	var o Outcome
	if o.setVerdict(&check.Verdict{Result: linearize.Linearizable, Store: passed, Commands: passed}); o != (Outcome{}) {
		t.Errorf("all checks pass, but the outcome is %+v", o)
	}
}
