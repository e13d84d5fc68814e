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
		o.setResult(check.Judge(&check.Facts{
			Result: linearize.Violation, Store: passed, Commands: passed,
			Guarantees: []linearize.Property{{Name: name, Result: linearize.Violated, Reason: "it is so"}},
		}))
		if o.Property == "" || strings.Contains(o.Property, " ") || o.Detail != "it is so" {
			t.Errorf("%s is violated, but the outcome is %+v", name, o)
		}
	}

	var o Outcome
	o.setResult(check.Judge(&check.Facts{Store: passed, Commands: passed}))
	if o != (Outcome{}) {
		t.Errorf("all checks pass, but the outcome is %+v", o)
	}
}

// S4 receives the configuration that adds it, which the next leader overwrites. From then on it gets no heartbeats, and
// its elections depose every leader. The fuzzer must not blame the implementation for that, unless it has stickiness.
func TestOverwrittenVoterIsUnfairWithoutStickiness(t *testing.T) {
	for _, stickiness := range []bool{false, true} {
		c, err := Parse(`castaway 1
seed 15
rules paper empty-heartbeat noop
timing election 50ms..100ms heartbeat 15ms
network latency 20ms
at 0s timeout S3
at 0s members add-voter S4
at 200ms partition S3 > S1 S2
at 800ms settle 10s
run 11s
`)
		if err != nil {
			t.Fatal(err)
		}

		c.Config.Options.Stickiness = stickiness
		if o, err := Run(&c); err != nil || o.Settled != stickiness || o.LivenessUnchecked == stickiness {
			t.Errorf("stickiness %v: %+v, error %v", stickiness, o, err)
		}
	}
}
