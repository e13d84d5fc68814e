package exercises

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

func open(t testing.TB, name string) *Task {
	t.Helper()
	source, _ := Source(name)
	task, err := Parse(source)
	if err != nil {
		t.Fatal(name, ": ", err)
	}
	return task
}

// grade checks an answer whose lines are separated by semicolons.
func grade(t testing.TB, name, text string) *Result {
	t.Helper()
	task := open(t, name)
	r, err := Grade(task, "txn "+task.Blanks[0].Name+"\n"+strings.ReplaceAll(text, ";", "\n"))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return r
}

// expect checks that an answer passes if want is "", and otherwise that its counterexample says want.
func expect(t *testing.T, name, text, want string) {
	t.Helper()
	r := grade(t, name, text)
	got := ""
	if r.Harm != nil {
		got = r.Variant + " " + r.Harm.Headline + " " + r.Harm.Explanation
	}
	if (r.Status == Passed) != (want == "") || !strings.Contains(got, want) {
		t.Errorf("%s: %s: %s, %q; want %q", name, text, r.Status, got, want)
	}
}

const (
	campaign = `if create("leader") = "0"; then put leader $ME --lease=$LEASE; else get leader; txn resign; `
	resign   = `; txn resign; if value("leader") = "$ME"; then del leader`
	puts     = `; then put $from $a-$amount; then put $to $b+$amount`
	pay      = `; then put balance $v-$price; then put receipt/$ME yes`
	deposit  = `; then put balance $v+$amount`
	publish  = `; then put live $text`
	order    = `; then put pizzas seen+1; choose If not, start over`
	both     = `; then put $mine a-owed; then put $theirs b+owed`
	charge   = `; then put card seen-price; then put receipt/$ME 1; choose After a timeout, start over`
	claim    = `; then put caller $ME; else get caller`
	take     = `if create(oven) = 0; then put oven $ME --lease=$LEASE; txn leave; `
	leave    = `; txn leave; if value(oven) = ME; then del oven`
	choose   = `; then put lunch $dish`
)

