//go:build !wasm

package etcddb

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
)

// Errors of Load. They don't name the file.
var (
	// ErrNotSnapshot is returned when the file passed to Load is not an etcd database.
	ErrNotSnapshot = errors.New("it is not a snapshot of etcd")
	// ErrNoChecksum is returned when the file passed to Load is incomplete, or was copied from a data directory.
	ErrNoChecksum = errors.New("it does not end with a checksum")
	// ErrDamaged is returned when a snapshot's checksum is wrong, or the database can't be read.
	ErrDamaged = errors.New("it is damaged")
	// ErrInconsistent is returned when a snapshot's records do not form a valid history. A bug in etcd can cause that.
	ErrInconsistent = errors.New("its records are inconsistent")
	// ErrInUse is returned when the file passed to Load is locked by a running etcd.
	ErrInUse = errors.New("another process uses it")
)

// knownVersions are the storage versions that Load reads. Up to etcd 3.5, a database has none.
var knownVersions = []string{"", "3.6.0", "3.7.0", "3.8.0"}

// Options changes what Load accepts and returns.
type Options struct {
	// NoChecksum accepts a database without a checksum. A wrong one is never accepted.
	NoChecksum bool
	// DropAuth turns authentication off. Users and roles are kept, so that it can be enabled again.
	DropAuth bool
}

// Load reads the keys, their history, the leases, the users and the roles of a snapshot. It does not change the file.
func Load(path string, o Options) (state *machine.Machine, err error) {
	// On a corrupt file, bbolt panics or reads past the end of its mmap. Turn both into errors.
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			state = nil
			err = fmt.Errorf("%w: %v", ErrDamaged, p)
		}
	}()

	if err := verifyChecksum(path); err != nil && (!o.NoChecksum || !errors.Is(err, ErrNoChecksum)) {
		return nil, err
	}

	// The timeout is for the file's lock. Without one, bbolt would wait for it forever.
	db, err := bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Millisecond})
	if errors.Is(err, berrors.ErrTimeout) {
		return nil, ErrInUse
	} else if err != nil {
		return nil, asDamage(err)
	}
	defer db.Close() //nolint:errcheck // read-only

	err = db.View(func(tx *bbolt.Tx) error {
		if err := checkPages(tx); err != nil {
			return asDamage(err)
		}
		if err := checkSupported(tx); err != nil {
			return err
		}
		if state, err = o.readState(tx); err != nil {
			return fmt.Errorf("%w: %w", ErrInconsistent, err)
		}
		state.HistorySetting = string(tx.Bucket(metaBucket).Get(historyKey))
		return asDamage(readDeadlines(tx, state.Leases()))
	})
	return state, err
}

// asDamage wraps err in ErrDamaged, unless it is nil, or comes from the system and so says nothing about the contents.
func asDamage(err error) error {
	if err == nil || errors.As(err, new(syscall.Errno)) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// verifyChecksum checks that a file is a bbolt database with the right checksum.
func verifyChecksum(path string) error {
	const magic, magicOffset, sector = 0xed0cdaed, 16, 512
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only

	var word [4]byte
	if _, err := file.ReadAt(word[:], magicOffset); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if binary.NativeEndian.Uint32(word[:]) != magic {
		return ErrNotSnapshot
	}

	info, err := file.Stat()
	if err != nil {
		return err
	}
	// A database is a whole number of sectors, so the remainder shows whether a checksum follows.
	if info.Size()%sector != sha256.Size {
		return ErrNoChecksum
	}

	sum := sha256.New()
	if _, err := io.CopyN(sum, file, info.Size()-sha256.Size); err != nil {
		return err
	}
	want, err := io.ReadAll(file)
	if err == nil && !bytes.Equal(sum.Sum(nil), want) {
		return fmt.Errorf("%w: its checksum is wrong", ErrDamaged)
	}
	return err
}

// checkSupported returns an error if the database is not etcd's, or has an unknown storage version.
func checkSupported(tx *bbolt.Tx) error {
	if tx.Bucket(etcdformat.KeyBucket) == nil || tx.Bucket(metaBucket) == nil {
		return ErrNotSnapshot
	}
	if v := tx.Bucket(metaBucket).Get(versionKey); !slices.Contains(knownVersions, string(v)) {
		return fmt.Errorf("it has the storage version %.20q, and the newest known one is %s",
			v, slices.Max(knownVersions))
	}
	return nil
}

// readState builds a state machine from an etcd database.
func (o Options) readState(tx *bbolt.Tx) (*machine.Machine, error) {
	// -1 means never compacted. A compaction that etcd has only scheduled counts as finished.
	compacted := kv.Revision(-1)
	for _, key := range compactionKeys {
		if value := tx.Bucket(metaBucket).Get(key); value != nil {
			r, _, err := etcdformat.DecodeRevision(value)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", key, err)
			}
			compacted = max(compacted, r)
		}
	}
	store, err := mvcc.Rebuild(readHistory(tx.Bucket(etcdformat.KeyBucket)), compacted)
	if err != nil {
		return nil, err
	}

	leases, err := readLeases(tx.Bucket(leaseBucket))
	if err != nil {
		return nil, err
	}
	for pair := range store.All() {
		if _, granted := leases[pair.Lease]; pair.Lease != 0 && !granted {
			leases[pair.Lease] = kv.MaxTTL // etcd keeps a key forever if its lease is missing
		}
	}

	users, err := readAuth(tx, o.DropAuth)
	if err != nil {
		return nil, err
	}

	config := machine.DefaultConfig(0)
	// The lowest minimum, so that short leases keep their TTL.
	config.Lease.MinTTL = 1
	return machine.Assemble(config, store, maps.All(leases), users)
}

// readHistory iterates over the key versions and tombstones in etcd's "key" bucket, in revision order.
func readHistory(bucket *bbolt.Bucket) iter.Seq2[mvcc.Change, error] {
	return func(yield func(mvcc.Change, error) bool) {
		c := bucket.Cursor()
		for key, value := c.First(); key != nil; key, value = c.Next() {
			// Skip empty records, which only mark a revision bump (etcdutl snapshot restore --bump-revision).
			if len(value) > 0 && !yield(etcdformat.DecodeChange(key, value)) {
				return
			}
		}
	}
}

// readLeases returns the TTL of each lease in etcd's "lease" bucket, which may be nil.
func readLeases(bucket *bbolt.Bucket) (map[kv.LeaseID]kv.TTL, error) {
	leases := map[kv.LeaseID]kv.TTL{}
	if bucket == nil {
		return leases, nil
	}

	return leases, bucket.ForEach(func(key, value []byte) error {
		var l leaseRecord
		if err := proto.Unmarshal(value, &l); err != nil {
			return fmt.Errorf("the lease %.8x: %w", key, err)
		}
		leases[kv.LeaseID(l.ID)] = kv.TTL(l.Remaining_TTL)
		return nil
	})
}

// readDeadlines gives leases the terms that etcd's format has no place for.
func readDeadlines(tx *bbolt.Tx, leases *lease.Lessor) error {
	bucket := tx.Bucket(termsBucket)
	if bucket == nil || tx.Bucket(metaBucket).Get(etcdKey) != nil {
		return nil
	}

	return bucket.ForEach(func(key, value []byte) error {
		var terms termsRecord
		_, err := binary.Decode(value, binary.BigEndian, &terms)
		leases.SetTerms(kv.LeaseID(binary.BigEndian.Uint64(key)), terms.RenewedAt, terms.IsImplicit)
		return err
	})
}
