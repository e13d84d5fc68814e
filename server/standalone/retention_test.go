package standalone

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/core"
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
			if err := n.Import(t.Context(), &export, core.CopyExactly); err != nil {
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
		"no choice":                  {nil, false},
		"everything":                 {[]process{choose(Compaction{KeepAll: true})}, true},
		"revisions":                  {[]process{choose(Compaction{Revisions: 500})}, true},
		"age":                        {[]process{choose(Compaction{Age: 24 * time.Hour})}, true},
		"back to the default":        {[]process{choose(Compaction{KeepAll: true}), choose(Compaction{Recent: true})}, false},
		"lowered":                    {[]process{choose(Compaction{KeepAll: true}), choose(Compaction{Revisions: 1})}, false},
		"written through the server": {[]process{choose(Compaction{Revisions: 1}), serve(writeOnce)}, false},
		"default, then the server":   {[]process{choose(Compaction{}), serve(writeOnce)}, false},
		"created by the server":      {[]process{serve(onlyRead)}, true},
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

func TestServerAppliesRememberedCompaction(t *testing.T) {
	for _, c := range []Compaction{{}, {Revisions: 1}} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			n := open(t, Config{Dir: dir, Compaction: c})
			for range 3 {
				writeOnce(t, n)
			}
			_ = n.Close()

			if !useAndClose(t, Config{Dir: dir, EtcdSchedule: true}, onlyRead) {
				t.Errorf("with %+v, looking through the server has discarded history", c)
			}
			if useAndClose(t, Config{Dir: dir, EtcdSchedule: true}, fillHistory) {
				t.Errorf("the server has replaced %+v by its default", c)
			}
		})
	}
}

// Nobody knows which program such a store was meant for, so each applies its own default and saves nothing.
func TestStoreWithoutSettingGetsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		useAndClose(t, Config{Dir: dir}, writeOnce)
		_ = os.Remove(filepath.Join(dir, files.HistoryFile))
		for _, isServer := range []bool{true, false} {
			isWhole := useAndClose(t, Config{Dir: dir, EtcdSchedule: isServer}, func(t *testing.T, n *Node) {
				t.Helper()
				fillHistory(t, n)
				if state, _ := n.State(t.Context()); state.HistorySetting != "" {
					t.Errorf("a backup would carry %s", state.HistorySetting)
				}
			})
			if isWhole != isServer {
				t.Errorf("server: %t, all history is kept: %t", isServer, isWhole)
			}
		}
	})
}

func TestBackupCarriesCompaction(t *testing.T) {
	for name, c := range map[string]struct {
		source, target Compaction
		isWhole        bool
	}{
		"everything":         {Compaction{KeepAll: true}, Compaction{}, true},
		"revisions":          {Compaction{Revisions: 500}, Compaction{}, true},
		"a day":              {Compaction{Age: 24 * time.Hour}, Compaction{}, true},
		"a minute":           {Compaction{Age: time.Minute}, Compaction{}, false},
		"the default":        {Compaction{}, Compaction{}, false},
		"an option outranks": {Compaction{KeepAll: true}, Compaction{Revisions: 1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := open(t, Config{Compaction: c.source})
				writeOnce(t, source)
				var export bytes.Buffer
				state, err := source.State(t.Context())
				restored := t.TempDir()
				if err := errors.Join(err, source.Export(t.Context(), &export), Restore(restored, state, 0)); err != nil {
					t.Fatal(err)
				}

				imported := Config{Dir: t.TempDir(), Compaction: c.target}
				results := []bool{
					useAndClose(t, imported, func(t *testing.T, n *Node) {
						t.Helper()
						if err := n.Import(t.Context(), &export, core.CopyExactly); err != nil {
							t.Fatal(err)
						}
						fillHistory(t, n)
					}),
					useAndClose(t, Config{Dir: imported.Dir}, fillHistory),
					useAndClose(t, Config{Dir: restored, Compaction: c.target, EtcdSchedule: !c.isWhole}, fillHistory),
				}
				if slices.Contains(results, !c.isWhole) {
					t.Errorf("all history is kept after the import, a restart, and a restore: %v", results)
				}
			})
		})
	}
}

func TestUnreadableChoiceKeepsAllHistory(t *testing.T) {
	for _, content := range []string{"", `{"keep_a`, `{"bytes":1000000000}`, `{"revisions":-1}`, "{}"} {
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
