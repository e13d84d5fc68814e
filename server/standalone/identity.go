package standalone

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Identity mirrors server.Identity, which documents the fields.
type Identity struct {
	Cluster uint64 `json:"cluster_id,string"`
	Member  uint64 `json:"member_id,string"`
}

// newIdentity returns random, nonzero cluster and member IDs. They are not secret, and crypto/rand would enlarge the
// WebAssembly module.
func newIdentity() Identity { return Identity{rand.Uint64() | 1, rand.Uint64() | 1} }

// savedIdentity is the content of files.IdentityFile. Without the checksum, a flipped bit would silently change an ID.
type savedIdentity struct {
	Identity
	Checksum uint32 `json:"checksum"`
}

// checksum returns the CRC-32 of the cluster and member IDs.
func (i Identity) checksum() uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%x %x", i.Cluster, i.Member))
}

// marker returns the marker that ties i to a log with the given record.
func (i Identity) marker(synced wal.Encoded) files.Marker {
	return files.Marker{Record: synced.Number, RecordCRC: synced.CRC, Cluster: i.Cluster}
}

// readIdentity reads the identity of a data directory. The error matches fs.ErrNotExist if it has none.
func readIdentity(dir string) (Identity, error) {
	data, err := os.ReadFile(filepath.Join(dir, files.IdentityFile))
	if err != nil {
		return Identity{}, err
	}

	var saved savedIdentity
	if json.Unmarshal(data, &saved) != nil || saved.Checksum != saved.checksum() {
		return Identity{}, files.ErrChecksum
	}
	return saved.Identity, nil
}

// writeSmallFiles gives a new directory the identity i. checkSmallFiles relies on the order: the marker, the identity,
// and then the rest.
func writeSmallFiles(dir storage, i Identity) error {
	if err := dir.Mark(files.Marker{Cluster: i.Cluster}); err != nil {
		return err
	}

	data, _ := json.Marshal(savedIdentity{i, i.checksum()}) // can't fail
	return dir.WriteFile(files.IdentityFile, append(data, '\n'))
}
