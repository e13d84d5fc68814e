package scenario

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// run runs a scenario text and returns its result, and its trace followed by the summary.
func run(t *testing.T, text string) (*Result, string) {
	t.Helper()
	var output strings.Builder
	r, err := Run(mustRead(t, text), Options{Observe: func(e *trace.Event) {
		if line, ok := FormatEvent(e); ok {
			output.WriteString(line + "\n")
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	return r, output.String() + r.String()
}

// The cas-counter example has lost races, and unknown outcomes both with and without effect.
func TestCASCounterExample(t *testing.T) {
	r, _ := run(t, examples.All()["cas-counter"])
	c := r.Counters[0]
	if r.Elections < 3 || c.LostRaces == 0 || c.TookEffect == 0 || c.Unknown == c.TookEffect {
		t.Errorf("choose another seed: %d elections; %v", r.Elections, c)
	}
}

// The result names actions whose event never happened.
func TestNeverHappened(t *testing.T) {
	_, output := run(t, "castaway 1\nat 1s when becomes-leader at S2 times 9 crash leader\nat 1s when timer-fired heal\nrun 3s\n")
	if !strings.Contains(output, "when becomes-leader at S2 times 9 crash leader: this never happened") || strings.Contains(output, "heal: this never") {
		t.Error(output)
	}
}

func TestHashDependsOnSeed(t *testing.T) {
	const text = "castaway 1\nclient A cas-counter k\nrun 1s\n"
	r, _ := run(t, text)
	other, _ := run(t, mustRead(t, text).WithSeed(2).String())
	if r.Hash() == other.Hash() || len(r.Hash()) != 16 {
		t.Errorf("hashes %s and %s", r.Hash(), other.Hash())
	}
}

func TestExpectations(t *testing.T) {
	const head = "castaway 1\nclient A cas-counter n increments 3\nrun 3s\n"
	tests := []struct{ expect, want string }{
		{"expect verdict linearizable", "ok    expect verdict linearizable"},
		{"expect verdict violation", "FAIL  expect verdict violation: linearizable"},
		{"expect value n 3", "ok    expect value n 3"},
		{"expect value n 4", `FAIL  expect value n 4: it is "3"`},
		{"expect value m 4", "FAIL  expect value m 4: there is no such key"},
		{"expect increments n", "ok    expect increments n: 3 = 3 acknowledged"},
		{"expect leader", "ok    expect leader any: "},
		{"expect leader none", "FAIL  expect leader none: "},
		{"at 2s client you put n 7\nexpect increments n", "FAIL  expect increments n: 7 ≠ 3 acknowledged"},
		{"at 2s client you put n x\nexpect increments n", "FAIL  expect increments n: x ≠ 3 acknowledged"},
		{"at 1ms crash S1\nat 1ms crash S2\nexpect increments n", "?     expect increments n: it is not checked"},
		{"at 1s crash S1\nat 1s crash S2\nexpect leader none", "ok    expect leader none"},
		{"at 1ms crash S1\nat 1ms crash S2\nexpect leader", "FAIL  expect leader any: none"},
	}

	for _, test := range tests {
		r, _ := run(t, head+test.expect)
		found := r.ExpectationChecks()[0].String()
		if !strings.HasPrefix(found, test.want) {
			t.Errorf("%s: %s; want %s", test.expect, found, test.want)
		}
		if r.OK() != strings.HasPrefix(test.want, "ok") {
			t.Errorf("%s: OK is %v", test.expect, r.OK())
		}
	}
}

// A wrong quorum rule causes a violation, which ends the run and appears in the summary.
func TestWrongQuorumRule(t *testing.T) {
	s := mustRead(t, examples.All()["split-minority"])
	s.config.Rules.Raft.IsQuorum = func(votes, voters int) bool { return votes >= voters/2 }
	r, err := Run(s, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if r.World.Violation() == nil || r.OverallResult() != linearize.Violation || r.OK() || r.Reason() == "" {
		t.Errorf("two of five count as a majority, but no violation is reported:\n%v", r)
	}
	for _, want := range []string{
		"FAIL  expect verdict linearizable: violation\n", check.Meaning(r.ViolatedProperty()), check.NotNoticed,
		"only up to the violation", "\nFAIL  " + r.ViolatedProperty() + " is violated\n",
	} {
		if !strings.Contains(r.String(), want) {
			t.Errorf("%q is missing from\n%v", want, r)
		}
	}
}

// Every property that a scenario can name is explained.
func TestMeanings(t *testing.T) {
	for _, name := range propertyNames() {
		if check.Meaning(name) == "" {
			t.Errorf("nothing explains %s", name)
		}
	}
}

// A run with a violation is OK if the scenario expects one.
func TestExpectedViolation(t *testing.T) {
	text := strings.Replace(examples.All()["split-minority"], "expect verdict linearizable", "expect verdict violation", 1)
	s := mustRead(t, text)
	s.expects = slices.DeleteFunc(s.expects, func(e expectStatement) bool { return e.String() != "expect verdict violation" })
	s.config.Rules.Raft.IsQuorum = func(votes, voters int) bool { return votes >= voters/2 }
	r, err := Run(s, Options{})
	if err != nil || !r.OK() {
		t.Errorf("%v\n%v", err, r)
	}
}

// An undecided run is not OK.
func TestUndecided(t *testing.T) {
	s := mustRead(t, examples.All()["calm"]+"expect holds Linearizability\n")
	r, err := Run(s, Options{Check: linearize.Options{Steps: 1}})
	if err != nil {
		t.Fatal(err)
	}
	if r.OverallResult() != linearize.Undecided || r.OK() {
		t.Errorf("with one step the verdict is %v, OK %v", r.OverallResult(), r.OK())
	}
	if last := r.Expectations[len(r.Expectations)-1]; last.Holds {
		t.Errorf("an undecided property counts as holding: %v", last)
	}
}

// An action added by WithAction happens when the resulting text is run.
func TestEditedRun(t *testing.T) {
	s := mustRead(t, examples.All()["calm"])
	edited, err := s.WithAction(2*unit.Second, "crash leader")
	if err != nil {
		t.Fatal(err)
	}
	if r, output := run(t, edited.String()); !strings.Contains(output, "crashes") {
		t.Errorf("nobody crashed:\n%v", r)
	}
}

// A name restores the store as it was when that name was last saved.
func TestNamedSnapshots(t *testing.T) {
	for name, value := range map[string]string{"once": "2", "twice": "3"} {
		r, output := run(t, `castaway 1
at 1s client you put x 1
at 1.5s snapshot save twice leader
at 2s client you put x 2
at 2.5s snapshot save once leader
at 3s client you put x 3
at 3.5s snapshot save twice leader
at 4s client you put x 4
at 4.5s client you compaction 5
at 5s snapshot restore `+name+` S1 S2 S3
run 7s
expect value x `+value)
		if !r.Expectations[0].Holds {
			t.Errorf("%s:\n%s", name, output)
		}
	}
}

func BenchmarkRun(b *testing.B) {
	text, err := os.ReadFile("../../examples/cas-counter.scenario")
	if err != nil {
		b.Fatal(err)
	}

	s, err := Parse(string(text))
	if err != nil {
		b.Fatal(err)
	}

	for b.Loop() {
		if _, err := Run(s, Options{}); err != nil {
			b.Fatal(err)
		}
	}
}

// Each snapshot has its own name and one more key than the previous one.
func BenchmarkNamedSnapshots(b *testing.B) {
	for _, n := range []int{300, 3000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var text strings.Builder
			fmt.Fprintf(&text, "castaway 1\nrun %dms\n", 2000+20*n)
			for i := range n {
				fmt.Fprintf(&text, "at %dms client you put k%d v\nat %[1]dms snapshot save b%[2]d leader\n", 1000+20*i, i)
			}
			s, err := Parse(text.String())
			if err != nil {
				b.Fatal(err)
			}

			for b.Loop() {
				if _, err := Run(s, Options{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// Parsing and printing 1,000 lines, of all kinds of actions.
func BenchmarkParse(b *testing.B) {
	text := fullScenario + strings.Repeat(`at 20s client you put some-key 'some value'  # why
at 20s client you txn --compare 'value("counter") = "5"' --then 'put counter 6' --else 'get counter'
at 20s partition S1 S2 | S3 S4 S5
at 20s link S1 | S2 latency 100ms..200ms drop 10%
at 20s say 'The leader is cut off: it takes requests, but reaches no majority.'
`, 200)

	for b.Loop() {
		s, err := Parse(text)
		if err != nil {
			b.Fatal(err)
		}
		if len(s.Format()) < 1000 {
			b.Fatal(s.Format())
		}
	}
}

// `expect holds` and `expect violated` accept the name of every guarantee.
func TestExpectEveryCheck(t *testing.T) {
	for _, name := range guarantee.Names() {
		for _, word := range []string{"holds", "violated"} {
			if _, err := Parse("castaway 1\nrun 1s\nexpect " + word + " " + kv.Quote(string(name)) + "\n"); err != nil {
				t.Error(err)
			}
		}
	}
}

// A finding of the audit fails the run, whichever verdict the scenario expects, and even after an excuse.
func TestAuditPrecedesExpectations(t *testing.T) {
	const corrupt = "beyond-model\nat 1s client you put k v\nat 2s disk S1 corrupt-value k\n"
	fails := func(*raftsim.World) *linearize.Property {
		return &linearize.Property{Name: "Audit", Result: linearize.Violated}
	}

	for _, text := range []string{"expect verdict linearizable\n", corrupt + "expect verdict excused\n"} {
		s, err := Parse("castaway 1\nrun 3s\n" + text)
		if err != nil {
			t.Fatal(err)
		}
		if r, err := Run(s, Options{Audit: fails}); err != nil || r.OK() || r.VerdictName() != "violation" {
			t.Errorf("%v: the run passes, or is excused:\n%s", err, text)
		}
	}
}

// A conditional fault hits the request that matched, although a newer one is in flight.
func TestFaultHitsTheMatchingRequest(t *testing.T) {
	for _, other := range []string{"B", "A/2"} {
		text := "castaway 1\nmembers 3\nclient A " + other + ` manual timeout 1s
at 1s when op-arrived of put drop response
at 2s client A put k v
at 2s client ` + other + ` get k
run 4s
`
		w, err := raftsim.New(mustRead(t, text).Config())
		if err != nil {
			t.Fatal(err)
		}

		w.RunUntil(4 * unit.Second)
		if put, get := w.Record().Op(0), w.Record().Op(1); put.Response != nil || get.Response == nil {
			t.Errorf("beside %s, the put got %v, and the get %v", other, put.Response, get.Response)
		}
	}
}

// A step that changes nothing leaves a scenario without a verdict, unless it's a repair beside a real test.
func TestStepsWithoutEffect(t *testing.T) {
	const noLink, noChange = "no member is on the other side", "already been promoted or removed"
	for steps, want := range map[string]string{
		"at 1s isolate S1 S2 S3":                                 noLink,
		"at 0s timeout S1\nat 1s partition S1 | leader":          noLink,
		"at 1s flap 100ms S1 S2 S3":                              noLink,
		"at 1s link S1 S2 S3 latency 50ms":                       noLink,
		"at 1s ring":                                             noLink,
		"at 1s members promote S2":                               noChange,
		"at 1s members add S4\nat 1s members promote S4":         noChange,
		"at 1s members remove S3\nat 2s members remove S3":       noChange,
		"at 1s pause leader\nat 2s resume leader":                "it is not paused",
		"at 1s heal\nat 2s restart":                              "nothing was tested",
		"at 1s isolate S1 S2 S3\nat 2s members add-voter S4":     "",
		"members 4\nat 1s ring":                                  "",
		"at 1s members add-learner S4\nat 1s members promote S4": "",
		"at 1s crash S2\nat 2s restart S2 S3":                    "",
	} {
		s, err := Parse("castaway 1\nrun 4s\n" + steps)
		if err != nil {
			t.Fatal(err)
		}
		r, err := Run(s, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Checks().Deciding().Text; r.OK() != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}

// A run without requests still tests Raft, but no line may claim that it has checked linearizability.
func TestVerdictWithoutRequests(t *testing.T) {
	s, _ := Parse("castaway 1\nat 1s crash leader\nrun 2s\nexpect verdict linearizable")
	r, err := Run(s, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if line := r.ExpectationChecks()[0].String(); !r.OK() || !strings.HasPrefix(line, "? ") {
		t.Errorf("passed: %v, with the line %q", r.OK(), line)
	}
}
