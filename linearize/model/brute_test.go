package model_test

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// naiveModel is a second, simple implementation of a model, whose state is a list. apply returns the next state and the
// result, or false if the operation is impossible.
type naiveModel struct {
	name    string
	initial []string
	// starts lists the possible initial states. Generated histories begin with one of the first eight.
	starts [][]any
	random func(r *rand.Rand) (f string, value any)
	apply  func(state []any, e *history.Entry) (next []any, response any, ok bool)
}

// product lists the pairs of some values.
func product(values ...any) [][]any {
	var all [][]any
	for _, a := range values {
		for _, b := range values {
			all = append(all, []any{a, b})
		}
	}
	return all
}

// upTo lists the numbers from 0 up to b, then those from c up to 0.
func upTo(b, c int64) []any {
	var all []any
	for n := range b {
		all = append(all, n)
	}
	for n := c; n < 0; n++ {
		all = append(all, n)
	}
	return all
}

func singles(values ...any) [][]any {
	all := make([][]any, len(values))
	for i, v := range values {
		all[i] = []any{v}
	}
	return all
}

func applyRegister(s []any, e *history.Entry) ([]any, any, bool) {
	switch e.F {
	case "read":
		return s, s[0], true
	case "write":
		return []any{e.Value}, nil, true
	}
	pair := e.Value.([]any)
	if s[0] != pair[0] {
		return s, false, true
	}
	return []any{pair[1]}, true, true
}

func randomRegister(r *rand.Rand) (string, any) {
	n, m := any(int64(r.IntN(3))), any(int64(r.IntN(3)))
	switch r.IntN(4) {
	case 0:
		return "write", n
	case 1:
		return "cas", []any{n, m}
	}
	return "read", nil
}

func randomReadOrWrite(r *rand.Rand) (string, any) {
	if r.IntN(2) == 0 {
		return "write", int64(r.IntN(9))
	}
	return "read", nil
}

// applyTxn runs a transaction on two registers, x and y.
func applyTxn(s []any, e *history.Entry) ([]any, any, bool) {
	s = slices.Clone(s)
	var response []any
	for _, item := range e.Value.([]any) {
		op := item.([]any)
		i := 0
		if op[1] == "y" {
			i = 1
		}
		if op[0] == "w" {
			s[i] = op[2]
		}
		response = append(response, []any{op[0], op[1], s[i]})
	}
	return s, response, true
}

func randomTxn(r *rand.Rand) (string, any) {
	txn := make([]any, 1+r.IntN(2))
	for i := range txn {
		key := any([]string{"x", "y"}[r.IntN(2)])
		txn[i] = []any{"r", key, nil}
		if r.IntN(3) == 0 {
			txn[i] = []any{"w", key, int64(r.IntN(3))}
		}
	}
	return "txn", txn
}

func applyText(s []any, e *history.Entry) ([]any, any, bool) {
	switch e.F {
	case "get":
		return s, s[0], true
	case "put":
		return []any{e.Value}, nil, true
	}
	return []any{s[0].(string) + e.Value.(string)}, nil, true
}

func randomText(r *rand.Rand) (string, any) {
	f := []string{"get", "get", "append", "append", "put"}[r.IntN(5)]
	if f == "get" {
		return f, nil
	}
	return f, []string{"a", "b"}[r.IntN(2)]
}

// randomUnevenText generates appends that can add up to the same text in different ways.
func randomUnevenText(functions ...string) func(*rand.Rand) (string, any) {
	return func(r *rand.Rand) (string, any) {
		f := functions[r.IntN(len(functions))]
		if f == "get" {
			return f, nil
		}
		return f, []string{"", "a", "b", "ab", "ba", "aab"}[r.IntN(6)]
	}
}

func applyCounter(s []any, e *history.Entry) ([]any, any, bool) {
	n := s[0].(int64)
	if e.F == "read" {
		return s, n, true
	}
	n += e.Value.(int64)
	if e.F == "add" {
		return []any{n}, nil, true
	}
	return []any{n}, n, true
}

func randomCounter(r *rand.Rand) (string, any) {
	f := []string{"read", "add", "add-and-get"}[r.IntN(3)]
	if f == "read" {
		return f, nil
	}
	return f, []int64{1, 1, 2, -1, -2}[r.IntN(5)]
}

