package etcdctl_test

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/requesttest"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
)

func get(key, end string) kv.RangeRequest { return kv.RangeRequest{Key: key, End: end} }

func TestParseRequest(t *testing.T) {
	tests := []struct {
		text string
		want kv.Request
	}{
		{`put counter 6`, kv.PutRequest{Key: "counter", Value: "6"}},
		{`  put	'a key' "a\tvalue\xff"  # said why`, kv.PutRequest{Key: "a key", Value: "a\tvalue\xff"}},
		{`put a"b"'c'\ d ''`, kv.PutRequest{Key: "abc d", Value: ""}},
		{`put key -- -5`, kv.PutRequest{Key: "key", Value: "-5"}},
		{`put key '--prefix'`, kv.PutRequest{Key: "key", Value: "--prefix"}},
		{`put key -`, kv.PutRequest{Key: "key", Value: "-"}},
		{`put über größe`, kv.PutRequest{Key: "über", Value: "größe"}},
		{`get counter`, get("counter", "")},
		{`get a b`, get("a", "b")},
		{`get --prefix config/`, get("config/", "config0")},
		{`get config/ --prefix`, get("config/", "config0")},
		{`get '' --prefix`, get("\x00", "\x00")},
		{`get m --from-key`, get("m", "\x00")},
		{`get "" --from-key`, get("\x00", "\x00")},
		{`get a --rev 7 --limit=3 --consistency s`, kv.RangeRequest{Key: "a", Revision: 7, Limit: 3, Serializable: true}},
		{`get a --consistency=l`, get("a", "")},
		{`del a`, kv.DeleteRangeRequest{Key: "a"}},
		{`del a --prefix`, kv.DeleteRangeRequest{Key: "a", End: "b"}},
		{`put a 1 --lease=1f --prev-kv`, kv.PutRequest{Key: "a", Value: "1", Lease: 31, PrevKV: true}},
		{`put a --ignore-value --ignore-lease`, kv.PutRequest{Key: "a", IgnoreValue: true, IgnoreLease: true}},
		{
			`get a --order=descend --sort-by MODIFY --keys-only --min-mod-rev=1 --max-mod-rev=2 --min-create-rev=3 --max-create-rev=4`,
			kv.RangeRequest{
				Key: "a", Order: kv.SortDescend, Target: kv.SortByMod, KeysOnly: true,
				MinModRevision: 1, MaxModRevision: 2, MinCreateRevision: 3, MaxCreateRevision: 4,
			},
		},
		{`get a --count-only`, kv.RangeRequest{Key: "a", CountOnly: true}},
		{`del a --prev-kv`, kv.DeleteRangeRequest{Key: "a", PrevKV: true}},
		{`compaction 7`, kv.CompactRequest{Revision: 7}},
		{`compact 7`, kv.CompactRequest{Revision: 7}},
		{`lease grant 60`, kv.LeaseGrantRequest{TTL: 60}},
		{`lease grant -1 --id -1f`, kv.LeaseGrantRequest{TTL: -1, ID: -31}},
		{`lease revoke -1f`, kv.LeaseRevokeRequest{ID: -31}},
		{`lease keep-alive --once 1f`, kv.LeaseKeepAliveRequest{ID: 31}},
		{`lease keep-alive 1f`, kv.LeaseKeepAliveRequest{ID: 31}},
		{`lease timetolive 1f --keys`, kv.LeaseTimeToLiveRequest{ID: 31, Keys: true}},
		{`lease list`, kv.LeaseListRequest{}},
		{`txn --compare 'mod(a b)>1' --compare 'val(--prefix "a b")=x' --compare 'lease(--from-key a) = "1f"'`, kv.TxnRequest{Compare: []kv.Compare{
			{Key: "a", End: "b", Target: kv.TargetMod, Operator: kv.Greater, Number: 1},
			{Key: "a b", End: "a c", Target: kv.TargetValue, Value: "x"},
			{Key: "a", End: "\x00", Target: kv.TargetLease, Number: 31},
		}}},
		{`txn`, kv.TxnRequest{}},
		{
			`txn --compare 'value("counter") = "5"' --then 'put counter 6' --then 'put status ok' --else 'get counter'`,
			kv.TxnRequest{
				Compare: []kv.Compare{{Key: "counter", Target: kv.TargetValue, Value: "5"}},
				Success: []kv.Request{kv.PutRequest{Key: "counter", Value: "6"}, kv.PutRequest{Key: "status", Value: "ok"}},
				Failure: []kv.Request{get("counter", "")},
			},
		},
		{
			`txn --compare=ver(a)>1 --compare='c("a b")!="0"' --compare 'm( a ) < 9' --compare 'val(a)=x'`,
			kv.TxnRequest{Compare: []kv.Compare{
				{Key: "a", Target: kv.TargetVersion, Operator: kv.Greater, Number: 1},
				{Key: "a b", Target: kv.TargetCreate, Operator: kv.NotEqual},
				{Key: "a", Target: kv.TargetMod, Operator: kv.Less, Number: 9},
				{Key: "a", Target: kv.TargetValue, Value: "x"},
			}},
		},
	}

	for _, test := range tests {
		got, err := etcdctl.ParseRequest(test.text)
		if err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s = %#v, %v; want %#v", test.text, got, err, test.want)
		}
	}
}

