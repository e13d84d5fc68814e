package raftsim

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// byHand runs a cluster without faults in which one client executes one action after the other.
// It returns what the story says about each.
func byHand(t *testing.T, invokes ...action.Invoke) []string {
	t.Helper()
	c := DefaultConfig(3)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	for i, a := range invokes {
		a.Client, a.Member = "you", action.Leader
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Second + unit.Time(i)*100*unit.Millisecond, Action: a})
	}
	w := newWorld(t, c)
	var said []string
	for next, ok := w.NextStepTime(); ok && next < 10*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused {
				sentence, _ := e.Sentence()
				said = append(said, sentence)
			}
		}
	}
	return said
}

func compareOf(key string, t kv.Target, o kv.Operator, n int64) kv.Request {
	return kv.TxnRequest{Compare: []kv.Compare{{Key: key, Target: t, Operator: o, Number: n}}}
}

// For a failed comparison, the story says what was found and what was probably meant.
func TestUnmet(t *testing.T) {
	put := action.Invoke{Request: kv.PutRequest{Key: "k", Value: "v"}}
	changing := kv.TxnRequest{
		Compare: []kv.Compare{{Key: "k", Target: kv.TargetValue, Value: "x"}},
		Failure: []kv.Request{kv.PutRequest{Key: "k", Value: "w"}},
	}
	for _, test := range []struct {
		request kv.Request
		want    string
	}{
		{compareOf("k", kv.TargetVersion, kv.Equal, 4), "(version(k) is 2; its mod revision is 4: did you mean mod=4?)"},
		{compareOf("k", kv.TargetVersion, kv.Equal, 1), "(version(k) is 2)"},
		{compareOf("k", kv.TargetMod, kv.Equal, 3), "(mod(k) is 4)"},
		{compareOf("k", kv.TargetMod, kv.Equal, 2), "(mod(k) is 4; its version is 2: did you mean version=2?)"},
		{compareOf("k", kv.TargetMod, kv.Less, 4), "(mod(k) is 4)"},
		{compareOf("k", kv.TargetCreate, kv.Equal, 0), "(create(k) is 3: the key exists)"},
		{compareOf("k", kv.TargetCreate, kv.Equal, 4), "(create(k) is 3; its mod revision is 4: did you mean mod=4?)"},
		{compareOf("k", kv.TargetLease, kv.Greater, 0), "(lease(k) is 0)"},
		{compareOf("j", kv.TargetMod, kv.NotEqual, 0), "(j does not exist: its mod is 0)"},
		{changing, `(value(k) is "v")`},
	} {
		first := action.Invoke{Request: kv.PutRequest{Key: "other", Value: "v"}}
		said := byHand(t, first, put, put, action.Invoke{Request: test.request})
		if len(said) != 4 || !strings.HasSuffix(said[3], " "+test.want) {
			t.Errorf("%q; want %s", said, test.want)
		}
	}
}

// Values are compared as bytes. The story says so if numbers would be in another order.
func TestNumbersAsText(t *testing.T) {
	for _, test := range []struct {
		value, than string
		operator    kv.Operator
		told        bool
	}{
		{"9", "10", kv.Less, true},
		{"10", "9", kv.Greater, true},
		{"11", "10", kv.Less, false},
		{"9", "10", kv.Equal, false},
		{"b", "a", kv.Less, false},
	} {
		txn := kv.TxnRequest{Compare: []kv.Compare{{Key: "n", Target: kv.TargetValue, Operator: test.operator, Value: test.than}}}
		said := byHand(t, action.Invoke{Request: kv.PutRequest{Key: "n", Value: test.value}}, action.Invoke{Request: txn})
		if len(said) != 2 || !strings.Contains(said[1], "FAILURE") || strings.Contains(said[1], "byte by byte") != test.told {
			t.Errorf("%s %v %s: %q", test.value, test.operator, test.than, said)
		}
	}
}

// Only a request that changes something may have happened without an answer.
func TestUnanswered(t *testing.T) {
	for _, request := range []kv.Request{read("k"), put("k", "v")} {
		e := trace.Event{Kind: trace.OpUnknown, Client: "you", Member: 1, Request: request, Cause: trace.CauseTimeout}
		if text, _ := e.Sentence(); strings.Contains(text, "may have happened") == kv.ReadOnly(request) {
			t.Errorf("%v: %s", request, text)
		}
	}
}

// Two arguments are a range. The story explains that where a person may have meant something
// else.
func TestRangesAreTold(t *testing.T) {
	for _, test := range []struct {
		a    action.Invoke
		told bool
	}{
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a", End: "c"}}}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "c", End: "a"}}}, true},
		{action.Invoke{Request: kv.DeleteRangeRequest{Span: kv.Span{Key: "a", End: "c"}}}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Prefix("a")}}, false},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Prefix("a")}, Ranged: true}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a"}}}, false},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}}}, false},
	} {
		if said := byHand(t, test.a); len(said) != 1 || strings.Contains(said[0], "two words are a range") != test.told {
			t.Errorf("%v says %q", test.a, said)
		}
	}
}

// The compaction follows a successful transaction, and only that.
func TestThen(t *testing.T) {
	txn := compareOf("k", kv.TargetMod, kv.Equal, 0).(kv.TxnRequest)
	txn.Success = []kv.Request{kv.PutRequest{Key: "k", Value: "v"}}
	twice := []action.Invoke{{Request: txn, Then: kv.CompactRequest{}}, {Request: txn, Then: kv.CompactRequest{Revision: 2}}}
	said := byHand(t, twice...)
	if len(said) != 3 || said[1] != "you: compaction 2 → compacted" || !strings.Contains(said[2], "FAILURE") {
		t.Errorf("%q", said)
	}
	c := DefaultConfig(1)
	c.Clients = []Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{{At: 1, Action: action.Invoke{Client: "you", Member: 1, Request: txn, Then: txn}}}
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "only a compaction") {
		t.Errorf("another transaction may follow: %v", err)
	}
}
