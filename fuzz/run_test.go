package fuzz

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim/check"
)

// Every broken check is a finding, under a name that a scenario can have without quotes.
func TestEveryBrokenCheckIsAFinding(t *testing.T) {
	well := linearize.Verdict{Result: linearize.Linearizable}
	for _, name := range append(guarantee.Names(), "a new check") {
		var o Outcome
		o.setVerdict(&check.Verdict{
			Result: linearize.Violation, Store: well, Commands: well,
			Guarantees: []linearize.Property{{Name: name, Result: linearize.Violated, Reason: "it is so"}},
		})
		if o.Property == "" || strings.Contains(o.Property, " ") || o.Detail != "it is so" {
			t.Errorf("%s breaks, and the outcome is %+v", name, o)
		}
	}
	var o Outcome
	if o.setVerdict(&check.Verdict{Result: linearize.Linearizable, Store: well, Commands: well}); o != (Outcome{}) {
		t.Errorf("all is well, and the outcome is %+v", o)
	}
}
