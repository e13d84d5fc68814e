package model_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// parseEntries parses a sequential history with one operation per line, such as `1| write 5 => ok`. The client
// defaults to 0.
func parseEntries(t *testing.T, text string) []history.Entry {
	t.Helper()
	var edn strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}

		client, rest, ok := strings.Cut(line, "| ")
		if !ok {
			client, rest = "0", line
		}

		call, end, _ := strings.Cut(rest, " => ")
		f, value, _ := strings.Cut(call, " ")
		kind, response, _ := strings.Cut(end, " ")
		for _, e := range [][2]string{{"invoke", value}, {kind, response}} {
			if e[1] == "" {
				e[1] = "nil"
			}
			edn.WriteString("{:process " + client + " :type :" + e[0] + " :f :" + f + " :value " + e[1] + "}\n")
		}
	}

	file, err := history.Read(strings.NewReader(edn.String()), history.Options{Format: history.EDN})
	if err != nil {
		t.Fatalf("%v in\n%s", err, edn.String())
	}
	return file.Entries
}

func TestGuess(t *testing.T) {
	for _, c := range []struct{ history, name, why string }{
		{"write 1 => ok\n read => ok 1", "register", "write and read"},
		{"write 1 => ok\n cas [1 2] => ok", "cas-register", "cas"},
		{`read => ok {"a" 5, "b" 5}`, "bank", "maps of balances"},
		{"transfer {:from 1 :to 2 :amount 3} => ok", "bank", "transfer"},
		{"add 1 => ok\n read => ok #{1}", "set", "lists"},
		{"add 1 => ok\n read => ok 1", "counter", "numbers"},
		{"add 1 => ok\n contains 1 => ok true", "set", "add"},
		{"increment => ok", "counter", "increment"},
		{"dequeue => ok nil", "queue", "dequeue"},
		{"push 1 => ok", "stack", "push"},
		{"acquire => ok\n release => ok", "mutex", "acquire"},
		{"get => ok x\n append x => ok", "append-kv", "append"},
		{"txn [[:r x nil]] => ok [[:r x 1]]", "multi-register", "txn"},
		{"txn [[:append x 1]] => ok [[:append x 1]]", "", "list-append"},
		{`acquire 7 => ok {:client "a" :uid 7}`, "", "reentrant-lock"},
	} {
		name, why, err := model.Guess(parseEntries(t, c.history))
		if err != nil {
			why = err.Error()
		}
		if name != c.name || (err != nil) != (name == "") || !strings.Contains(why, c.why) {
			t.Errorf("%s: guessed %q, %q; want %q, %q", c.history, name, why, c.name, c.why)
		}
	}
}

// Independent keys are recognized by a pair in an operation that needs no value.
func TestSplitKeys(t *testing.T) {
	for _, c := range []struct {
		history string
		split   bool
	}{
		{"write [7 1] => ok [7 1]\n read [7 nil] => ok [7 1]", true},
		{"write [7 1] => ok\n read [7 nil] => info\n cas [8 [1 2]] => fail", true},
		{"write [7 1] => ok [7 1]\n write [8 1] => ok [8 1]", false},
		{"write [7 1] => ok [7 1]\n read => ok [7 1]", false},
		{"read [7 nil] => ok [8 1]", false},
		{"read [7 nil] => ok 1", false},
		{"txn [[:r x nil] [:r y nil]] => ok [[:r x nil] [:r y nil]]", false},
	} {
		split, ok := model.SplitKeys(parseEntries(t, c.history))
		if ok != c.split || (ok && (split[0].Key != "7" || (split[0].Result != nil && split[0].Result != int64(1)))) {
			t.Errorf("%s: %t, %+v", c.history, ok, split)
		}
	}
}

