package history_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
)

// readAll reads all entries of a history.
func readAll(text string, options history.Options) ([]history.Entry, history.File, error) {
	f, err := history.Read(strings.NewReader(text), options)
	return f.Entries, f, err
}

// formatEntry formats an entry on one line.
func formatEntry(e *history.Entry) string {
	return fmt.Sprintf("%s@%d [%d,%d] %v %s: %s", e.Name, e.Line, e.Call, e.Return, e.Outcome, e.DescribeCall(), e.DescribeResult())
}

func TestReaders(t *testing.T) {
	for _, test := range []struct {
		name, text string
		format     history.Format
		options    history.Options
		want       []string
	}{
		{
			name: "operations", format: history.JSONLines,
			text: `{"type":"operation","client":"a","call":1,"return":2,"outcome":"answered","request":{"put":{"key":"x","value":"1"}},"response":{"revision":2}}
{"type":"event","whatever":1}

{"type":"operation","client":7,"call":3,"outcome":"unknown","request":{"range":{"key":"x"}},"error":"timed out"}
{"type":"operation","client":"a","call":4,"return":5,"outcome":"refused","request":{"put":{"key":""}},"error":"no key"}`,
			want: []string{"a@1 [1,2] answered put x 1: OK at revision 2", "7@4 [3,0] unknown get x: no response", `a@5 [4,5] refused put "" "": refused: no key`},
		},
		{
			name: "events", format: history.JSONLines,
			text: `{"type":"invoke","client":"a","f":"write","value":3}
{"type":"invoke","client":"b","f":"cas","key":"k","value":[3,4]}
{"type":"ok","client":"b","result":true}
{"type":"invoke","client":"b","f":"read"}
{"type":"info","client":"a","error":"timeout"}
{"type":"fail","client":"b","error":"refused"}
{"type":"invoke","client":"c","f":"read"}`,
			want: []string{"a@1 [1,5] unknown write 3: no response", "b@2 [2,3] answered cas k [3 4]: true", "b@4 [4,6] refused read: refused: refused", "c@7 [7,0] unknown read: no response"},
		},
		{
			name: "edn", format: history.EDN,
			text: `{:process 0, :type :invoke, :f :write, :value 3} ; comment
{:process :nemesis, :type :info, :f :start-partition, :value nil}
#jepsen.history.Op{:process 1 :type :invoke :f :read :value nil #_ :skipped}
{:process 1, :type :ok, :f :read, :value #{1 2}} {:process 0, :type :ok, :f :write, :value 3}
{:process :nemesis, :type :info, :f :stop-partition}`,
			want: []string{"0@1 [1,5] answered write 3: 3", "1@3 [3,4] answered read: [1 2]"},
		},
		{
			name: "edn in a vector, independent keys", format: history.EDN, options: history.Options{Independent: true},
			text: `[{:process 0, :type :invoke, :f :cas, :value ["k" [1 2]]}
 {:process 0, :type :ok, :f :cas, :value ["k" [1 2]]}]`,
			want: []string{"0@1 [1,2] answered cas k [1 2]: [1 2]"},
		},
		{
			name: "edn numbers", format: history.EDN,
			text: `{:process 0, :type :invoke, :f :cas, :value [1.0 1.50M]} {:process 0, :type :ok, :f :cas, :value [10e-1 -3N]}`,
			want: []string{"0@1 [1,2] answered cas [1 1.5]: [1 -3]"},
		},
		{
			name: "edn escapes", format: history.EDN,
			text: `{:process 0, :type :invoke, :f :write, :value "\u00e9\ud83d\ude00"} {:process 0, :type :ok, :f :write, :value "é😀"}`,
			want: []string{"0@1 [1,2] answered write é😀: é😀"},
		},
		{
			name: "json in an array", format: history.JSONLines,
			text: "[\r\n {\"type\": \"invoke\", \"process\": 0,\r\n  \"f\": \"write\", \"value\": 1.0, \"time\": 5, \"index\": 0},\r\n" +
				` {"type":"info","process":"nemesis","f":"start","value":["cut","n1"]},{"type":"ok","process":0,"f":"write","value":1,"time":6,"error":["a",1]}` + "\r\n]\r\n",
			want: []string{"0@2 [1,3] answered write 1: 1"},
		},
		{
			name: "json with keywords", format: history.JSONLines,
			text: `[{"type":":invoke","process":0,"f":":txn","value":[[":r","x",null]]},{"type":":ok","process":0,"f":":txn","value":[[":r","x",1]]}]`,
			want: []string{"0@1 [1,2] answered txn [[r x nil]]: [[r x 1]]"},
		},
		{
			name: "history.txt", format: history.Log,
			text: ":nemesis\t:info\t:start\tnil\r\n0\t:invoke\t:write\t[1 2]\r\n1\t:invoke\t:cas\t[1 2]\r\n0\t:info\t:write\t[1 2]\t:timeout\r\n1\t:fail\t:cas\t[1 2]\r\n",
			want: []string{"0@2 [2,4] unknown write [1 2]: no response", "1@3 [3,5] refused cas [1 2]: refused: failed"},
		},
		{
			name: "log of today", format: history.Log,
			text: strings.Repeat("[2031-02-03] INFO [main] jepsen.core: Running test: {:nodes [n1 n2]}\n", 2000) +
				"2031-02-03 04:05:06,788{GMT}\tINFO\t[main] jepsen.util: Retrying :setup\n2031-02-03 04:05:06,789{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:read\tnil\n2031-02-03 04:05:06,790{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:fail\t:read\tnil\t:connection-refused\n",
			want: []string{"0@2002 [1,2] refused read: refused: connection-refused"},
		},
		{
			name: "log, independent keys", format: history.Log, options: history.Options{Independent: true},
			text: "INFO  jepsen.util - 0\t:invoke\t:cas\t[x [1 2]]\nINFO  jepsen.util - 0\t:fail\t:cas\t[x [1 2]]\n",
			want: []string{"0@1 [1,2] answered cas x [1 2]: false"},
		},
		{
			name: "pasted", format: history.Log,
			text: "$ cat history.txt\r\n  0     :invoke :cas  [1 2]  \r\n> 0 :ok :cas [1 2]\n" +
				"1\u00a0 :invoke\u00a0:read \u00a0nil\n\x1b[1;32m1 :ok :read 2\x1b[0m\n$ ",
			want: []string{"0@2 [1,2] answered cas [1 2]: [1 2]", "1@4 [3,4] answered read: 2"},
		},
		{
			name: "pasted with prefixes", format: history.Log,
			text: "control_1  | 0 :invoke :read nil\x1b[m\x1b[K\nINFO [worker 0] jepsen.print 0 :ok :read 2\x1b(B\x1b[m\n",
			want: []string{"0@1 [1,2] answered read: 2"},
		},
		{
			name: "log", format: history.Log,
			text: "2014 INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nnoise\nINFO  jepsen.util - 0\t:fail\t:cas\t[1 2]\n" +
				"INFO  jepsen.util - 1 :invoke :read nil\nINFO  jepsen.util - 1 :fail :read :timed-out\nINFO  jepsen.util - :nemesis :info :start nil\n",
			want: []string{"0@1 [1,2] answered cas [1 2]: false", "1@4 [3,4] refused read: refused: timed-out"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			entries, r, err := readAll(test.text, test.options)
			if err != nil {
				t.Fatal(err)
			}
			if r.Format != test.format {
				t.Errorf("format %v, want %v", r.Format, test.format)
			}

			var got []string
			for i := range entries {
				got = append(got, formatEntry(&entries[i]))
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(test.want, "\n"))
			}
		})
	}
}

