package server

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// Identity holds the cluster and member IDs in a node's response headers. It never changes, so that clients notice if
// they are connected to another cluster.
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

// writeIdentity persists the cluster and member IDs in files.IdentityFile.
func writeIdentity(to storage, i Identity) error {
	data, _ := json.Marshal(savedIdentity{i, i.checksum()}) // can't fail
	return to.WriteFile(files.IdentityFile, append(data, '\n'))
}

// initialize writes the first files of a new directory, whose log must reach the given record. checkSmallFiles relies
// on their order: the marker, the identity, and then the rest.
func initialize(dir storage, i Identity, record uint64) error {
	if err := dir.Mark(record); err != nil {
		return err
	}
	return writeIdentity(dir, i)
}
