package standalone

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/frontend"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// damagedFiles closes n and returns its files, with the record that contains "DAMAGED" damaged.
func damagedFiles(t *testing.T, n *Node) image {
	t.Helper()
	const text = "DAMAGED"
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
	plan.DropAuth = true
	if err := errors.Join(plan.Apply(), plan.Close()); err != nil {
		t.Fatal(err)
	}
	return open(t, Config{Dir: dir})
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
			return damagedFiles(t, n)
		}

		first := use(open(t, Config{Dir: t.TempDir()}))
		use(openRepaired(t, first))
		second := use(openRepaired(t, first))
		use(openRepaired(t, second))
		use(openRepaired(t, second))
	})
}

// The clock stands still in this test, so the writes outrun it at once.
func TestRepairsUnderHeavyWritesStayShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		n := open(t, Config{Dir: t.TempDir()})
		for range 40 {
			put(t, n, "k", "DAMAGED")
			for range 20 {
				put(t, n, "k", "lost")
			}
			highest := n.Status().Revision

			n = openRepaired(t, damagedFiles(t, n))
			if got := n.Status().Compacted; got <= highest || got >= minLongRevision {
				t.Fatalf("after revision %d, the store is compacted at %d", highest, got)
			}
			put(t, n, "k", "kept")
			time.Sleep(100 * time.Microsecond) // half of the revisions that the next round loses
		}
	})
}

func TestSafeRestartReusesNoRevision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		n := open(t, Config{})
		put(t, n, "balance", "100")
		backup, _ := n.State(t.Context())

		for range 3 { // the same backup each time
			put(t, n, "balance", "90")
			lost := n.Status().Revision

			dir := t.TempDir()
			for range 2 { // as if the first attempt had been killed just before it could say that it was done
				time.Sleep(time.Second)
				if err := Restore(dir, backup.Clone(), SafeRestart); err != nil {
					t.Fatal(err)
				}
			}
			if err := Restore(dir, backup.Clone(), 0); !errors.Is(err, ErrNotEmpty) {
				t.Errorf("an exact copy into the same directory: %v", err)
			}

			n = open(t, Config{Dir: dir})
			if got := n.Status().Revision; got <= lost || got >= minLongRevision || count(t, n, "balance") != 1 {
				t.Errorf("revision %d is followed by %d", lost, got)
			}
			for event, err := range n.Watch(t.Context(), watch.CreateRequest{Span: kv.Prefix(""), Start: lost + 1}) {
				if !errors.Is(err, kv.ErrCompacted) {
					t.Fatalf("the resumed watch yields %+v, %v", event, err)
				}
			}
		}
	})
}

func TestRepairKeepsProtectedStoreClosed(t *testing.T) {
	addRoot := []kv.Request{
		kv.AuthRequest{Action: kv.UserAdd, User: "root"},
		kv.AuthRequest{Action: kv.UserGrantRole, User: "root", Role: "root"},
	}
	enable := []kv.Request{kv.AuthRequest{Action: kv.AuthEnable}}
	damage := []kv.Request{kv.PutRequest{Key: "k", Value: "DAMAGED"}}
	cutLog := func(m image) {
		for name, data := range m {
			if before, _, found := bytes.Cut(data, []byte("EAMAGED")); found {
				m[name] = before
			}
		}
	}
	forgetInMarker := func(m image) {
		m[files.MarkerFile] = bytes.Replace(m[files.MarkerFile], []byte(`"had_auth":true,`), nil, 1)
	}

	for name, c := range map[string]struct {
		requests  []kv.Request
		edits     []func(image)
		losesAuth bool
	}{
		"never enabled":        {damage, nil, false},
		"enabled before":       {slices.Concat(addRoot, enable, damage), nil, false},
		"known from the log":   {slices.Concat(damage, addRoot, enable), []func(image){forgetInMarker}, true},
		"known from the mark":  {slices.Concat(damage, addRoot, enable), []func(image){cutLog}, true},
		"known from its users": {slices.Concat(addRoot, damage, enable), []func(image){cutLog, forgetInMarker}, true},
	} {
		t.Run(name, func(t *testing.T) {
			n := open(t, Config{Dir: t.TempDir()})
			put(t, n, "secret", "1")
			for _, r := range c.requests {
				if _, err := n.Do(WithFullAccess(t.Context()), r); err != nil {
					t.Fatal(err)
				}
			}
			damaged := damagedFiles(t, n)
			for _, edit := range c.edits {
				edit(damaged)
			}

			dir := t.TempDir()
			damaged.write(t, dir)
			plan, err := PlanRepair(dir)
			if err != nil {
				t.Fatal(err)
			}
			defer plan.Close() //nolint:errcheck // the directory is temporary
			if err := plan.Apply(); errors.Is(err, ErrLosesAuth) != c.losesAuth || (err == nil) == c.losesAuth {
				t.Errorf("the repair returns %v", err)
			}
		})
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

	n := openRepaired(t, damagedFiles(t, before))
	addAnn(n)
	if err := get(n, token); !errors.Is(err, auth.ErrOldRevision) {
		t.Errorf("the old token gets %v", err)
	}
}
