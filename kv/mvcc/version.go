package mvcc

import "github.com/castaway-kv/castaway/kv"

// version is the state of a key from the change at mod until the next newer version. It is
// immutable, because clones share it.
type version struct {
	key    string
	value  string
	create kv.Revision
	mod    kv.Revision
	// sub is the position of the change among those of its revision, from 0.
	sub int64
	// number is the number of puts since the key was created. 0 marks a deletion, which has
	// no value, create revision or lease.
	number int64
	lease  kv.LeaseID
	// older is the previous state, or nil for the oldest one that is kept. Its mod is
	// lower, or equal if one transaction changed the key twice.
	older *version
}

// live reports whether the key exists in this version. For nil, it does not.
func (v *version) live() bool { return v != nil && v.number > 0 }

// maxSubRevision bounds the sub-revisions that are read from files.
const maxSubRevision = 1 << 40

// plausible reports whether some sequence of puts can produce v's revisions and version number.
func (v *version) plausible() bool {
	return 2 <= v.create && v.create <= v.mod && v.number >= 1 && (v.create == v.mod) == (v.number == 1)
}

// newestAt returns the newest version at a revision, starting from v. It may be a deletion. If
// there is none, last returns nil.
func (v *version) newestAt(at kv.Revision) *version {
	for v != nil && v.mod > at {
		v = v.older
	}
	return v
}

// liveAt returns the state at a revision, starting from v, or nil if the key did not exist.
func (v *version) liveAt(revision kv.Revision) *version {
	if v = v.newestAt(revision); v.live() {
		return v
	}
	return nil
}

// previousLive returns the state before the revision that made v. It is nil if the key did not
// exist or if that state is no longer kept.
func (v *version) previousLive() *version { return v.older.liveAt(v.mod - 1) }

// keyValue returns the version as a pair of the API. For a deletion, all fields except the
// key and ModRevision are zero.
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

// versionOverhead is the approximate memory for a version without the bytes of its key and
// value, including its entries in the index and in the log.
const versionOverhead = 128

// size returns the version's contribution to the size of the store.
func (v *version) size() int64 { return int64(len(v.key) + len(v.value) + versionOverhead) }
