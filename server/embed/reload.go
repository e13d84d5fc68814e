package embed

import (
	"bytes"
	"log/slog"
	"slices"
	"sync"

	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
)

// reloader holds a value that is parsed from files, and parses them again when they change. It compares their
// contents, because a modification time misses a change within one tick of the file system's clock.
type reloader[T any] struct {
	paths []string
	// parse receives the contents of each file in paths.
	parse func(contents [][]byte) (T, error)
	// log receives failureMessage when the files become invalid.
	log            *slog.Logger
	failureMessage string

	mu sync.Mutex
	// contents is what was last passed to parse, or nil if a file could not be read.
	contents [][]byte
	// value is the last result of parse that was valid, if hasValue is set.
	value    T
	hasValue bool
	// err says why the files were invalid when they were last read.
	err error
}

// load returns the value in the files. If they are unreadable or invalid, it returns the last valid value and an
// error. It logs each change once.
func (r *reloader[T]) load() (T, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	contents, err := readFiles(r.paths)
	if err == nil && slices.EqualFunc(contents, r.contents, bytes.Equal) {
		return r.value, r.err
	}

	var value T
	if err == nil {
		value, err = r.parse(contents)
	}

	switch {
	case !r.hasValue: // the first load, whose error fails the start
	case err == nil:
		r.log.Info("reloaded TLS files", "files", r.paths)
	// A failure is logged unless it repeats the last one.
	case r.err == nil || r.err.Error() != err.Error():
		r.log.Error(r.failureMessage, "files", r.paths, "error", err)
	}

	r.contents = contents
	r.err = err
	if err == nil {
		r.value = value
		r.hasValue = true
	}
	return r.value, err
}

func readFiles(paths []string) (contents [][]byte, err error) {
	for _, path := range paths {
		data, err := osdisk.ReadCredentials(path)
		if err != nil {
			return nil, err
		}
		contents = append(contents, data)
	}
	return contents, nil
}