func TestBandsModelApplied(t *testing.T) {
	_, r, err := readAll(`{"type":"history","model":"bank"}
{"type":"band","from":2,"to":9,"label":"cut"}
{"type":"applied","index":4,"revision":2,"op":0}
{"type":"invoke","client":"a","f":"read"}
{"type":"applied","index":5,"request":{"compact":{"revision":1}}}`, history.Options{})
	if err != nil || r.Model != "bank" || fmt.Sprint(r.Bands) != "[{2 9 cut}]" || len(r.Applied) != 2 || r.Applied[1].Op != -1 {
		t.Errorf("%v %v %v %v", err, r.Model, r.Bands, r.Applied)
	}
	_, r, err = readAll("{:process :nemesis, :type :info, :f :start}\n{:process :nemesis, :type :info, :f :start}\n{:process 0, :type :invoke, :f :read}\n{:process :nemesis, :type :info, :f :stop}", history.Options{})
	if err != nil || fmt.Sprint(r.Bands) != "[{1 4 start}]" {
		t.Errorf("%v %v", err, r.Bands)
	}
}

// The error for each malformed input names the line, the reason, and what to do.
func TestBadInput(t *testing.T) {
	op := func(fields string) string {
		return `{"type":"operation","client":"a","outcome":"answered","request":{"put":{"key":"x"}},"response":{"revision":2}` + fields + "}"
	}
	for _, test := range []struct {
		name, text string
		line       int
		want       string
	}{
		{"truncated", `{"type":"operation"`, 1, "truncated"},
		{"no call", op(`,"return":2`), 1, `has no "call"`},
		{"no return", op(`,"call":2`), 1, `has no "return"`},
		{"negative", op(`,"call":-1,"return":2`), 1, "negative timestamp"},
		{"no client", `{"type":"operation","call":1}`, 1, `has no "client"`},
		{"no outcome", `{"type":"operation","client":"a","call":1,"request":{"put":{"key":"x"}}}`, 1, `has no "outcome"`},
		{"unknown outcome", `{"type":"operation","client":"a","call":1,"outcome":"maybe","request":{"put":{"key":"x"}}}`, 1, "unknown outcome \"maybe\": use one of unknown, answered, refused"},
		{"unknown request", `{"type":"operation","client":"a","call":1,"outcome":"unknown","request":{"puts":{"key":"x"}}}`, 1, `unknown field "puts": did you mean "put"?`},
		{"unknown field", `{"type":"invoke","client":"a","f":"write","val":1}`, 1, `unknown field "val": did you mean "value"?`},
		{"unknown field, like none", `{"type":"invoke","client":"a","f":"write","zzzzzz":1}`, 1, `unknown field "zzzzzz": use type, client`},
		{"unknown field of a pair", op(`,"call":1,"return":2`) + "\n" + `{"type":"operation","client":"a","call":3,"return":4,"outcome":"answered","request":{"range":{"key":"x"}},"response":{"revision":2,"kvs":[{"key":"x","mod_rev":2}]}}`, 2, `response: unknown field "mod_rev": did you mean "mod_revision"?`},
		{"unknown field in a transaction", `{"type":"operation","client":"a","call":1,"outcome":"unknown","request":{"txn":{"success":[{"put":{"key":"x","valeu":"1"}}]}}}`, 1, `did you mean "value"?`},
		{"return before call", "\n" + op(`,"call":5,"return":2`), 2, "returns at 2, before its call at 5"},
		{"refused without return", `{"type":"operation","client":"a","call":5,"outcome":"refused","f":"read"}`, 1, `refused has no "return"`},
		{"empty", "", 1, "no operations found: the file is empty"},
		{"blank", " \n\t\n", 1, "no operations found: the file is empty"},
		{"empty array", "[]", 1, `no operations found: looked for objects such as {"type":"invoke"`},
		{"nemesis only", "{:process :nemesis, :type :info, :f :start}", 1, "no operations found: looked for maps such as {:process"},
		{"band only", `{"type":"band","from":1,"to":2,"label":"cut"}`, 1, "no operations found"},
		{"json text truncated", `{"type":"invoke","client":"a` + "\n" + `{"type":"ok","client":"a"}`, 1, "without its closing quote: the line is truncated"},
		{"json object truncated", `{"type":"invoke","client":"a","f":"read"}` + "\n" + `{"type":"ok","client":` + "\n", 2, "has no end: it is truncated"},
		{"json array truncated", `[{"type":"invoke","client":"a","f":"read"},` + "\n", 1, "within its array: it is truncated"},
		{"json no object", `["invoke"]`, 1, "expected a JSON object"},
		{"watches", `{"Request":{"Key":""},"Responses":[]}`, 1, "pass the report's directory"},
		{"no request", `{"type":"operation","client":"a","call":1,"outcome":"unknown"}`, 1, `needs a "request"`},
		{"command", `{"type":"operation","client":"a","call":1,"outcome":"unknown","request":"put x 1"}`, 1, "use an object"},
		{"wrong type", `{"type":"operation","client":"a","call":"one"}`, 1, `"call" must be a number or a date`},
		{"unknown type", "\n" + `{"type":"oper"}`, 2, "unknown type \"oper\": use operation"},
		{"return without a call", `{"type":"ok","client":"a"}`, 1, "no operation in flight"},
		{"overlap", `{"type":"invoke","client":"a","f":"read"}` + "\n" + `{"type":"invoke","client":"a","f":"read"}`, 2, "is still in flight: a client can run only one operation at a time"},
		{"mixed", `{"type":"invoke","client":"a","f":"read"}` + "\n" + op(`,"call":1,"return":2`), 2, "can't be mixed"},
		{"another response", "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :write}", 2, "line 1 called read"},
		{"edn misspelled value", "{:process 0, :type :invoke, :f :write, :valeu 1, :node n1}", 1, "did you mean :value?"},
		{"history.txt truncated in a word", "0\t:invoke\t:read\tnil\n0\t:o", 2, "it is truncated"},
		{"history.txt truncated before the value", "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t", 2, "it is truncated"},
		{"edn truncated", "{:process 0, :type :invoke\n", 1, "it is truncated"},
		{"edn vector truncated", "[{:process 0, :type :invoke, :f :read}\n", 2, "within its vector"},
		{"edn bracket", "{:process 0}\n]", 1, "without :type"},
		{"edn lone bracket", "{:process 0, :type :invoke, :f :read}\n]", 2, "closing bracket without"},
		{"edn wrong bracket", "{:process [0}}", 1, `'}' where ']' was expected`},
		{"edn no map", "{:process 0, :type :invoke, :f :read} 5", 1, "expected a map"},
		{"edn half a map", "{:process}", 1, "a key but no value"},
		{"edn deep", "{:process " + strings.Repeat("[", 200), 1, "nested more than 100 deep"},
		{"edn type", "{:process 0, :type :begin, :f :read}", 1, `unknown type "begin"`},
		{"edn half a character", `{:process 0, :type :invoke, :f :write, :value "\ud83d"}`, 1, `\ud83d is an unpaired surrogate`},
		{"edn two wrong halves", `{:process 0, :type :invoke, :f :write, :value "\ud83d\u0041"}`, 1, `\ud83d\u0041 is not a valid surrogate pair`},
		{"log value", "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2", 1, "truncated"},
		{"neither", "hello", 1, `no operations found: looked for Jepsen's lines such as "1 :invoke :read nil"; the file begins with "hello"`},
		{"long line", `{"type":"` + strings.Repeat("x", history.MaxJSONLine) + `"}`, 1, "more than 134217728"},
		{"long line of a log", strings.Repeat("x", history.MaxLine+1), 1, "more than 16777216"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, _, err := readAll(test.text, history.Options{})
			var problem *history.Error
			if !errors.As(err, &problem) || problem.Line != test.line || !strings.Contains(problem.Text, test.want) {
				t.Errorf("%v; want line %d and %q", err, test.line, test.want)
			}
			if err != nil && strings.Contains(err.Error(), "\n") {
				t.Errorf("more than one line: %v", err)
			}
		})
	}
}

