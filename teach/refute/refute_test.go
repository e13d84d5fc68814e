package refute

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// statements reads a file with a rule's name and an expression on each line.
func statements(t testing.TB, name string) (list []string) {
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			list = append(list, "rule "+strings.TrimSpace(line))
		}
	}
	if len(list) == 0 {
		t.Fatalf("%s has no rules", name)
	}
	return list
}

func checkRule(t testing.TB, statement string) Verdict {
	v, err := Check(statement, func(*Verdict) bool { return true })
	if err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return v
}

// A counterexample is an ordinary scenario that fails with the rule, and passes without it.
func TestWrongAnswersAreRefuted(t *testing.T) {
	for i, statement := range statements(t, "wrong.txt") {
		if i%depth.Count(8, 1) != 0 {
			continue
		}
		v := checkRule(t, statement)
		if v.Counterexample == nil {
			t.Errorf("%s is not refuted", statement)
			continue
		}

		c, err := fuzz.Parse(v.Counterexample.String())
		if err != nil {
			t.Fatal(err)
		}
		if o, _ := fuzz.Run(&c); o.Property != v.Outcome.Property || !fuzz.PassesWithoutBug(&c) {
			t.Errorf("%v violates %q, want %s and only with the rule", &c, o.Property, v.Outcome.Property)
		}
		isUnsafe := v.Outcome.Property != "Liveness" && v.Outcome.Property != "StateIsPossible"
		if (v.Harm == "" && v.Outcome.Property != "StateIsPossible") || (isUnsafe && raftplay.FindHarm(continueCase(&c).world) == nil) {
			t.Errorf("the counterexample ends with the harm %q:\n%v", v.Harm, &c)
		}
		turns, _ := Narrate(&c, v.Culprit().Step)
		if len(turns) > 20 {
			t.Errorf("the counterexample takes %d turns:\n%v", len(turns), &c)
		}
		if e := v.Culprit(); e.Member == 0 || v.Func(e.Arguments) == v.Rule.Paper()(e.Arguments) {
			t.Errorf("%s: the culprit %v agrees with the paper", statement, e)
		}
	}
}

func TestSafeAnswersAreNotRefuted(t *testing.T) {
	for i, statement := range statements(t, "safe.txt") {
		if i%depth.Count(3, 1) != 0 {
			continue
		}
		if v := checkRule(t, statement); v.Runs != MaxRuns || v.Counterexample != nil {
			t.Errorf("%s: %d runs, counterexample %v", statement, v.Runs, v.Counterexample)
		}
	}
	if v := checkRule(t, "rule quorum votes > members / 2 or members == 12"); len(v.Differences) == 0 || v.Runs != 0 {
		t.Errorf("a rule that differs only in clusters beyond the simulator claims %d runs", v.Runs)
	}
	if v := checkRule(t, "rule quorum 2 * votes > members"); len(v.Differences) > 0 || v.Runs != 0 {
		t.Errorf("the paper's rule in other words takes %d runs", v.Runs)
	}
}

