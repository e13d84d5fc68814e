package serve

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

// newDamagedStore returns a directory of which a rollback keeps one key, and a salvage two.
func newDamagedStore(t *testing.T) string {
	dir := t.TempDir()
	node, err := server.Open(server.Config{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	for _, request := range []kv.Request{
		kv.PutRequest{Key: "before"},
		kv.PutRequest{Key: "damaged"},
		kv.PutRequest{Key: "after"},
		kv.TxnRequest{Compare: []kv.Compare{{Key: "new"}}, Success: []kv.Request{kv.PutRequest{Key: "swapped\x1b"}}},
	} {
		if _, err := node.Do(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	closeErr := node.Close()

	paths, _ := filepath.Glob(filepath.Join(dir, "log/*/*"))
	data, err := os.ReadFile(paths[0])
	data = bytes.Replace(data, []byte("damaged"), []byte("DAMAGED"), 1)
	if err := errors.Join(closeErr, err, os.WriteFile(paths[0], data, 0o600)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestRepairAsksForAnOutcome(t *testing.T) {
	const unchanged = 0
	for _, c := range []struct {
		options repairOptions
		typed   string
		keys    int64
	}{
		{repairOptions{yes: true}, "salvage\n", unchanged},
		{repairOptions{yes: true, rollBack: true}, "", 1},
		{repairOptions{yes: true, salvage: true}, "", 2},
		{repairOptions{}, "yes\n", unchanged},
		{repairOptions{}, "roll-back\n", 1},
		{repairOptions{}, "salvage\r\n", 2},
		{repairOptions{salvage: true}, "", unchanged},
		{repairOptions{salvage: true}, "yes", 2},
		{repairOptions{rollBack: true}, "salvage\n", unchanged},
	} {
		dir := newDamagedStore(t)
		var out strings.Builder
		err := c.options.repair(dir, strings.NewReader(c.typed), &out)
		if report, _ := server.Verify(dir); report.Keys != c.keys || (err == nil) == (c.keys == unchanged) {
			t.Errorf("%+v: the store has %d keys, and the error is %v", c, report.Keys, err)
		}

		for _, want := range []string{"revision 2, with 1 key.", "A salvage keeps 2 keys", `key "swapped\x1b"`} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the output lacks %q:\n%s", want, &out)
			}
		}
	}
}

func TestOnlyASalvageRepairsALogWithoutItsStart(t *testing.T) {
	dir := newDamagedStore(t)
	paths, _ := filepath.Glob(filepath.Join(dir, "log/*/*"))
	data, _ := os.ReadFile(paths[0])
	clear(data[:bytes.Index(data, []byte("before"))+1])
	if err := os.WriteFile(paths[0], data, 0o600); err != nil {
		t.Fatal(err)
	}

	if err := new(repairOptions{yes: true, rollBack: true}).repair(dir, nil, io.Discard); err == nil {
		t.Error("a rollback has emptied the store")
	}
	if err := new(repairOptions).repair(dir, strings.NewReader("roll-back\n"), io.Discard); err == nil {
		t.Error("an answer has emptied the store")
	}
	err := new(repairOptions{yes: true, salvage: true}).repair(dir, nil, io.Discard)
	if report, _ := server.Verify(dir); report.Keys != 1 {
		t.Errorf("a salvage keeps %d keys: %v", report.Keys, err)
	}
}