// The limit on the size of an EDN value is exact, and does not apply to the file.
func TestLongestEDNValue(t *testing.T) {
	const call, end = "{:process 0 :type :invoke :f :read}", "{:process 0 :type :ok :f :read :value 1"
	for extra := range 2 {
		text := call + end + strings.Repeat(" ", history.MaxLine-len(end)-1+extra) + "}"
		if _, _, err := readAll(text, history.Options{Format: history.EDN}); (err != nil) != (extra > 0) {
			t.Errorf("%d bytes above the limit: %v", extra, err)
		}
	}
}

func TestIndependentKeysInJSON(t *testing.T) {
	entries, _, err := readAll(`{"process":0,"type":"invoke","f":"write","value":[7,1]}`, history.Options{Independent: true})
	if err != nil || entries[0].Key != "7" || entries[0].Value != int64(1) {
		t.Errorf("%+v: %v", entries, err)
	}
}

func TestIndependentNeedsPairs(t *testing.T) {
	_, _, err := readAll("{:process 0, :type :invoke, :f :read, :value 3}", history.Options{Independent: true})
	if err == nil || !strings.Contains(err.Error(), "pairs [key value]") {
		t.Error(err)
	}
}

func anyText(t *rapid.T) string {
	return rapid.SampledFrom([]string{"", "x", "ключ", "\xff\x00", "a b"}).Draw(t, "text")
}

