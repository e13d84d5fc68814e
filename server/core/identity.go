package core

import (
	"hash/crc32"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Identity mirrors server.Identity, which documents the fields.
type Identity struct {
	Cluster, Member uint64
}

// MemberID is the Raft ID of the only member. Clients see Identity.Member instead.
const MemberID raft.ID = 1

// NewIdentity returns random, nonzero cluster and member IDs. They are not secret.
func NewIdentity(random func() uint64) Identity { return Identity{random() | 1, random() | 1} }

// Checksum returns the CRC-32 of the cluster and member IDs, which is also the seed of the log. Without it
// in files.IdentityFile, a flipped bit would silently change an ID.
func (i Identity) Checksum() uint32 {
	return crc32.ChecksumIEEE([]byte(say.Sprintf("%x %x", i.Cluster, i.Member)))
}

// Marker returns the marker that ties i to a log with the given record.
func (i Identity) Marker(synced wal.Encoded) files.Marker {
	return files.Marker{Record: synced.Number, RecordCRC: synced.CRC, Cluster: i.Cluster}
}

// ReadIdentity reads the identity of a data directory. The error matches fs.ErrNotExist if it has none.
func ReadIdentity(dir FileReader) (Identity, error) {
	data, err := dir.ReadFile(files.IdentityFile)
	if err != nil {
		return Identity{}, err
	}

	saved := files.ParseObject(data)
	i := Identity{saved.QuotedUint("cluster_id"), saved.QuotedUint("member_id")}
	if saved.Uint32("checksum") != i.Checksum() || !saved.IsValid() {
		return Identity{}, files.ErrChecksum
	}
	return i, nil
}

// WriteSmallFiles gives a new directory the identity i. checkSmallFiles relies on the order: the marker, the identity,
// and then the rest.
func WriteSmallFiles(dir Storage, i Identity) error {
	// The log's first volume needs this very marker, so it won't have to be written again.
	if err := dir.Mark(files.Marker{Cluster: i.Cluster, RecordCRC: i.Checksum()}); err != nil {
		return err
	}

	text := say.Sprintf(`{"cluster_id":"%d","member_id":"%d","checksum":%d}`+"\n", i.Cluster, i.Member, i.Checksum())
	return dir.WriteFile(files.IdentityFile, []byte(text))
}
