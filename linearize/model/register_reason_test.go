package model_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// arbitraryRegisterHistory returns operations that each find any earlier value. Times and values repeat.
func arbitraryRegisterHistory(r *rand.Rand) []history.Entry {
	h := make([]history.Entry, 2+r.IntN(5))
	written := []any{int64(0)}
	for i := range h {
		e := &h[i]
		e.Client = i
		e.Call = int64(1 + 2*i + r.IntN(4))
		e.Outcome = linearize.Completed
		e.Return = e.Call + r.Int64N(6)
		e.F, e.Value = randomRegister(r)
		found := written[r.IntN(len(written))]
		if e.F == "cas" && r.IntN(3) > 0 {
			e.Value.([]any)[0] = found
		}
		next, result, _ := applyRegister([]any{found}, e)
		e.Result = result
		written = append(written, next[0])
		if n := r.IntN(10); n < 2 {
			e.Outcome = []linearize.Outcome{linearize.Unknown, linearize.Refused}[n]
			e.Result = nil
		}
	}
	return h
}

// visitPrefixes calls visit with each sequence of operations that respects real time, and in which all responses but
// the last are right. found[k] is the value before order[k].
func visitPrefixes(h []history.Entry, order []int, found []any, visit func(order []int, found []any)) {
	for i := range h {
		isReady := h[i].Outcome != linearize.Refused && !slices.Contains(order, i)
		for k := range h {
			if h[k].Outcome == linearize.Completed && h[k].Return < h[i].Call && !slices.Contains(order, k) {
				isReady = false
			}
		}
		if !isReady {
			continue
		}

		visit(append(order, i), found)
		next, result, _ := applyRegister(found[len(order):], &h[i])
		if h[i].Outcome == linearize.Unknown || result == h[i].Result {
			visitPrefixes(h, append(order, i), append(found, next[0]), visit)
		}
	}
}

// Each sentence claims that the register can't hold some value in some period. Brute force must agree, even without
// the responses that the sentence does not mention.
func TestRegisterReasonsAreTrue(t *testing.T) {
	sentence := regexp.MustCompile(`(?:have written|bring|have found) (anything but )?(\w+) ?(.*?) \(operations? (?:(\d) and )?(\d)\)$`)
	m, _ := model.Find("cas-register")
	kinds := map[string]int{}
	for seed := range depth.Seeds(10_000, 100_000) {
		h := arbitraryRegisterHistory(rand.New(rand.NewPCG(seed, 3)))
		flag := "0"
		starts := []any{int64(0)}
		if seed%4 == 0 {
			flag = "observed"
			starts = append(upTo(4, 0), nil)
		}
		initial, _ := model.ParseInitial([]string{flag})
		p, err := m.Prepare(h, model.Options{Initial: initial})
		if err != nil {
			t.Fatal(err)
		}
		v := p.Check(linearize.Options{})
		if v.Result != linearize.Violation {
			continue
		}
		reason := p.Core(v, linearize.Options{}).Reason
		if reason == "" {
			kinds["none"]++
			continue
		}

		require := func(ok bool) {
			if !ok {
				t.Helper()
				t.Fatalf("seed %d, initial %s: %s\n%s", seed, flag, reason, formatHistory(p, h))
			}
		}
		match := sentence.FindStringSubmatch(reason)
		require(match != nil)
		isNeeded := func(v any) bool { return (history.Text(v) == match[2]) == (match[1] == "") }
		kind := match[3]
		kinds[kind]++
		last, _ := strconv.Atoi(match[5])
		first, err := strconv.Atoi(match[4])
		if err != nil {
			first = -1
		}
		require(h[last].Outcome == linearize.Completed && (first < 0 || h[first].Outcome == linearize.Completed))
		require(!strings.Contains(reason, "asked") || h[first].Return < h[last].Call)

		relaxed := slices.Clone(h)
		for i := range h {
			if h[i].F == "read" && i != first && i != last && !strings.HasSuffix(kind, "seen") {
				relaxed[i].Outcome = linearize.Refused
			}
		}
		for _, start := range starts {
			visitPrefixes(relaxed, nil, []any{start}, func(order []int, found []any) {
				end := len(order) - 1
				a := slices.Index(order, first)
				b := slices.Index(order, last)
				if max(a, b) == end && b >= 0 && (a >= 0 || first < 0) {
					require(!slices.ContainsFunc(found[min(a, b)+1:], isNeeded))
				}
			})
		}

		// The response does depend on the value that the sentence names.
		for _, value := range append(upTo(4, 0), nil) {
			_, result, _ := applyRegister([]any{value}, &h[last])
			require((result == h[last].Result) == isNeeded(value))
		}
	}

	t.Log(kinds)
	if len(kinds) != 5 || kinds["none"] > kinds["in between"]/2 {
		t.Errorf("sentences by their ending: %v", kinds)
	}
}