func TestExplanations(t *testing.T) {
	for statement, want := range map[string]string{
		"rule up-to-date candidate.lastIndex >= my.lastIndex": "LeaderCompleteness: .* got an OK for ",
		"rule acknowledge lastNewIndex + 1":                   "StateIsPossible: .*: it acknowledges index 2, but its log ends at 1",
		"rule quorum votes == members":                        "Liveness: S1 S2 are a connected majority, but .*",
	} {
		v := checkRule(t, statement)
		got := fmt.Sprintf("%s: %s %s", v.Outcome.Property, v.Outcome.Detail, v.Harm)
		before, after, _ := strings.Cut(want, ".*")
		if !strings.HasPrefix(got, before) || !strings.Contains(got, after) {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}

// randomExpression returns a valid expression for r, of the given type.
func randomExpression(rng mix.Source, r *rule.Rule, result rule.Type, depth int) string {
	part := func(t rule.Type) string { return randomExpression(rng, r, t, depth-1) }
	if depth == 0 || result == rule.Member || (rng("leaf", 5) == 0 && result == rule.Number) {
		leaves := map[rule.Type][]string{
			rule.Number: {"0", "1", "2", "999"}, rule.Condition: {"true", "false"}, rule.Member: {"none"},
		}[result]
		for _, v := range r.Variables {
			if v.Type == result {
				leaves = append(leaves, v.Name, v.Name, v.Name)
			}
		}
		return rng.Pick("leaf", leaves...)
	}

	a := part(result)
	b := part(result)
	compared := r.Variables[0].Type
	switch {
	case rng("conditional", 8) == 0:
		return fmt.Sprintf("(%s ? %s : %s)", part(rule.Condition), a, b)
	case result == rule.Number:
		return fmt.Sprintf(rng.Pick("operator",
			"(%s+%s)", "(%s-%s)", "(%s*%s)", "(%s/%s)", "(%s%%%s)", "min(%s,%s)", "max(%s,%s)"), a, b)
	case rng.OneInThree("logic"):
		return fmt.Sprintf(rng.Pick("operator", "(%s&&%s)", "(%s||%s)", "!(%s||%s)"), a, b)
	case compared == rule.Member:
		return "(" + part(compared) + rng.Pick("operator", "==", "!=") + part(compared) + ")"
	}
	return "(" + part(compared) + rng.Pick("operator", "==", "!=", "<", "<=", ">", ">=") + part(compared) + ")"
}

// Whatever an expression does to the members, its runs end, and the only impossible state has a sentence.
func TestRandomExpressions(t *testing.T) {
	rng := mix.NewSource(1)
	for i := range depth.Count(500, 10_000) {
		r := &rule.All[i%len(rule.All)]
		text := randomExpression(rng, r, r.Result, 1+rng("depth", 3))
		_, err := r.Compile(text)
		if len(text) > 400 {
			continue
		} else if err != nil {
			t.Fatalf("%s: %v", text, err)
		}

		v := Verdict{Rule: r, Runs: 1 + rng("run", MaxRuns)}
		c, observer := v.nextCase(rng)
		c.Bug = r.Statement(text)
		c.Config.ContinueAfterViolation = rng.CoinFlip("continue")
		c.Check = violation(&c.Config) // with a check of its own, a panic reaches the test
		o, err := fuzz.RunWith(&c, fuzz.Options{Observer: observer})
		if err != nil || (o.Property == "StateIsPossible" && !strings.Contains(o.Detail, "it acknowledges")) {
			t.Errorf("%s: %s (error %v)", c.Bug, o.Detail, err)
		}
	}
}

// Whatever an expression does to an attack, a counterexample can be replayed and explained.
func TestAttacksWithRandomExpressions(t *testing.T) {
	rng := mix.NewSource(2)
	for i := range depth.Count(10, 100) {
		r := &rule.All[i%len(rule.All)]
		statement := r.Statement(randomExpression(rng, r, r.Result, 2))
		v, err := Check(statement, func(v *Verdict) bool { return v.Runs < 5 })
		if err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
		if v.Counterexample == nil {
			continue
		}

		c, err := fuzz.Parse(v.Counterexample.String())
		if err != nil || !fuzz.PassesWithoutBug(&c) {
			t.Fatalf("the rule is not to blame for this (error %v):\n%v", err, v.Counterexample)
		}
		if turns, culprit := Narrate(&c, v.Culprit().Step); culprit >= len(turns) {
			t.Errorf("%s: no turn has the culprit", statement)
		}
	}
}

func BenchmarkRefute(b *testing.B) {
	wrong := statements(b, "wrong.txt")
	for b.Loop() {
		for _, statement := range wrong {
			checkRule(b, statement)
		}
	}
	b.ReportMetric(b.Elapsed().Seconds()/float64(b.N*len(wrong)), "s/answer")
}
