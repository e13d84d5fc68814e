// Package etcddb writes and reads snapshots in etcd's format, and computes etcd's hash of a store.
//
// A snapshot is a bbolt database, followed by its SHA-256 checksum. These buckets matter here:
//
//	key        revision '_' sub-revision, and 't' for a deletion → mvccpb.KeyValue
//	lease      ID → ID and TTL
//	meta       storageVersion; scheduledCompactRev and finishedCompactRev, as in the keys of "key"
//	auth       authEnabled and authRevision
//	authUsers  name → authpb.User, with the hash of the password
//	authRoles  name → authpb.Role
//
// Numbers in keys have 8 bytes and are big-endian. Members and alarms are neither written nor read.
//
// bbolt does not compile for WebAssembly. There, Load does not exist and Save fails.
package etcddb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// storageVersion is the etcd storage version that Save writes. etcd 3.5, 3.6 and 3.7 can all restore it.
const storageVersion = "3.6.0"

var (
	keyBucket, leaseBucket, metaBucket = []byte("key"), []byte("lease"), []byte("meta")

	versionKey = []byte("storageVersion")
	// compactionKeys hold the scheduled and the finished compaction revision, which differ while etcd is compacting.
	compactionKeys = [][]byte{[]byte("scheduledCompactRev"), []byte("finishedCompactRev")}
)

const (
	revisionBytes = 8 + 1 + 8
	tombstone     = 't'
)

// leaseRecord has the same first two fields as etcd's leasepb.Lease, which is only available in etcd's server module.
// Remaining_TTL holds the full TTL.
type leaseRecord = pb.LeaseCheckpoint

// encodeRevision encodes a revision as in etcd's "key" bucket: two big-endian integers separated by '_'.
func encodeRevision(r kv.Revision, subRevision int64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, revisionBytes+1), uint64(r))
	return binary.BigEndian.AppendUint64(append(b, '_'), uint64(subRevision))
}

// decodeRevision decodes a revision and sub-revision from a key of etcd's "key" bucket.
func decodeRevision(b []byte) (r kv.Revision, sub int64, err error) {
	if len(b) != revisionBytes || b[8] != '_' {
		return 0, 0, fmt.Errorf("%.40q is not a revision", b)
	}
	return kv.Revision(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[9:])), nil
}

// encodeChange encodes c as a record of etcd's "key" bucket. The bytes must match etcd's exactly, because Hash covers
// them.
func encodeChange(c *mvcc.Change) (key, value []byte) {
	key = encodeRevision(c.ModRevision, c.Sub)
	if c.Deletion() {
		return append(key, tombstone), marshal(&mvccpb.KeyValue{Key: []byte(c.Key)})
	}
	return key, marshal(&mvccpb.KeyValue{
		Key: []byte(c.Key), Value: []byte(c.Value), Version: c.Version, Lease: int64(c.Lease),
		CreateRevision: int64(c.CreateRevision), ModRevision: int64(c.ModRevision),
	})
}

// decodeChange decodes a record of etcd's "key" bucket: one version of a key, or a tombstone.
func decodeChange(key, value []byte) (c mvcc.Change, err error) {
	deletion := len(key) == revisionBytes+1 && key[revisionBytes] == tombstone
	if deletion {
		key = key[:revisionBytes]
	}
	if c.ModRevision, c.Sub, err = decodeRevision(key); err != nil {
		return c, err
	}

	var pair mvccpb.KeyValue
	if err := unmarshal(value, &pair); err != nil {
		return c, fmt.Errorf("a change at revision %d: %w", c.ModRevision, err)
	}
	c.Key = string(pair.Key)
	if deletion {
		return c, nil
	}

	if pair.Version < 1 || pair.ModRevision != int64(c.ModRevision) {
		return c, fmt.Errorf("the put of the key %q at revision %d has version %d and mod revision %d",
			c.Key, c.ModRevision, pair.Version, pair.ModRevision)
	}
	c.Value = string(pair.Value)
	c.Version = pair.Version
	c.Lease = kv.LeaseID(pair.Lease)
	c.CreateRevision = kv.Revision(pair.CreateRevision)
	return c, nil
}

// marshal encodes a protobuf message. It works with the generated types of both etcd 3.6 and 3.7.
func marshal(m protoadapt.MessageV1) []byte {
	data, err := proto.Marshal(protoadapt.MessageV2Of(m))
	if err != nil {
		panic(fmt.Sprintf("etcddb: %T: %v", m, err)) // unreachable: the messages have only numbers and bytes
	}
	return data
}

// unmarshal decodes protobuf data into m. It works with the generated types of both etcd 3.6 and 3.7.
func unmarshal(data []byte, m protoadapt.MessageV1) error {
	return proto.Unmarshal(data, protoadapt.MessageV2Of(m))
}

// PermissionFromWire converts a permission from etcd's form. An unknown type of access stays unknown.
func PermissionFromWire(p *authpb.Permission) kv.Permission {
	access := kv.Access(min(uint32(p.PermType), math.MaxUint8)) // a negative type becomes a large one
	return kv.Permission{Access: access, Span: kv.Span{Key: string(p.Key), End: string(p.RangeEnd)}}
}

// PermissionsToWire converts permissions to etcd's form.
func PermissionsToWire(permissions []kv.Permission) (list []*authpb.Permission) {
	for _, p := range permissions {
		list = append(list, &authpb.Permission{
			PermType: authpb.Permission_Type(p.Access), Key: []byte(p.Key), RangeEnd: []byte(p.End),
		})
	}
	return list
}

// ErrTempFile is returned by Save if it can't write its temporary file. It has then sent nothing.
var ErrTempFile = errors.New("castaway: can't build the snapshot")
