package core

import (
	"io"
	"io/fs"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Storage is the data directory as jobs use it. *files.Dir implements it, and documents the methods.
type Storage interface {
	FileReader
	Load(accept func(files.Log) error) error
	Truncate(wal.LogEnd) error
	Append([]wal.Encoded) error
	Sync() error
	Flush() error
	CutBack() error
	Mark(files.Marker) error
	InsertCheckpoint(wal.Encoded) error
	Trim(number uint64) error
	SaveSnapshot(save func(io.Writer) (name string, err error)) error
	OpenSnapshot(name string) (files.File, error)
	RemoveSnapshots(newest string, others ...string) error
	WriteFile(name string, data []byte) error
	ReadOptional(files.Optional) ([]byte, error)
	WriteOptional(files.Optional, []byte) error
	Free() int64
	Close() error
}

// FileReader reads the small files of a data directory.
type FileReader interface {
	ReadFile(name string) ([]byte, error)
}

// Open opens and locks the data directory. If there is none, it returns a NopStorage.
func (c Config) Open() (Storage, error) {
	if c.Dir == "" {
		return NopStorage{}, nil
	}

	dir, err := files.OpenWith(c.Dir, files.Options{Disk: c.Disk, AllowUnlocked: c.AllowUnlocked, Ballast: c.Ballast})
	if err != nil {
		return nil, err // a nil *files.Dir is not a nil Storage
	}
	return dir, nil
}

// NopStorage is a Storage that discards everything.
type NopStorage struct{}

func (NopStorage) ReadFile(string) ([]byte, error)             { return nil, fs.ErrNotExist }
func (NopStorage) Truncate(wal.LogEnd) error                   { return nil }
func (NopStorage) Append([]wal.Encoded) error                  { return nil }
func (NopStorage) Sync() error                                 { return nil }
func (NopStorage) Flush() error                                { return nil }
func (NopStorage) CutBack() error                              { return nil }
func (NopStorage) Mark(files.Marker) error                     { return nil }
func (NopStorage) InsertCheckpoint(wal.Encoded) error          { return nil }
func (NopStorage) Trim(uint64) error                           { return nil }
func (NopStorage) OpenSnapshot(string) (files.File, error)     { return nil, fs.ErrNotExist }
func (NopStorage) RemoveSnapshots(string, ...string) error     { return nil }
func (NopStorage) WriteFile(string, []byte) error              { return nil }
func (NopStorage) ReadOptional(files.Optional) ([]byte, error) { return nil, fs.ErrNotExist }
func (NopStorage) WriteOptional(files.Optional, []byte) error  { return nil }
func (NopStorage) Free() int64                                 { return unknownSpace }
func (NopStorage) Close() error                                { return nil }

func (NopStorage) Load(accept func(files.Log) error) error {
	return accept(files.Log{MarkerErr: fs.ErrNotExist})
}

func (NopStorage) SaveSnapshot(save func(io.Writer) (string, error)) error {
	_, err := save(io.Discard)
	return err
}

// SnapshotName is the name of a snapshot's file.
func SnapshotName(s *raft.Snapshot) string {
	return say.Sprintf("%016x-%016x-%016x", uint64(s.Last.Index), uint64(s.Last.Term), s.Checksum)
}

// ParseSnapshotName is the inverse of SnapshotName. The result has no size.
func ParseSnapshotName(name string) (s raft.Snapshot, ok bool) {
	var numbers [3]uint64
	for i, part := range strings.SplitN(name, "-", len(numbers)) {
		numbers[i], _ = strconv.ParseUint(part, 16, 64) // after an error, the name doesn't match
	}
	s.Last.Index, s.Last.Term, s.Checksum = raft.Index(numbers[0]), raft.Term(numbers[1]), numbers[2]
	return s, name == SnapshotName(&s)
}
