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
	"github.com/castaway-kv/castaway/kv/machine"
)

// The module compat tests this package against etcd itself.

// someState has a lease, a compaction, and puts of 256 bytes.
func someState(t testing.TB, puts int) *machine.Machine {
	m := machine.New(machine.DefaultConfig(1))
	apply := func(r kv.Request) {
		if _, err := m.Apply(0, r); err != nil {
			t.Fatal(err)
		}
	}
	apply(kv.LeaseGrantRequest{ID: 7, TTL: 60})
	apply(kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: "b", Lease: 7}, kv.PutRequest{Key: "a"}}})
	apply(kv.DeleteRangeRequest{Span: kv.Span{Key: "a"}})
	apply(kv.CompactRequest{Revision: 3})
	for i := range puts {
		apply(kv.PutRequest{Key: fmt.Sprint("key/", i), Value: strings.Repeat("v", 256)})
	}
	return m
}

func saved(t testing.TB, m *machine.Machine) (snapshot []byte) {
	if err := Save(t.Context(), m, func(part []byte, _ int64) error {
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
	path := file(t, withoutChecksum(saved(t, someState(t, 2))))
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

func TestSaveLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	saved(t, someState(t, 1))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := Save(ctx, someState(t, 1), nil); !errors.Is(err, context.Canceled) {
		t.Errorf("after its context has ended: %v", err)
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	if err := Save(t.Context(), someState(t, 1), nil); err == nil || !strings.Contains(err.Error(), "TMPDIR") {
		t.Errorf("without a directory: %v", err)
	}
}

// Damage is refused. Without a checksum not all of it can be seen, but bbolt's panics become errors.
func TestDamage(t *testing.T) {
	whole := saved(t, someState(t, 30))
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

// checkAccepted checks that a server can start with what Load accepts.
func checkAccepted(t *testing.T, path string) {
	m, err := Load(path, Options{NoChecksum: true})
	if err != nil {
		return
	}
	var own bytes.Buffer
	if err := errors.Join(m.Save(&own), m.Restore(&own)); err != nil {
		t.Fatal(err)
	}
}

func FuzzRecord(f *testing.F) {
	for c := range someState(f, 3).Store().Versions() {
		key, value := encodeChange(&c)
		f.Add(key, value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		if len(key) > 0 && len(key) <= bbolt.MaxKeySize {
			checkAccepted(t, edited(t, keyBucket, key, value))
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
	run("save", func() error { return Save(b.Context(), m, func([]byte, int64) error { return nil }) })
	run("load", func() error { _, err := Load(path, Options{}); return err })
	run("hash", func() error { _, err := Hash(m.Store(), m.Store().Revision()); return err })
}
