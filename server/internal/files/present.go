package files

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
)

// A member can go on writing to a file that somebody has deleted, but the writes would be gone after a restart. The
// checks in this file stop the member instead.

// Held is a file that the member keeps open. The zero value is none.
type Held struct {
	Path string
	// ID is Info.ID. If it is zero, any file at Path will do.
	ID [2]uint64
}

// hold remembers which file is at path, unless nobody can remove it.
func (d *Dir) hold(path string) (Held, error) {
	if d.traits.KeepsOpenFiles {
		return Held{}, nil
	}
	info, err := d.disk.Stat(path)
	return Held{path, info.ID}, err
}

// Check returns a GoneError if the path no longer leads to the file. Other errors of Stat don't show that it is gone.
func (h Held) Check(disk Disk) error {
	if h.Path == "" {
		return nil
	}

	now, err := disk.Stat(h.Path)
	isReplaced := err == nil && h.ID != [2]uint64{} && now.ID != h.ID
	if isReplaced || errors.Is(err, fs.ErrNotExist) {
		return GoneError(h.Path)
	}
	return nil
}

// GoneError returns the error for a file that the member needs, but that is no longer at its path.
func GoneError(path string) error {
	return say.Errorf("%s was removed or replaced while the directory was open", path)
}

// setNeeded notes whether a restart would need the file at path.
func (d *Dir) setNeeded(path string, isNeeded bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if isNeeded {
		d.needed[path] = true
	} else {
		delete(d.needed, path)
	}
}

func (d *Dir) listNeeded() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.needed))
}

// fullCheckInterval is how long appends go without looking for the older files, of which there can be thousands.
const fullCheckInterval = time.Second

// checkPresent keeps the next write to the log from happening if the lock is gone, or a file that a restart would need.
func (d *Dir) checkPresent() error {
	if d.traits.InBrowser {
		return nil
	}

	if now := d.disk.Now(); now.Sub(d.lastFullCheck) >= fullCheckInterval || d.log.file == nil {
		d.lastFullCheck = now
		if err := d.checkAllPresent(); err != nil || d.log.file == nil {
			return err
		}
	}
	if err := d.log.file.Require(d.lock.Held); err != nil {
		return err
	}
	return d.log.file.Require(d.log.held)
}

func (d *Dir) checkAllPresent() error {
	if err := d.lock.Check(d.disk); err != nil {
		return err
	}
	for _, path := range d.listNeeded() {
		// Trim runs at the same time, so it may have just removed the file.
		if d.isMissing(path) && slices.Contains(d.listNeeded(), path) {
			return GoneError(path)
		}
	}
	return nil
}
