package etcddb

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
)

// The module compat tests this package against etcd itself.

// someState has a lease with a deadline and one without, a compaction, and puts of 256 bytes.
func someState(t testing.TB, puts int) *machine.Machine {
	m := machine.New(machine.DefaultConfig(1))
	apply := func(r kv.Request) {
		if _, err := m.Apply(0, r); err != nil {
			t.Fatal(err)
		}
	}

	apply(kv.LeaseGrantRequest{ID: 7, TTL: 60})
	apply(kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "b", Lease: 7}, kv.PutRequest{Key: "a"}}})
	apply(kv.DeleteRangeRequest{Key: "a"})
	apply(kv.TimedRequest{Time: 5, Leases: []kv.LeaseGrantRequest{{ID: 8, TTL: 9}}, Request: kv.PutRequest{Key: "c", Lease: 8}})
	apply(kv.CompactRequest{Revision: 3})
	for i := range puts {
		apply(kv.PutRequest{Key: fmt.Sprint("key/", i), Value: strings.Repeat("v", 256)})
	}
	return m
}

func saved(t testing.TB, m *machine.Machine) (snapshot []byte) {
	if err := Save(t.Context(), m, "", func(part []byte, _ int64) error {
		snapshot = append(snapshot, part...)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return snapshot
}

func file(t testing.TB, data []byte) string {
	path := filepath.Join(t.TempDir(), "db")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func withoutChecksum(snapshot []byte) []byte { return snapshot[:len(snapshot)-sha256.Size] }

// edited returns the path of a small database with one record replaced, or deleted if the value is nil.
func edited(t testing.TB, bucket, key, value []byte) string {
	path := file(t, withoutChecksum(saved(t, withUsers(t))))
	db, err := bbolt.Open(path, 0, &bbolt.Options{NoSync: true, NoGrowSync: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Update(func(tx *bbolt.Tx) error {
		if value == nil {
			return tx.Bucket(bucket).Delete(key)
		}
		return tx.Bucket(bucket).Put(key, value)
	}), db.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSaveAndLoad(t *testing.T) {
	for _, m := range []*machine.Machine{machine.New(machine.DefaultConfig(1)), someState(t, 0), someState(t, 2*maxBatchBytes/256)} {
		loaded, err := Load(file(t, saved(t, m)), Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got, want bytes.Buffer
		if err := errors.Join(loaded.Save(&got), m.Save(&want)); err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
			t.Errorf("the state at revision %d comes back different: %v", m.Store().Revision(), err)
		}
	}
}

// etcd renews leases without updating their deadlines.
func TestDeadlinesAfterEtcd(t *testing.T) {
	loaded, err := Load(edited(t, metaBucket, etcdKey, make([]byte, 8)), Options{NoChecksum: true})
	if err != nil || loaded.Leases().Terms(8) != (lease.Terms{TTL: 9}) {
		t.Errorf("the lease has kept its deadline, or: %v", err)
	}
	if _, err := Load(edited(t, termsBucket, []byte("short"), []byte("short")), Options{NoChecksum: true}); !errors.Is(err, ErrDamaged) {
		t.Errorf("a malformed deadline returns %v", err)
	}
}

// withUsers returns someState with authentication enabled, after the requests in more.
func withUsers(t testing.TB, more ...kv.AuthRequest) *machine.Machine {
	m := someState(t, 2)
	for _, r := range append([]kv.AuthRequest{
		{Action: kv.UserAdd, User: "root", Hash: "hash"},
		{Action: kv.UserGrantRole, User: "root", Role: "root"},
		{Action: kv.UserAdd, User: "app", NoPassword: true},
		{Action: kv.RoleAdd, Role: "r"},
		{Action: kv.RoleGrantPermission, Role: "r", Permission: kv.Permission{Span: kv.Span{Key: "a", End: "\x00"}}},
		{Action: kv.RoleGrantPermission, Role: "r", Permission: kv.Permission{Access: kv.WriteAccess, Span: kv.Span{Key: "a"}}},
		{Action: kv.UserGrantRole, User: "app", Role: "r"},
		{Action: kv.AuthEnable},
	}, more...) {
		if _, err := m.Apply(0, r); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

func formatAuth(s auth.State) string {
	text := fmt.Sprintln(s.Enabled(), s.Revision())
	for _, u := range s.Users() {
		text += fmt.Sprintln(u.Name, u.Hash, u.NoPassword, u.Roles)
	}
	for _, r := range s.Roles() {
		text += fmt.Sprintln(r.Name, r.Permissions)
	}
	return text
}

func TestUsersAndRoles(t *testing.T) {
	enabled := withUsers(t)
	disabled := withUsers(t, kv.AuthRequest{Action: kv.AuthDisable})
	for _, c := range []struct {
		from, want *machine.Machine
		drop       bool
	}{
		{enabled, enabled, false},
		{disabled, disabled, false},
		{enabled, disabled, true},
		{disabled, disabled, true},
	} {
		loaded, err := Load(file(t, saved(t, c.from)), Options{DropAuth: c.drop})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := formatAuth(loaded.Auth()), formatAuth(c.want.Auth()); got != want {
			t.Errorf("with DropAuth %t, got\n%swant\n%s", c.drop, got, want)
		}
	}
}

// A snapshot does not say when a password changed. That must not revive the JWTs of the old one.
func TestRevokedTokenStaysRevoked(t *testing.T) {
	before := withUsers(t).Auth()
	m, err := Load(file(t, saved(t, withUsers(t, kv.AuthRequest{Action: kv.UserChangePassword, User: "root"}))), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for revision, want := range map[uint64]error{before.Revision(): auth.ErrOldRevision, before.Revision() + 1: nil} {
		caller := auth.Caller{Credential: auth.JWT, User: "root", Revision: revision}
		if err := m.Authorize(caller, kv.AuthRequest{Action: kv.AuthDisable}); !errors.Is(err, want) {
			t.Errorf("a token of revision %d gets %v, want %v", revision, err, want)
		}
	}
}

func TestNameTooLong(t *testing.T) {
	m := withUsers(t, kv.AuthRequest{Action: kv.RoleAdd, Role: strings.Repeat("x", bbolt.MaxKeySize+1)})
	if err := Save(t.Context(), m, "", nil); err == nil || !strings.Contains(err.Error(), `can't hold the role "xxx`) {
		t.Error(err)
	}
}

// Damaged users and roles must not yield a server that is open to everybody, or to nobody.
func TestInconsistentAuth(t *testing.T) {
	for want, path := range map[string]string{
		"no user root":      edited(t, userBucket, []byte("root"), nil),
		`the user "app"`:    edited(t, userBucket, []byte("app"), []byte{0xff}),
		`the role "r"`:      edited(t, roleBucket, []byte("r"), []byte{0xff}),
		"is not a revision": edited(t, authBucket, authRevisionKey, []byte{1}),
	} {
		if _, err := Load(path, Options{NoChecksum: true}); !errors.Is(err, ErrInconsistent) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestSaveLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	saved(t, someState(t, 1))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Save(ctx, someState(t, 1), dir, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("after its context has ended: %v", err)
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	if err := Save(t.Context(), someState(t, 1), dir, nil); err == nil || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("without a directory: %v", err)
	}
}

// Damage is refused. Without a checksum not all of it can be seen, but bbolt's panics become errors.
func TestDamage(t *testing.T) {
	whole := saved(t, someState(t, 30))
	if !checkAccepted(t, file(t, withoutChecksum(whole))) {
		t.Fatal("the undamaged file is refused")
	}

	for i := 0; i < len(whole); i += 127 {
		flipped := bytes.Clone(whole)
		flipped[i] ^= 1 << (i % 8)
		for _, damaged := range [][]byte{flipped, whole[:i]} {
			if _, err := Load(file(t, damaged), Options{}); !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrNoChecksum) && !errors.Is(err, ErrNotSnapshot) {
				t.Fatalf("damage at byte %d: %v", i, err)
			}
		}
		checkAccepted(t, file(t, withoutChecksum(flipped)))
		checkAccepted(t, file(t, whole[:i]))
	}
}

func TestReadErrorIsNotDamage(t *testing.T) {
	if _, err := Load(t.TempDir(), Options{}); !errors.As(err, new(*os.PathError)) {
		t.Errorf("a file that opens, but can't be read: %v", err)
	}
}

// checkAccepted checks that a server can start with what Load accepts, and reports whether it accepted the file.
func checkAccepted(t *testing.T, path string) bool {
	m, err := Load(path, Options{NoChecksum: true})
	if err != nil {
		return false
	}
	var own bytes.Buffer
	if err := errors.Join(m.Save(&own), m.Restore(&own)); err != nil {
		t.Fatal(err)
	}
	return true
}

func FuzzRecord(f *testing.F) {
	for c := range someState(f, 3).Store().Versions() {
		key, value := etcdformat.EncodeChange(&c)
		f.Add(key, value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		if len(key) > 0 && len(key) <= bbolt.MaxKeySize {
			checkAccepted(t, edited(t, etcdformat.KeyBucket, key, value))
		}
	})
}

func TestMissingLease(t *testing.T) {
	m, err := Load(edited(t, leaseBucket, []byte{7: 7}, nil), Options{NoChecksum: true})
	if err != nil || m.Leases().TTL(7) != kv.MaxTTL {
		t.Errorf("the key of a missing lease does not stay: %v", err)
	}
}

func TestNewerVersion(t *testing.T) {
	if _, err := Load(edited(t, metaBucket, versionKey, []byte("3.8.0")), Options{NoChecksum: true}); err != nil {
		t.Error(err)
	}
	if _, err := Load(edited(t, metaBucket, versionKey, []byte("4.0.0")), Options{NoChecksum: true}); err == nil || !strings.Contains(err.Error(), `"4.0.0"`) {
		t.Error(err)
	}
}

func BenchmarkMillionKeys(b *testing.B) {
	m := someState(b, 1_000_000)
	path := file(b, saved(b, m))
	run := func(name string, do func() error) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := do(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}

	run("save", func() error { return Save(b.Context(), m, "", func([]byte, int64) error { return nil }) })
	run("load", func() error { _, err := Load(path, Options{}); return err })
	run("hash", func() error { _, err := etcdformat.Hash(m.Store(), m.Store().Revision()); return err })
}
