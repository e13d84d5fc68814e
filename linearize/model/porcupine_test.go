package model_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// porcupineAccepts checks h with porcupine and the naive model, and so with none of the code under test.
func (p *naiveModel) porcupineAccepts(h []history.Entry) bool {
	var ops []porcupine.Operation
	for i := range h {
		switch e := &h[i]; e.Outcome {
		case linearize.Completed:
			ops = append(ops, porcupine.Operation{Input: e, Call: e.Call, Return: e.Return})
		case linearize.Unknown:
			ops = append(ops, porcupine.Operation{Input: e, Call: e.Call, Return: math.MaxInt64})
		default:
		}
	}

	m := porcupine.Model{
		Step: func(state, input, _ any) (bool, any) {
			e := input.(*history.Entry)
			next, response, ok := p.apply(state.([]any), e)
			switch {
			case e.Outcome == linearize.Completed:
				return ok && history.Text(response) == history.Text(e.Result), next
			case !ok: // an impossible operation without a response never happened
				return true, state
			}
			return true, next
		},
		Equal: func(a, b any) bool { return slices.Equal(a.([]any), b.([]any)) },
	}
	return slices.ContainsFunc(p.starts, func(start []any) bool {
		m.Init = func() any { return start }
		return porcupine.CheckOperations(m, ops)
	})
}

// wideKeys is enough keys for the tree of a state to branch.
const wideKeys = 40

func applyWideTxn(s []any, e *history.Entry) ([]any, any, bool) {
	s = slices.Clone(s)
	var response []any
	for _, item := range e.Value.([]any) {
		op := item.([]any)
		if op[0] == "w" {
			s[op[1].(int64)] = op[2]
		}
		response = append(response, []any{op[0], op[1], s[op[1].(int64)]})
	}
	return s, response, true
}

func randomWideTxn(r *rand.Rand) (string, any) {
	return "txn", times(12, func(int64) any {
		if r.IntN(3) == 0 {
			return []any{"r", r.Int64N(wideKeys), nil}
		}
		return []any{"w", r.Int64N(wideKeys), r.Int64N(2)}
	})
}

func applyWideBank(s []any, e *history.Entry) ([]any, any, bool) {
	if e.F == "read" {
		balances := map[string]any{}
		for i, balance := range s {
			balances[fmt.Sprint(i)] = balance
		}
		return s, balances, true
	}

	s = slices.Clone(s)
	transfer := e.Value.(map[string]any)
	from, to := transfer["from"].(int64), transfer["to"].(int64)
	s[from] = s[from].(int64) - 1
	s[to] = s[to].(int64) + 1
	return s, nil, true
}

func randomWideBank(r *rand.Rand) (string, any) {
	if r.IntN(3) == 0 {
		return "read", nil
	}
	return "transfer", map[string]any{"from": r.Int64N(wideKeys), "to": r.Int64N(wideKeys), "amount": int64(1)}
}

func randomWideSet(r *rand.Rand) (string, any) {
	f, _ := randomSet("read", "add", "remove", "remove", "contains")(r)
	if f == "read" {
		return f, nil
	}
	return f, 67 * r.Int64N(7)
}

// wideModels have states that are too large for brute force.
func wideModels() []naiveModel {
	elements := times(330, func(i int64) any { return i })
	list := []string{history.Text(elements)}
	zeros := times(wideKeys, func(int64) any { return int64(0) })
	return []naiveModel{
		{"multi-register", []string{"0"}, [][]any{zeros}, randomWideTxn, applyWideTxn},
		{"bank", []string{"0"}, [][]any{zeros}, randomWideBank, applyWideBank},
		{"append-kv", nil, singles(""), randomUnevenText("get", "append", "append"), applyText},
		{"append-kv", []string{"ab"}, singles("ab"), randomUnevenText("get", "get", "append", "append", "put"), applyText},
		{"set", list, [][]any{elements}, randomWideSet, withRead(applySet)},
		{"queue", list, [][]any{elements}, randomCollectionOp("enqueue", "dequeue"), applyCollection},
		{"stack", list, [][]any{elements}, randomCollectionOp("push", "pop"), applyCollection},
	}
}

// On random histories, both correct and wrong, a model with a known initial state agrees with porcupine on its naive
// version. TestModelsAgainstBruteForce covers the initial states that must be observed.
func TestModelsAgainstPorcupine(t *testing.T) {
	for _, p := range append(wideModels(), naiveModels...) {
		if len(p.starts) > 1 {
			continue // longer histories would need more possible initial states than are listed
		}

		t.Run(p.name, func(t *testing.T) {
			initial, _ := model.ParseInitial(p.initial)
			m, _ := model.Find(p.name)
			verdicts := map[bool]int{}
			for seed := range depth.Seeds(200, 3000) {
				r := rand.New(rand.NewPCG(seed, 5))
				h := p.randomHistory(r, 6+r.IntN(7), seed%4 != 0)
				prepared, err := m.Prepare(h, model.Options{Initial: initial})
				if err != nil && strings.Contains(err.Error(), "no operation has the key") {
					continue
				}
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}

				want := linearize.Violation
				if p.porcupineAccepts(h) {
					want = linearize.Linearizable
				}
				if v := prepared.Check(linearize.Options{}); v.Result != want {
					t.Fatalf("seed %d: got %v, want %v\n%s", seed, v, want, formatHistory(prepared, h))
				}
				verdicts[want == linearize.Linearizable]++
			}

			if verdicts[true] < 50 || verdicts[false] < 5 {
				t.Errorf("only %d histories are correct and %d wrong", verdicts[true], verdicts[false])
			}
		})
	}
}
