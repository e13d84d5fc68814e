package mvcc

import "github.com/castaway-kv/castaway/kv"

// version is one MVCC version of a key: a value or a tombstone, written at revision mod. It is immutable, because
// clones share it.
type version struct {
	key    string
	value  string
	create kv.Revision
	mod    kv.Revision
	// sub is the sub-revision: the position of this write within its transaction, from 0.
	sub int64
	// number is etcd's Version: the number of puts since the key was created. It is 0 for a tombstone.
	number int64
	lease  kv.LeaseID
	// older is the key's previous version, or nil if none is retained. Both have the same mod revision if one
	// transaction changed the key twice.
	older *version
}

// live reports whether v is neither nil nor a tombstone.
func (v *version) live() bool { return v != nil && v.number > 0 }

// maxSubRevision bounds the sub-revisions that are read from files.
const maxSubRevision = 1 << 40

// plausible reports whether v's revisions and version number can belong together.
func (v *version) plausible() bool {
	validRevisions := 2 <= v.create && v.create <= v.mod // revision 1 is the empty store
	return validRevisions && 1 <= v.number && (v.create == v.mod) == (v.number == 1)
}

// isRenumbered reports whether v's key has had more puts than revisions. Only Follow can cause that, by closing gaps.
func (v *version) isRenumbered() bool { return v.number > int64(v.mod-v.create)+1 }

// liveAt returns the version in v's chain that is visible at revision, or nil if the key did not exist then.
func (v *version) liveAt(revision kv.Revision) *version {
	for v != nil && v.mod > revision {
		v = v.older
	}
	if v.live() {
		return v
	}
	return nil
}

// keyValue converts v to a kv.KeyValue. For a tombstone, only Key and ModRevision are set.
func (v *version) keyValue() kv.KeyValue {
	return kv.KeyValue{
		Key:            v.key,
		Value:          v.value,
		CreateRevision: v.create,
		ModRevision:    v.mod,
		Version:        v.number,
		Lease:          v.lease,
	}
}

// VersionOverhead is the approximate memory for a version without the bytes of its key and
// value, including its entries in the index and in the log.
const VersionOverhead = 128

// garbage returns how many bytes a compaction after v's revision frees because of v: the value that v replaces, and v
// itself if it is a tombstone.
func (v *version) garbage() (bytes int64) {
	if v.older.live() {
		bytes = v.older.size()
	}
	return bytes + v.deletionBytes()
}

// size returns the version's contribution to the size of the store.
func (v *version) size() int64 { return int64(len(v.key) + len(v.value) + VersionOverhead) }

// deletionBytes returns the size of a tombstone, or 0 for a value.
func (v *version) deletionBytes() int64 {
	if v.live() {
		return 0
	}
	return v.size()
}
