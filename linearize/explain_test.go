package linearize

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// verifyCore: by brute force, a core contradicts itself whatever the others
// did, and if it is minimal, no part of it does.
func verifyCore(t TB, h History) bool {
	t.Helper()
	v := Check(h, Options{})
	if v.Result != Violation {
		return false
	}
	c := Core(h, v, Options{})
	k := &coreMinimizer{history: h}
	if len(c.Operations) == 0 || linearizableByBruteForce(k.relaxedHistory(c.Operations)) {
		t.Fatalf("core %v is no contradiction: %v\n%s", c.Operations, v, Format(h))
	}
	if !c.Minimal || c.Open {
		return true // an open one is not about what else was recorded
	}
	for i := range c.Operations {
		if rest := slices.Delete(slices.Clone(c.Operations), i, i+1); !linearizableByBruteForce(k.relaxedHistory(rest)) {
			t.Fatalf("core %v is wrong without %d: %v\n%s", c.Operations, c.Operations[i], v, Format(h))
		}
	}
	return true
}

func TestCores(t *testing.T) {
	cores, minimal := 0, 0
	for f := NoFault + 1; f < NumFaults; f++ {
		for seed := range uint64(300) {
			choose := Seeded(seed<<8 | uint64(f))
			h := Generate(choose, Params{Operations: 2 + choose(6), Clients: 1 + choose(3), Keys: 1 + choose(2), UnknownPercent: 15 * choose(2), Fault: f})
			if verifyCore(t, h) {
				cores++
				if Core(h, Check(h, Options{}), Options{}).Minimal {
					minimal++
				}
			}
		}
	}
	t.Logf("%d cores, %d of them minimal", cores, minimal)
	if cores < 100 || minimal < cores {
		t.Errorf("%d cores, %d of them minimal", cores, minimal)
	}
}

func TestExplanation(t *testing.T) {
	h := History{
		AnsweredOp(1, 1, 2, Put("x", "1"), PutOK(2)),
		AnsweredOp(1, 3, 4, Put("x", "2"), PutOK(3)),
		AnsweredOp(2, 5, 6, Put("y", "9"), PutOK(4)),
		AnsweredOp(2, 7, 8, Get("x"), Found(4, "x", "1", 2, 1)),
		AnsweredOp(3, 9, 10, Get("y"), Found(4, "y", "9", 4, 1)),
	}
	v := Check(h, Options{})
	e := Explain(h, v, Options{})
	want := `violation (5 operations)
judge: revision witness, because each answer contains a revision, which shows the order of writes
rule: an answer shows the contents of the store at its revision
reason: operation 3 (client 2: get x: x=1 at revision 4): at revision 4 the answer would be x=2 at revision 4
these answers contradict each other, whatever else happened; each could be right without the others:
  operation 1 of client 1, from 3 to 4: put x 2: OK at revision 3
  operation 3 of client 2, from 7 to 8: get x: x=1 at revision 4
the values alone: violation`
	if e.String() != want {
		t.Errorf("%s\nwant\n%s", e, want)
	}
	text, err := json.Marshal(e)
	if err != nil || !strings.Contains(string(text), `"core":[{"op":1,"client":"1","call":3,"return":4,"words":"put x 2: OK at revision 3"}`) {
		t.Errorf("%s, %v", text, err)
	}
	right := History{h[0], h[1], h[2], h[4]}
	if e := Explain(right, Check(right, Options{}), Options{}); !slices.Equal(e.Order, []int{0, 1, 2, 3}) || len(e.Core) > 0 || e.Values != "" {
		t.Errorf("%+v", e)
	}
}

// A long history with a wrong answer in it has a core of two.
func TestCoreOfLongHistory(t *testing.T) {
	h, _ := busyHistory(3, 20_000, 16, 50, 10)
	r := &Record{History: h}
	if !r.corruptRead(func(op *Operation) bool { return op.Call > 30_000 }) {
		t.Fatal("no read")
	}
	v := Check(h, Options{})
	e := Explain(h, v, Options{})
	if v.Result != Violation || len(e.Core) == 0 || len(e.Core) > 2 || !e.Minimal {
		t.Errorf("%v", e)
	}
}
