package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// A member can go on writing to a file that somebody has deleted, but the writes would be gone after a restart. The
// checks in this file stop the member instead.

// heldFile is a file that the member keeps open. The zero value is none.
type heldFile struct {
	path string
	// info identifies the file. If it is nil, any file at path will do.
	info fs.FileInfo
}

// hold remembers which file is at path.
func hold(path string) (heldFile, error) {
	info, err := os.Stat(path)
	return heldFile{path, info}, err
}

// check returns an error if the path no longer leads to the file. Other errors of Stat don't show that it is gone.
func (f heldFile) check() error {
	if f.path == "" || onWindows || inBrowser { // these hosts let nobody remove an open file
		return nil
	}

	now, err := os.Stat(f.path)
	isReplaced := err == nil && f.info != nil && !os.SameFile(now, f.info)
	if isReplaced || errors.Is(err, fs.ErrNotExist) {
		return goneError(f.path)
	}
	return nil
}

func goneError(path string) error {
	return fmt.Errorf("%s was removed or replaced while the directory was open", path)
}

// fullCheckInterval is how long appends go without looking for the older files, of which there can be thousands.
const fullCheckInterval = time.Second

// checkPresent returns an error if a file is gone that a restart would need. The caller must hold d.mu.
func (d *Dir) checkPresent() error {
	if err := d.log.newest.check(); err != nil || inBrowser || time.Since(d.lastFullCheck) < fullCheckInterval {
		return err
	}

	d.lastFullCheck = time.Now()
	for path := range d.needed.Range {
		_, err := os.Stat(path.(string))
		// Trim runs without the mutex, so it may have just removed the file.
		if _, isNeeded := d.needed.Load(path); isNeeded && errors.Is(err, fs.ErrNotExist) {
			return goneError(path.(string))
		}
	}
	return nil
}