// applySet keeps the elements in order.
func applySet(s []any, e *history.Entry) ([]any, any, bool) {
	i, has := slices.BinarySearchFunc(s, e.Value, func(a, b any) int { return cmp.Compare(a.(int64), b.(int64)) })
	switch {
	case e.F == "contains":
		return s, has, true
	case e.F == "add" && !has:
		return slices.Insert(slices.Clone(s), i, e.Value), nil, true
	case e.F == "remove" && has:
		return slices.Delete(slices.Clone(s), i, i+1), nil, true
	}
	return s, nil, true
}

func randomSet(functions ...string) func(*rand.Rand) (string, any) {
	return func(r *rand.Rand) (string, any) {
		f := functions[r.IntN(len(functions))]
		if f == "read" {
			return f, nil
		}
		return f, int64(r.IntN(3))
	}
}

// withRead adds a function "read" that returns the whole state.
func withRead(apply func([]any, *history.Entry) ([]any, any, bool)) func([]any, *history.Entry) ([]any, any, bool) {
	return func(s []any, e *history.Entry) ([]any, any, bool) {
		if e.F == "read" {
			return s, append([]any{}, s...), true
		}
		return apply(s, e)
	}
}

// applyCollection implements both a queue and a stack.
func applyCollection(s []any, e *history.Entry) ([]any, any, bool) {
	switch {
	case e.F == "enqueue" || e.F == "push":
		return append(slices.Clone(s), e.Value), nil, true
	case len(s) == 0:
		return s, nil, true
	case e.F == "dequeue":
		return s[1:], s[0], true
	}
	return s[:len(s)-1], s[len(s)-1], true
}

func randomCollectionOp(put, take string) func(*rand.Rand) (string, any) {
	return func(r *rand.Rand) (string, any) {
		if r.IntN(2) == 0 {
			return take, nil
		}
		return put, int64(r.IntN(3))
	}
}

// randomUniqueQueueOp enqueues each value only once, which lets the model prune its search.
func randomUniqueQueueOp(r *rand.Rand) (string, any) {
	if r.IntN(5) < 2 {
		return "dequeue", nil
	}
	return "enqueue", r.Int64()
}

// applyPermits implements locks and semaphores. The state lists the holder of each acquired permit. If owned is set,
// all permits must have the same holder.
func applyPermits(maxPermits int, owned bool) func([]any, *history.Entry) ([]any, any, bool) {
	return func(s []any, e *history.Entry) ([]any, any, bool) {
		i := slices.Index(s, any(e.Name))
		if e.F == "acquire" {
			return append(slices.Clone(s), e.Name), nil, len(s) < maxPermits && (!owned || len(s) == 0 || i >= 0)
		}
		if i < 0 {
			return s, nil, false
		}
		return slices.Delete(slices.Clone(s), i, i+1), nil, true
	}
}

// applyManyPermits implements a semaphore with three permits, of which an operation can name several.
func applyManyPermits(s []any, e *history.Entry) (_ []any, _ any, ok bool) {
	for range e.Value.(int64) {
		if s, _, ok = applyPermits(3, false)(s, e); !ok {
			break
		}
	}
	return s, nil, ok
}

func randomPermits(r *rand.Rand) (string, any) {
	return []string{"acquire", "release"}[r.IntN(2)], int64(1 + r.IntN(2))
}

func randomLock(r *rand.Rand) (string, any) { return []string{"acquire", "release"}[r.IntN(2)], nil }

func applyMutex(s []any, e *history.Entry) ([]any, any, bool) {
	if e.F == "acquire" {
		return []any{"held"}, nil, len(s) == 0
	}
	return nil, nil, len(s) > 0
}

func applyBank(s []any, e *history.Entry) ([]any, any, bool) {
	if e.F == "read" {
		return s, map[string]any{"a": s[0], "b": s[1]}, true
	}
	amount := e.Value.(map[string]any)["amount"].(int64)
	return []any{s[0].(int64) - amount, s[1].(int64) + amount}, nil, true
}

func randomBank(r *rand.Rand) (string, any) {
	if r.IntN(2) == 0 {
		return "read", nil
	}
	return "transfer", map[string]any{"from": "a", "to": "b", "amount": int64(1 + r.IntN(2))}
}

var (
	small   = []any{nil, int64(0), int64(1), int64(2), int64(9)}
	numbers = upTo(20, -20)
	texts   = []any{"", "a", "b", "aa", "ab", "ba", "bb", "z"}
	subsets = [][]any{{}, {int64(0)}, {int64(1)}, {int64(2)}, {int64(0), int64(1)}, {int64(0), int64(2)}, {int64(1), int64(2)}, {int64(0), int64(1), int64(2)}}
)

