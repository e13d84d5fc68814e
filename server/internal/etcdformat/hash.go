package etcdformat

import (
	"hash/crc32"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// Hash returns what etcd's HashKV returns for the same history: the CRC-32C of the records up to a revision. The
// errors are kv.ErrCompacted and kv.ErrFutureRevision.
func Hash(store *mvcc.Store, at kv.Revision) (uint32, error) {
	all, err := store.Range(kv.RangeRequest{Span: kv.Prefix(""), Revision: at, CountOnly: true})
	if err != nil {
		return 0, err
	}

	// Of the puts up to the compacted revision, etcd hashes only those still visible at the hashed revision. If the
	// store has no live key at that revision, etcd hashes all of these puts.
	counts := func(c *mvcc.Change) bool {
		found, _ := store.Range(kv.RangeRequest{Key: c.Key, Revision: at}) // the revision can be read
		isVisible := len(found.KVs) > 0 && found.KVs[0].ModRevision == c.ModRevision
		return !c.Deletion() && (all.Count == 0 || isVisible)
	}

	table := crc32.MakeTable(crc32.Castagnoli)
	// etcd's hash begins with the name of the bucket.
	sum := crc32.Checksum(KeyBucket, table)
	for c := range store.Versions() {
		if c.ModRevision > at {
			break
		}
		if c.ModRevision > store.Compacted() || counts(&c) {
			key, value := EncodeChange(&c)
			sum = crc32.Update(crc32.Update(sum, table, key), table, value)
		}
	}
	return sum, nil
}
