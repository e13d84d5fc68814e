package files

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// ownPrefix turns a name into one that no other program would use.
const ownPrefix = "castaway-"

// Optional is a small file that a member can do without. Its name is common enough that one of the user's files might
// have taken it, in which case it is stored under that name with ownPrefix.
type Optional struct {
	Name string
	// IsOwn reports whether a member could have written these contents.
	IsOwn func(data []byte) bool
}

// Read returns the contents of the file in dir, which might be the user's. The error matches fs.ErrNotExist if there is
// no such file, or if dir is empty.
func (o Optional) Read(dir string) (data []byte, err error) {
	if dir == "" {
		return nil, fs.ErrNotExist
	}

	// A browser may replace a file by removing it first, and be killed before it has renamed the new one.
	for _, name := range []string{ownPrefix + o.Name, o.Name, o.Name + partSuffix} {
		if data, err = os.ReadFile(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return data, err
}

// Write replaces the file in dir atomically and durably, unless dir is empty. Unlike an error of Dir.WriteFile, its
// error doesn't stop the member.
func (o Optional) Write(dir string, data []byte) error {
	if dir == "" {
		return nil
	}

	name := o.Name
	path := filepath.Join(dir, name)
	isPartTaken := o.isTaken(path+partSuffix) && !isEmptyFile(path+partSuffix) // a crash can leave an empty one
	if exists(filepath.Join(dir, ownPrefix+name)) || o.isTaken(path) || isPartTaken {
		name = ownPrefix + name
	}
	return (&Dir{path: dir}).writeFile(name, data)
}

// isTaken reports whether there is something at path that a member hasn't written.
func (o Optional) isTaken(path string) bool {
	data, err := os.ReadFile(path)
	return exists(path) && (err != nil || !o.IsOwn(data))
}

// exists reports whether there is anything at path, even a symbolic link that leads nowhere.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
