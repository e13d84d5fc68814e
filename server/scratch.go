package server

import (
	"errors"
	"fmt"
	"path/filepath"
)

// ScratchDir returns a directory within the data directory for a temporary file of the given size. The next start
// removes the files there whose names end in ".part". It fails if the file would take the space that writes need.
func (n *Node) ScratchDir(bytes int64) (string, error) {
	if n.config.Dir == "" {
		return "", errors.New("there is no data directory to use instead")
	}
	if missing := bytes + minFreeToGrow + maxUnsyncedBytes - n.storage.Free(); missing > 0 {
		return "", fmt.Errorf("to use %s instead, free %d bytes there", n.config.Dir, missing)
	}
	return filepath.Join(n.config.Dir, "snapshot"), nil
}