// numKinds is the number of kinds of requests. The last is a transaction.
const numKinds = 10

func anyRequest(t *rapid.T, depth int) kv.Request {
	return requestOfKind(t, rapid.IntRange(0, numKinds-2+min(1, depth)).Draw(t, "kind"), depth)
}

func requestOfKind(t *rapid.T, kind, depth int) kv.Request {
	span := kv.Span{Key: anyText(t), End: anyText(t)}
	n := rapid.Int64Range(-3, 9).Draw(t, "n")
	yes := rapid.Bool().Draw(t, "yes")
	switch kind {
	case 0:
		return kv.RangeRequest{Span: span, Revision: kv.Revision(n), Limit: n, Order: kv.SortDescend, Target: kv.SortByMod, KeysOnly: yes, MinModRevision: 3, Serializable: !yes}
	case 1:
		return kv.DeleteRangeRequest{Span: span, PrevKV: yes}
	case 2:
		return kv.CompactRequest{Revision: kv.Revision(n)}
	case 3:
		return kv.LeaseGrantRequest{ID: kv.LeaseID(n), TTL: kv.TTL(n)}
	case 4:
		return kv.LeaseRevokeRequest{ID: kv.LeaseID(n)}
	case 5:
		return kv.LeaseKeepAliveRequest{ID: kv.LeaseID(n)}
	case 6:
		return kv.LeaseTimeToLiveRequest{ID: kv.LeaseID(n), Keys: yes}
	case 7:
		return kv.LeaseListRequest{}
	case 9:
		return kv.TxnRequest{
			Compare: []kv.Compare{{Key: anyText(t), Target: kv.TargetValue, Operator: kv.NotEqual, Value: anyText(t)}, {Key: "k", Target: kv.TargetMod, Number: n}},
			Success: []kv.Request{anyRequest(t, depth-1)}, Failure: []kv.Request{anyRequest(t, depth-1), anyRequest(t, depth-1)},
		}
	}
	return kv.PutRequest{Key: anyText(t), Value: anyText(t), Lease: kv.LeaseID(n), PrevKV: yes, IgnoreLease: !yes}
}

