package files

import (
	"errors"
	"io/fs"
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

// ReadOptional returns the contents of o, which might be the user's. The error matches fs.ErrNotExist if there is no
// such file.
func (f *Folder) ReadOptional(o Optional) (data []byte, err error) {
	// A browser may replace a file by removing it first, and be killed before it has renamed the new one.
	for _, name := range []string{ownPrefix + o.Name, o.Name, o.Name + partSuffix} {
		if data, err = f.ReadFile(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return data, err
}

// WriteOptional replaces o atomically and durably. Unlike an error of Dir.WriteFile, its error doesn't stop the member.
func (f *Folder) WriteOptional(o Optional, data []byte) error {
	if f.path == "" {
		return nil
	}

	name := o.Name
	path := f.join(name)
	isPartTaken := f.isTaken(o, path+partSuffix) && !f.isEmptyFile(path+partSuffix) // a crash can leave an empty one
	if f.exists(f.join(ownPrefix+name)) || f.isTaken(o, path) || isPartTaken {
		name = ownPrefix + name
	}
	return At(f.path, f.disk).writeFile(name, data) // without the hook, whose errors are meant to stop the member
}

// isTaken reports whether there is something at path that a member hasn't written.
func (f *Folder) isTaken(o Optional, path string) bool {
	if !f.exists(path) {
		return false
	}
	data, err := f.disk.ReadFile(path, nil)
	return err != nil || !o.IsOwn(data)
}
