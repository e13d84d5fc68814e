package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// Every guarantee is either tracked by coverage or listed as unrecorded.
func TestCoverageTracksEveryGuarantee(t *testing.T) {
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}

	var counted coverage
	for i, op := range []linearize.Operation{
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Completed, Response: kv.PutResponse{}},
		{Request: kv.RangeRequest{Span: kv.Span{Key: "k"}, Serializable: true, Revision: 2}, Outcome: linearize.Completed, Response: kv.RangeResponse{}},
		{Request: kv.PutRequest{Key: "k"}, Outcome: linearize.Refused, Err: kv.ErrTimeout},
	} {
		op.Return = int64(i + 1)
		counted.add(&record.Op{Operation: op})
	}

	checked := counted.exercised(w, 3)
	for _, name := range guarantee.Names() {
		if _, known := checked[name]; !known {
			t.Errorf("%q is missing from coverage.exercised", name)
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
		if !slices.Contains(listChecks(w, &v), protocol.Check{Name: string(name), Result: protocol.ResultViolation}) {
			t.Errorf("%s is violated, but is not among the checks", name)
		}
	}
}

// A run can go on after a violation, and violate properties that are no longer checked. None of them may pass.
func TestNoPassAfterViolation(t *testing.T) {
	const isolated = "castaway 1\nclient Ann Bob manual\nat 0s partition S1 | S2 | S3\n" +
		"at 3s client Bob@S1 put x 1\nat 4s client Ann@S2 get x\n"
	for _, test := range []struct {
		settings                   string
		electionSafety, durability protocol.VerdictResult
	}{
		{"", protocol.ResultLinearizable, protocol.ResultLinearizable},
		// All three members lead term 1, but CommittedIsDurable is violated first.
		{"rule quorum true\ncontinue-after-violation\n", protocol.ResultUndecided, protocol.ResultViolation},
	} {
		sc, err := scenario.Parse(isolated + test.settings + "run 5s\n")
		if err != nil {
			t.Fatal(err)
		}
		result, err := scenario.Run(sc, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}

		checks := NewChecker(5 * unit.Second).Verdict(result.World).Checks
		if resultOf(checks, "ElectionSafety") != test.electionSafety || resultOf(checks, "CommittedIsDurable") != test.durability {
			t.Errorf("with %q, got %+v", test.settings, checks)
		}
	}

	// The history is not checked beyond a violated guarantee, which leaves the cluster's own properties unaffected.
	w, err := raftsim.New(raftsim.DefaultConfig(3))
	if err != nil {
		t.Fatal(err)
	}
	for _, store := range []linearize.Verdict{{Result: linearize.Linearizable}, {}} {
		v := check.Verdict{Store: store, Guarantees: []linearize.Property{{Name: "total", Result: linearize.Violated}}}
		checks := listChecks(w, &v)
		if resultOf(checks, check.Linearizability) != protocol.ResultUndecided || resultOf(checks, "LogMatching") != protocol.ResultLinearizable {
			t.Errorf("got %+v", checks)
		}
	}
}

func listChecks(w *raftsim.World, v *check.Verdict) []protocol.Check {
	c := NewChecker(0)
	c.incremental.Advance(w, 0)
	return listProperties(check.Judge(new(c.gatherFacts(w, 0, v))))
}

func resultOf(checks []protocol.Check, name string) protocol.VerdictResult {
	return checks[slices.IndexFunc(checks, func(c protocol.Check) bool { return c.Name == name })].Result
}

// If the checkers disagree, the verdict is undecided.
func TestCrossCheckDisagreement(t *testing.T) {
	v := protocol.Verdict{Result: protocol.ResultLinearizable}
	opposite := crosscheck.Report{Main: linearize.Linearizable}
	opposite.Porcupine.Result = linearize.Violation
	if v = withCrossCheck(v, opposite, 0); v.Result != protocol.ResultUndecided || !v.CrossCheck.Disagreed {
		t.Errorf("after a disagreement: %+v", v)
	}
}