func anyResponse(t *rapid.T, r kv.Request) kv.Response {
	h := kv.Header{Revision: kv.Revision(rapid.IntRange(1, 99).Draw(t, "revision"))}
	p := kv.KeyValue{Key: anyText(t), Value: anyText(t), CreateRevision: 2, ModRevision: 3, Version: 4, Lease: 5}
	if rapid.Bool().Draw(t, "not recorded") {
		p.CreateRevision = linearize.NotRecorded
		p.ModRevision = linearize.NotRecorded
		p.Version = linearize.NotRecorded
	}

	switch r := r.(type) {
	case kv.RangeRequest:
		return kv.RangeResponse{Header: h, KVs: []kv.KeyValue{p}, Count: rapid.SampledFrom([]int64{3, linearize.NotRecorded}).Draw(t, "count"), More: true}
	case kv.DeleteRangeRequest:
		return kv.DeleteRangeResponse{Header: h, Deleted: 1, PrevKVs: []kv.KeyValue{p}}
	case kv.CompactRequest:
		return kv.CompactResponse{Header: h}
	case kv.LeaseGrantRequest:
		return kv.LeaseGrantResponse{Header: h, ID: 7, TTL: 9}
	case kv.LeaseRevokeRequest:
		return kv.LeaseRevokeResponse{Header: h}
	case kv.LeaseKeepAliveRequest:
		return kv.LeaseKeepAliveResponse{Header: h, ID: 7, TTL: 9}
	case kv.LeaseTimeToLiveRequest:
		return kv.LeaseTimeToLiveResponse{Header: h, ID: 7, TTL: -1, Granted: 3, Keys: []string{p.Key}}
	case kv.LeaseListRequest:
		return kv.LeaseListResponse{Header: h, Leases: []kv.LeaseID{1, 2}}
	case kv.TxnRequest:
		resp := kv.TxnResponse{Header: h, Succeeded: rapid.Bool().Draw(t, "succeeded")}
		for _, op := range map[bool][]kv.Request{true: r.Success, false: r.Failure}[resp.Succeeded] {
			resp.Responses = append(resp.Responses, anyResponse(t, op))
		}
		return resp
	}
	return kv.PutResponse{Header: h, PrevKV: &p}
}

