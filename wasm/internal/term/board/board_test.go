package board

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// testNode is a state machine with a clock that the test sets.
type testNode struct {
	*machine.Machine
	now   time.Duration
	calls int
	// beforeCall, if set, stands for another client.
	beforeCall func(kv.Request)
}

func newNode() *testNode {
	n := &testNode{Machine: machine.New(machine.DefaultConfig(1))}
	n.Promote(0, 0)
	return n
}

func (n *testNode) Do(_ context.Context, request kv.Request) (kv.Response, error) {
	n.calls++
	if n.beforeCall != nil {
		n.beforeCall(request)
	}
	return n.Apply(n.now, request)
}

func (n *testNode) Watch(_ context.Context, request watch.CreateRequest, handle func(watch.Response) bool) error {
	n.calls++
	revisions, err := n.Store().Events(request.Start)
	if err != nil {
		return err
	}
	for _, events := range revisions {
		if !handle(watch.Response{Revision: n.Store().Revision(), Events: events}) {
			return nil
		}
	}
	panic("the watch would wait forever")
}

func (n *testNode) Status(context.Context) (ctl.Status, error) {
	return ctl.Status{Revision: n.Store().Revision(), Compacted: n.Store().Compacted()}, nil
}

func (n *testNode) Defragment(context.Context) error { return nil }

type failer interface{ Fatalf(string, ...any) }

// run executes etcdctl commands, and returns the note for the last transaction.
func run(t failer, b *Board, commands ...string) (note string) {
	for _, command := range commands {
		request, err := etcdctl.ParseRequest(command)
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		response, err := b.node.Do(context.Background(), request)
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		if r, ok := response.(kv.TxnResponse); ok {
			note = b.RecordTxn(context.Background(), request.(kv.TxnRequest), r, nil)
		}
	}
	return note
}

func figures(t failer, b *Board) Figures {
	f, err := b.Figures(context.Background())
	if err != nil {
		t.Fatalf("%v", err)
	}
	return f
}

func formatRows(r figure.Revisions) string {
	var rows []string
	for _, key := range r.Keys {
		row := key.Key + ":"
		for _, v := range key.Versions {
			switch {
			case v.Discarded:
				v.Value = "discarded"
			case v.Deleted:
				v.Value = "×"
			}
			row += fmt.Sprintf(" %s@%d%s", v.Value, v.Revision, v.Tone)
		}
		rows = append(rows, row)
	}
	return strings.Join(rows, "; ")
}

func formatText(f *Failure) (text string) {
	for _, phrase := range f.Text {
		if phrase.Code {
			phrase.Text = "`" + phrase.Text + "`"
		}
		text += phrase.Text
	}
	return text
}

func TestFigures(t *testing.T) {
	n := newNode()
	b := New(n)
	if f := figures(t, b); f.Revisions.Current != 1 || f.Revisions.Keys != nil || f.Leases != nil {
		t.Errorf("an empty store: %+v", f)
	}

	run(t, b, "put color red", "put stock 20", "put color blue", "put job build", "put stock 19", "del job",
		"compaction 5", "lease grant 60 --id=1f", "put leader A --lease=1f", "put stock 12",
		`txn --compare 'mod("stock") = "6"' --then 'put stock 18'`)
	n.now = 22 * time.Second
	f := figures(t, b)
	want := "color: discarded@2 blue@4; job: build@5 ×@7; leader: A@8; stock: 20@3 19@6stale 12@9"
	if got := formatRows(f.Revisions); got != want || f.Revisions.Compacted != 5 {
		t.Errorf("compacted at %d: %s\nwant 5: %s", f.Revisions.Compacted, got, want)
	}
	if got := fmt.Sprint(f.Leases, f.Revisions.Markers, *f.Revisions.Keys[2].Versions[0].Lease); got !=
		"[{000000000000001f {60 38} [leader] 0}] [{6 expected stale} {9 actual }] {60 38}" {
		t.Error(got)
	}

	// A new board, as after a reload, only lacks the failure.
	if got := formatRows(figures(t, New(n)).Revisions); got != strings.Replace(want, "stale", "", 1) {
		t.Error(got)
	}
}