var naiveModels = []naiveModel{
	{"register", nil, singles(nil), randomReadOrWrite, applyRegister},
	{"cas-register", nil, singles(nil), randomRegister, applyRegister},
	{"cas-register", []string{"1"}, singles(int64(1)), randomRegister, applyRegister},
	{"cas-register", []string{"observed"}, singles(small...), randomRegister, applyRegister},
	{"multi-register", nil, [][]any{{nil, nil}}, randomTxn, applyTxn},
	{"multi-register", []string{"x=1", "y=2"}, [][]any{{int64(1), int64(2)}}, randomTxn, applyTxn},
	{"multi-register", []string{"observed"}, product(small...), randomTxn, applyTxn},
	{"append-kv", nil, singles(""), randomText, applyText},
	{"append-kv", []string{"ab"}, singles("ab"), randomText, applyText},
	{"append-kv", []string{"observed"}, singles(texts...), randomText, applyText},
	{"append-kv", []string{"observed"}, singles(texts...), randomUnevenText("get", "get", "append", "append", "append", "put"), applyText},
	{"counter", nil, singles(int64(0)), randomCounter, applyCounter},
	{"counter", []string{"3"}, singles(int64(3)), randomCounter, applyCounter},
	{"counter", []string{"observed"}, singles(numbers...), randomCounter, applyCounter},
	{"set", nil, [][]any{nil}, randomSet("read", "read", "add", "add", "remove", "contains"), withRead(applySet)},
	{"set", nil, [][]any{nil}, randomSet("read", "add"), withRead(applySet)},
	{"set", []string{"[0 2]"}, [][]any{{int64(0), int64(2)}}, randomSet("read", "add", "remove"), withRead(applySet)},
	{"set", []string{"observed"}, subsets, randomSet("read", "add", "remove", "contains", "contains"), withRead(applySet)},
	{"queue", nil, [][]any{nil}, randomCollectionOp("enqueue", "dequeue"), applyCollection},
	{"queue", []string{"[1 2]"}, [][]any{{int64(1), int64(2)}}, randomCollectionOp("enqueue", "dequeue"), applyCollection},
	{"queue", nil, [][]any{nil}, randomUniqueQueueOp, applyCollection},
	{"queue", []string{"[1 2]"}, [][]any{{int64(1), int64(2)}}, randomUniqueQueueOp, applyCollection},
	{"stack", nil, [][]any{nil}, randomCollectionOp("push", "pop"), applyCollection},
	{"stack", []string{"[1 2]"}, [][]any{{int64(1), int64(2)}}, randomCollectionOp("push", "pop"), applyCollection},
	{"mutex", nil, [][]any{nil}, randomLock, applyMutex},
	{"lock", nil, [][]any{nil}, randomLock, applyPermits(1, true)},
	{"reentrant-lock", nil, [][]any{nil}, randomLock, applyPermits(100, true)},
	{"semaphore", []string{"2"}, [][]any{nil}, randomLock, applyPermits(2, false)},
	{"semaphore", []string{"3"}, [][]any{nil}, randomPermits, applyManyPermits},
	{"bank", nil, product(upTo(10, -10)...), randomBank, applyBank},
}

// randomHistory returns a random linearizable history of n operations. If corrupt is set, occasionally an effect is
// lost, or a result is replaced by an earlier one.
func (p *naiveModel) randomHistory(r *rand.Rand, n int, corrupt bool) []history.Entry {
	var h []history.Entry
	state := p.starts[r.IntN(min(8, len(p.starts)))]
	responses := map[string][]any{}
	unreliable := r.IntN(4) == 0
	for i := range n {
		moment := int64(10 * (i + 3))
		e := history.Entry{
			Line: i + 1, Name: []string{"a", "b", "c"}[r.IntN(3)],
			Client:  i,
			Call:    moment - int64(r.IntN(16)),
			Return:  moment + int64(r.IntN(16)),
			Outcome: linearize.Completed,
		}
		e.F, e.Value = p.random(r)
		next, response, ok := p.apply(state, &e)
		responses[e.F] = append(responses[e.F], response)
		choice := r.IntN(16)
		if unreliable && r.IntN(3) == 0 {
			choice = r.IntN(2)
		} else if choice == 3 && !corrupt {
			choice++
		}

		switch {
		case !ok && choice > 3:
			e.Outcome = linearize.Refused
			e.Err = errors.New("no")
		case choice < 3: // no response, and perhaps no effect
			e.Outcome = linearize.Unknown
			if ok && choice == 0 {
				state = next
			}
		case choice == 3: // the effect is lost, or the operation can't have happened
			e.Result = response
		default:
			e.Result = response
			state = next
		}
		if corrupt && e.Outcome == linearize.Completed && r.IntN(6) == 0 && e.F != "txn" {
			e.Result = responses[e.F][r.IntN(len(responses[e.F]))]
		}
		h = append(h, e)
	}
	return h
}

