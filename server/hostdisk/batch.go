package hostdisk

import (
	"cmp"
	"encoding/binary"
	"io/fs"
	"math"
	"strings"
	"syscall"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// kind is the kind of an operation. The order is that of OPERATIONS in disk.ts.
type kind uint8

const (
	opTraits kind = iota
	opLock
	opStat
	opList
	opOpen
	opRead
	opWrite
	opTruncate
	opAllocate
	opSync
	opClose
	opRequire
	opMkdir
	opRename
	opRemove
	opSymlink
	opChmod
	opSyncDir
	opFree
	opReserve
	opSleep
)

// The ways to open a file.
const (
	forReading = iota
	forWriting
	forCreating
)

type operation struct {
	kind kind
	file uint32
	a, b float64
	path string
	data []byte
}

func (o operation) appendTo(batch []byte) []byte {
	batch = append(batch, byte(o.kind))
	batch = binary.LittleEndian.AppendUint32(batch, o.file)
	batch = binary.LittleEndian.AppendUint64(batch, math.Float64bits(o.a))
	batch = binary.LittleEndian.AppendUint64(batch, math.Float64bits(o.b))
	batch = binary.LittleEndian.AppendUint32(batch, uint32(len(o.path)))
	batch = binary.LittleEndian.AppendUint32(batch, uint32(len(o.data)))
	return append(append(batch, o.path...), o.data...)
}

// value is what an operation has returned. It is only valid until the next batch.
type value []byte

func (v value) number(i int) float64 {
	return math.Float64frombits(binary.LittleEndian.Uint64(v[8*i:]))
}

// call sends a batch of one operation.
func (d *Disk) call(o operation) (value, error) { return d.send(o.appendTo(nil), o.path) }

// do is call for an operation without a value.
func (d *Disk) do(o operation) error {
	_, err := d.call(o)
	return err
}

// send has the host carry out a batch. path is that of the file to which its operations refer.
func (d *Disk) send(batch []byte, path string) (value, error) {
	answer := d.exchange(batch)
	d.isFreeFresh = false
	last := len(answer) - 1
	if answer[last] != 0 {
		return nil, decodeError(string(answer[:last]), path)
	}
	return answer[:last], nil
}

func decodeError(text, file string) error {
	fields := strings.SplitN(text, "\x00", 4)
	code, name, path, reason := fields[0], fields[1], cmp.Or(fields[2], file), fields[3]
	switch code {
	case "locked":
		return files.ErrLocked
	case "unlockable":
		return say.Errorf("%s, so %w", reason, files.ErrNoLock)
	case "gone":
		return files.GoneError(path)
	}

	errno := cmp.Or(errnos[code], syscall.EIO)
	var err error = errno
	if errno == syscall.EIO || errno == syscall.EACCES { // these also stand for the errors that have no errno
		err = say.Errorf("%w (%s)", err, reason)
	}
	return &fs.PathError{Op: name, Path: path, Err: err}
}

// errnos holds the errors that file operations commonly return.
var errnos = map[string]syscall.Errno{
	"EACCES": syscall.EACCES, "EBUSY": syscall.EBUSY, "EDQUOT": syscall.EDQUOT, "EEXIST": syscall.EEXIST,
	"EFBIG": syscall.EFBIG, "EISDIR": syscall.EISDIR, "ELOOP": syscall.ELOOP, "EMFILE": syscall.EMFILE,
	"ENAMETOOLONG": syscall.ENAMETOOLONG, "ENFILE": syscall.ENFILE, "ENOENT": syscall.ENOENT, "ENOSPC": syscall.ENOSPC,
	"ENOTDIR": syscall.ENOTDIR, "ENOTEMPTY": syscall.ENOTEMPTY, "EPERM": syscall.EPERM, "EROFS": syscall.EROFS,
}