// The cross-check covers the history so far, and is repeated only if that history changes.
func TestCrossCheckCache(t *testing.T) {
	sc, err := scenario.Parse("castaway 1\nat 1s client you put k 1\nat 3s client you put k 2\nrun 5s\n")
	if err != nil {
		t.Fatal(err)
	}

	w, err := raftsim.New(sc.Config())
	if err != nil {
		t.Fatal(err)
	}

	c := NewChecker(2 * unit.Second)
	checkAt := func(at unit.Time) *cachedCrossCheck {
		w.RunUntil(at)
		c.Verdict(w)
		c.CrossCheck(w)
		return c.crossCheck
	}

	first := checkAt(2 * unit.Second)
	if first == nil || first.result.Porcupine.Operations != 1 {
		t.Fatalf("at first: %+v, want 1 operation", first)
	}
	if checkAt(2500*unit.Millisecond) != first {
		t.Error("the same history was checked again")
	}

	w.RunUntil(4 * unit.Second)
	if c.AddCrossCheck(w, c.Verdict(w)).CrossCheck.Confirms {
		t.Error("porcupine confirms an operation that it has not seen")
	}
	if got := checkAt(5 * unit.Second); got.result.Porcupine.Operations != 2 {
		t.Errorf("later: %+v, want 2 operations", got)
	}
}

// The lab shows the same excuses and skipped actions as castaway run.
func TestExcusesAndSkips(t *testing.T) {
	const corruption = "beyond-model\nat 200ms client you put z 1\nat 2s disk S3 corrupt-value z\n"
	for _, test := range []struct {
		text, skipped string
		result        protocol.VerdictResult
		isExcused     bool
	}{
		{corruption, "", protocol.ResultLinearizable, false},
		{corruption + "at 2.5s client you@S3 get z\n", "", protocol.ResultViolation, true},
		{"rule read-is-confirmed false\nclient A B C register r\n" + strings.Replace(corruption, "at 2s", "at 1s isolate S2\nat 2s", 1), "", protocol.ResultViolation, false},
		{"at 1ms isolate leader\n", "At 1ms isolate leader: this was skipped because there is no running leader.", protocol.ResultLinearizable, false},
		{"at 1s crash S1\nat 2s crash S1 S2\n", "", protocol.ResultLinearizable, false},
		{"at 1s when snapshot-saved heal\n", "At 1s when snapshot-saved heal: this never happened.", protocol.ResultLinearizable, false},
	} {
		sc, err := scenario.Parse("castaway 1\n" + test.text + "run 3s\n")
		if err != nil {
			t.Fatal(err)
		}
		result, err := scenario.Run(sc, scenario.Options{})
		if err != nil {
			t.Fatal(err)
		}

		v := NewChecker(3 * unit.Second).Verdict(result.World)
		if v.Result != test.result || (v.ExcusedBy != "") != test.isExcused || strings.Join(v.Skipped, "") != test.skipped {
			t.Errorf("%s: got %s, the excuse %q, and the skips %q", test.text, v.Result, v.ExcusedBy, v.Skipped)
		}
	}
}

// A wrong clock excuses a stale read at 2.7 s, but not the gap in a watch at 6 s.
func TestExcusedViolationHidesNoLaterOne(t *testing.T) {
	const text = `castaway 1
bug watch-gap-on-compact
rules etcd lease-read
beyond-model
step-budget 1
client A B manual
client W watch w --rev=1 window 1 think 150ms endpoint S2
at 0s timeout S1
at 1s client A@S1 put x old
at 2s clock S1 rate -900000ppm
at 2s isolate S1
at 2.6s client A@S2 put x new
at 2.7s client B@S1 get x
at 3s clock S1 rate +0ppm
at 3s heal
at 6s client A@S2 put w 1
at 6.03s client A@S2 put w 2
at 6.06s client A@S2 put w 3
at 6.09s client A@S2 put w 4
at 6.12s client A@S2 compaction 7
run 8s
`
	for name, load := range map[string]string{"short": "", "long": "client C D register r writes 0% think 1ms endpoint S3\n"} {
		sc, err := scenario.Parse(text + load)
		if err != nil {
			t.Fatal(err)
		}
		w, err := raftsim.New(sc.Config())
		if err != nil {
			t.Fatal(err)
		}

		c := NewChecker(sc.Length())
		expect := func(w *raftsim.World, property string, isExcused bool) {
			v := c.Verdict(w)
			if v.Cause == nil || v.Cause.Property != property || (v.ExcusedBy != "") != isExcused {
				t.Errorf("%s run at %v: got %+v with the excuse %q", name, w.Now(), v.Cause, v.ExcusedBy)
			}
		}
		w.RunUntil(5 * unit.Second)
		expect(w, check.Linearizability, true)
		earlier := w.Clone()
		if isLong := gridStep(w.Record().LogicalTime()) > 1; isLong != (name == "long") {
			t.Errorf("the %s run has %d events", name, w.Record().LogicalTime())
		}

		w.RunUntil(8 * unit.Second)
		expect(w, string(guarantee.WatchIsComplete), false)
		expect(earlier, check.Linearizability, true)
	}
}
