package files

import (
	"io"
	"io/fs"
	"time"

	"github.com/castaway-kv/castaway/replica/wal"
)

// Disk is all that the package needs from its host. The operations work like those of package os, whose errors they
// match. Two jobs may use a Disk at the same time, and any call may suspend its job.
type Disk interface {
	Traits() Traits
	// Lock creates a file if necessary, and locks it until the result is closed or the process ends. It returns
	// ErrLocked or ErrNoLock.
	Lock(path string) (io.Closer, error)

	Stat(path string) (Info, error)
	Lstat(path string) (Info, error)
	// List returns the names in a directory, in any order.
	List(path string) ([]string, error)
	// ReadFile returns the contents of a file. It overwrites buffer, which may be nil, if they fit there.
	ReadFile(path string, buffer []byte) ([]byte, error)
	Open(path string) (File, error)
	// OpenWriter opens an existing file or, if isNew is set, creates or empties one.
	OpenWriter(path string, isNew bool) (Writer, error)

	Mkdir(path string, mode fs.FileMode) error
	Rename(from, to string) error
	// Remove removes a file or an empty directory.
	Remove(path string) error
	Symlink(target, path string) error
	Chmod(path string, mode fs.FileMode) error
	// SyncDir makes the entries of a directory durable, if the host can.
	SyncDir(path string) error

	// Free returns how many bytes can still be written to a directory, or math.MaxInt64 if that is unknown.
	Free(path string) int64
	// Reserve tries to make a file take up the given number of bytes, in the way that Traits.Ballast describes.
	Reserve(path string, bytes int64)

	// Each calls do with the numbers from 0 to n-1, possibly in parallel, and returns one of the errors.
	Each(n int, do func(i int) error) error
	Now() time.Time
	Sleep(time.Duration)
}

// OfflineDisk is a Disk on which a store can be restored and repaired.
type OfflineDisk interface {
	Disk
	// LockOnly is like Lock, but fails unless the file exists or, if isNew is set, unless it doesn't.
	LockOnly(path string, isNew bool) (io.Closer, error)
	// CheckOwner returns an error if the user for whom path was set up could not use this program's files.
	CheckOwner(path string) error
	// IsMountPoint reports whether path is a directory on another file system than its parent.
	IsMountPoint(path string) bool
}

// Traits are the differences between hosts that the package must know.
type Traits struct {
	// InBrowser means that no other program can reach the files, and that all operations share one thread.
	InBrowser bool
	// KeepsOpenFiles means that nobody can remove or replace an open file.
	KeepsOpenFiles bool
	Ballast        BallastKind
}

// BallastKind is the way in which a Disk reserves space.
type BallastKind uint8

// The kinds of ballast.
const (
	NoBallast BallastKind = iota
	// EmptyBallast takes up space although the file stays empty.
	EmptyBallast
	// WrittenBallast is a file of zeros.
	WrittenBallast
)

// Info describes a file.
type Info struct {
	Size int64
	Mode fs.FileMode
	// ID tells the file from any other that exists at the same time. It is zero if the host doesn't know.
	ID [2]uint64
	// Target is where a symbolic link leads.
	Target string
}

// File is a file that is open for reading.
type File interface {
	io.Reader
	io.ReaderAt
	io.Closer
}

// Writer is a file that is open for writing. It may put off its work, including opening the file, until a call of
// Flush, Sync, or a method that closes it. That call then returns the first error, after which nothing was done.
type Writer interface {
	io.WriterAt
	Truncate(size int64) error
	// Allocate tries to extend the file with zeros, so that syncs rarely have to write its size.
	Allocate(size int64)
	// Require fails like Held.Check.
	Require(Held) error
	// Flush waits until the changes would survive the end of the process, and Sync until they are durable.
	Flush() error
	Sync() error
	SyncAndClose() error
	// Close may be called repeatedly.
	Close() error
}

// LogLibrary is a Disk that writes the files of the log with a library. Others get the same bytes through a Writer.
type LogLibrary interface {
	// OpenVolume opens a directory that holds one empty file, which is named after the first record.
	OpenVolume(path string) (Volume, error)
}

// Volume is a directory of the log that a LogLibrary has opened.
type Volume interface {
	// Append writes consecutive records, each after its length as a uvarint. Once a file has SegmentSize bytes, Append
	// syncs it and creates the next one.
	Append([]wal.Encoded) error
	// Close syncs the newest file.
	Close() error
}