// An entry that a model can't check is an error, and is never skipped.
func TestInvalidEntries(t *testing.T) {
	for _, c := range []struct{ model, initial, history, want string }{
		{"register", "", "cas [1 2] => ok", `unknown function "cas": the model register has read, get, write, put; for cas use --model with cas-register`},
		{"register", "", "fly => ok", "no model has fly"},
		{"register", "", "write 1 => ok false", "write returned false"},
		{"register", "", "write 1 => ok 2", "write returned 2, which this model can't check"},
		{"register", "", "read 5 => ok", `a read with the value 5 but without a result`},
		{"register", "", "read 5 => ok 6", "a read is called with 5"},
		{"cas-register", "", "cas 1 => ok", "a pair [old new]"},
		{"cas-register", "", "cas [1 2] => ok 1", "a cas returned 1"},
		{"multi-register", "", "txn [[:r x nil]] => ok", "the response: expected a list"},
		{"multi-register", "", "txn [[:w x 1]] => ok [[:w x 2]]", "differs from the one in the request"},
		{"multi-register", "", "txn [[:inc x 1]] => ok", `unknown micro-operation "inc"`},
		{"multi-register", "", "read => ok 1", "read needs a key"},
		{"append-kv", "", "append => ok", "append needs a value"},
		{"append-kv", "", "get => ok [1 2]", "the result of get must be a string"},
		{"counter", "", "add x => ok", "a whole number, found x"},
		{"counter", "", "add 1 => ok 7", "add-and-get"},
		{"counter", "", "read => ok x", "must be a whole number"},
		{"set", "", "read => ok 1", "a list of its elements"},
		{"set", "", "read => ok [1 1]", "holds 1 once"},
		{"set", "", "contains 1 => ok nil", "true or false"},
		{"set", "5", "read => ok [5]", "--initial: the model set: it contains several values"},
		{"queue", "", "enqueue => ok", "enqueue needs a value"},
		{"queue", "observed", "dequeue => ok", "initial state can't be inferred"},
		{"mutex", "", "acquire => ok false", "acquire returned false"},
		{"mutex", "observed", "acquire => ok", "free at first"},
		{"mutex", "1", "acquire => ok", "free at first"},
		{"lock", "", "acquire a => ok\n release a => ok\n release => ok", "names no owner"},
		{"semaphore", "", "acquire => ok", "give the number of permits"},
		{"semaphore", "2", "acquire 0 => ok", "a number of permits"},
		{"bank", "", "read => ok nil", "a map of balances"},
		{"bank", "x", "read => ok {}", "a balance must be a whole number"},
		{"bank", "b=1", "read => ok {:a 1}", "no operation has the key b"},
		{"queue", "", "drain => ok 1", "must return a list"},
		{"register", "x=5", "read => ok 5", "no operation has the key x"},
		{"multi-register", "z=5", "txn [[:r x nil]] => ok [[:r x 1]]", "no operation has the key z"},
	} {
		var initial model.Initial
		if c.initial != "" {
			initial, _ = model.ParseInitial([]string{c.initial})
		}
		m, _ := model.Find(c.model)
		_, err := m.Prepare(parseEntries(t, c.history), model.Options{Initial: initial})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, %s: %v, want %q", c.model, c.history, err, c.want)
		} else if _, hasLine := errors.AsType[*history.Error](err); !hasLine && !strings.HasPrefix(err.Error(), "--initial") {
			t.Errorf("%s, %s: %v names no line", c.model, c.history, err)
		}
	}
}