// answers maps each exercise to answers, each with a part of the explanation of its shortest counterexample. That is
// empty for a correct answer.
var answers = map[string][][2]string{
	"cas-1-missing-pizza": {
		{`if mod(pizzas) = changed` + order, ""},
		{`if version(pizzas) < writes+1; else get pizzas; then put log/$ME 1` + order, ""},
		{`if value(pizzas) != seen+1` + order, "got an OK but no pizza"},
		{`if value(pizzas) != seen+1; if value(pizzas) != seen+2` + order, "third guest"},
		{`if value(pizzas) < seen+1` + order, "“10” is less than “9”"},
		{`if version(pizzas) = seen-2` + order, "Eight pizzas"},
		{`if mod(pizzas) = seen-1` + order, "Eight pizzas"},
		{`if value(pizzas) = seen; if mod(pizzas) < 1000000` + order, "Eight pizzas"},
		{`if value(pizzas) = seen; else put pizzas seen+2` + order, "was told no"},
		{`if value(pizzas) = "seen"` + order, "`seen` is plain text"},
		{`choose If not, give up`, "still says 3"},
	},
	"cas-2-fresh-milk": {
		{`if create(jug) = created; if version(jug) = writes; then del jug`, ""},
		{`if mod(jug) != changed; else del jug`, ""},
		{`if mod(jug) < changed+1; then del j --prefix`, ""},
		{`if mod(jug) = 2; then del jug`, "left the sour jug"},
		{`if create(jug) = changed; if version(jug) = 1; then del jug`, "left the sour jug"},
		{`if mod(jug) < changed+2; then del jug`, "fresh milk"},
		{`if mod(jug) != changed+1; if mod(jug) != changed+2; if mod(jug) != changed+4; then del jug`, "next refill"},
		{`if mod(jug) = changed; then del "" --prefix`, "butter"},
		{``, "left the sour jug"},
	},
	"cas-3-half-a-payment": {
		{`if value($mine) = a; if value($theirs) = b; then put log $ME` + both, ""},
		{`if mod($mine) = ra; if mod($theirs) = ra` + both, "can never pay"},
		{`if value(bob) = 20` + both, "can never pay"},
		{`if mod($mine) = ra; if mod($theirs) = rb; then put $mine a-owed`, "didn’t write"},
		{``, "wasn’t charged exactly"},
		{`if mod($mine) = ra; if value($theirs) > b-1` + both, "Both owe the cook"},
	},
	"cas-4-paid-twice": {
		{`if value(card) = seen; if version(receipt/$ME) < 1` + charge, ""},
		{`if mod(card) = changed; if value(card) != 50-price; if value(card) != 25` + charge, "paid twice"},
		{`if mod(card) = changed; if value(receipt/$ME) != 1` + charge, "missing key has no value"},
		{`if mod(card) = changed; if mod(receipt/$ME) = 0; else put receipt/$ME 1` + charge, "without a payment"},
	},
	"cas-5-two-deliveries": {
		{`if version(caller) < 1; then put caller ME; else get c --prefix`, ""},
		{`if mod(caller) != 2` + claim, "both called"},
		{`if create(--prefix "") = 0` + claim, "Nobody called"},
		{`if create(caller) = 0; then put caller Ann; else get caller`, "can’t find out"},
		{`if create(caller) = 0` + claim + `; else del caller`, "can’t find out"},
	},
	"cas-6-locked-out": {
		{`if lease(oven) = 0; then put oven hot --lease=$LEASE; txn leave; if lease(oven) = $LEASE; then del oven`, ""},
		{`if lease(lock) = 0; then put lock $ME --lease=$LEASE; txn leave; then put lock free`, "looks free"},
		{take + `then del oven; then put free/$ME yes`, "unlocked the oven"},
		{take, "locked out"},
		{take + `if value(oven) = ME; then del "" --prefix`, "menu"},
		{`if create(oven) = 0; then put oven $ME --lease=a` + leave, "locked out"},
		{`if create(oven) = 0; then put oven $ME --lease=99` + leave, "locked out"},
		{`if lease(oven) != a; if lease(oven) != b; then put oven $ME --lease=$LEASE` + leave, "another lunch"},
		{``, "looks free"},
	},
	"cas-7-long-nap": {
		{`if mod(lock) = token; then del lock` + choose, ""},
		{`if create(lock) > 0; if create(lock) < token+1` + choose, ""},
		{`if create(lock) < token+1` + choose, "last but gets"},
		{`if lease(lock) = LEASE` + choose, "from an earlier turn"},
		{`if mod(lunch) < token` + choose, "holds the lock"},
		{`if create(lock) = token; else del lock` + choose, "in the middle of a turn"},
		{`if value(fence) > token; else put fence $token; else put lunch $dish`, "“101” is less than “98”"},
		{`if create(lock) = token; then put lock $ME` + choose, "never expires"},
		{`if create(lock) = token` + choose + ` --lease=$LEASE`, "no lunch at all"},
	},
	"counter": {
		{`if mod(n) = r; if create(n) = 2; then put n v+1`, "starts at 7"},
		{`if value(n) = "v"; then put n v+1`, "`v` is plain text"},
		{`if value(n) > 100; then put n v`, "“100” is less than “98”"},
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
		{`if mod(n) = ME; then put n v+1`, "can’t send the request"},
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
		{`if create(leader) = 0; then put leader A --lease=$LEASE; else get leader` + resign, "doesn’t name the winner"},
		{`if value(leader) = ""; then put leader $ME --lease=$LEASE; else get leader` + resign, "the key was free"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE` + resign, "doesn’t know who won"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE; else get leader --keys-only` + resign, "who won"},
		{`if create(leader) = 0; then put leader $ME --lease=$LEASE; else get leader --rev=2` + resign, "who won"},
		{`then put leader $ME --lease=$LEASE` + resign, "the key was taken"},
	},
	"leader-timeout": {
		{`if value("leader") != "$ME"`, ""},
		{`if lease(leader) != $LEASE; then get leader`, ""},
		{`if create(leader) > 0; if value(leader) != ME; else put leader $ME --lease=$LEASE`, ""},
		{``, "conceded to itself"},
		{`if create(leader) > 0`, "conceded to itself"},
		{`if value(leader) = ME`, "thinks it’s the leader"},
		{`if value(leader) != A`, "thinks it’s the leader"},
		{`if create(leader) = 0`, "thinks it’s the leader"},
		{`if value(leader) != ME; if lease(leader) != 0`, "C already leads"},
		{`if value(leader) != ME; then del leader`, "changed the winner’s key"},
		{`if value(leader) != ME; else put leader $ME`, "changed the winner’s key"},
	},
	"transfer": {
		{`if mod("$from") = "$ra"; if mod("$to") = "$rb"` + puts, ""},
		{`if value($to) = b; and value($from) = a; then put $to amount+b; then put $from $((a - amount))`, ""},
		{`if mod($from) < ra+1; if value($to) = b; else get "" --prefix` + puts, ""},
		{`if mod(${from}) = ${ra}; if mod(${to}) = ${rb}; then put $from ${a}-${amount}; then put $to ${b}+$amount`, ""},
		{`if value($from) != a+30; if value($from) != a+60; if value($to) != b-20; if value($to) != b-40` + puts, "specific values"},
		{`if mod($from) = ra; if create($to) > 0; if value($to) != b-20; if value($to) != b-40` + puts, "set `bob` to"},
		{`if mod($from) = ra; if mod("to") = rb` + puts, "`to` is plain text"},
		{`if mod($from) = ra; if mod($to) = rb; then put moved yes` + puts, ""},
		{puts, "overwrote a newer balance"},
		{`if mod($from) = ra` + puts, "from `bob`"},
		{`if mod($to) = rb` + puts, "from `bob`"},
		{`if mod($from) = rb; if mod($to) = ra` + puts, "should have succeeded"},
		{`if mod(--prefix "") < ra+1` + puts, "should have succeeded"},
		{`if mod($from) = ra; if mod($to) = rb; then put $from a-amount`, "no longer 150"},
		{`if mod($from) = ra; if mod($to) = rb; then put $from a-30; then put $to b+30`, "didn’t take 20"},
		{`then put alice 40; then put bob 70; then put carol 40`, "didn’t take 30"},
		{`then del "" --prefix`, "deleted an account"},
		{`if mod($from) = 0` + puts, "should have succeeded"},
	},
	"pay-once": {
		{`if mod(balance) = r; if version(receipt/$ME) != 1` + pay, ""},
		{`if mod("balance") = "$r"; if create("receipt/$ME") = "0"` + pay, ""},
		{`if version(receipt/$ME) < 1; if value(balance) = v; then put receipt/$ME ""; then put balance v-price`, ""},
		{`if mod(balance) = r; if mod(seen/$ME) = 0; then put seen/$ME 1` + pay, ""},
		{`if mod(balance) = r` + pay, "Reading before a retry isn’t enough"},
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
		{`if create(lock) = 3` + deposit, "even though it held the lock"},
		{`if create(lock) = token; then put balance 170`, "wrong balance"},
		{`if create(lock) = token; then put lock $ME` + deposit, "changed the lock key"},
		{`if create(lock) = token; then del balance`, "wrong balance"},
		{`if create(lock) = token; then put balance $v+$amount --lease=$LEASE`, "balance is gone"},
		{`if create(lock) < 0` + deposit, "even though it held the lock"},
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
		{`if mod(status) = r; then put live third`, "didn’t publish the current draft"},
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
				expect(t, name, c[0], c[1])
			}
		})
	}
}