// Parse also accepts watches and commands with a follow-up request.
func TestParseWatchAndFollowUp(t *testing.T) {
	same := kv.TxnRequest{
		Compare: []kv.Compare{{Key: "/counter", Target: kv.TargetValue, Value: "5"}, {Key: "/new", Target: kv.TargetCreate}},
		Success: []kv.Request{
			kv.PutRequest{Key: "/counter", Value: "6"}, kv.DeleteRangeRequest{Key: "/old"}, kv.PutRequest{Key: "/new", Value: "a,b"},
		},
	}

	tests := []struct {
		text string
		want etcdctl.Command
	}{
		{`txn --key=/counter --compare=value=5 --action=/counter,put,6 --action=/old,delete --action=/new,create,a,b`, etcdctl.Command{Request: same}},
		{
			`txn --key=k --compare=value= --compare 'version > 1' --key=j --compare=lease!=1f --action=compaction`,
			etcdctl.Command{
				Request: kv.TxnRequest{Compare: []kv.Compare{
					{Key: "k", Target: kv.TargetCreate},
					{Key: "k", Target: kv.TargetVersion, Operator: kv.Greater, Number: 1},
					{Key: "j", Target: kv.TargetLease, Operator: kv.NotEqual, Number: 31},
				}},
				Then: kv.CompactRequest{},
			},
		},
		{`txn --then 'put a 1' --action=compaction,7`, etcdctl.Command{
			Request: kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "a", Value: "1"}}},
			Then:    kv.CompactRequest{Revision: 7},
		}},
		{`watch a --prefix --rev=3 --prev-kv`, etcdctl.Command{Watch: &action.Watch{Span: kv.Prefix("a"), Start: 3, PrevKV: true}}},
		{`watch a --require-leader`, etcdctl.Command{Watch: &action.Watch{Key: "a", RequireLeader: true}}},
	}

	for _, test := range tests {
		got, err := etcdctl.Parse(test.text)
		got.ShortForm = ""
		if err != nil || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s = %#v, %v; want %#v", test.text, got, err, test.want)
		}
	}
}