// anyOperations returns an operation of each kind.
func anyOperations(t *rapid.T) (ops []linearize.Operation) {
	for i := range numKinds {
		op := linearize.Operation{Client: i, Call: int64(i), Return: int64(i + 9), Request: requestOfKind(t, i, 2), Outcome: linearize.Unknown}
		switch rapid.IntRange(0, 3).Draw(t, "outcome") {
		case 0, 1:
			op.Outcome, op.Response = linearize.Completed, anyResponse(t, op.Request)
		case 2:
			op.Outcome = linearize.Refused
			op.Err = errors.New("no")
		}
		ops = append(ops, op)
	}
	return ops
}

// Operations and applied entries survive writing and reading, even if keys or values are not UTF-8. An alarm is skipped.
func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := anyOperations(t)
		var out bytes.Buffer
		w := history.NewWriter(&out)
		var err error
		alarm := rapid.IntRange(0, len(ops)).Draw(t, "alarm")
		skipped := []kv.Request{kv.AlarmRequest{}, kv.AuthRequest{}}[alarm%2]
		for _, op := range slices.Insert(slices.Clone(ops), alarm, linearize.Operation{Request: skipped}) {
			err = errors.Join(err, w.Write(&history.Entry{Operation: op, Name: fmt.Sprint(op.Client)}))
		}

		var applied []history.AppliedEntry
		for i := -1; i < len(ops); i++ {
			a := linearize.AppliedEntry{Index: uint64(i + 2), Revision: 7, Op: i, Request: ops[max(0, i)].Request, Changed: i%2 == 0}
			applied = append(applied, history.AppliedEntry{Line: len(ops) + i + 3, Op: i, Index: a.Index, Request: a.Request})
			if a.Changed {
				applied[i+1].Revision = a.Revision
			}
			if i >= alarm {
				a.Op++
			}
			err = errors.Join(err, w.WriteApplied(&a))
		}

		entries, r, readErr := readAll(out.String(), history.Options{})
		if err := errors.Join(err, readErr); err != nil || len(entries) != len(ops) {
			t.Fatalf("%v: %d entries of %d\n%s", err, len(entries), len(ops), &out)
		}

		for i := range ops {
			if !reflect.DeepEqual(entries[i].Operation, ops[i]) {
				t.Fatalf("%+v\nread back\n%+v\n%s", ops[i], entries[i].Operation, &out)
			}
		}
		if !reflect.DeepEqual(r.Applied, applied) {
			t.Fatalf("%+v\nread back\n%+v\n%s", applied, r.Applied, &out)
		}
	})
}

// Calls and returns on separate lines keep their outcomes, responses and order.
func TestRoundTripOfEvents(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := anyOperations(t)
		var out bytes.Buffer
		w := history.NewWriter(&out)
		var err error
		for _, op := range ops {
			name := fmt.Sprint(op.Client)
			err = errors.Join(err, w.Call(name, op.Request), w.Return(name, op.Response, op.Outcome, op.Err))
		}

		entries, _, readErr := readAll(out.String(), history.Options{})
		if err := errors.Join(err, readErr); err != nil || len(entries) != len(ops) {
			t.Fatalf("%v: %d entries of %d\n%s", err, len(entries), len(ops), &out)
		}

		for i, e := range entries {
			same := e.Outcome == ops[i].Outcome && reflect.DeepEqual([]any{e.Request, e.Response}, []any{ops[i].Request, ops[i].Response})
			if !same || (i > 0 && entries[i-1].Return >= e.Call) {
				t.Fatalf("%+v\nread back\n%+v\n%s", ops[i], e.Operation, &out)
			}
		}
	})
}

