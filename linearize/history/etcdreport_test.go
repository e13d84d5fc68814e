package history_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize/history"
)

// sampleReport returns a report of two clients: the first in the format of etcd 3.6, with one object per line, and the
// second in that of 3.7, indented.
func sampleReport() fstest.MapFS {
	return fstest.MapFS{
		"client-1/operations.json": {Data: []byte(
			`{"ClientId":4,"Input":{"Type":"txn","LeaseGrant":null,"LeaseRevoke":null,"Range":null,"Txn":{"Conditions":null,"OperationsOnSuccess":[{"Type":"put-operation","Range":{"Start":"","End":"","Limit":0},"Put":{"Key":"a","Value":{"Value":"","Hash":7},"LeaseID":0},"Delete":{"Key":""}}],"OperationsOnFailure":null},"Defragment":null,"Compact":null},"Call":10,"Output":{"Txn":{"Failure":false,"Results":[{"KVs":null,"Count":0,"Deleted":0}]},"Range":null,"LeaseGrant":null,"LeaseRevoke":null,"Defragment":null,"Compact":null,"ClientError":"","Revision":2,"Persisted":false,"PersistedRevision":0,"Error":""},"Return":30}
{"ClientId":4,"Input":{"Type":"defragment","Defragment":{}},"Call":31,"Output":{"Defragment":{},"Revision":2},"Return":32}
{"ClientId":4,"Input":{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"delete-operation","Delete":{"Key":"a"}}]}},"Call":40,"Output":{"Error":"context deadline exceeded"},"Return":1000000050}
{"ClientId":9,"Input":{"Type":"compact","Compact":{"Revision":9}},"Call":60,"Output":{"ClientError":"required revision is a future revision"},"Return":61}
{"ClientId":9,"Input":{"Type":"compact","Compact":{"Revision":2}},"Call":62,"Output":{"Compact":{},"Revision":-1},"Return":63}
`)},
		"client-2/operations.json": {Data: []byte(`{
  "ClientId": 5,
  "Input": {
    "Type": "range",
    "Range": {"Start": "a", "End": "b", "Limit": 1, "KeysOnly": false, "Revision": 0}
  },
  "Call": 20,
  "Output": {
    "Range": {"KVs": [{"Key": "a", "Value": {"Hash": 7}, "ModRevision": 2, "Version": 1}], "Count": 3},
    "Revision": 2,
    "member-id": "8e9e05c52164694d"
  },
  "Return": 21,
  "Metadata": {"Revision": 2}
}
{
  "ClientId": 5,
  "Input": {"Type": "txn", "Txn": {
    "Conditions": [{"Key": "a", "ExpectedRevision": 2}, {"Key": "b", "ExpectedVersion": 1}],
    "OperationsOnSuccess": [{"Type": "range-operation", "Range": {"Start": "a"}}, {"Type": "put-operation", "Put": {"Key": "a", "Value": {"Value": "1"}, "LeaseID": 3}}, {"Type": "range-operation", "Range": {"Start": "x"}}]
  }},
  "Call": 35,
  "Output": {"Txn": {"Results": [{"KVs": [], "Count": 0}, {}, {}]}, "Revision": 3},
  "Return": 36
}
`)},
		"client-2/watch.json": {Data: []byte(`{"Request":{"Key":"","WithPrefix":true},"Responses":[{"Events":[
{"Type":"put-operation","Key":"a","Value":{"Value":"","Hash":7},"Revision":2,"IsCreate":true,"PrevValue":null},{"Type":"put-operation","Key":"a","Value":{"Value":"1"},"Revision":3}],"Revision":3},
{"Events":[{"Type":"delete-operation","Key":"a","Revision":4}],"Revision":4}]}
{"Responses":[{"Events":[{"Type":"delete-operation","Key":"a","Revision":4}]}]}`)},
		"server-1/member/snap/db": {Data: []byte("no matter")},
	}
}

// readReport reads all operations of a report and formats them.
func readReport(files fstest.MapFS) (lines []string, f history.File, err error) {
	f, err = history.ReadReport(files)
	for i := range f.Entries {
		lines = append(lines, formatEntry(&f.Entries[i]))
	}
	return lines, f, err
}