func TestParseRequestErrors(t *testing.T) {
	tests := []struct{ text, want string }{
		{``, `the line ends too early: expected put, get, del, txn, compaction, compact, lease, alarm, auth, user, role, or watch`},
		{`putt a b`, `unknown command "putt": did you mean "put"?`},
		{`put a`, `put: expected a key and a value, found 1 word`},
		{`put a b c`, `put: expected a key and a value, found 3 words`},
		{`get k -w table`, `get: --write-out: unknown output "table": expected json`},
		{`put a -5`, `put: unknown option "-5": expected --lease, --prev-kv, --ignore-value, --ignore-lease, or --write-out (quote an argument that begins with a dash)`},
		{`get`, `get: expected a key, or a key and the end of a range, found 0 words`},
		{`get a b --prefix`, `get: expected one key with --prefix or --from-key, found two`},
		{`get a --prefix --from-key`, `get: --prefix and --from-key exclude each other`},
		{`get a --prefix --prefix`, `get: --prefix is given twice`},
		{`get a --prefix=yes`, `get: --prefix takes no value, found "--prefix=yes"`},
		{`get a --pefix`, `get: unknown option "--pefix": did you mean "--prefix"? (quote an argument that begins with a dash)`},
		{`get a --rev`, `get: the line ends too early: expected a value after --rev`},
		{`get a --limit 1e3`, `get: --limit: expected a number, found "1e3"`},
		{`get a --consistency=x`, `get: --consistency: unknown consistency "x": did you mean "l"?`},
		{`put 'a b`, `the quote "'a b" is never closed`},
		{`put a "b\q"`, `the quote "\"b\\q\"" is never closed, or contains an invalid escape`},
		{`put a \`, `the line ends in a backslash: expected a character after it`},
		{"put a \xff", `not UTF-8: save the file as UTF-8, and write other bytes as "\xff" in double quotes`},
		{"put a \x00", `control character '\x00': write it as an escape in double quotes`},
		{`txn put a b`, `txn: unexpected "put": expected --compare, --then, --else, --key, or --action before it`},
		{`txn --compare value`, `txn: --compare: comparison "value": expected one such as value("counter") = "5"`},
		{`txn --compare 'mod(a) = x'`, `txn: --compare: comparison "mod(a) = x": expected a number, found "x"`},
		{`txn --compare 'mod(a)'`, `txn: --compare: comparison "mod(a)": expected =, !=, <, or > after the key, found ""`},
		{`txn --compare 'mod(a'`, `txn: --compare: comparison "mod(a": expected ) after the key`},
		{`txn --compare 'mod() = 1'`, `txn: --compare: comparison "mod() = 1": expected a word or a quoted text, found ""`},
		{`txn --compare 'mod(a) = "1" 2'`, `txn: --compare: comparison "mod(a) = \"1\" 2": unexpected "2" at its end`},
		{`txn --then 'txn --action=compaction'`, `txn: --then: a compaction belongs to the outermost transaction`},
		{`txn --then 'put a 1 -w json'`, `txn: --then: -w json belongs to the whole transaction`},
		{`put a --ignore-value b c`, `put: expected a key and a value, found 3 words`},
		{`put a b --lease=xyz`, `put: --lease: expected the id of a lease in hexadecimal digits, such as 1f, found "xyz"`},
		{`get a b c`, `get: expected a key, or a key and the end of a range, found 3 words: use one command for each key`},
		{`get a --order=UP`, `get: --order: unknown order "UP": expected NONE, ASCEND, or DESCEND`},
		{`get a --sort-by=MODIFIED`, `get: --sort-by: unknown target "MODIFIED": expected KEY, VERSION, CREATE, MODIFY, or VALUE`},
		{`compaction x`, `compaction: expected a number, found "x"`},
		{`compact`, `compact: the line ends too early: expected a revision`},
		{`lease`, `lease: the line ends too early: expected grant, revoke, keep-alive, timetolive, or list`},
		{`lease grand 5`, `lease: unknown lease command "grand": did you mean "grant"?`},
		{`lease grant`, `lease: grant: expected a time to live in seconds, found 0 words`},
		{`lease grant 5s`, `lease: grant: expected a number, found "5s"`},
		{`lease revoke 1 2`, `lease: revoke: expected the id of a lease, found 2 words`},
		{`lease revoke 1 --keys`, `lease: revoke: unknown option "--keys": there are none (quote an argument that begins with a dash)`},
		{`lease timetolive xyz`, `lease: timetolive: expected the id of a lease in hexadecimal digits, such as 1f, found "xyz"`},
		{`lease list all`, `lease: list: unexpected "all": expected the end of the line`},
		{`watch b a`, `watch: the range from b up to a is empty: the second key must come after the first`},
		{`watch a --rev=-1`, `watch: --rev: expected a number of at least 0, found "-1"`},
		{`txn --compare value=5`, `txn: --compare: comparison "value=5": expected --key before it, or a comparison such as value("counter") = "5"`},
		{`txn --key=`, `txn: --key: expected a key, found an empty word`},
		{`txn --key=k --compare=modd=5`, `txn: --compare: comparison "modd=5": unknown target "modd": did you mean "mod"?`},
		{`txn --key=k --compare=mod=`, `txn: --compare: comparison "mod=": expected a number, found ""`},
		{`txn --action=k`, `txn: --action: "k" is not an action: expected one such as /counter,put,6 or /counter,delete or compaction`},
		{`txn --action=k,put`, `txn: --action: "k,put" lacks a value: expected k,put,VALUE`},
		{`txn --action=k,delete,x`, `txn: --action: "k,delete,x" is too long: expected k,delete`},
		{`txn --action=k,del`, `txn: --action: unknown action "del": expected put, delete, or create`},
		{`txn --action=compaction --action=compaction,5`, `txn: --action: there is already a compaction`},
		{`txn --action=compaction,0`, `txn: --action: expected a number of at least 1, found "0"`},
		{`watch a`, `watch: expected a request, because a watch has many responses`},
		{`alarm disarm`, `alarm disarm: each alarm has a request of its own, which is not possible here`},
		{`alarm raise`, `alarm: unknown alarm command "raise": expected list or disarm`},
		{`txn --action=compaction`, `txn: --action: a compaction is a separate request, which is not possible here`},
		{`txn --then 'lease list'`, `txn: --then: lease can't be in a transaction: expected put, get, del, or txn`},
		{`txn --then ''`, `txn: --then: the line ends too early: expected put, get, del, txn, compaction, compact, lease, alarm, auth, user, role, or watch`},
	}

	for _, test := range tests {
		r, err := etcdctl.ParseRequest(test.text)
		if err == nil || err.Error() != test.want {
			t.Errorf("%s = %v, error\n%v; want\n%s", test.text, r, err, test.want)
		}
	}
}