// A reader works on a pipe, without seeking.
func TestReadFromPipe(t *testing.T) {
	pr, pw := io.Pipe()
	go func() {
		for i := range 1000 {
			fmt.Fprintf(pw, "{:process 0, :type :invoke, :f :write, :value %d}\n{:process 0, :type :ok, :f :write, :value %d}\n", i, i) //nolint:errcheck // a pipe
		}
		pw.Close() //nolint:errcheck // a pipe
	}()
	if f, err := history.Read(pr, history.Options{}); err != nil || len(f.Entries) != 1000 {
		t.Errorf("%d operations: %v", len(f.Entries), err)
	}
}

// fuzzReader checks that no input makes a reader panic, or return anything but valid entries or an *Error.
func fuzzReader(f *testing.F, format history.Format, corpus ...string) {
	for _, text := range corpus {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, independent := range []bool{false, true} {
			entries, file, err := readAll(text, history.Options{Format: format, Independent: independent})
			if err != nil && !errors.As(err, new(*history.Error)) {
				t.Fatalf("%T %v", err, err)
			}
			for i := range entries {
				_ = formatEntry(&entries[i]) + file.Period(&entries[i])
				if entries[i].Call < 0 || (entries[i].Request == nil && entries[i].F == "") {
					t.Fatalf("%+v", entries[i])
				}
			}
		}
	})
}

func FuzzJSONLines(f *testing.F) {
	fuzzReader(f, history.JSONLines,
		`{"type":"operation","client":"a","call":1,"return":2,"outcome":"answered","request":{"put":{"key":"x","value":{"hex":"ff"}}},"response":{"revision":2}}`,
		`{"type":"operation","client":"a","call":1,"outcome":"unknown","request":{"txn":{"compare":[{"key":"x","target":"value","operator":"=","value":"5"}],"success":[{"put":{"key":"x"}}]}}}`,
		`{"type":"invoke","client":"a","f":"write","value":3}`+"\n"+`{"type":"ok","client":"a"}`,
		`{"type":"invoke","process":1,"f":"cas","value":[1,[2,{"a":1.5}]]}`+"\n"+`{"type":"info","process":1}`,
		`{"type":"operation","client":1,"call":0.5,"return":1.5e1,"outcome":"refused","f":"read","key":["\ud83d\ude00"]}`,
		`{"type":"invoke","client":1,"f":"read","call":3}{"type":"ok","client":1,"return":4}{"type":"invoke","client":2,"f":"read","call":1}`,
		`{"type":"history","model":"bank"}`, `{"type":"band","from":1,"to":2,"label":"x"}`, `{"type":"applied","index":1,"op":0}`)
}

func FuzzEDN(f *testing.F) {
	fuzzReader(f, history.EDN,
		`{:process 0, :type :invoke, :f :write, :value 3} {:process 0, :type :ok, :f :write, :value 3}`,
		`[#a.B{:process 0 :type :invoke :f :txn :value [[:r 1 nil] [:append 2 "\u00e9\n"]]} #_ {:x \c} ]`,
		`{:process 0 :type :invoke :f :read :time 3}{:process 0 :type :ok :f :read :time 4}{:process :a :type :invoke :f :x :time 1.5}`,
		`{:process :nemesis, :type :info, :f :start, :value #{1 2.5 3N ##Inf}} ; x`)
}

func FuzzLog(f *testing.F) {
	fuzzReader(f, history.Log, "INFO  jepsen.util - 0\t:invoke\t:cas\t[1 2]\nINFO  jepsen.util - 0\t:fail\t:cas\t[1 2]\n", "INFO  jepsen.util - 1 :invoke :read nil\n")
}

func FuzzDetect(f *testing.F) {
	fuzzReader(f, history.Detect, "", "{", "[", "#", "INFO jepsen.util - ", `{"`, "{:", ";\n")
}
