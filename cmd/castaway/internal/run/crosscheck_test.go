package run

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/overlaytest"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
)

func TestPorcupineDecidesExamples(t *testing.T) {
	all := 0
	agreed := 0
	maxSteps := int64(0)
	for name, text := range examples.All() {
		_, r := runScenario(t, text)
		all++
		switch r.CrossCheck.Agreement() {
		case crosscheck.Agreed:
			agreed++
			maxSteps = max(maxSteps, r.CrossCheck.Porcupine.Steps)
		case crosscheck.Disagreed:
			t.Errorf("%s: %v", name, r.CrossCheck)
		default:
			t.Logf("%s: %v", name, r.CrossCheck)
		}
	}

	t.Logf("porcupine decided %d of %d examples, in at most %d steps", agreed, all, maxSteps)
	if all == 0 || 100*agreed < 95*all {
		t.Error("want at least 95%")
	}
}

// checkerBugs are changes to the main checker, each active if $INJECTED is its name. A false pass needs a violation that
// only the removed rule detects, which scenario has. The other changes cause false alarms, which the fuzzer finds.
var checkerBugs = []struct{ name, file, old, injected, scenario string }{
	{"no-real-time", "check.go", "c.checkRevisions(); found != nil", " && !INJECTED", "testdata/no-real-time.scenario"},
	{"trusts-the-log", "fill_log.go", "!f.mayFill(entry, pos)", " && !INJECTED", "testdata/trusts-the-log.scenario"},
	{"no-past-revisions", "replay.go", "KeepPast: p.readsPast", " && !INJECTED", ""},
	{"no-lease-expiry", "check.go", "func (c *checker) maxExpiries() int {", "\nif INJECTED { return 0 }", ""},
}

// buildWithCheckerBugs returns the path of a castaway that contains all checkerBugs.
func buildWithCheckerBugs(t *testing.T) string {
	bugs := map[string][]overlaytest.Edit{}
	for _, b := range checkerBugs {
		bugs[b.name] = []overlaytest.Edit{overlaytest.Replace("linearize/kvcheck/"+b.file, b.old, "OLD"+b.injected)}
	}
	overlay := overlaytest.Write(t, "../../../..", t.TempDir(), bugs)
	return overlaytest.Build(t, overlay, "./testdata/small", "build")
}

// fuzzForDisagreement returns a scenario on which the checkers of binary disagree.
func fuzzForDisagreement(t *testing.T, binary string) string {
	out, err := exec.CommandContext(t.Context(), binary, "fuzz", "--json", "--quiet", "--jobs=1", "--seeds=300",
		"--shrink-runs=20", "--cross-check=1", "--profile=leases").Output()
	var s struct {
		campaign.Total
		This struct{ Found []struct{ Scenario string } } `json:"this_call"`
	}
	if json.Unmarshal(out, &s) != nil || err == nil || s.CrossChecks.Disagreed == 0 {
		t.Fatalf("%v: %.500s", err, out)
	}
	return s.This.Found[0].Scenario
}

// The cross-check catches both false passes and false alarms of the main checker.
func TestInjectedCheckerBugs(t *testing.T) {
	depth.SkipIfShort(t, "it compiles castaway again")
	binary := buildWithCheckerBugs(t)
	for _, b := range checkerBugs {
		t.Run(b.name, func(t *testing.T) {
			t.Setenv(overlaytest.Variable, b.name)
			var found string
			if b.scenario == "" {
				found = fuzzForDisagreement(t, binary)
			} else if text, err := os.ReadFile(b.scenario); err == nil {
				found = string(text)
			} else {
				t.Fatal(err)
			}

			run := exec.CommandContext(t.Context(), binary, "run", "-")
			run.Stdin = strings.NewReader(found)
			if out, err := run.Output(); err == nil || !strings.Contains(string(out), "this is a bug in Castaway") {
				t.Errorf("castaway run: %v\n%s", err, out)
			}
			if _, r := runScenario(t, found); r.CrossCheck.Agreement() != crosscheck.Agreed {
				t.Errorf("without the injected bug: %v", r.CrossCheck)
			}
		})
	}
}