var exerciseNames = []string{"aba", "counter", "fenced-write", "leader", "leader-timeout", "pay-once", "transfer"}

func TestDoingNothingFailsEveryExercise(t *testing.T) {
	for _, name := range exerciseNames {
		if r := grade(t, name, ""); r.Status != Failed {
			t.Errorf("%s: the empty answer is %s", name, r.Status)
		}
	}
}

// rightAnswer returns the first correct answer to an exercise.
func rightAnswer(name string) string {
	return answers[name][slices.IndexFunc(answers[name], func(c [2]string) bool { return c[1] == "" })][0]
}

// A correct answer stays correct if it also reads a key that is none of its business, but not if it writes one.
func TestUnrelatedKey(t *testing.T) {
	for _, name := range exerciseNames {
		expect(t, name, rightAnswer(name)+"; then get other", "")
		expect(t, name, rightAnswer(name)+"; then put other 1", "unrelated key")
		expect(t, name, rightAnswer(name)+"; then del o --prefix", "unrelated key")
	}
}

// The counts come from an independent model of this exercise, which has one key and no store.
func TestLeaderCounts(t *testing.T) {
	if r := grade(t, "leader", campaign+`if create("leader") > "0"; then del leader`); r.Total != 68 || r.Failing != 8 {
		t.Errorf("%s; want 8 of 68", r.Headline)
	}
}

func TestRemarksOnlyWhereTheyApply(t *testing.T) {
	for _, text := range []string{`if value(n) < 50`, `if mod(none) > 0`} {
		if got := grade(t, "counter", text).Harm.Explanation; got != "Nobody had changed `n` since A read it." {
			t.Errorf("%s: %q", text, got)
		}
	}
}

