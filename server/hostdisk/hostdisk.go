package hostdisk

import (
	"io"
	"io/fs"
	"math"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/server/internal/files"
)

// Disk implements files.Disk, which documents its methods. The jobs that use it must be coroutines on one thread.
type Disk struct {
	exchange func(operations []byte) (results []byte)
	traits   *files.Traits
	lastFile uint32

	// Each sync also measures the space in freePath, the directory that Free was last asked about. The result answers
	// one call of Free, unless another batch has ended since.
	freePath    string
	free        int64
	isFreeFresh bool
}

var _ files.Disk = (*Disk)(nil)

// New returns a disk that calls exchange for each batch. exchange suspends the calling job until the host has answered.
// Its results must stay valid until it is called again.
func New(exchange func(operations []byte) (results []byte)) *Disk { return &Disk{exchange: exchange} }

func (d *Disk) Traits() files.Traits {
	if d.traits == nil {
		v, err := d.call(operation{kind: opTraits})
		if err != nil { // the host has shut down, so the next operation will fail too
			return files.Traits{}
		}
		d.traits = &files.Traits{
			InBrowser: v.number(0) != 0, KeepsOpenFiles: v.number(1) != 0, Ballast: files.BallastKind(v.number(2)),
		}
	}
	return *d.traits
}

func (d *Disk) Lock(path string) (io.Closer, error) {
	f := d.newFile(path)
	if err := d.do(operation{kind: opLock, file: f.number, path: path}); err != nil {
		return nil, err
	}
	return f, nil
}

func (d *Disk) Stat(path string) (files.Info, error)  { return d.stat(path, 1) }
func (d *Disk) Lstat(path string) (files.Info, error) { return d.stat(path, 0) }

func (d *Disk) stat(path string, followsLink float64) (files.Info, error) {
	v, err := d.call(operation{kind: opStat, path: path, a: followsLink})
	if err != nil {
		return files.Info{}, err
	}
	return files.Info{
		Size: int64(v.number(0)), Mode: decodeMode(uint32(v.number(1))),
		ID: [2]uint64{math.Float64bits(v.number(2)), math.Float64bits(v.number(3))}, Target: string(v[4*8:]),
	}, nil
}

// decodeMode converts the st_mode of POSIX.
func decodeMode(mode uint32) fs.FileMode {
	permissions := fs.FileMode(mode).Perm()
	switch mode & 0o170000 {
	case 0o100000:
		return permissions
	case 0o040000:
		return permissions | fs.ModeDir
	case 0o120000:
		return permissions | fs.ModeSymlink
	}
	return permissions | fs.ModeIrregular
}

func (d *Disk) List(path string) ([]string, error) {
	v, err := d.call(operation{kind: opList, path: path})
	if len(v) == 0 {
		return nil, err
	}
	return strings.Split(string(v), "/"), nil
}

func (d *Disk) ReadFile(path string, buffer []byte) ([]byte, error) {
	f := d.open(path, forReading)
	f.queue(operation{kind: opRead, b: math.Inf(1)})
	v, err := f.close()
	return append(buffer[:0], v...), err
}

func (d *Disk) Open(path string) (files.File, error) {
	f := d.open(path, forReading)
	if _, err := f.send(); err != nil {
		return nil, err
	}
	return f, nil
}

func (d *Disk) OpenWriter(path string, isNew bool) (files.Writer, error) {
	if isNew {
		return d.open(path, forCreating), nil
	}
	return d.open(path, forWriting), nil
}

func (d *Disk) Mkdir(path string, mode fs.FileMode) error {
	return d.do(operation{kind: opMkdir, path: path, a: float64(mode)})
}

func (d *Disk) Rename(from, to string) error {
	return d.do(operation{kind: opRename, path: from, data: []byte(to)})
}

func (d *Disk) Remove(path string) error { return d.do(operation{kind: opRemove, path: path}) }

func (d *Disk) Symlink(target, path string) error {
	return d.do(operation{kind: opSymlink, path: path, data: []byte(target)})
}

func (d *Disk) Chmod(path string, mode fs.FileMode) error {
	return d.do(operation{kind: opChmod, path: path, a: float64(mode)})
}

func (d *Disk) SyncDir(path string) error {
	if d.Traits().InBrowser { // which can't sync directories
		return nil
	}
	return d.do(operation{kind: opSyncDir, path: path})
}

func (d *Disk) Free(path string) int64 {
	if d.isFreeFresh && path == d.freePath {
		d.isFreeFresh = false
		return d.free
	}

	d.freePath = path
	v, _ := d.call(operation{kind: opFree, path: path}) // after an error, the space is unknown
	return decodeFree(v)
}

func decodeFree(v value) int64 {
	if len(v) == 0 || v.number(0) >= math.MaxInt64 {
		return math.MaxInt64
	}
	return int64(v.number(0))
}

func (d *Disk) Reserve(path string, bytes int64) {
	_ = d.do(operation{kind: opReserve, path: path, a: float64(bytes)}) // it is only an attempt
}

func (*Disk) Each(n int, do func(i int) error) error {
	for i := range n {
		if err := do(i); err != nil {
			return err
		}
	}
	return nil
}

func (*Disk) Now() time.Time { return time.Now() }

func (d *Disk) Sleep(duration time.Duration) {
	_ = d.do(operation{kind: opSleep, a: float64(duration.Milliseconds())}) // fails only if the host has shut down
}
