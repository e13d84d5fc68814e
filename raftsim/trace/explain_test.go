package trace_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// describeResults runs a fault-free cluster in which one client sends the requests in order. It returns the trace's
// description of each result.
func describeResults(t *testing.T, invokes ...action.Invoke) []string {
	t.Helper()
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	for i, a := range invokes {
		a.Client = "you"
		a.Member = action.Leader
		c.Schedule = append(c.Schedule, action.Scheduled{At: unit.Second + unit.Time(i)*100*unit.Millisecond, Action: a})
	}

	w := simtestutil.NewWorld(t, c)
	var lines []string
	for next, ok := w.NextStepTime(); ok && next < 10*unit.Second; next, ok = w.NextStepTime() {
		w.Step()
		for _, e := range w.Events() {
			if e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused {
				sentence, _ := e.Sentence()
				lines = append(lines, sentence)
			}
		}
	}
	return lines
}

func compareOf(key string, t kv.Target, o kv.Operator, n int64) kv.Request {
	return kv.TxnRequest{Compare: []kv.Compare{{Key: key, Target: t, Operator: o, Number: n}}}
}

// For a failed comparison, the trace shows the actual value and what was probably meant.
func TestFailedCompareHints(t *testing.T) {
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
		{kv.TxnRequest{Compare: []kv.Compare{{Key: "a", End: "z", Target: kv.TargetMod, Number: 4}}}, "(mod(other) is 2)"},
		{kv.TxnRequest{Compare: []kv.Compare{{Key: "a", End: "c", Number: 1}}}, "(the range has no keys)"},
		{changing, `(value(k) is "v")`},
	} {
		first := action.Invoke{Request: kv.PutRequest{Key: "other", Value: "v"}}
		lines := describeResults(t, first, put, put, action.Invoke{Request: test.request})
		if len(lines) != 4 || !strings.HasSuffix(lines[3], " "+test.want) {
			t.Errorf("%q; want %s", lines, test.want)
		}
	}
}

// Values are compared as bytes. The trace points that out if a numeric comparison would have succeeded.
func TestNumbersAsText(t *testing.T) {
	for _, test := range []struct {
		value, than string
		operator    kv.Operator
		wantHint    bool
	}{
		{"9", "10", kv.Less, true},
		{"10", "9", kv.Greater, true},
		{"11", "10", kv.Less, false},
		{"9", "10", kv.Equal, false},
		{"b", "a", kv.Less, false},
	} {
		txn := kv.TxnRequest{Compare: []kv.Compare{{Key: "n", Target: kv.TargetValue, Operator: test.operator, Value: test.than}}}
		lines := describeResults(t, action.Invoke{Request: kv.PutRequest{Key: "n", Value: test.value}}, action.Invoke{Request: txn})
		if len(lines) != 2 || !strings.Contains(lines[1], "FAILURE") || strings.Contains(lines[1], "byte by byte") != test.wantHint {
			t.Errorf("%s %v %s: %q", test.value, test.operator, test.than, lines)
		}
	}
}

// Only for a write does the trace warn that a request without a response may have taken effect.
func TestUnknownOutcomeSentence(t *testing.T) {
	for _, request := range []kv.Request{kv.Get("k"), simtestutil.Put("k", "v")} {
		e := trace.Event{Kind: trace.OpUnknown, Client: "you", Member: 1, Request: request, Cause: trace.CauseTimeout}
		if text, _ := e.Sentence(); strings.Contains(text, "may have happened") == kv.ReadOnly(request) {
			t.Errorf("%v: %s", request, text)
		}
	}
}

// Two arguments are a range. The trace explains that where the user may have meant two keys.
func TestRangeHints(t *testing.T) {
	for _, test := range []struct {
		a        action.Invoke
		wantHint bool
	}{
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a", End: "c"}}}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "c", End: "a"}}}, true},
		{action.Invoke{Request: kv.DeleteRangeRequest{Span: kv.Span{Key: "a", End: "c"}}}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Prefix("a")}}, false},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Prefix("a")}, Ranged: true}, true},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a"}}}, false},
		{action.Invoke{Request: kv.RangeRequest{Span: kv.Span{Key: "a", End: "\x00"}}}, false},
	} {
		if lines := describeResults(t, test.a); len(lines) != 1 || strings.Contains(lines[0], "two arguments are a range") != test.wantHint {
			t.Errorf("%v says %q", test.a, lines)
		}
	}
}

// The compaction follows a successful transaction, and only that.
func TestFollowUpCompaction(t *testing.T) {
	txn := compareOf("k", kv.TargetMod, kv.Equal, 0).(kv.TxnRequest)
	txn.Success = []kv.Request{kv.PutRequest{Key: "k", Value: "v"}}
	twice := []action.Invoke{{Request: txn, Then: kv.CompactRequest{}}, {Request: txn, Then: kv.CompactRequest{Revision: 2}}}
	lines := describeResults(t, twice...)
	if len(lines) != 3 || lines[1] != "you: compaction 2 → compacted" || !strings.Contains(lines[2], "FAILURE") {
		t.Errorf("%q", lines)
	}

	c := raftsim.DefaultConfig(1)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: unit.Second}}
	c.Schedule = []action.Scheduled{{At: 1, Action: action.Invoke{Client: "you", Member: 1, Request: txn, Then: txn}}}
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "expected a compaction") {
		t.Errorf("another transaction may follow: %v", err)
	}
}