func TestVerdictsAndHints(t *testing.T) {
	for _, c := range []struct {
		name, model, initial, history string
		result                        linearize.Result
		hints                         string
	}{
		{"text and number", "register", "", "write 7 => ok\n read => ok \"7\"", linearize.Linearizable, ""},
		{"text and number in a set", "set", "", "add 7 => ok\n read => ok [\"7\"]", linearize.Linearizable, ""},
		{"text and number apart", "register", "", "write 7 => ok\n write \"8\" => ok\n read => ok \"8\"", linearize.Linearizable, ""},
		{"text for a sum", "counter", "", "add 1 => ok\n add 3 => ok\n read => ok \"4\"", linearize.Linearizable, ""},
		{"text and number in a violation", "set", "", "add 7 => ok\n contains \"7\" => ok false", linearize.Violation, ""},
		{"text for a number in a text", "append-kv", "", "put 7 => ok\n get => ok \"7\"", linearize.Linearizable, ""},
		{"text and number in a queue", "queue", "", "enqueue 7 => ok\n dequeue => ok \"7\"", linearize.Linearizable, ""},
		{"digits in a text", "append-kv", "", "put 7 => ok\n put \"1\" => ok\n append \"2\" => ok\n get => ok \"12\"", linearize.Linearizable, ""},
		{"digits as names", "bank", "", `read => ok {"1" 5 "2" 5}
			transfer {:from "1" :to "2" :amount 1} => ok
			read => ok {"1" 4 "2" 6}`, linearize.Linearizable, ""},
		{"keyword and text", "register", "", "write :a => ok\n read => ok \"a\"", linearize.Linearizable, ""},
		{"keyword and text apart", "register", "", "write :a => ok\n write \"a\" => ok\n read => ok \"a\"", linearize.Linearizable, ""},
		{"no number", "register", "", "write 7 => ok\n read => ok \"07\"", linearize.Violation, `it would be linearizable if the text "07" and 7 were the same`},
		{"true and its text", "register", "", "write true => ok\n read => ok \"true\"", linearize.Violation, `it would be linearizable if the text "true" and true were the same`},
		{"a text and two", "register", "", `write ["a b"] => ok
			read => ok ["a" "b"]`, linearize.Violation, ""},
		{"a list and its text", "register", "", "write [] => ok\n read => ok \"[]\"", linearize.Violation, ""},
		{"the same map", "register", "", "write {:a 1 :b [2]} => ok\n read => ok {\"b\" [\"2\"] \"a\" 1}", linearize.Linearizable, ""},
		{"another beginning", "cas-register", "", "read => ok 0\n cas [0 3] => ok\n read => ok 3", linearize.Violation, "it would be linearizable if the initial value were 0: --initial 0"},
		{"other data", "multi-register", "", "txn [[:r x nil] [:r y nil]] => ok [[:r x 1] [:r y 2]]", linearize.Violation, "it would be linearizable with other initial data: --initial observed"},
		{"keys that begin", "multi-register", "x=1 y=2", "txn [[:r x nil] [:r y nil]] => ok [[:r x 1] [:r y 2]]", linearize.Linearizable, ""},
		{"no beginning helps", "register", "", "write 1 => ok\n write 2 => ok\n read => ok 1", linearize.Violation, ""},
		{
			"a failure that happened", "register", "", "write 5 => ok\n 1| write 6 => fail :timeout\n write 7 => fail :timeout\n read => ok 6", linearize.Violation,
			`it would be linearizable if operation 1 (client 1: write 6), which failed with timeout, had taken effect: "fail" means that it did not; for a timeout, record "info"`,
		},
		{"a lock that somebody else releases", "lock", "", "1| acquire => ok\n 2| release => ok", linearize.Violation, ""},
		{"which a mutex allows", "mutex", "", "1| acquire => ok\n 2| release => ok", linearize.Linearizable, ""},
		{"owners as values", "lock", "", "1| acquire a => ok\n 2| release a => ok\n 2| acquire b => ok", linearize.Linearizable, ""},
		{"numbers of operations as values", "lock", "", "1| acquire 1 => ok\n 1| release 2 => ok\n 1| acquire 3 => ok", linearize.Linearizable, ""},
		{"Hazelcast's responses", "reentrant-lock", "", `1| acquire 1 => ok {:client "a" :fence 5 :uid 1}
			1| acquire 2 => ok {:client "a" :fence 5 :uid 2}
			1| release 3 => ok {:client "a" :fence 0 :uid 3}
			1| release 4 => ok {:client "a" :fence 0 :uid 4}
			2| acquire 5 => ok {:client "b" :fence 6 :uid 5}`, linearize.Linearizable, ""},
		{"a fence that goes back", "lock", "", `1| acquire 1 => ok {:client "a" :fence 5 :uid 1}
			1| release 2 => ok {:client "a" :fence 0 :uid 2}
			2| acquire 3 => ok {:client "b" :fence 4 :uid 3}`, linearize.Violation, ""},
		{"a permit too many", "semaphore", "2", "1| acquire => ok\n 2| acquire => ok\n 3| acquire => ok", linearize.Violation, ""},
		{"permits of named owners", "semaphore", "1", `1| acquire 7 => ok {:client "a"}
			2| release 8 => ok {:client "a"}
			2| acquire 9 => info
			3| acquire 5 => ok {:client "b"}
			3| acquire 6 => ok {:client "b"}`, linearize.Violation, ""},
		{"an unknown owner is only one owner", "reentrant-lock", "", `9| acquire 1 => info
			1| release 2 => ok {:client "a"}
			2| release 3 => ok {:client "b"}`, linearize.Violation, ""},
		{"an unknown owner releases somebody's permit", "semaphore", "1", `1| acquire 1 => ok {:client "a"}
			9| release 2 => info
			2| acquire 3 => ok {:client "b"}
			2| release 4 => ok {:client "b"}`, linearize.Linearizable, ""},
		{"which is then gone", "semaphore", "1", `1| acquire 1 => ok {:client "a"}
			9| release 2 => info
			2| acquire 3 => ok {:client "b"}
			1| release 4 => ok {:client "a"}`, linearize.Violation, ""},
		{"a drain that timed out", "queue", "", "enqueue 1 => ok\n enqueue 2 => ok\n enqueue 3 => ok\n 1| drain => info\n dequeue => ok 3", linearize.Linearizable, ""},
		{"which keeps the order", "queue", "", "enqueue 1 => ok\n enqueue 2 => ok\n 1| drain => info\n dequeue => ok 2\n dequeue => ok 1", linearize.Violation, ""},
		{"the same initial balance", "bank", "5", "transfer {:from a :to b :amount 1} => ok\n read => ok {:a 4 :b 6}", linearize.Linearizable, ""},
		{"an account that is emptied", "bank", "", "transfer {:from a :to b :amount 1} => ok\n read => ok {:b 4}", linearize.Linearizable, ""},
		{"an account that is missing", "bank", "a=5", "transfer {:from a :to b :amount 1} => ok\n read => ok {:a 4}", linearize.Violation, "it would be linearizable with other initial data: --initial observed"},
		{
			"a timed-out dequeue that explains the next", "queue", "", "1| enqueue 1 => info\n enqueue 2 => ok\n enqueue 3 => ok\n 2| dequeue => info\n dequeue => ok 3",
			linearize.Linearizable, "",
		},
		{"a word as the beginning", "register", "", "read => ok az-AZ_09", linearize.Violation, `it would be linearizable if the initial value were the text "az-AZ_09": --initial az-AZ_09`},
		{"a lost element", "set", "", "add 1 => ok\n add 2 => ok\n read => ok [2]", linearize.Violation, ""},
		{"out of order", "queue", "", "enqueue 1 => ok\n enqueue 2 => ok\n dequeue => ok 2", linearize.Violation, ""},
		{"in order, for a stack", "stack", "", "push 1 => ok\n push 2 => ok\n pop => ok 2", linearize.Linearizable, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			initial, err := model.ParseInitial(strings.Fields(c.initial))
			if err != nil {
				t.Fatal(err)
			}

			m, _ := model.Find(c.model)
			p, err := m.Prepare(parseEntries(t, c.history), model.Options{Initial: initial})
			if err != nil {
				t.Fatal(err)
			}

			v := p.Check(linearize.Options{})
			if hints := strings.Join(p.Hints(v, linearize.Options{}), "\n"); v.Result != c.result || hints != c.hints {
				t.Errorf("%v\nhints: %s\nwant %v and %s", v, hints, c.result, c.hints)
			}
		})
	}
}

