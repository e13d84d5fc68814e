package files

import "os"

// allocationStep is small because pages rarely close their store, so the next start has to read and remove the zeros.
const allocationStep = 64 << 10

// inBrowser is set if the host isn't Node or an imitation of it.
var inBrowser = hostProcess.Get("platform").IsUndefined()

// allocate extends f with zeros to size bytes. It is only an optimization, so it may fail. It doesn't help in Node,
// whose sync writes the file's metadata anyway.
func allocate(f *os.File, size int64) {
	if inBrowser {
		_ = f.Truncate(size)
	}
}

// growBallast does nothing, because only Linux reserves space without writing it.
func (*Dir) growBallast(int64) {}

// syncData makes f durable.
func syncData(f *os.File) error { return f.Sync() }
