package files

import (
	"os"
	"path/filepath"
	"runtime"
)

// The ballast is disk space for the next start, which must write to the log even if the disk has filled up. Linux
// reserves it for emptyBallast, which stays empty so that copies of the directory are small. Node can only write it,
// and a file of zeros needs a name that can't be the user's.
const (
	emptyBallast   = "ballast"
	writtenBallast = ownPrefix + "ballast"
)

const (
	maxBallastBytes = 8 << 20
	// minFreeBesideBallast is the space that the ballast leaves to a running node, which needs 8 MiB to accept all
	// writes.
	minFreeBesideBallast = 12 << 20
)

// releaseBallast frees the reserved space.
func (d *Dir) releaseBallast() {
	if path := filepath.Join(d.path, emptyBallast); isEmptyFile(path) {
		_ = os.Truncate(path, 0)
	}
	// Node keeps its ballast while it can, because writing it again would slow down every start.
	if runtime.GOOS != "js" || d.Free() < minFreeBesideBallast {
		_ = os.Remove(filepath.Join(d.path, writtenBallast)) // there may be none
	}
}

// growBallast reserves the ballast from the free space beyond keepFree bytes. If that fails, the next start just
// depends on the disk having room.
func (d *Dir) growBallast(keepFree int64) {
	if d.hasBallast {
		reserve(d.path, min(d.Free()-keepFree, maxBallastBytes))
	}
}

func isEmptyFile(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0
}