// Timeouts that give the search too many states don't hide a violation that concerns one part of the state.
func TestViolationAfterTimeouts(t *testing.T) {
	for _, c := range []struct{ model, first, timeout, last, reason string }{
		{"set", "add x => ok", "add # => info", "read => ok [1 2]", "the element x is missing"},
		{"set", "remove x => ok\n add x => ok", "add # => info", "read => ok [1 2]", "the element x is missing"},
		{"queue", "enqueue x => ok", "enqueue # => info", "dequeue => ok x\n dequeue => ok x", "the value x"},
		{"stack", "push x => ok", "push # => info", "pop => ok y", "the value y"},
		{"bank", "read => ok {:a 5}", "transfer {:from a :to b# :amount 1} => info", "read => ok {:a 6}", "the total of all balances"},
		{"multi-register", "txn [[:w x 8]] => ok", "txn [[:w k# 1]] => info", "txn [[:r x nil]] => ok [[:r x nil]]", "the key x"},
	} {
		text := c.first + "\n"
		for i := 1; i <= 30; i++ {
			text += strings.ReplaceAll("#| "+c.timeout+"\n", "#", strconv.Itoa(i))
		}

		entries := parseEntries(t, text+c.last)
		m, _ := model.Find(c.model)
		p, err := m.Prepare(entries, model.Options{})
		if err != nil {
			t.Fatal(err)
		}

		v := p.Check(linearize.Options{Steps: 10_000})
		if v.Result != linearize.Violation || v.Conflict[0] != len(entries)-1 || !strings.HasSuffix(v.Reason, c.reason) {
			t.Errorf("%s: %v", c.model, v)
		}
	}
}

