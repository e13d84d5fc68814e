package standalone

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// fillHistory writes more history than Compaction.Recent keeps.
func fillHistory(t *testing.T, n *Node) {
	t.Helper()
	for range 120 {
		put(t, n, "doc", document)
	}
}

// useAndClose runs a process that calls use and then idles for longer than any compaction timer. It reports whether
// the store still has all of its history.
func useAndClose(t *testing.T, c Config, use func(*testing.T, *Node)) (isWhole bool) {
	t.Helper()
	c.NoSync = true
	n := open(t, c)
	use(t, n)
	time.Sleep(6 * time.Minute)
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	return n.Status().Compacted <= 0
}

func onlyRead(t *testing.T, n *Node) {
	t.Helper()
	mustDo(t, n, kv.RangeRequest{Span: kv.Prefix("")})
	mustDo(t, n, kv.TxnRequest{Success: []kv.Request{kv.RangeRequest{Key: "doc"}}})
}

func writeOnce(t *testing.T, n *Node) {
	t.Helper()
	put(t, n, "k", "v")
}

func TestReadersDiscardNoHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		n := open(t, Config{Dir: dir, NoSync: true, KeepDeadlines: true, Compaction: Compaction{KeepAll: true}})
		fillHistory(t, n)
		lease := mustDo(t, n, kv.LeaseGrantRequest{TTL: 60}).(kv.LeaseGrantResponse).ID // expires under a reader
		mustDo(t, n, kv.PutRequest{Key: "session", Lease: lease})
		_ = n.Close()

		for _, c := range []Compaction{{}, {Recent: true}, {Revisions: 1}, {Age: time.Minute}} {
			_ = os.Remove(filepath.Join(dir, files.HistoryFile)) // as in a directory of version 0.1
			if !useAndClose(t, Config{Dir: dir, KeepDeadlines: true, Compaction: c}, onlyRead) {
				t.Fatalf("a reader with %+v has discarded history", c)
			}
		}

		_ = os.Remove(filepath.Join(dir, files.HistoryFile))
		if useAndClose(t, Config{Dir: dir}, writeOnce) {
			t.Error("a writer has kept all history, although nobody has asked for that")
		}
	})
}

func TestImportDiscardsNoHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := open(t, Config{Compaction: Compaction{KeepAll: true}})
		fillHistory(t, source)
		var export bytes.Buffer
		if err := source.Export(t.Context(), &export); err != nil {
			t.Fatal(err)
		}

		load := func(t *testing.T, n *Node) {
			t.Helper()
			if err := n.Import(t.Context(), &export); err != nil {
				t.Fatal(err)
			}
		}
		if !useAndClose(t, Config{Dir: t.TempDir()}, load) {
			t.Error("the imported history is gone")
		}
	})
}

func TestDirectoryRemembersCompaction(t *testing.T) {
	type process struct {
		config Config
		use    func(*testing.T, *Node)
	}
	choose := func(c Compaction) process { return process{Config{Compaction: c}, onlyRead} }
	serve := func(use func(*testing.T, *Node)) process { return process{Config{EtcdSchedule: true}, use} }

	for name, c := range map[string]struct {
		earlier []process
		isWhole bool
	}{
		"no choice":                   {nil, false},
		"everything":                  {[]process{choose(Compaction{KeepAll: true})}, true},
		"revisions":                   {[]process{choose(Compaction{Revisions: 500})}, true},
		"age":                         {[]process{choose(Compaction{Age: 24 * time.Hour})}, true},
		"back to the default":         {[]process{choose(Compaction{KeepAll: true}), choose(Compaction{Recent: true})}, false},
		"lowered":                     {[]process{choose(Compaction{KeepAll: true}), choose(Compaction{Revisions: 1})}, false},
		"written through the server":  {[]process{choose(Compaction{Revisions: 1}), serve(writeOnce)}, true},
		"examined through the server": {[]process{serve(onlyRead)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				for _, p := range append(c.earlier, process{Config{}, writeOnce}) {
					p.config.Dir = dir
					useAndClose(t, p.config, p.use)
				}
				if isWhole := useAndClose(t, Config{Dir: dir}, fillHistory); isWhole != c.isWhole {
					t.Errorf("all history is kept: %t", isWhole)
				}
			})
		})
	}
}

func TestServerIgnoresRememberedCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		useAndClose(t, Config{Dir: dir, Compaction: Compaction{Revisions: 1}}, onlyRead)
		if !useAndClose(t, Config{Dir: dir, EtcdSchedule: true}, fillHistory) {
			t.Error("the server has compacted without a flag")
		}
	})
}

func TestUnreadableChoiceKeepsAllHistory(t *testing.T) {
	for _, content := range []string{"", `{"keep_a`, `{"bytes":1000000000}`, `{"revisions":-1}`} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			useAndClose(t, Config{Dir: dir}, writeOnce)
			path := filepath.Join(dir, files.HistoryFile)
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}

			isWhole := useAndClose(t, Config{Dir: dir}, fillHistory)
			if data, _ := os.ReadFile(path); !isWhole || string(data) != content {
				t.Errorf("after %q, all history is kept: %t, and the file contains %q", content, isWhole, data)
			}
		})
	}
}
