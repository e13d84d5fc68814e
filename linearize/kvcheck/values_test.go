package kvcheck

import (
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/naive"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/internal/kvtest"
	"github.com/castaway-kv/castaway/linearize/internal/spec"
)

// CheckValues agrees with a brute-force search that ignores revisions.
func TestValuesAgainstBruteForce(t *testing.T) {
	results := [3]int{}
	for f := range kvtest.NumFaults {
		for seed := range uint64(400) {
			choose := kvtest.Seeded(seed<<8 | uint64(f))
			h := kvtest.Generate(choose, kvtest.Params{
				Operations:     1 + choose(6),
				Clients:        1 + choose(4),
				Keys:           1 + choose(2),
				UnknownPercent: 30 * choose(2),
				Fault:          f,
			})

			want := linearize.Violation
			if bruteForceValues(h, make([]bool, len(h)), naive.New()) {
				want = linearize.Linearizable
			}
			wantFromPorcupine(t, crosscheck.ForValues, h, want)

			v := CheckValues(h, linearize.Options{})
			if v.Result != want {
				t.Fatalf("%v, seed %d: brute force says %v, the check %v\n%s", f, seed, want, v, kvtest.Format(h))
			}

			results[v.Result]++
			if v.Result != linearize.Violation {
				continue
			}

			core := findCore(h, v, linearize.Options{})
			if rest := (&coreMinimizer{history: h}).relaxedHistory(core.Operations); len(core.Operations) == 0 ||
				(core.Minimal && bruteForceValues(rest, make([]bool, len(rest)), naive.New())) {
				t.Fatalf("%v, seed %d: %v is no contradiction\n%s", f, seed, core, kvtest.Format(h))
			}
		}
	}
	if results[linearize.Violation] < 50 {
		t.Error(results)
	}
}

func bruteForceValues(h linearize.History, done []bool, s *naive.Store) bool {
	pending := false
	soonest := int64(math.MaxInt64)
	for i, op := range h {
		if !done[i] && op.Outcome == linearize.Completed {
			pending = true
			soonest = min(soonest, op.Return)
		}
	}
	if !pending {
		return true
	}

	for i, op := range h {
		if done[i] || op.Outcome == linearize.Refused || op.Call > soonest || waitsForClient(h, done, i) {
			continue
		}
		next := s.Clone()
		resp, _ := next.Apply(op.Request)
		if op.Outcome == linearize.Completed && !reflect.DeepEqual(stripRevisions(resp), stripRevisions(op.Response)) {
			continue
		}

		done[i] = true
		if bruteForceValues(h, done, next) {
			return true
		}
		done[i] = false
	}
	return false
}

// stripRevisions returns a copy of a naive.Store's response without revisions and versions.
func stripRevisions(resp kv.Response) kv.Response {
	switch resp := resp.(type) {
	case kv.PutResponse:
		return kv.PutResponse{}
	case kv.DeleteRangeResponse:
		return kv.DeleteRangeResponse{Deleted: resp.Deleted}
	case kv.RangeResponse:
		stripped := kv.RangeResponse{Count: resp.Count, More: resp.More}
		for _, pair := range resp.KVs {
			stripped.KVs = append(stripped.KVs, kv.KeyValue{Key: pair.Key, Value: pair.Value})
		}
		return stripped
	case kv.TxnResponse:
		stripped := kv.TxnResponse{Succeeded: resp.Succeeded}
		for _, inner := range resp.Responses {
			stripped.Responses = append(stripped.Responses, stripRevisions(inner))
		}
		return stripped
	}
	return resp
}

// A request that depends on revisions gets no verdict by values alone, from either checker.
func TestValuesRefuseRevisions(t *testing.T) {
	span := kv.Span{Key: "a"}
	requests := []kv.Request{
		kv.RangeRequest{Span: span, Revision: 1}, kv.RangeRequest{Span: span, MinModRevision: 1}, kv.RangeRequest{Span: span, Target: kv.SortByMod},
	}
	for _, target := range []kv.Target{kv.TargetCreate, kv.TargetMod, kv.TargetVersion} {
		requests = append(requests, kv.TxnRequest{Compare: []kv.Compare{{Key: "a", Target: target, Number: 2}}})
	}

	for _, r := range requests {
		for _, r := range []kv.Request{r, kvtest.Txn(r), kv.TxnRequest{Failure: []kv.Request{r}}} {
			h := linearize.History{kvtest.Unknown(1, 1, r)}
			for _, v := range []linearize.Verdict{CheckValues(h, linearize.Options{}), crosscheck.ForValues(h).Check(linearize.Options{})} {
				if v.Result != linearize.Undecided || v.Err == nil {
					t.Errorf("%v: %v", r, v)
				}
			}
		}
	}
}

// Windows that begin with an unknown value must find violations, and only those that porcupine finds too.
func TestWindowsOfValues(t *testing.T) {
	found := 0
	for seed := range uint64(400) {
		choose := kvtest.Seeded(seed)
		h := kvtest.Generate(choose, kvtest.Params{
			Operations: 30, Clients: 3, Keys: 1, UnknownPercent: 10, Fault: kvtest.Fault(choose(int(kvtest.NumFaults))),
		})

		// Requests on ranges would rule out checking key by key. Removing writes makes further violations.
		h = slices.DeleteFunc(h, func(op linearize.Operation) bool {
			return spec.SingleKey(op.Request) == "" && (kv.ReadOnly(op.Request) || seed%2 == 0)
		})

		m, events := valuesModel(h)
		const steps = 2000
		m.Size = func(*stateNode) int { return steps << 10 } // the first step of the search uses up its budget
		v := linearize.CheckModel(m, events, linearize.Options{Steps: steps})
		if strings.Contains(v.Rationale, "whatever came before") {
			found++
			wantFromPorcupine(t, crosscheck.ForValues, h, linearize.Violation)
		}
	}

	if found < 20 {
		t.Errorf("windows have found only %d violations", found)
	}
}