// Concurrent drains share the elements, but each must get them in order.
func TestDrains(t *testing.T) {
	for results, want := range map[[2]string]linearize.Result{
		{"[1 3]", "[2]"}: linearize.Linearizable, {"[3 1]", "[2]"}: linearize.Violation, {"[1]", "[2]"}: linearize.Violation,
	} {
		entries := parseEntries(t, "enqueue 1 => ok\n enqueue 2 => ok\n enqueue 3 => ok\n"+
			"1| drain => ok "+results[0]+"\n 2| drain => ok "+results[1])
		entries[3].Return = entries[4].Return
		entries, _, _ = model.SplitDrains(entries)

		m, _ := model.Find("queue")
		p, err := m.Prepare(entries, model.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if v, other := p.Check(linearize.Options{}), p.Porcupine().Check(linearize.Options{}); v.Result != want || other.Result != want {
			t.Errorf("%v: %v, and by porcupine %v", results, v, other)
		}
	}
}

func TestDistinguishTypes(t *testing.T) {
	const pass, fail = linearize.Linearizable, linearize.Violation
	for _, c := range []struct {
		model, initial, history string
		result                  linearize.Result
		difference              string
	}{
		{"register", "", "write 7 => ok\n read => ok \"7\"", fail, `"7" differs from 7`},
		{"register", "", "write 7 => ok\n write \"8\" => ok\n read => ok \"8\"", pass, `"8" differs from 8`},
		{"register", "", "write \"7\" => ok\n read => ok \"7\"", pass, ""},
		{"register", "", "write :a => ok\n read => ok \"a\"", fail, `:a differs from "a"`},
		{"register", "", "write {:b [2]} => ok\n read => ok {\"b\" [\"2\"]}", fail, `"2" differs from 2`},
		{"register", "0", "read => ok \"0\"", pass, ""},
		{"register", "0", "read => ok \"0\"\n write 1 => ok", fail, `"0" differs from 0`},
		{"register", `"0"`, "read => ok \"0\"\n write 1 => ok", pass, `"0" differs from 0`},
		{"queue", `["0",1]`, "dequeue => ok \"0\"\n dequeue => ok 1", pass, `"0" differs from 0`},
		{"queue", `["0"]`, "dequeue => ok 0", pass, ""},
		{"set", "", "add 7 => ok\n contains \"7\" => ok false", pass, `"7" differs from 7`},
		{"append-kv", "", "put 7 => ok\n get => ok \"7\"", fail, `"7" differs from 7`},
		{"append-kv", "", "put 7 => ok\n put \"1\" => ok\n append \"2\" => ok\n get => ok \"12\"", pass, `"1" differs from 1`},
		{"multi-register", `1="2"`, "txn [[:r 1 nil]] => ok [[:r 1 \"2\"]]", pass, `"2" differs from 2`},
	} {
		m, _ := model.Find(c.model)
		initial, _ := model.ParseInitial(strings.Fields(c.initial))
		entries, initial, difference := m.DistinguishTypes(parseEntries(t, c.history), initial)
		p, err := m.Prepare(entries, model.Options{Initial: initial})
		if err != nil {
			t.Fatalf("%s: %v", c.history, err)
		}
		if v := p.Check(linearize.Options{}); v.Result != c.result || difference != c.difference {
			t.Errorf("%s: %v if %s, want %v if %s", c.history, v, difference, c.result, c.difference)
		}
	}
}

// A key's own initial value overrides the one for all keys. Strings in lists may be quoted.
func TestInitialOfKeys(t *testing.T) {
	h := parseEntries(t, "read [x nil] => ok [x 1]\n read [y nil] => ok [y 2]\n cas [z [3 4]] => ok [z [3 4]]\n read [z nil] => ok [z 4]")
	h, _ = model.SplitKeys(h)
	m, _ := model.Find("cas-register")
	for initial, want := range map[string]linearize.Result{
		"x=1 y=2 3": linearize.Linearizable, "x=1 y=observed z=3": linearize.Linearizable, "observed": linearize.Linearizable,
		"x=1 y=2": linearize.Violation, "x=2 observed": linearize.Violation,
	} {
		begin, err := model.ParseInitial(strings.Fields(initial))
		if err != nil {
			t.Fatal(err)
		}
		p, err := m.Prepare(h, model.Options{Initial: begin})
		if err != nil {
			t.Fatal(err)
		}
		if v := p.Check(linearize.Options{}); v.Result != want {
			t.Errorf("%s: %v", initial, v)
		}
	}

	quoted, err := model.ParseInitial([]string{`["a b" 3, "c,d"]`})
	if err != nil {
		t.Fatal(err)
	}

	m, _ = model.Find("queue")
	p, err := m.Prepare(parseEntries(t, "dequeue => ok \"a b\"\n dequeue => ok 3\n dequeue => ok \"c,d\""), model.Options{Initial: quoted})
	if err != nil {
		t.Fatal(err)
	}
	if v := p.Check(linearize.Options{}); v.Result != linearize.Linearizable {
		t.Errorf("texts with blanks: %v", v)
	}

	for _, bad := range []string{"1 2", "x=1 x=2", "=1"} {
		if _, err := model.ParseInitial(strings.Fields(bad)); err == nil {
			t.Errorf("%s: no error", bad)
		}
	}
}

// A step whose cost grows with the state counts as several. That applies to a dequeue during an unanswered drain.
func TestLargeStatesUseUpTheBudget(t *testing.T) {
	m, _ := model.Find("queue")
	for size, want := range map[int]linearize.Result{1: linearize.Linearizable, 100_000: linearize.Undecided} {
		initial, _ := model.ParseInitial([]string{"[" + strings.Repeat("1 ", size) + "2]"})
		h := sequential([]history.Entry{{F: "drain"}, {F: "dequeue", Result: int64(2)}, {F: "dequeue"}})
		h[0].Outcome = linearize.Unknown
		p, err := m.Prepare(h, model.Options{Initial: initial})
		if err != nil {
			t.Fatal(err)
		}
		if v := p.Check(linearize.Options{Steps: 100}); v.Result != want {
			t.Errorf("%d elements: %v, want %v", size, v, want)
		}
	}
}