// respell returns h with some operations in another notation of model m, which has the same meaning.
func respell(r *rand.Rand, m model.Named, h []history.Entry) []history.Entry {
	h = slices.Clone(h)
	synonyms := map[string]string{
		"read": "get", "get": "read", "write": "put", "put": "write", "acquire": "lock", "release": "unlock",
	}
	for i := range h {
		e := &h[i]
		txn, _ := e.Value.([]any)
		switch {
		case r.IntN(2) == 0:
		case slices.Contains(m.Functions, synonyms[e.F]):
			e.F = synonyms[e.F]
		case m.Name == "counter" && e.F == "add":
			n := e.Value.(int64)
			e.F = "increment"
			e.Value = n
			if n < 0 {
				e.F = "decrement"
				e.Value = -n
			}
			if e.Value == int64(1) {
				e.Value = nil
			}
		case e.F == "txn" && len(txn) == 1:
			op := txn[0].([]any)
			e.F = map[any]string{"r": "read", "w": "write"}[op[0]]
			e.Key = op[1].(string)
			e.Value = op[2]
			if result, ok := e.Result.([]any); ok {
				e.Result = result[0].([]any)[2]
			}
		}
	}
	return h
}

// isLinearizable tries every order that real time allows, with every subset of the
// operations with an unknown outcome, from every state that the history may begin with.
func (p *naiveModel) isLinearizable(h []history.Entry) bool {
	starts := p.starts
	if p.name == "append-kv" && slices.Contains(p.initial, "observed") {
		starts = slices.Concat(starts, resultPrefixes(h))
	}
	return slices.ContainsFunc(starts, func(s []any) bool { return p.search(h, make([]bool, len(h)), s) })
}

// resultPrefixes returns every initial text that a get in h could have revealed.
func resultPrefixes(h []history.Entry) (starts [][]any) {
	for _, e := range h {
		text, _ := e.Result.(string)
		for i := range len(text) {
			starts = append(starts, []any{text[:i+1]})
		}
	}
	return starts
}

func (p *naiveModel) search(h []history.Entry, done []bool, state []any) bool {
	pending := false
	soonest := int64(0)
	for i := range h {
		if !done[i] && h[i].Outcome == linearize.Completed && (!pending || h[i].Return < soonest) {
			pending = true
			soonest = h[i].Return
		}
	}
	if !pending {
		return true
	}

	for i := range h {
		e := &h[i]
		if done[i] || e.Outcome == linearize.Refused || e.Call > soonest {
			continue
		}

		next, response, ok := p.apply(state, e)
		if !ok || (e.Outcome == linearize.Completed && history.Text(response) != history.Text(e.Result)) {
			continue
		}

		done[i] = true
		found := p.search(h, done, next)
		done[i] = false
		if found {
			return true
		}
	}
	return false
}

// On small random histories, each model agrees with brute force on its naive version, and its cores are
// contradictions.
func TestModelsAgainstBruteForce(t *testing.T) {
	for _, m := range model.All {
		if !slices.ContainsFunc(naiveModels, func(p naiveModel) bool { return p.name == m.Name }) {
			t.Errorf("add the model %s to naiveModels", m.Name)
		}
	}

	for _, p := range naiveModels {
		t.Run(p.name, func(t *testing.T) {
			initial, err := model.ParseInitial(p.initial)
			if err != nil {
				t.Fatal(err)
			}

			m, _ := model.Find(p.name)
			results := map[linearize.Result]int{}
			for seed := range uint64(1000) {
				r := rand.New(rand.NewPCG(seed, 1))
				h := p.randomHistory(r, 2+r.IntN(6), true)
				spelled := respell(r, m, h)
				prepared, err := m.Prepare(spelled, model.Options{Initial: initial})
				if err != nil && strings.Contains(err.Error(), "no operation has the key") {
					continue
				}
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}

				v := prepared.Check(linearize.Options{})
				results[v.Result]++
				if want := p.isLinearizable(h); want != (v.Result == linearize.Linearizable) || v.Result == linearize.Undecided {
					t.Fatalf("seed %d, initial %q: %v, the plain model explains it: %v\n%s", seed, p.initial, v, want, formatHistory(prepared, h))
				}
				if v.Result != linearize.Violation {
					continue
				}

				core := prepared.Core(v, linearize.Options{})
				relaxed := slices.Clone(h)
				for i := range relaxed {
					if relaxed[i].Outcome == linearize.Completed && !slices.Contains(core.Operations, i) {
						relaxed[i].Outcome = linearize.Unknown
					}
				}
				if p.isLinearizable(relaxed) {
					t.Fatalf("seed %d, initial %q: the core %v is no contradiction\n%s", seed, p.initial, core, formatHistory(prepared, h))
				}
			}

			if results[linearize.Linearizable] < 300 || results[linearize.Violation] < 8 {
				t.Errorf("initial %q: %v: the histories test little", p.initial, results)
			}
		})
	}
}

