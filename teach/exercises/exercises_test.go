package exercises

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/internal/interleave"
)

// search checks an answer whose lines are separated by semicolons.
func search(t testing.TB, name, text string) *interleave.Search {
	t.Helper()
	source, _ := Source(name)
	task, err := Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	answer, _, err := interleave.ParseAnswer("txn " + task.Blanks[0].Name + "\n" + strings.ReplaceAll(text, ";", "\n"))
	if err != nil {
		t.Fatal(err)
	}

	filled, mistakes := task.Fill(answer)
	if mistakes != nil {
		t.Fatalf("%s: %v", text, mistakes[0].Err)
	}

	s, err := interleave.NewSearch(filled)
	if err != nil {
		t.Fatal(err)
	}

	for !s.Advance(1000) {
	}
	return s
}

const (
	campaign = `if create("leader") = "0"; then put leader $ME --lease=$LEASE; else get leader; txn resign; `
	resign   = `; txn resign; if value("leader") = "$ME"; then del leader`
	puts     = `; then put $from $a-$amount; then put $to $b+$amount`
	pay      = `; then put balance $v-$price; then put receipt/$ME yes`
	deposit  = `; then put balance $v+$amount`
	publish  = `; then put live $text`
)

// answers maps each exercise to answers, each with a part of the explanation of its shortest counterexample. That is
// empty for a correct answer.
var answers = map[string][][2]string{
	"counter": {
		{`if mod("n") = "$r"; then put n $v+1`, ""},
		{`if value(n) = v; then put n v+1; else get n`, ""},
		{`if m('n') < "$((r + 1))"; then put n "$(( $v + 1 ))"; then put last $ME`, ""},
		{`if mod(n) > r-1; if mod(n) < 1+r; then put n 1+v --prev-kv`, ""},
		{`if mod(n) = ${r}; then put n "${v}+1"`, ""},
		{`if mod(n) = r; if value(n) != v+1; then put n v+1`, ""},
		{`if value(n) != v+1; if value(n) != v+2; if value(n) != 1000; then put n v+1`, "set `n` to 1001"},
		{`if mod(n) = r; then put n ${v}1`, "but it is 981"},
		{`then put n $v+1`, "An update is lost"},
		{`if create(n) > 0; then put n $v+1`, "An update is lost"},
		{`if mod(n) > r-1; then put n $v+1`, "An update is lost"},
		{`if value(n) < v+1; then put n v+1`, "should have succeeded"},
		{`if version(n) = r-1; then put n v+1`, "should have succeeded"},
		{`if version(n) < r; then put n v+1`, "An update is lost"},
		{`if version(n) = r; then put n v+1`, "should have succeeded"},
		{`if mod(n) = r; then put n v+1; else put n v+2`, "in the else branch"},
		{`if mod(n) = r; then put n "v+1"`, "but it is v+1"},
		{`if mod(n) = r; then put n v`, "wrong value"},
		{`then put n 102`, "wrong value"},
		{`if mod(n) = 3; then put n 99`, "should have succeeded"},
		{`then del n`, "deleted the counter"},
		{`if mod(n) < 0; then put n v+1`, "should have succeeded"},
		{`if mod(n) = r; then put n v+1; then put n v+1`, "duplicate key"},
		{`if mod(n) = ME; then put n v+1`, "can't send its request"},
	},
	"leader": {
		{campaign + `if value("leader") = "$ME"; then del leader`, ""},
		{campaign + `if lease("leader") = "$LEASE"; then del leader --prefix; else get leader`, ""},
		{campaign + `if value(leader) = ME; then del "" --prefix`, "unrelated key"},
		{`if version(leader) < 1; then put --lease $LEASE leader ME; else get lead --prefix` + resign, ""},
		{`if mod(leader) = 0; then put leader ${ME} --lease=LEASE; then put log/$ME won; else get a z` + resign, ""},
		{campaign + `if create("leader") > "0"; then del leader`, "A deleted B’s key"},
		{campaign + `then del leader`, "A deleted B’s key"},
		{campaign + `if value(leader) = ME; then put leader ""`, "left a key behind"},
		{campaign + `if value(leader) = ME; then del leader; else put leader none`, "left a key behind"},
		{campaign + `if value(leader) = A; then del leader`, "left a key behind"},
		{campaign + `if mod(leader) < 0; then del leader`, "left a key behind"},
		{campaign, "left a key behind"},
		{`if create(leader) = 0; then put leader $ME; else get leader` + resign, "outlived its lease"},
		{`if create(leader) = 0; then put leader $ME --lease=a; else get leader` + resign, "outlived its lease"},
		{`if create(leader) = 0; then put leader $ME --lease=99; else get leader` + resign, "lease not found"},
		{`if create(leader) = 0; then put leader A --lease=$LEASE; else get leader` + resign, "does not name the winner"},
		{`if value(leader) = ""; then put leader $ME --lease=$LEASE; else get leader` + resign, "the key was free"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE` + resign, "does not know to whom"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE; else get leader --keys-only` + resign, "to whom"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE; else get leader --rev=2` + resign, "to whom"},
		{`then put leader $ME --lease=$LEASE` + resign, "the key was taken"},
	},
	"transfer": {
		{`if mod("$from") = "$ra"; if mod("$to") = "$rb"` + puts, ""},
		{`if value($to) = b; and value($from) = a; then put $to amount+b; then put $from $((a - amount))`, ""},
		{`if mod($from) < ra+1; if value($to) = b; else get "" --prefix` + puts, ""},
		{`if mod(${from}) = ${ra}; if mod(${to}) = ${rb}; then put $from ${a}-${amount}; then put $to ${b}+$amount`, ""},
		{`if value($from) != a+30; if value($from) != a+60; if value($to) != b-20; if value($to) != b-40` + puts, "particular"},
		{`if mod($from) = ra; if create($to) > 0; if value($to) != b-20; if value($to) != b-40` + puts, "set `bob` to"},
		{puts, "overwrote a newer balance"},
		{`if mod($from) = ra` + puts, "from `bob`"},
		{`if mod($to) = rb` + puts, "from `bob`"},
		{`if mod($from) = rb; if mod($to) = ra` + puts, "should have succeeded"},
		{`if mod(--prefix "") < ra+1` + puts, "should have succeeded"},
		{`if mod($from) = ra; if mod($to) = rb; then put $from a-amount`, "no longer 150"},
		{`if mod($from) = ra; if mod($to) = rb; then put $from a-30; then put $to b+30`, "did not take 20"},
		{`then put alice 40; then put bob 70; then put carol 40`, "did not take 30"},
		{`then del "" --prefix`, "deleted an account"},
		{`if mod($from) = 0` + puts, "should have succeeded"},
	},
	"pay-once": {
		{`if mod("balance") = "$r"; if create("receipt/$ME") = "0"` + pay, ""},
		{`if version(receipt/$ME) < 1; if value(balance) = v; then put receipt/$ME ""; then put balance v-price`, ""},
		{`if mod(balance) = r; if mod(seen/$ME) = 0; then put seen/$ME 1` + pay, ""},
		{`if mod(balance) = r` + pay, "Reading before a retry is not enough"},
		{`if create(receipt/$ME) = 0` + pay, "overwrote a newer balance"},
		{`if mod(balance) = r; if create(receipt/$ME) = 0; then put balance v-price`, "found no receipt"},
		{`if mod(balance) = r; if create(receipt/$ME) = 0; else put receipt/$ME yes` + pay, "stopped without paying"},
		{`if mod(balance) = r; if create(--prefix receipt/) = 0` + pay, "should have succeeded"},
		{`if value(receipt/$ME) != yes; if mod(balance) = r` + pay, "should have succeeded"},
		{`if mod(balance) = r; if value(balance) != 100-price; if value(balance) != 50` + pay, "receipt already existed"},
		{`if mod(balance) = r; if value(balance) != 0; if mod(seen/$ME) = 0; then put seen/$ME 1` + pay, ""},
		{`if mod(balance) = r; if value(balance) != 0; if create(receipt/$ME) = 0` + pay, ""},
		{`if mod(balance) = r; if create(receipt/$ME) = 0; then put balance v-30; then put receipt/$ME 1`, "wrong amount"},
		{`then put balance 40; then put receipt/$ME yes`, "wrong amount"},
		{`then put receipt/$ME yes`, "paid nothing"},
		{`then del balance`, "deleted the balance"},
		{`if mod(balance) = r; if create(receipt/$ME) = 0; then put balance v-price; then put receipt/A 1; then put receipt/B 1`, "stopped without paying"},
	},
	"fenced-write": {
		{`if create("lock") = "$token"` + deposit, ""},
		{`if mod(lock) = token; else get lock` + deposit, ""},
		{`if create(lock) < token+1; if value(lock) = ME; if value(balance) = v` + deposit, ""},
		{deposit, "without the lock"},
		{`if create(lock) < token+1` + deposit, "without the lock"},
		{`if create(lock) > 0` + deposit, "held the lock"},
		{`if value(lock) = ME` + deposit, "earlier turn"},
		{`if lease(lock) = LEASE` + deposit, "earlier turn"},
		{`if value(balance) = v` + deposit, "without the lock"},
		{`if create(lock) = 3` + deposit, "although it held the lock"},
		{`if create(lock) = token; then put balance 170`, "wrong balance"},
		{`if create(lock) = token; then put lock $ME` + deposit, "changed the lock key"},
		{`if create(lock) = token; then del balance`, "wrong balance"},
		{`if create(lock) = token; then put balance $v+$amount --lease=$LEASE`, "balance is gone"},
		{`if create(lock) < 0` + deposit, "although it held the lock"},
	},
	"aba": {
		{`if mod("status") = "$r"` + publish, ""},
		{`if value(status) = ready; if value(draft) = text` + publish, "missed an edit"},
		{`if create(status) = c; if version(status) = ver` + publish, ""},
		{`if value("status") = "$s"` + publish, "outdated draft"},
		{`if version(status) = ver` + publish, "outdated draft"},
		{`if create(status) = c` + publish, "middle of an edit"},
		{`if value(draft) = text` + publish, "middle of an edit"},
		{`if mod(status) = 3` + publish, "should have succeeded"},
		{`if mod(status) = r; then put live third`, "did not publish the current draft"},
		{`if mod(status) = r; then put draft $text` + publish, "B’s keys"},
		{`if mod(status) = r; then del live`, "deleted `live`"},
		{`if mod(status) = r`, "published nothing"},
		{`if mod(status) = r; else del live` + publish, "in the else branch"},
		{`if mod(status) < 0` + publish, "should have succeeded"},
	},
}

func TestAnswers(t *testing.T) {
	for name, cases := range answers {
		t.Run(name, func(t *testing.T) {
			for _, c := range cases {
				s := search(t, name, c[0])
				got, want := explain(t, s), c[1]
				if !s.Complete() || (s.Verdict() == interleave.Passed) != (want == "") || !strings.Contains(got, want) {
					t.Errorf("%s: complete %v, verdict %d, %q; want %q", c[0], s.Complete(), s.Verdict(), got, want)
				}
			}
		})
	}
}

func explain(t *testing.T, s *interleave.Search) string {
	steps, err := s.Start().Replay(s.Counterexample())
	if err != nil {
		t.Fatal(err)
	}
	if len(steps) == 0 {
		return ""
	}
	last := steps[len(steps)-1]
	return last.Violations[0].Explain(last)
}

func TestDoingNothingFailsEveryExercise(t *testing.T) {
	for _, name := range Names() {
		if s := search(t, name, ""); s.Verdict() != interleave.Failed {
			t.Errorf("%s: the empty answer has the verdict %d", name, s.Verdict())
		}
	}
}

// A correct answer stays correct if it also reads a key that is none of its business, but not if it writes one.
func TestUnrelatedKey(t *testing.T) {
	for _, name := range Names() {
		for extra, want := range map[string]string{
			"then get other": "", "then put other 1": "unrelated key", "then del o --prefix": "unrelated key",
		} {
			got := explain(t, search(t, name, answers[name][0][0]+";"+extra))
			if (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s with %s: %q; want %q", name, extra, got, want)
			}
		}
	}
}

// The counts come from an independent model of this exercise, which has one key and no store.
func TestLeaderCounts(t *testing.T) {
	s := search(t, "leader", campaign+`if create("leader") > "0"; then del leader`)
	if total, failing := s.Schedules(), s.Failing(0, s.Schedules()); total != 68 || failing != 8 {
		t.Errorf("%d of %d schedules fail; want 8 of 68", failing, total)
	}

	var rules []interleave.Verdict
	for i := range 4 {
		rules = append(rules, s.RuleVerdict(i))
	}
	if p := interleave.Passed; !slices.Equal(rules, []interleave.Verdict{p, p, p, interleave.Failed}) {
		t.Errorf("the verdicts of the rules are %v; want only the last to fail", rules)
	}
	if n := len(s.Counterexample()); n != 4 {
		t.Errorf("the shortest counterexample has %d steps; want 4", n)
	}

	s = search(t, "leader", campaign+`if value("leader") = "$ME"; then del leader`)
	if s.Schedules() != 68 || s.Verdict() != interleave.Passed {
		t.Errorf("%d schedules, verdict %d; want all 68 to pass", s.Schedules(), s.Verdict())
	}
}

// BenchmarkExercise checks the first answer to each exercise, which is correct.
func BenchmarkExercise(b *testing.B) {
	for _, name := range Names() {
		b.Run(name, func(b *testing.B) {
			var s *interleave.Search
			for b.Loop() {
				s = search(b, name, answers[name][0][0])
			}
			b.ReportMetric(float64(s.Schedules()), "schedules")
			b.ReportMetric(float64(s.Schedules())*float64(b.N)/b.Elapsed().Seconds(), "schedules/s")
			b.ReportMetric(float64(s.States()), "states")
		})
	}
}

func TestExampleInTheDocs(t *testing.T) {
	page, err := os.ReadFile("../../docs/teach/exercises.md")
	if err != nil {
		t.Fatal(err)
	}

	_, source, _ := strings.Cut(string(page), "```task\n")
	source, _, _ = strings.Cut(source, "```")
	task, err := Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	for answer, want := range map[string]string{
		"if create(name) = 0\nthen put name $ME": "All 2 schedules pass",
		"if create(name) = 0\nthen put name A":   "1 of 2 schedules fails",
		"":                                       "All 2 schedules fail",
	} {
		if r, err := Grade(task, "txn claim\n"+answer); err != nil || r.Headline != want {
			t.Errorf("%q: %+v, %v; want %q", answer, r, err, want)
		}
	}
}

// A variable without its $ is pointed out if the answer fails, and is no obstacle if it is correct.
func TestUnmarkedVariable(t *testing.T) {
	const compares = `if mod($from) = ra; if mod($to) = rb`
	for _, c := range []struct {
		exercise, answer string
		status           Status
		variable         string
	}{
		{"transfer", `if mod(from) = ra; if mod($to) = rb` + puts, Failed, "from"},
		{"transfer", `if mod($from) = ra; if mod("to") = rb` + puts, Failed, "to"},
		{"transfer", compares + `; then put from a-amount; then put $to b+amount`, Failed, "from"},
		{"transfer", compares + puts + `; then put moved yes`, Passed, ""},
		{"transfer", `if mod($from) = ra` + puts, Failed, ""},
		{"pay-once", `if create(receipt/ME) = 0; if mod(balance) = r` + pay, Failed, "ME"},
		{"counter", `if value(n) = "v"; then put n v+1`, Failed, "v"},
	} {
		source, _ := Source(c.exercise)
		task, err := Parse(source)
		if err != nil {
			t.Fatal(err)
		}

		r, err := Grade(task, "txn "+task.Blanks[0].Name+"\n"+strings.ReplaceAll(c.answer, ";", "\n"))
		if err != nil {
			t.Fatal(err)
		}

		variable, found := strings.CutSuffix(r.Schedule.Violation, "` is plain text in your answer.")
		if r.Status != c.status || found != (c.variable != "") || (found && variable != "`"+c.variable) {
			t.Errorf("%s: %s, %q; want %s and the variable %q", c.answer, r.Status, r.Schedule.Violation, c.status, c.variable)
		}
	}
}

// Where etcd's rules for values have decided the branch, the counterexample begins with them.
func TestSurprisingCompares(t *testing.T) {
	const (
		asBytes = "Values are compared as bytes, not as numbers."
		missing = "A compare of a missing key’s value is always false."
	)
	for _, c := range [][4]string{
		{"transfer", `if value($from) > $amount-1` + puts, asBytes, "“100” in `alice` is less than “29”"},
		{"counter", `if value(n) < v+1; then put n v+1`, asBytes, "“99” in `n` is greater than “100”"},
		{"counter", `if value(n) > 100; then put n v`, asBytes, "“98” in `n` is greater than “100”"},
		{"pay-once", `if value(receipt/$ME) != paid` + pay, missing, "`receipt/A` did not exist"},
		{"pay-once", `if value(receipt/$ME) = 0` + pay, missing, "should have succeeded"},
		{"leader", `if value(leader) = ""`, missing, "the key was free"},
		{"leader", `if value(leader) = none`, "A lost, although the key was free.", missing},
		{"counter", `if value(n) > 100; if mod(n) = 0`, "A’s transaction should have succeeded.", asBytes},
		{"counter", `if value(n) < 50`, "A’s transaction should have succeeded.", ""},
		{"counter", `if mod(none) > 0`, "A’s transaction should have succeeded.", ""},
	} {
		source, _ := Source(c[0])
		task, err := Parse(source)
		if err != nil {
			t.Fatal(err)
		}

		r, err := Grade(task, "txn "+task.Blanks[0].Name+"\n"+strings.ReplaceAll(c[1], ";", "\n"))
		if err != nil {
			t.Fatal(err)
		}

		s := r.Schedule
		if s.Violation != c[2] || !strings.Contains(s.Explanation, c[3]) ||
			(c[3] == "" && strings.Contains(s.Explanation, "compare")) {
			t.Errorf("%s: %q, %q; want %q, %q", c[1], s.Violation, s.Explanation, c[2], c[3])
		}
	}
}