// A transaction that is written in the short form is also formatted in it.
func TestShortForm(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{
			`txn --key /counter --compare=value=5 --compare mod(a)=1 --action '/counter,put,a b' --then 'del   x' --action=compaction`,
			`txn --key=/counter --compare=value=5 --compare 'mod("a") = "1"' --action='/counter,put,a b' --then 'del x' --action=compaction`,
		},
		{`txn --key=k --compare=value=`, `txn --key=k --compare=value=`},
		{`txn --key=k --then 'put k 1'`, `txn --key=k --then 'put k 1'`},
		{`txn --then 'put k 1'`, ``},
	} {
		got, err := etcdctl.Parse(test.text)
		if err != nil || got.ShortForm != test.want {
			t.Errorf("%s: %s, %v; want %s", test.text, got.ShortForm, err, test.want)
		}
		again, err := etcdctl.Parse(got.ShortForm)
		if test.want != "" && (err != nil || !reflect.DeepEqual(got, again)) {
			t.Errorf("%s: %+v, %v; want %+v", got.ShortForm, again, err, got)
		}
	}
}

// Formatting a request and parsing the result gives the same request.
func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for _, want := range simtestutil.Requests(t).Requests() {
			words := kv.Command(want)
			got, err := etcdctl.ParseRequest(words)
			if err != nil {
				t.Fatalf("%s: %v", words, err)
			}
			if string(kv.AppendRequest(nil, got)) != string(kv.AppendRequest(nil, want)) {
				t.Fatalf("%s means %#v, not %#v", words, got, want)
			}
		}
	})
}

func TestTextKeepsEveryField(t *testing.T) {
	for _, want := range requesttest.Samples(t) {
		text := kv.Command(want)
		switch want.(type) {
		case kv.AlarmRequest, kv.CommandRequest: // etcdctl has no syntax for a single alarm, or for a command
			text, _ = etcdctl.Encoded(want)
		}

		if got, err := etcdctl.ParseRequest(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %#v, %v; want %#v", text, got, err, want)
		}
	}
}

func FuzzCommand(f *testing.F) {
	for _, text := range []string{
		`put a 'b c' --lease=1f --prev-kv`, "get a b", `del --prefix a`, "lease grant 5 --id=-1f", "lease timetolive 1f --keys",
		`txn --compare 'mod(--prefix "a b")>1' --then 'put a 1' --else 'get "" --prefix'`,
		"txn --key=k --compare=value= --action=k,create,v --action=compaction,7", "watch a --from-key --rev=3", "compact 7",
	} {
		if _, err := etcdctl.Parse(text); err != nil {
			f.Fatalf("the seed %q tests nothing: %v", text, err)
		}
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		c, err := etcdctl.Parse(text)
		if err != nil || c.Request == nil {
			return
		}
		words := kv.Command(c.Request)
		again, err := etcdctl.ParseRequest(words)
		if err != nil || kv.Command(again) != words {
			t.Fatalf("%q is printed as %q, which reads as %v, %v", text, words, again, err)
		}
	})
}
