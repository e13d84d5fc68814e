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

	path := filepath.Join(dir, writtenBallast)
	if info, err := os.Stat(path); err == nil {
		bytes = min(bytes, maxBallastBytes-info.Size())
	}
	if bytes > 0 {
		zeros := js.Global().Get("Uint8Array").New(bytes) // in the host's memory, because the module's never shrinks
		_, _ = call(hostFS, "appendFileSync", path, zeros, map[string]any{"mode": fileMode})
	}
}

// syncData makes f durable.
func syncData(f *os.File) error { return f.Sync() }
