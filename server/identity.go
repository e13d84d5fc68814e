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

func (s savedIdentity) isIntact() bool { return s.Checksum == s.checksum() }

// readIdentity reads the identity of a data directory. The error matches fs.ErrNotExist if it has none yet.
func readIdentity(dir string) (Identity, error) {
	var saved savedIdentity
	err := readChecked(dir, files.IdentityFile, "holds the cluster and member IDs", &saved)
	return saved.Identity, err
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
	return writeJSON(to, files.IdentityFile, savedIdentity{i, i.checksum()})
}

// readChecked reads a JSON file with a checksum. purpose describes the file in a *DamagedError.
func readChecked(dir, name, purpose string, content interface{ isIntact() bool }) error {
	path := filepath.Join(dir, name)
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	if json.Unmarshal(data, content) != nil || !content.isIntact() {
		return &DamagedError{dir, fmt.Sprintf("%s, which %s, can't be read", path, purpose)}
	}
	return nil
}

func writeJSON(to storage, name string, content any) error {
	data, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return to.WriteFile(name, append(data, '\n'))
}
