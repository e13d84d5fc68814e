// Package etcddb writes and reads snapshots in etcd's format.
//
// This package is not a supported API, and may change in any release.
//
// A snapshot is a bbolt database, followed by its SHA-256 checksum. These buckets matter here:
//
//	key        revision '_' sub-revision, and 't' for a deletion → mvccpb.KeyValue
//	lease      ID → ID and TTL
//	meta       storageVersion; scheduledCompactRev and finishedCompactRev, as in the keys of "key"; castawayHistory
//	auth       authEnabled and authRevision
//	authUsers  name → authpb.User, with the hash of the password
//	authRoles  name → authpb.Role
//
// Numbers in keys have 8 bytes and are big-endian. Members and alarms are neither written nor read.
//
// bbolt does not compile for WebAssembly. There, Load does not exist and Save fails.
package etcddb

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/castaway-kv/castaway/kv"
)

// storageVersion is the etcd storage version that Save writes. etcd 3.5, 3.6 and 3.7 can all restore it.
const storageVersion = "3.6.0"

var (
	leaseBucket, metaBucket = []byte("lease"), []byte("meta")

	// termsBucket has the leases with deadlines. etcd ignores it, and would renew them without updating it, so it only
	// counts in a database that lacks etcdKey, which every etcd writes.
	termsBucket, etcdKey = []byte("castawayLeases"), []byte("consistent_index")

	versionKey = []byte("storageVersion")
	// historyKey holds machine.Machine.HistorySetting. etcd ignores it.
	historyKey = []byte("castawayHistory")
	// compactionKeys hold the scheduled and the finished compaction revision, which differ while etcd is compacting.
	compactionKeys = [][]byte{[]byte("scheduledCompactRev"), []byte("finishedCompactRev")}
)

// leaseRecord has the same first two fields as etcd's leasepb.Lease, which is only available in etcd's server module.
// Remaining_TTL holds the full TTL.
type leaseRecord = pb.LeaseCheckpoint

// termsRecord is what termsBucket has under a lease's ID, in big-endian order. See lease.Terms.
type termsRecord struct {
	RenewedAt  kv.WallTime
	IsImplicit bool
}