// Some rules that prune the search apply only to histories that are too long for brute force. They must keep a valid one.
func TestLongerValidHistories(t *testing.T) {
	for _, p := range naiveModels {
		initial, _ := model.ParseInitial(p.initial)
		m, _ := model.Find(p.name)
		for seed := range depth.Seeds(30, 150) {
			h := p.randomHistory(rand.New(rand.NewPCG(seed, 2)), 20, false)
			prepared, err := m.Prepare(h, model.Options{Initial: initial})
			if err != nil {
				t.Fatalf("%s, seed %d: %v", p.name, seed, err)
			}
			if v := prepared.Check(linearize.Options{}); v.Result != linearize.Linearizable {
				t.Fatalf("%s, seed %d, initial %q: %v\n%s", p.name, seed, p.initial, v, formatHistory(prepared, h))
			}
		}
	}
}

// Windows must find violations, and only those that porcupine finds too.
func TestWindowsAgainstPorcupine(t *testing.T) {
	for _, p := range naiveModels {
		initial, _ := model.ParseInitial(p.initial)
		m, _ := model.Find(p.name)
		found := 0
		for seed := range uint64(150) {
			r := rand.New(rand.NewPCG(seed, 3))
			h := p.randomHistory(r, 6+r.IntN(30), seed%2 == 0)
			prepared, err := m.Prepare(h, model.Options{Initial: initial})
			if err != nil {
				t.Fatalf("%s, seed %d: %v", p.name, seed, err)
			}

			v := model.CheckWindows(prepared)
			if !strings.Contains(v.Rationale, "whatever came before") {
				continue
			}

			found++
			if want := prepared.Porcupine().Check(linearize.Options{Steps: 100_000}); seed%2 == 1 || want.Result == linearize.Linearizable {
				t.Fatalf("%s, seed %d, initial %q: %v\n%s", p.name, seed, p.initial, v, formatHistory(prepared, h))
			}
		}

		hasWindows := !slices.Contains([]string{"queue", "stack", "mutex", "lock", "reentrant-lock", "semaphore"}, p.name)
		if hasWindows != (found >= 5) {
			t.Errorf("%s, initial %q: windows have found %d violations", p.name, p.initial, found)
		}
	}
}

// A projection never refutes a linearizable history.
func TestProjectionsAgainstBruteForce(t *testing.T) {
	found := map[string]int{}
	for _, p := range naiveModels {
		initial, _ := model.ParseInitial(p.initial)
		m, _ := model.Find(p.name)
		for seed := range uint64(1000) {
			r := rand.New(rand.NewPCG(seed, 4))
			h := p.randomHistory(r, 2+r.IntN(6), true)
			prepared, err := m.Prepare(h, model.Options{Initial: initial})
			if err != nil && strings.Contains(err.Error(), "no operation has the key") {
				continue
			}
			if err != nil {
				t.Fatalf("%s, seed %d: %v", p.name, seed, err)
			}

			v, ok := model.CheckProjections(prepared)
			if !ok {
				break
			}
			if v.Result == linearize.Undecided {
				continue
			}

			found[p.name]++
			if v.Result != linearize.Violation || v.Steps == 0 || p.isLinearizable(h) {
				t.Fatalf("%s, seed %d, initial %q: %v\n%s", p.name, seed, p.initial, v, formatHistory(prepared, h))
			}
		}
	}

	// The corruptions of a bank keep its total; TestViolationAfterTimeouts changes it.
	for _, name := range []string{"set", "multi-register", "queue", "stack"} {
		if found[name] < 5 {
			t.Errorf("%s: projections have found %d violations", name, found[name])
		}
	}
}

func formatHistory(p model.Prepared, h []history.Entry) string {
	text := ""
	for i := range h {
		text += history.Text([]any{h[i].Call, h[i].Return, h[i].Outcome.String(), p.Describe(i)}) + "\n"
	}
	return text
}
