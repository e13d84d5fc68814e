// Package osdisk gives package files the operating system's disk.
package osdisk

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Disk implements [files.OfflineDisk] and [files.LogLibrary], which document its methods.
type Disk struct{}

const onWindows = runtime.GOOS == "windows"

func (Disk) Traits() files.Traits {
	return files.Traits{KeepsOpenFiles: onWindows, Ballast: ballastKind}
}

func (Disk) Stat(path string) (files.Info, error) { return describe(os.Stat(path)) }

func (Disk) Lstat(path string) (files.Info, error) {
	info, err := describe(os.Lstat(path))
	if info.Mode.Type() == fs.ModeSymlink {
		info.Target, err = os.Readlink(path)
	}
	return info, err
}

func describe(info fs.FileInfo, err error) (files.Info, error) {
	if err != nil {
		return files.Info{}, err
	}
	return files.Info{Size: info.Size(), Mode: info.Mode(), ID: fileID(info)}, nil
}

func (Disk) List(path string) ([]string, error) {
	entries, err := os.ReadDir(path)
	return lists.Map(entries, os.DirEntry.Name), err
}

func (Disk) ReadFile(path string, buffer []byte) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read-only

	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	contents := bytes.NewBuffer(buffer[:0])
	contents.Grow(int(min(info.Size(), 1<<30)) + bytes.MinRead)
	_, err = contents.ReadFrom(f)
	return contents.Bytes(), err
}

func (Disk) Open(path string) (files.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if runtime.GOMAXPROCS(0) == 1 {
		return f, nil
	}
	return checksummedFile{f}, nil
}

// checksummedFile is a core.Checksummer, which lets a second CPU check a snapshot while the first one decodes it.
type checksummedFile struct{ files.File }

// StartChecksum computes the checksum in the background. Closing the file stops that.
func (f checksummedFile) StartChecksum(size uint64) func() (uint64, error) {
	checksum := sync.OnceValues(func() (uint64, error) {
		return replica.SnapshotChecksum(io.NewSectionReader(f, 0, int64(size)))
	})
	go checksum() //nolint:errcheck // the next call returns the same results
	return checksum
}

func (Disk) OpenWriter(path string, isNew bool) (files.Writer, error) {
	flags := os.O_WRONLY
	if isNew {
		flags |= os.O_CREATE | os.O_TRUNC
	}
	f, err := os.OpenFile(path, flags, files.FileMode)
	if err != nil {
		return nil, err
	}
	return writer{f}, nil
}

type writer struct{ *os.File }

func (writer) Flush() error          { return nil }
func (w writer) SyncAndClose() error { return errors.Join(w.File.Sync(), w.Close()) }

func (Disk) Mkdir(path string, mode fs.FileMode) error { return os.Mkdir(path, mode) }
func (Disk) Rename(from, to string) error              { return os.Rename(from, to) }
func (Disk) Symlink(target, path string) error         { return os.Symlink(target, path) }
func (Disk) Chmod(path string, mode fs.FileMode) error { return os.Chmod(path, mode) }
func (Disk) Now() time.Time                            { return time.Now() }
func (Disk) Sleep(d time.Duration)                     { time.Sleep(d) }

func (Disk) Remove(path string) error {
	if runtime.GOARCH == "wasm" { // a removal blocks the only thread, so requests get a turn after each file
		defer time.Sleep(time.Millisecond)
	}
	return os.Remove(path)
}

func (Disk) SyncDir(path string) error {
	if onWindows { // which can't sync directories
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return writer{f}.SyncAndClose()
}

// Each uses all CPUs, because a large log has thousands of files.
func (Disk) Each(n int, do func(i int) error) error {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range n {
		group.Go(func() error { return do(i) })
	}
	return group.Wait()
}