// Another client revokes a lease between the reads of the keys and of the leases, and compacts.
func TestConcurrentChange(t *testing.T) {
	for call := range 5 {
		n := newNode()
		b := New(n)
		run(t, b, "lease grant 60 --id=1", "put a 1 --lease=1", "put b 1")
		n.calls = 0
		n.beforeCall = func(kv.Request) {
			if n.calls > call {
				n.beforeCall = nil
				run(t, b, "lease revoke 1", "compaction 4")
			}
		}

		f := figures(t, b)
		if got := formatRows(f.Revisions); n.beforeCall != nil || f.Leases != nil || got != "a: ×@4; b: 1@3" {
			t.Errorf("after %d calls: %s, leases %v", call, got, f.Leases)
		}
	}
}

// Every cell of the figure is what a read of that key at that revision returns.
func TestFigureAgreesWithReads(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := newNode()
		b := New(n)
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			key := string(rune('a' + rapid.IntRange(0, 11).Draw(t, "key")))
			command := rapid.SampledFrom([]string{
				"put K V", "put K V", "put K V", "del K", "del K --from-key", "txn --then 'put K V' --then 'put z V'", "",
			}).Draw(t, "command")
			if command == "" {
				at := rapid.Int64Range(1, int64(n.Store().Revision())).Draw(t, "compaction")
				_, _ = n.Apply(0, kv.CompactRequest{Revision: kv.Revision(at)}) // it may be compacted already
			} else {
				run(t, b, strings.NewReplacer("K", key, "V", fmt.Sprint("v", n.calls)).Replace(command))
			}
			checkFigure(t, n, figures(t, b))
		}
	})
}

func checkFigure(t failer, n *testNode, f Figures) {
	r := f.Revisions
	live := f.MoreKeys
	if r.Current != int64(n.Store().Revision()) || max(r.Compacted, 1) != int64(max(n.Store().Compacted(), 1)) {
		t.Fatalf("wrong revisions: %+v", r)
	}

	for _, row := range r.Keys {
		for at := max(r.First, r.Compacted); at <= r.Current; at++ {
			var got, want figure.Version
			for _, v := range row.Versions {
				if v.Revision <= at {
					got = v
				}
			}

			read, _ := n.Store().Range(kv.RangeRequest{Key: row.Key, Revision: kv.Revision(at)})
			if len(read.KVs) > 0 {
				want = newVersion(kv.Event{KV: read.KVs[0]})
			}
			if got != want && (!got.Deleted || read.Count > 0) {
				t.Fatalf("%s at %d: %+v, want %+v", row.Key, at, got, want)
			}
		}
		if !row.Versions[len(row.Versions)-1].Deleted {
			live++
		}
	}

	if live != n.Store().Len() {
		t.Fatalf("the figure accounts for %d of %d keys", live, n.Store().Len())
	}
}

func TestLargeStore(t *testing.T) {
	n := newNode()
	b := New(n)
	for i := range 3000 {
		id := kv.LeaseID(1 + i%100)
		_, _ = n.Apply(0, kv.LeaseGrantRequest{ID: id, TTL: 60}) // it exists after the first round
		put := kv.PutRequest{Key: fmt.Sprint(i, strings.Repeat("k", 500)), Lease: id}
		if i > 2990 {
			put.Value = strings.Repeat("\xff\x00", 500_000)
		}
		if _, err := n.Apply(0, put); err != nil {
			t.Fatal(err)
		}
	}

	run(t, b, "compaction 1234")
	for _, maxCalls := range []int{24, 13} { // the second time, only the leases can have changed
		n.calls = 0
		f := figures(t, b)
		encoded, _ := json.Marshal(f)
		if f.MoreKeys != 3000-maxRows || f.MoreLeases != 100-maxLeases || f.Revisions.Compacted != 1234 ||
			len(encoded) > 5000 || n.calls > maxCalls {
			t.Errorf("%d calls, %d bytes: %s", n.calls, len(encoded), encoded)
		}
	}
}

