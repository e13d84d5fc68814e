package files

// The ballast is disk space for deleting keys after the disk has filled up. A start releases it, and so does a failed
// append if little space is free. Linux reserves it for emptyBallast, which stays empty so that copies of the directory
// are small. Node can only write it, and a file of zeros needs a name that can't be the user's. A browser's host has a
// reserve of its own.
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

// Free returns how many bytes can still be written to the directory, or math.MaxInt64 if that is unknown.
func (d *Dir) Free() int64 { return d.disk.Free(d.path) }

// releaseBallast frees the reserved space.
func (d *Dir) releaseBallast() {
	if d.traits.InBrowser {
		return
	}

	d.lacksBallast.Store(d.hasBallast)
	if path := d.join(emptyBallast); d.isEmptyFile(path) {
		_ = d.truncate(path, 0)
	}
	// A written ballast is kept while possible, because writing it again would slow down every start.
	if d.traits.Ballast != WrittenBallast || d.Free() < minFreeBesideBallast {
		_ = d.disk.Remove(d.join(writtenBallast)) // there may be none
	}
}

// growBallast reserves the ballast from the free space beyond keepFree bytes. If that fails, the next start just
// depends on the disk having room.
func (d *Dir) growBallast(keepFree int64) {
	if !d.hasBallast || d.traits.Ballast == NoBallast {
		return
	}

	path := d.join(emptyBallast)
	if d.traits.Ballast == WrittenBallast || (d.exists(path) && !d.isEmptyFile(path)) { // then it's the user's
		path = d.join(writtenBallast)
	}
	written, _ := d.disk.Stat(path) // there may be none
	more := min(d.Free()-keepFree, maxBallastBytes-written.Size)
	d.lacksBallast.Store(written.Size+more < maxBallastBytes)
	if more > 0 {
		d.disk.Reserve(path, written.Size+more)
	}
}
