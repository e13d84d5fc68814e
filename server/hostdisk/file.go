package hostdisk

import (
	"cmp"
	"io"
	"math"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// pieceSize is how much of a snapshot one batch reads or writes. Other work has to wait while the module or the host is
// busy with a piece.
const pieceSize = 256 << 10

// file is an open file, or a lock.
type file struct {
	disk     *Disk
	path     string
	number   uint32
	isClosed bool
	// batch holds the queued operations.
	batch []byte
	// piece is the last piece that Read has fetched, unread its rest, and position its end in the file.
	piece, unread []byte
	position      int64
}

func (d *Disk) newFile(path string) *file {
	d.lastFile++
	return &file{disk: d, path: path, number: d.lastFile}
}

func (d *Disk) open(path string, purpose float64) *file {
	f := d.newFile(path)
	f.queue(operation{kind: opOpen, path: path, a: purpose})
	return f
}

func (f *file) queue(o operation) {
	o.file = f.number
	f.batch = o.appendTo(f.batch)
}

// send has the host carry out the queued operations.
func (f *file) send() (value, error) {
	v, err := f.disk.send(f.batch, f.path)
	if f.batch = f.batch[:0]; cap(f.batch) > 4*pieceSize { // a large record has passed
		f.batch = nil
	}
	return v, err
}

func (f *file) read(position int64, size int) (value, error) {
	f.queue(operation{kind: opRead, a: float64(position), b: float64(size)})
	return f.send()
}

func (f *file) Read(b []byte) (int, error) {
	if len(f.unread) == 0 {
		v, err := f.read(f.position, pieceSize)
		if len(v) == 0 {
			return 0, cmp.Or(err, io.EOF)
		}
		f.piece = append(f.piece[:0], v...)
		f.unread = f.piece
		f.position += int64(len(v))
	}

	n := copy(b, f.unread)
	f.unread = f.unread[n:]
	return n, nil
}

func (f *file) ReadAt(b []byte, position int64) (int, error) {
	v, err := f.read(position, len(b))
	if err == nil && len(v) < len(b) {
		err = io.EOF
	}
	return copy(b, v), err
}

func (f *file) WriteAt(b []byte, position int64) (int, error) {
	if len(f.batch) >= pieceSize {
		if _, err := f.send(); err != nil {
			return 0, err
		}
	}
	f.queue(operation{kind: opWrite, a: float64(position), data: b})
	return len(b), nil
}

func (f *file) Truncate(size int64) error {
	f.queue(operation{kind: opTruncate, a: float64(size)})
	return nil
}

func (f *file) Allocate(size int64) { f.queue(operation{kind: opAllocate, a: float64(size)}) }

func (f *file) Require(h files.Held) error {
	if h.Path != "" {
		device, inode := math.Float64frombits(h.ID[0]), math.Float64frombits(h.ID[1])
		f.queue(operation{kind: opRequire, path: h.Path, a: device, b: inode})
	}
	return nil
}

// Flush also measures the free space, which the caller will ask for next.
func (f *file) Flush() error {
	d := f.disk
	if d.freePath != "" {
		f.queue(operation{kind: opFree, path: d.freePath})
	}

	v, err := f.send()
	d.free, d.isFreeFresh = decodeFree(v), len(v) > 0
	return err
}

func (f *file) Sync() error {
	f.queue(operation{kind: opSync})
	return f.Flush()
}

func (f *file) SyncAndClose() error {
	f.queue(operation{kind: opSync})
	return f.Close()
}

func (f *file) Close() error {
	_, err := f.close()
	return err
}

func (f *file) close() (value, error) {
	if f.isClosed {
		return nil, nil
	}
	f.isClosed = true
	f.queue(operation{kind: opClose})
	return f.send()
}