func TestLongKeysStayDistinct(t *testing.T) {
	const leased = "/registry/services/endpoints/default/orders"
	folder := strings.Repeat("/folder", 20)
	n := newNode()
	grant := kv.LeaseGrantRequest{ID: 1, TTL: 60}
	for _, request := range []kv.Request{grant, kv.PutRequest{Key: leased, Lease: 1}, kv.PutRequest{Key: folder + "/a"}} {
		if _, err := n.Apply(0, request); err != nil {
			t.Fatal(err)
		}
	}

	f := figures(t, New(n))
	if got := f.Revisions.Keys[0].Key; got != folder+"/a" {
		t.Errorf("the first row has the key %s", got)
	}
	if got := f.Leases[0].Keys; !slices.Equal(got, []string{leased}) {
		t.Errorf("the lease has the keys %q", got)
	}
}

func TestDisplay(t *testing.T) {
	for text, want := range map[string]string{
		"": `""`, "a b": "a b", "grüße": "grüße", " a": `" a"`, "a ": `"a "`, "a\nb": `"a\nb"`, "\xff": `"\xff"`,
		"\u202eabc": `"\u202eab"…`, "123456789": "12345678…", "\x00\x01\x02\x03": `"\x00\x01"…`,
	} {
		if got := display(text, 8); got != want {
			t.Errorf("display(%q) = %s, want %s", text, got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	const nothing = " The failure branch was empty, and nothing was written."
	for _, c := range []struct{ txn, note, text string }{
		{
			`'mod("k") = "2"' --else 'get k'`, "the mod revision of k is 3, not 2",
			"`mod(\"k\") = \"2\"` was false: `k` was last written at revision 3. " +
				"As a result, only `get k` ran, and nothing was written.",
		},
		{
			`'value("k") = "b"' --compare 'value("k") = "c"' --else 'put k c'`, "the value of k is b, not c",
			"`value(\"k\") = \"c\"` was false: `k` had been set to `b` at revision 3. " +
				"As a result, only `put k c` ran, which created revision 4.",
		},
		{
			`'create("k") = "0"' --else 'del x' --else 'get k'`, "k already exists",
			"`create(\"k\") = \"0\"` was false: `k` already existed, created at revision 2. " +
				"As a result, only the 2 failure requests ran, and nothing was written.",
		},
		{
			`'value("x") != "b"'`, "x does not exist",
			"`value(\"x\") != \"b\"` was false: `x` did not exist, and comparing a missing key’s value always fails." + nothing,
		},
		{
			`'version("x") > "0"'`, "x does not exist",
			"`version(\"x\") > \"0\"` was false: `x` did not exist, so the version counted as 0." + nothing,
		},
		{
			`'version("k") < "2"'`, "the version of k is 2, not less than 2",
			"`version(\"k\") < \"2\"` was false: `k` had been written 2 times, counting from its creation at revision 2." +
				nothing,
		},
		{
			`'value("k") > "c"'`, "the value of k is b, not greater than c",
			"`value(\"k\") > \"c\"` was false: `k` had been set to `b` at revision 3." + nothing,
		},
		{
			`'lease("k") = "0"'`, "the lease of k is 000000000000001f, not 0",
			"`lease(\"k\") = \"0\"` was false: `k` was attached to lease 000000000000001f." + nothing,
		},
	} {
		b := New(newNode())
		note := run(t, b, "lease grant 60 --id=1f", "put k a", "put k b --lease=1f", "txn --compare "+c.txn)
		if text := formatText(figures(t, b).Failure); note != c.note || text != "The compare "+c.text {
			t.Errorf("%s:\n%s\n%s", c.txn, note, text)
		}
	}
}

func TestSimilarKey(t *testing.T) {
	for _, c := range []struct{ existing, compared, note string }{
		{"counter", "/counter", "/counter does not exist, but counter does"},
		{"/counter", "counter", "counter does not exist, but /counter does"},
		{"counter", "counter/", "counter/ does not exist, but counter does"},
		{"counter", "Counter", "Counter does not exist, but counter does"},
		{"counter", "/count", "/count does not exist"},
	} {
		b := New(newNode())
		note := run(t, b, "put "+c.existing+" 5", fmt.Sprintf(`txn --compare 'value(%q) = "5"'`, c.compared))
		text := formatText(figures(t, b).Failure)
		isInText := strings.Contains(text, "did not exist (but `"+c.existing+"` did), and comparing")
		if note != c.note || isInText != strings.Contains(c.note, "but") {
			t.Errorf("%s instead of %s:\n%s\n%s", c.compared, c.existing, note, text)
		}
	}
}

func TestNumbersAsBytes(t *testing.T) {
	note := run(t, New(newNode()), "put k 10", `txn --compare 'value("k") > "9"'`)
	if note != "the value of k is 10, not greater than 9 (values are compared as bytes, not as numbers)" {
		t.Error(note)
	}
}

func TestFailureLastsUntilTheNextTxn(t *testing.T) {
	b := New(newNode())
	for name, next := range map[string]func() string{
		"success": func() string { return run(t, b, `txn --compare 'value("k") = "b"'`) },
		"error":   func() string { return b.RecordTxn(t.Context(), kv.TxnRequest{}, kv.TxnResponse{}, kv.ErrCompacted) },
	} {
		run(t, b, "put k a", `txn --compare 'mod("k") = "1"'`, "put k b")
		if f := figures(t, b); f.Failure == nil || f.Revisions.Markers == nil {
			t.Errorf("a put has removed the explanation: %+v", f)
		}
		if note, f := next(), figures(t, b); note != "" || f.Failure != nil || f.Revisions.Markers != nil {
			t.Errorf("after a transaction's %s: note %q, figures %+v", name, note, f)
		}
	}
}

// The store decides whether a compare holds. The explanation must find a false one exactly if it does not.
func TestMismatchAgreesWithStore(t *testing.T) {
	b := New(newNode())
	run(t, b, "lease grant 60 --id=2", "put a 1", "put b 2 --lease=2", "put a 2")
	rapid.Check(t, func(t *rapid.T) {
		c := []kv.Compare{{
			Key:      rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "key"),
			End:      rapid.SampledFrom([]string{"", "\x00"}).Draw(t, "end"),
			Target:   kv.Target(rapid.Uint8Max(uint8(kv.TargetLease)+1).Draw(t, "target")),
			Operator: kv.Operator(rapid.Uint8Max(uint8(kv.NotEqual)+1).Draw(t, "operator")),
			Number:   rapid.Int64Range(0, 4).Draw(t, "number"),
			Value:    rapid.SampledFrom([]string{"", "2", "3"}).Draw(t, "value"),
		}}
		r, err := b.call[kv.TxnResponse](t.Context(), kv.TxnRequest{Compare: c})
		if _, found := b.findMismatch(t.Context(), c, r.Revision); err != nil || found == r.Succeeded {
			t.Fatalf("%v: succeeded %t, mismatch %t, error %v", c, r.Succeeded, found, err)
		}
	})
}

func TestExplainAfterCompaction(t *testing.T) {
	n := newNode()
	b := New(n)
	n.beforeCall = func(r kv.Request) {
		if _, isRead := r.(kv.RangeRequest); isRead {
			n.beforeCall = nil
			run(t, b, "put k 1", "compaction 2")
		}
	}
	if note := run(t, b, `txn --compare 'value("k") = "1"'`); note != "" || figures(t, b).Failure.Comparison != nil {
		t.Errorf("the reason was made up: %s", note)
	}
}

func TestExplainLongValues(t *testing.T) {
	prefix := strings.Repeat("é", 40)
	note := run(t, New(newNode()), "put k "+prefix+"2", `txn --compare 'value("k") = "`+prefix+`3"'`)
	if want := "the value of k is …éééééé2, not …éééééé3"; note != want {
		t.Errorf("got %s, want %s", note, want)
	}
}
