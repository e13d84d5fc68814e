package files

import (
	"os"
	"path/filepath"
	"syscall/js"
)

// allocationStep is small because pages rarely close their store, so the next start has to read and remove the zeros.
const allocationStep = 64 << 10

// allocate extends f with zeros to size bytes. It is only an optimization, so it may fail. It doesn't help in Node,
// whose sync writes the file's metadata anyway.
func allocate(f *os.File, size int64) {
	if inBrowser {
		_ = f.Truncate(size)
	}
}

// reserve adds up to the given number of bytes to the ballast in dir. A browser's host has a reserve of its own.
func reserve(dir string, bytes int64) {
	if inBrowser {
		return
	}
	f, err := os.OpenFile(filepath.Join(dir, writtenBallast), os.O_CREATE|os.O_WRONLY|os.O_APPEND, fileMode)
	if err != nil {
		return
	}
	defer f.Close() //nolint:errcheck // the contents don't matter

	if info, err := f.Stat(); err == nil && info.Size() < maxBallastBytes && bytes > 0 {
		// The zeros are made by the host, because the module's memory never shrinks.
		zeros := js.Global().Get("Uint8Array").New(min(bytes, maxBallastBytes-info.Size()))
		_, _ = call(hostFS, "writeSync", int(f.Fd()), zeros)
	}
}

// syncData makes f durable.
func syncData(f *os.File) error { return f.Sync() }
