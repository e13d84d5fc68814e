//go:build !wasm

package etcddb

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"os"

	"go.etcd.io/bbolt"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
	"github.com/castaway-kv/castaway/server/internal/files"
)

const (
	// partBytes is how much of a snapshot is sent at once, as in etcd.
	partBytes = 32 << 10
	// maxBatchBytes bounds a transaction, which bbolt keeps in memory.
	maxBatchBytes = 1 << 20
)

// Save streams a snapshot of state in parts, each with the number of database bytes that remain. The checksum is the
// last part. Save builds the database in dir, and returns etcdformat.ErrTempFile, and the errors of ctx and
// send. It also fails if the name of a user or a role is too long for etcd.
func Save(
	ctx context.Context, state *machine.Machine, dir string, send func(part []byte, remaining int64) error,
) error {
	file, err := os.CreateTemp(dir, files.ScratchPattern)
	if err != nil {
		return tempFileError(dir, err)
	}
	if os.Remove(file.Name()) != nil { // an unlinked file disappears even after a crash
		defer os.Remove(file.Name()) //nolint:errcheck // there is nothing else to try
	}

	db, err := bbolt.Open(file.Name(), 0, &bbolt.Options{
		NoSync: true, NoGrowSync: true, OpenFile: func(string, int, os.FileMode) (*os.File, error) { return file, nil },
		InitialMmapSize: int(min(2*state.Size(), 1<<30)), // each larger mapping copies the transaction's records
	})
	if err != nil {
		return tempFileError(dir, err)
	}
	defer db.Close() //nolint:errcheck // the file is not kept

	if err := writeBuckets(ctx, db, state); err != nil {
		return tempFileError(dir, err)
	}
	if err := writeAuth(ctx, db, state.Auth()); err != nil {
		return err
	}
	return db.View(func(tx *bbolt.Tx) error { return sendParts(io.NewSectionReader(file, 0, tx.Size()), send) })
}

// tempFileError wraps a failure to build the snapshot's temporary file in dir.
func tempFileError(dir string, err error) error {
	return fmt.Errorf("%w in %s: %w; the server's TMPDIR chooses another directory",
		etcdformat.ErrTempFile, dir, err)
}

// writeBuckets writes the keys and leases of state to db, in the bucket layout of an etcd database.
func writeBuckets(ctx context.Context, db *bbolt.DB, state *machine.Machine) error {
	store := state.Store()
	keys := batch{db: db, bucket: etcdformat.KeyBucket}
	for c := range store.Versions() {
		keys.put(etcdformat.EncodeChange(&c))
		if keys.bytes < maxBatchBytes {
			continue
		}
		if err := keys.commit(ctx); err != nil {
			return err
		}
	}

	// etcdutl takes the store's revision from the last record, but a revision bump writes none. So add an empty
	// tombstone, which does not change the hash.
	if store.Revision() > 1 && len(store.LatestEvents()) == 0 {
		keys.put(append(etcdformat.EncodeRevision(store.Revision(), 0), etcdformat.Tombstone), []byte{})
	}

	leases, deadlines := batch{db: db, bucket: leaseBucket}, batch{db: db, bucket: termsBucket}
	for id, ttl := range state.Leases().All() {
		key := binary.BigEndian.AppendUint64(nil, uint64(id))
		leases.put(key, etcdformat.Marshal(&leaseRecord{ID: int64(id), Remaining_TTL: int64(ttl)}))
		if terms := state.Leases().Terms(id); terms.RenewedAt != 0 {
			record := termsRecord{terms.RenewedAt, terms.IsImplicit}
			value, _ := binary.Append(nil, binary.BigEndian, record) // can't fail
			deadlines.put(key, value)
		}
	}

	meta := batch{db: db, bucket: metaBucket}
	meta.put(versionKey, []byte(storageVersion))
	if state.HistorySetting != "" {
		meta.put(historyKey, []byte(state.HistorySetting))
	}
	// A store that was never compacted reports -1.
	if compacted := store.Compacted(); compacted >= 0 {
		for _, key := range compactionKeys {
			meta.put(key, etcdformat.EncodeRevision(compacted, 0))
		}
	}

	return cmp.Or(keys.commit(ctx), leases.commit(ctx), deadlines.commit(ctx), meta.commit(ctx))
}

// batch buffers key-value records, to write them to a bbolt bucket in one transaction.
type batch struct {
	db      *bbolt.DB
	bucket  []byte
	records [][2][]byte
	bytes   int
}

// put buffers a record until the next commit.
func (b *batch) put(key, value []byte) {
	b.records = append(b.records, [2][]byte{key, value})
	b.bytes += len(key) + len(value)
}

// commit writes the buffered records in one bbolt transaction. It creates the bucket even if there are none.
func (b *batch) commit(ctx context.Context) error {
	records := b.records
	b.records = nil
	b.bytes = 0

	return b.db.Update(func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucketIfNotExists(b.bucket)
		if err != nil {
			return err
		}

		bucket.FillPercent = 1 // records come in ascending order
		for _, r := range records {
			if err := bucket.Put(r[0], r[1]); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}

// sendParts calls send with each chunk of database and the number of bytes remaining, and finally with its SHA-256.
func sendParts(database *io.SectionReader, send func([]byte, int64) error) error {
	sum := sha256.New()
	for remaining := database.Size(); remaining > 0; {
		part := make([]byte, min(partBytes, remaining))
		if _, err := io.ReadFull(io.TeeReader(database, sum), part); err != nil {
			return err
		}
		remaining -= int64(len(part))
		if err := send(part, remaining); err != nil {
			return err
		}
	}
	return send(sum.Sum(nil), 0)
}
