// Package etcdformat contains the parts of etcd's snapshot format that need no bbolt: its records, and the hash of
// them. Package api uses these, and etcdtest must not depend on bbolt. Package etcddb describes the format.
package etcdformat

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// KeyBucket is the name of the bucket that holds the history.
var KeyBucket = []byte("key")

// Tombstone follows the revision in the key of a deletion.
const Tombstone = 't'

const revisionBytes = 8 + 1 + 8

// EncodeRevision encodes a revision as in etcd's "key" bucket: two big-endian integers separated by '_'.
func EncodeRevision(r kv.Revision, subRevision int64) []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, revisionBytes+1), uint64(r))
	return binary.BigEndian.AppendUint64(append(b, '_'), uint64(subRevision))
}

// DecodeRevision decodes a revision and sub-revision from a key of etcd's "key" bucket.
func DecodeRevision(b []byte) (r kv.Revision, sub int64, err error) {
	if len(b) != revisionBytes || b[8] != '_' {
		return 0, 0, fmt.Errorf("%.40q is not a revision", b)
	}
	return kv.Revision(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[9:])), nil
}

// EncodeChange encodes c as a record of etcd's "key" bucket. The bytes must match etcd's exactly, because Hash covers
// them.
func EncodeChange(c *mvcc.Change) (key, value []byte) {
	key = EncodeRevision(c.ModRevision, c.Sub)
	if c.Deletion() {
		return append(key, Tombstone), Marshal(&mvccpb.KeyValue{Key: []byte(c.Key)})
	}
	return key, Marshal(&mvccpb.KeyValue{
		Key: []byte(c.Key), Value: []byte(c.Value), Version: c.Version, Lease: int64(c.Lease),
		CreateRevision: int64(c.CreateRevision), ModRevision: int64(c.ModRevision),
	})
}

// DecodeChange decodes a record of etcd's "key" bucket: one version of a key, or a tombstone.
func DecodeChange(key, value []byte) (c mvcc.Change, err error) {
	deletion := len(key) == revisionBytes+1 && key[revisionBytes] == Tombstone
	if deletion {
		key = key[:revisionBytes]
	}
	if c.ModRevision, c.Sub, err = DecodeRevision(key); err != nil {
		return c, err
	}

	var pair mvccpb.KeyValue
	if err := proto.Unmarshal(value, &pair); err != nil {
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

// Marshal encodes a protobuf message that has no strings.
func Marshal(m proto.Message) []byte {
	data, err := proto.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("etcdformat: %T: %v", m, err)) // unreachable: the messages have only numbers and bytes
	}
	return data
}

// PermissionFromWire converts a permission from etcd's form. An unknown type of access stays unknown.
func PermissionFromWire(p *authpb.Permission) kv.Permission {
	access := kv.Access(min(uint32(p.PermType), math.MaxUint8)) // a negative type becomes a large one
	return kv.Permission{Access: access, Key: string(p.Key), End: string(p.RangeEnd)}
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

// ErrTempFile is returned by etcddb.Save if it can't write its temporary file. It has then sent nothing.
var ErrTempFile = errors.New("castaway: can't build the snapshot")