func TestReadReport(t *testing.T) {
	got, r, err := readReport(sampleReport())
	if err != nil {
		t.Fatal(err)
	}

	want := []string{
		`4@1 [10,30] answered put a "(value of hash 00000007)": OK at revision 2`,
		`5@1 [20,21] answered get --prefix a --limit=1: a="(value of hash 00000007)" (1 of 3) at revision 2`,
		"5@16 [35,36] answered txn mod(a)=2 and version(b)=1 → get a; put a 1 --lease=3; get x: SUCCESS: (none); OK; (none) at revision 3",
		"4@3 [40,0] unknown del a: no response",
		"9@4 [60,61] refused compaction 9: refused: required revision is a future revision",
		"9@5 [62,0] unknown compaction 2: no response",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if len(r.WatchEvents) != 3 {
		t.Errorf("watched %v, want three events, each once", r.WatchEvents)
	}
}

// The checker compares the revisions within a transaction, so the reader must derive them.
func TestReportRevisionsInTxn(t *testing.T) {
	r, err := history.ReadReport(sampleReport())
	if err != nil {
		t.Fatal(err)
	}

	for _, e := range r.Entries {
		if resp, ok := e.Response.(kv.TxnResponse); ok {
			for i, want := range []kv.Revision{2, 3, 3} {
				if got := resp.Responses[i].At(); got != want {
					t.Errorf("operation %d at revision %d, want %d", i, got, want)
				}
			}
			return
		}
	}
	t.Error("no transaction")
}

// etcd records some long values in full. They must equal their hashed form.
func TestReportHashesLongValues(t *testing.T) {
	put := `{"ClientId":1,"Input":{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"a","Value":%s}}]}},"Call":1,"Output":{"Error":"x"},"Return":2}`
	entries, r, err := readAll(fmt.Sprintf(put, `{"Value":"a value that is written whole"}`)+fmt.Sprintf(put, `{"Hash":1241463670}`), history.Options{})
	if err != nil || r.Format != history.EtcdReport || !reflect.DeepEqual(entries[0].Request, entries[1].Request) {
		t.Errorf("%v: %v and %v", err, entries[0].Request, entries[1].Request)
	}
}

// A value and a hash that contradict each other match neither one alone.
func TestReportKeepsValueAndHash(t *testing.T) {
	put := `{"ClientId":1,"Input":{"Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Value":%s}}]}},"Output":{"Error":"x"}}`
	entries, _, err := readAll(fmt.Sprintf(put+put+put, `{"Value":"a","Hash":7}`, `{"Value":"a"}`, `{"Hash":7}`), history.Options{})
	if err != nil || entries[0].Request == entries[1].Request || entries[0].Request == entries[2].Request {
		t.Errorf("%v: %+v", err, entries)
	}
}

func TestBadReports(t *testing.T) {
	const operations, watch = "client-1/operations.json", "client-2/watch.json"
	for _, test := range []struct{ name, file, old, new, want string }{
		{"truncated", operations, `"Hash":7}`, `"Ha`, operations + ", line 1: a string without its closing quote: the line is truncated"},
		{"no end", operations, `"Return":63}`, `"Return":63`, operations + ", line 5: the JSON object that begins here has no end: it is truncated"},
		{"unknown field", operations, `"Input":{"Type":"compact","Compact":{"Revision":9}`, `"Input":{"Type":"compact","Compact":{"Force":true}`, operations + `, line 4: not an operation in the format of etcd's robustness tests: unknown field "Force"`},
		{"no request", operations, `"Compact":{"Revision":9}`, `"Compact":null`, operations + ", line 4: an operation of type \"compact\" has no request"},
		{"another response", operations, `{"Txn":{"Failure":false,`, `{"Txn":{"Failure":true,`, operations + ", line 1: a transaction's branch"},
		{"return before call", operations, `"Return":30`, `"Return":3`, operations + ", line 1: it returns at 3, before its call at 10"},
		{"watches truncated", watch, `]}]}`, ``, watch + ", line 4: the JSON object that begins here has no end"},
	} {
		t.Run(test.name, func(t *testing.T) {
			files := sampleReport()
			text := string(files[test.file].Data)
			if !strings.Contains(text, test.old) {
				t.Fatal("nothing to replace")
			}
			files[test.file] = &fstest.MapFile{Data: []byte(strings.Replace(text, test.old, test.new, 1))}
			if _, _, err := readReport(files); err == nil || !strings.HasPrefix(err.Error(), test.want) {
				t.Errorf("%v\nwant %s", err, test.want)
			}
		})
	}

	if _, _, err := readReport(fstest.MapFS{"a.txt": {}}); err == nil || !strings.HasPrefix(err.Error(), "there is no client-*/operations.json") {
		t.Error(err)
	}
}

func FuzzEtcdReport(f *testing.F) {
	fuzzReader(f, history.EtcdReport,
		`{"ClientId":1,"Input":{"Txn":{"OperationsOnSuccess":[{"Type":"put-operation"}]}},"Output":{"Txn":{"Results":[{}]}}}`,
		`{"Input":{"Range":{"Start":"a"}},"Call":1,"Output":{"Range":{"KVs":[{"Key":"a"}]}},"Return":2}`,
		`{"Input":{"LeaseGrant":{"LeaseID":3}},"Output":{"LeaseGrant":{}}}`, `{"Input":{"Compact":{}},"Output":{"Error":"x"}}`)
}

// Tools such as jq can sort the fields.
func TestReportWithSortedFields(t *testing.T) {
	const text = `{"Call":1,"ClientId":1,"Input":{"Range":{"Start":"k"}},"Output":{"Range":{},"Revision":1},"Return":2}`
	if _, f, err := readAll(text, history.Options{}); err != nil || f.Format != history.EtcdReport {
		t.Errorf("%v, %v", f.Format, err)
	}
}
