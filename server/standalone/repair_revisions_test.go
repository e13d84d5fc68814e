package standalone

import (
	"bytes"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/frontend"
)

// damagedAt closes n and returns its files, with the record that contains text damaged.
func damagedAt(t *testing.T, n *Node, text string) image {
	t.Helper()
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	m := readImage(t, n.config.Dir)
	for _, data := range m {
		if i := bytes.Index(data, []byte(text)); i >= 0 {
			data[i]++
			return m
		}
	}
	t.Fatalf("no file contains %q", text)
	return nil
}

func openRepaired(t *testing.T, damaged image) *Node {
	t.Helper()
	dir := t.TempDir()
	damaged.write(t, dir)
	plan, err := PlanRepair(dir)
	if err != nil || plan == nil {
		t.Fatalf("there is no plan: %v", err)
	}
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}
	return open(t, Config{Dir: dir})
}

func TestClientsFromBeforeRepairNoticeIt(t *testing.T) {
	before := open(t, Config{Dir: t.TempDir()})
	put(t, before, "balance", "100")
	put(t, before, "other", "DAMAGED")
	put(t, before, "balance", "90")
	seen := before.Status().Revision

	n := openRepaired(t, damagedAt(t, before, "DAMAGED"))
	put(t, n, "other", "x")
	put(t, n, "balance", "5")

	swap := kv.TxnRequest{
		Compare: []kv.Compare{{Key: "balance", Target: kv.TargetMod, Number: int64(seen)}},
		Success: []kv.Request{kv.PutRequest{Key: "balance", Value: "80"}},
	}
	if mustDo(t, n, swap).(kv.TxnResponse).Succeeded {
		t.Error("an outdated compare-and-swap has overwritten a newer value")
	}
	for event, err := range n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix(""), Start: seen + 1}) {
		if !errors.Is(err, kv.ErrCompacted) {
			t.Fatalf("the resumed watch yields %+v, %v", event, err)
		}
	}
}

// The second repair of the same files has no record of the first, and the third has lost the end of the second's log.
func TestRepeatedRepairsReuseNoRevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		var highest kv.Revision
		use := func(n *Node) image {
			if n.Status().Revision <= highest {
				t.Errorf("the store continues at revision %d, but %d has been used", n.Status().Revision, highest)
			}
			for _, value := range []string{"kept", "DAMAGED", "lost"} {
				put(t, n, "k", value)
			}
			highest = n.Status().Revision
			time.Sleep(time.Millisecond)
			return damagedAt(t, n, "DAMAGED")
		}

		first := use(open(t, Config{Dir: t.TempDir()}))
		use(openRepaired(t, first))
		second := use(openRepaired(t, first))
		use(openRepaired(t, second))
		use(openRepaired(t, second))
	})
}

func TestUnusedRevisionWithWrongClock(t *testing.T) {
	for _, year := range []int{1900, 1970, 1971, 2030, 2200} {
		for _, salvaged := range []kv.Revision{1, 5e9, 3e15, maxImportedRevision} {
			got := unusedRevision(salvaged, time.Date(year, 1, 1, 0, 0, 9, 0, time.UTC))
			if got < salvaged+1e9 || got >= 1<<53 {
				t.Errorf("in %d, revision %d is followed by %d", year, salvaged, got)
			}
		}
	}
}

// A token of a user whom the repair has lost must not work for a later user of the same name.
func TestRepairInvalidatesTokens(t *testing.T) {
	addAnn := func(n *Node) {
		for _, r := range []kv.AuthRequest{
			{Action: kv.UserAdd, User: "root"},
			{Action: kv.UserGrantRole, User: "root", Role: "root"},
			{Action: kv.UserAdd, User: "ann"},
			{Action: kv.UserGrantRole, User: "ann", Role: "root"},
			{Action: kv.AuthEnable},
		} {
			mustDo(t, n, r)
		}
	}
	get := func(n *Node, token auth.Caller) error {
		_, err := n.Do(frontend.WithCaller(t.Context(), func() auth.Caller { return token }), kv.RangeRequest{Key: "k"})
		return err
	}

	before := open(t, Config{Dir: t.TempDir()})
	put(t, before, "k", "kept")
	put(t, before, "k", "DAMAGED")
	addAnn(before)
	token := auth.Caller{Credential: auth.JWT, User: "ann", Revision: new(before.Status().Auth).Revision()}
	if err := get(before, token); err != nil {
		t.Fatal(err)
	}

	n := openRepaired(t, damagedAt(t, before, "DAMAGED"))
	addAnn(n)
	if err := get(n, token); !errors.Is(err, auth.ErrOldRevision) {
		t.Errorf("the old token gets %v", err)
	}
}
