package server

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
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

// readIdentity reads the identity of a data directory. The error matches fs.ErrNotExist if it has none yet.
func readIdentity(dir string) (Identity, error) {
	path := filepath.Join(dir, files.IdentityFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return Identity{}, err
	}
	var saved savedIdentity
	if json.Unmarshal(data, &saved) != nil || saved.Checksum != saved.checksum() {
		return Identity{}, &DamagedError{dir, path + ", which holds the cluster and member IDs, can't be read"}
	}
	return saved.Identity, nil
}

// loadIdentity reads the cluster and member IDs stored in dir. If there are none, it generates them and writes them to
// dst.
func loadIdentity(dir string, dst storage) (Identity, error) {
	i, err := readIdentity(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return i, err
	}
	i = newIdentity()
	return i, writeIdentity(dst, i)
}

// writeIdentity persists the cluster and member IDs, with a checksum, in the data directory's identity.json.
func writeIdentity(to storage, i Identity) error {
	data, err := json.Marshal(savedIdentity{i, i.checksum()})
	if err != nil {
		return err
	}
	return to.WriteFile(files.IdentityFile, append(data, '\n'))
}
