package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

// storeContents is the format of the samples' contents.json. It uses none of our own types, so that renaming a field
// elsewhere can't change what the samples are compared with.
type storeContents struct {
	Revision  int64 `json:"revision"`
	Compacted int64 `json:"compacted"`
	// Keys holds the current values, and Changes every put and deletion since the compaction.
	Keys    []storedKey   `json:"keys"`
	Changes []storedKey   `json:"changes"`
	Leases  []storedLease `json:"leases"`
	Alarms  []string      `json:"alarms"`

	AuthEnabled bool                `json:"authEnabled"`
	Passwords   map[string]string   `json:"passwords"`
	UserRoles   map[string][]string `json:"userRoles"`
	Permissions map[string][]string `json:"permissions"`
}

// storedKey is one version of a key. A deletion has version 0.
type storedKey struct {
	Key            []byte `json:"key"`
	Value          []byte `json:"value"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	Version        int64  `json:"version"`
	Lease          int64  `json:"lease,string"`
}

type storedLease struct {
	ID  int64 `json:"id,string"`
	TTL int64 `json:"ttl"`
	// RenewedAt is in nanoseconds since 1970.
	RenewedAt int64 `json:"renewedAt,string"`
}

// renewalOf returns the time of a renewal, or 0 for none. The samples up to 0.5 have sampleTime in place of 0, because
// their releases gave such a lease a deadline when they opened it.
func renewalOf(at kv.WallTime) int64 {
	if int64(at) == sampleTime.UnixNano() {
		return 0
	}
	return int64(at)
}

func storedKeyOf(p kv.KeyValue) storedKey {
	return storedKey{
		[]byte(p.Key), []byte(p.Value), int64(p.CreateRevision), int64(p.ModRevision), p.Version, int64(p.Lease),
	}
}

// changesOf returns every put and deletion since a node's last compaction.
func changesOf(t *testing.T, n *server.Node) (changes []storedKey) {
	t.Helper()
	status := n.Status()
	if status.Compacted == status.Revision { // a repair skips to a revision without events, so a watch would wait
		return nil
	}

	request := watch.CreateRequest{Span: kv.Prefix(""), Start: max(1, status.Compacted)}
	for event, err := range n.Watch(server.WithFullAccess(t.Context()), request) {
		check(t, err)
		changes = append(changes, storedKeyOf(event.KV))
		if event.EndsRevision && event.KV.ModRevision == status.Revision {
			break
		}
	}
	return changes
}

// contentsOf reads everything that a node stores.
func contentsOf(t *testing.T, n *server.Node) storeContents {
	t.Helper()
	ctx := server.WithFullAccess(t.Context())
	var export bytes.Buffer
	check(t, n.Export(ctx, &export))
	state, err := machine.LoadExport(machine.DefaultConfig(1), &export)
	check(t, err)

	users := state.Auth()
	c := storeContents{
		Revision: int64(n.Status().Revision), Compacted: int64(n.Status().Compacted), AuthEnabled: users.Enabled(),
		Passwords: map[string]string{}, UserRoles: map[string][]string{}, Permissions: map[string][]string{},
		Changes: changesOf(t, n),
	}
	for pair := range state.Store().All() {
		c.Keys = append(c.Keys, storedKeyOf(pair))
	}

	for id, ttl := range state.Leases().All() {
		c.Leases = append(c.Leases, storedLease{int64(id), int64(ttl), renewalOf(state.Leases().Terms(id).RenewedAt)})
	}
	for _, a := range n.Status().Alarms {
		c.Alarms = append(c.Alarms, a.Alarm.String())
	}
	for _, user := range users.Users() {
		c.Passwords[user.Name], c.UserRoles[user.Name] = user.Hash, user.Roles
	}
	for _, role := range users.Roles() {
		c.Permissions[role.Name] = nil
		for _, p := range role.Permissions {
			c.Permissions[role.Name] = append(c.Permissions[role.Name], p.String())
		}
	}
	return c
}

func expectContents(t *testing.T, n *server.Node, want storeContents) {
	t.Helper()
	if got := contentsOf(t, n); !reflect.DeepEqual(got, want) {
		t.Errorf("the store contains\n%+v\nwant\n%+v", got, want)
	}
}

// sampleTime is later than every timestamp in the samples, and long before their leases expire.
var sampleTime = time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC)

// forEachStore calls test for each store that matches pattern, with its folder and its contents. The clock starts at
// sampleTime.
func forEachStore(t *testing.T, pattern string, test func(t *testing.T, sample string, want storeContents)) {
	forEachSample(t, pattern, func(t *testing.T, sample string) {
		var want storeContents
		check(t, json.Unmarshal(readFile(t, sample, "contents.json"), &want))
		for i := range want.Leases {
			want.Leases[i].RenewedAt = renewalOf(kv.WallTime(want.Leases[i].RenewedAt))
		}
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(sampleTime))
			test(t, sample, want)
		})
	})
}

func openStore(t *testing.T, dir string, compaction server.Compaction) *server.Node {
	t.Helper()
	n, err := server.Open(server.Config{Dir: dir, Compaction: compaction})
	check(t, err)
	t.Cleanup(func() { _ = n.Close() }) // the test may have closed it already
	return n
}

func TestStoredDirectories(t *testing.T) {
	forEachStore(t, "stores/*", func(t *testing.T, sample string, want storeContents) {
		dir := copyOf(t, sample, "directory")
		if report, err := server.Verify(dir); err != nil || int64(report.Revision) != want.Revision {
			t.Errorf("Verify: %+v, %v", report, err)
		}

		n := openStore(t, dir, server.Compaction{})
		expectContents(t, n, want)
		var identity server.Identity
		check(t, json.Unmarshal(readFile(t, sample, "directory/identity.json"), &identity))
		if n.Identity() != identity || identity.Member == 0 {
			t.Errorf("the IDs are %+v, want %+v", n.Identity(), identity)
		}

		// The write disarms the alarm. It must survive next to the old data, both in the log and in a new snapshot.
		ctx := server.WithFullAccess(t.Context())
		_, err := n.Do(ctx, kv.PutRequest{Key: "\xff\xff", Value: "new"})
		check(t, err)
		want.Revision++
		added := storedKey{[]byte("\xff\xff"), []byte("new"), want.Revision, want.Revision, 1, 0}
		want.Keys, want.Changes, want.Alarms = append(want.Keys, added), append(want.Changes, added), nil
		for range 2 {
			check(t, n.Close())
			n = openStore(t, dir, server.Compaction{})
			expectContents(t, n, want)
			check(t, n.Defragment(ctx))
		}
	})
}

// Whichever release starts next has to finish or undo the work that a crash has interrupted.
func TestStoredInterruptions(t *testing.T) {
	forEachStore(t, "interrupted/*", func(t *testing.T, sample string, want storeContents) {
		dir := copyOf(t, sample, "directory")
		for range 2 {
			n := openStore(t, dir, server.Compaction{})
			expectContents(t, n, want)
			check(t, n.Close())
		}
		_, err := server.Verify(dir)
		check(t, err)
	})
}

// A program that doesn't choose how much history to keep gets the setting in history.json.
func TestStoredRetention(t *testing.T) {
	// The revisions are so large that the default keeps fewer of them than any other setting in the samples.
	const writes = 16
	value := strings.Repeat("x", 1<<20)

	forEachSample(t, "retention/*", func(t *testing.T, sample string) {
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(sampleTime))
			var warnings bytes.Buffer
			log := slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
			n, err := server.Open(server.Config{Dir: copyOf(t, sample), NoSync: true, Log: log})
			check(t, err)
			defer n.Close() //nolint:errcheck // the directory is temporary

			changes := changesOf(t, n)
			if len(changes) != 2 || string(changes[0].Value) != "red" || string(changes[1].Value) != "blue" {
				t.Errorf("the history is %+v, want red and blue", changes)
			}

			for range writes {
				_, err := n.Do(t.Context(), kv.PutRequest{Key: "large", Value: value})
				check(t, err)
			}
			time.Sleep(55 * time.Minute)
			early := len(changesOf(t, n))
			time.Sleep(20 * time.Minute)
			late := len(changesOf(t, n))

			isInForce := map[string]bool{
				"age":       early >= writes && late == 0, // one hour
				"keep-all":  late == len(changes)+writes,
				"recent":    0 < late && late <= 8, // at most 8 MiB
				"revisions": late == 12+1,          // the current one, and 12 before it
			}
			if !isInForce[filepath.Base(sample)] {
				t.Errorf("the history has %d revisions after 55 minutes, and %d after 75", early, late)
			}

			// A node that can't read the file keeps everything too, but it warns.
			if warnings.Len() > 0 {
				t.Errorf("the node warns: %s", &warnings)
			}
		})
	})
}

// Without ages.json, the history would count as new, and the first scheduled compaction would keep all of it.
func TestStoredAges(t *testing.T) {
	forEachStore(t, "stores/*", func(t *testing.T, sample string, want storeContents) {
		if filepath.Base(sample) == "npm" {
			t.Skip("this store has never compacted by age, so it has no ages.json")
		}

		n := openStore(t, copyOf(t, sample, "directory"), server.Compaction{Age: time.Hour})
		_, err := n.Do(server.WithFullAccess(t.Context()), kv.PutRequest{Key: "k"})
		check(t, err)
		time.Sleep(10 * time.Minute)
		if got := n.Status().Compacted; int64(got) != want.Revision {
			t.Errorf("the store is compacted at revision %d, want %d", got, want.Revision)
		}
	})
}

func TestStoredExportsAndSnapshots(t *testing.T) {
	forEachStore(t, "stores/*", func(t *testing.T, sample string, want storeContents) {
		want.Alarms = nil // they concern the disk that the data came from
		imported := openStore(t, t.TempDir(), server.Compaction{})
		check(t, imported.Import(server.WithFullAccess(t.Context()), bytes.NewReader(readFile(t, sample, "export")), server.ExactCopy()))
		expectContents(t, imported, want)

		restore := func(file string) *server.Node {
			dir := t.TempDir()
			castaway(t, "restore", filepath.Join(sample, file), "--data-dir", dir, "--exact-copy")
			want, _ := os.ReadFile(filepath.Join(sample, "backup-history.json")) // the backups may carry none
			if got, _ := os.ReadFile(filepath.Join(dir, "history.json")); !bytes.Equal(got, want) {
				t.Errorf("%s restores the history setting %q, want %q", file, got, want)
			}
			return openStore(t, dir, server.Compaction{})
		}
		expectContents(t, restore("export"), want)

		if filepath.Base(filepath.Dir(filepath.Dir(sample))) <= "0.5" { // whose snapshots have no deadlines
			for i := range want.Leases {
				want.Leases[i].RenewedAt = 0
			}
		}
		expectContents(t, restore("etcd.db"), want)
	})
}

func TestStoredV2Directory(t *testing.T) {
	forEachSample(t, "stores/*/v2.json", func(t *testing.T, sample string) {
		s := embed.StartTest(t, embed.Config{
			Dir: copyOf(t, filepath.Dir(sample), "directory"), ClientURLs: []string{"http://127.0.0.1:0"}, V2: true,
		})
		response, err := http.Get(s.ClientURLs()[0] + "/v2/keys/sessions?recursive=true&sorted=true")
		check(t, err)
		defer response.Body.Close() //nolint:errcheck // read-only
		body, err := io.ReadAll(response.Body)
		check(t, err)

		// A restart renews the lease, so only the presence of a TTL can be compared.
		type v2Node struct {
			Key, Value                  string
			Dir                         bool
			CreatedIndex, ModifiedIndex int
			Nodes                       []v2Node
		}
		var got, want struct{ Node v2Node }
		check(t, json.Unmarshal(body, &got))
		check(t, json.Unmarshal(readFile(t, sample), &want))
		if !reflect.DeepEqual(got, want) || !strings.Contains(string(body), `"ttl":`) {
			t.Errorf("the response is %s, want %s", body, readFile(t, sample))
		}
	})
}

// Installers such as k3s find their member by the peer URLs that they passed at its first start.
func TestStoredPeerURLs(t *testing.T) {
	forEachSample(t, "stores/*/directory/peer-urls", func(t *testing.T, sample string) {
		s := embed.StartTest(t, embed.Config{Dir: copyOf(t, filepath.Dir(sample))})
		list, err := s.Client().MemberList(t.Context())
		check(t, err)
		if got, want := list.Members[0].PeerURLs, strings.Fields(string(readFile(t, sample))); !slices.Equal(got, want) {
			t.Errorf("the peer URLs are %q, want %q", got, want)
		}
	})
}