func TestNoPassWithoutEvidence(t *testing.T) {
	for program, want := range map[string]string{
		"1 txn t\n2 n = n+1\nwhen n < rounds: go to 1\nvariant long\nclient A rounds=40\nclient B rounds=40": "too many",
		"1 get k\n2 stop\n3 txn t": "No schedule runs “t”",
	} {
		task, err := Parse("title t\nclient A\nclient B\nlimit 40\nblank t\nrule r\nnever 0\nprogram A B\n" + program)
		if err != nil {
			t.Fatal(err)
		}
		if r, err := Grade(task, "txn t"); err != nil || r.Status != Undecided || !strings.Contains(r.Headline, want) {
			t.Errorf("%+v, %v; want %q", r, err, want)
		}
	}
}

// Each of these answers would get stuck on a value that the task never reaches.
func TestNoPassWithAnExtraConstant(t *testing.T) {
	for _, compare := range []string{`value("n") != "500"`, `version("n") < 50`, `value(other) = data`} {
		r := grade(t, "counter", "if mod(n) = r; if "+compare+"; then put n v+1")
		if r.Status != Undecided || !strings.Contains(r.Headline, compare) {
			t.Errorf("with %s: %+v", compare, r)
		}
	}
}

func TestAnswerFileErrors(t *testing.T) {
	for file, want := range map[string]string{
		"txn order":                 `leaves a choice open: add a line "choose If not," that ends in`,
		"choose If not, start ovre": `did you mean "If not, start over"?`,
		"txn order\ntxn order":      `line 2, column 1: the transaction "order" is defined twice`,
		"choose If not, give up\nchoose If not, start over":             "line 2, column 1: this choice is made twice",
		"choose Write only if the store sees 3 as it writes\ntxn order": "replaces this choice",
		"choose If not, give up\ntxn order\nif mod(pizzas) == 3":        "line 3, column 1: etcd only supports",
	} {
		if _, err := Grade(open(t, "cas-1-missing-pizza"), file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v; want %q", file, err, want)
		}
	}
}

// BenchmarkExercise checks a correct answer to each exercise.
func BenchmarkExercise(b *testing.B) {
	for _, name := range exerciseNames {
		b.Run(name, func(b *testing.B) {
			var r *Result
			for b.Loop() {
				r = grade(b, name, rightAnswer(name))
			}
			b.ReportMetric(float64(r.Total), "schedules")
		})
	}
}

func TestExampleInTheDocs(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/lesson-format.md")
	if err != nil {
		t.Fatal(err)
	}

	source := ""
	for _, rest := range strings.Split(string(page), "```task\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		source += block
	}
	task, err := Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	if got := fmt.Sprint(task.Demo()); got != "[[is empty] [does not exist]]" {
		t.Errorf("the wrong and the right fix are %s", got)
	}
	for answer, want := range map[string]string{
		"if create(name) = 0\nthen put name $ME": "All 2 schedules pass.",
		"if create(name) = 0\nthen put name A":   "1 of 2 schedules fails.",
		"":                                       "All 2 schedules fail.",
	} {
		if r, err := Grade(task, "txn claim\n"+answer); err != nil || r.Headline != want {
			t.Errorf("%q: %+v, %v; want %q", answer, r, err, want)
		}
	}
}

// No task, answer or sequence of taps makes the engine panic.
func FuzzPlay(f *testing.F) {
	for _, name := range levelNames() {
		source, _ := Source(name)
		task := open(f, name)
		f.Add(source, task.model.FormatAnswer(task.combinations()[0]), []byte{0, 3, 1, 2, 0, 1})
	}
	source, _ := Source("leader")
	f.Add(source, "txn campaign\nif mod(--prefix l) < 3\nthen put leader $((tries))\nelse get a z", []byte{0, 1, 1})

	f.Fuzz(func(_ *testing.T, source, file string, taps []byte) {
		task, err := Parse(source)
		if err != nil {
			return
		}
		answer, _, _ := task.model.ParseAnswer(file)
		c, _, _ := task.newCheck(answer)
		if c == nil || !c.advance() {
			return
		}

		v := c.view(Query{})
		for _, tap := range taps {
			if offers := offersOf(v.Figure); len(offers) > 0 {
				v = c.view(Query{Moves: append(v.Moves, offers[int(tap)%len(offers)])})
			}
		}
	})
}
