package files_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/simdisk"
)

// user uses a directory on a simulated disk, and remembers what the directory has promised.
type user struct {
	disk   *simdisk.Disk
	dir    *files.Dir
	writer wal.Writer
	last   raft.Index

	synced    uint64
	snapshots []string
	counter   int
}

var members = raft.Configuration{Voters: []raft.ID{1}}

var errBrokenPromise = errors.New("a promise was broken")

// open opens the directory, checks its promises, and starts writing like a member.
func (u *user) open() (err error) {
	if u.dir, err = files.OpenWith("/data", files.Options{Disk: u.disk}); err != nil {
		return err
	}

	var r *wal.Recovery
	if err := u.dir.Load(func(log files.Log) (err error) {
		if r, err = wal.RecoverScanned(log.Segments, wal.StandardRules()); err != nil {
			return errors.Join(errBrokenPromise, err)
		}
		return u.check(log, r)
	}); err != nil {
		return err
	}
	u.writer, u.synced = r.Writer, r.Writer.Number()

	if r.Torn {
		if err := u.dir.Truncate(r.End); err != nil {
			return err
		}
	}
	return u.replaceLog()
}

func (u *user) check(log files.Log, r *wal.Recovery) error {
	if found := r.Writer.Number(); r.Loss != nil || found < max(u.synced, log.Marker.Record) {
		return fmt.Errorf("%w: %d records of %d, %+v, loss %v", errBrokenPromise, found, u.synced, log.Marker, r.Loss)
	}
	if errors.Is(log.MarkerErr, files.ErrChecksum) || (log.MarkerErr == nil && log.Marker.Volume < log.NewestVolume) {
		return fmt.Errorf("%w: the marker is %+v, %w", errBrokenPromise, log.Marker, log.MarkerErr)
	}
	if r.Torn {
		if tail, err := log.ReadTail(r.End); err == nil && !tail.IsTorn() {
			return fmt.Errorf("%w: what follows %+v in %v looks like damage", errBrokenPromise, r.End, log.Files)
		}
	}

	for _, name := range append(log.Snapshots, u.snapshots...) {
		data, err := u.dir.ReadFile("snapshot/" + name)
		if !isInjected(err) && !bytes.Equal(data, snapshotContents(name)) {
			return fmt.Errorf("%w: snapshot %s has %d bytes, %w", errBrokenPromise, name, len(data), err)
		}
	}
	return nil
}

func isInjected(err error) bool { return errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC) }

func snapshotContents(name string) []byte { return bytes.Repeat([]byte(name), 40) }

func (u *user) append(sizes ...int) error {
	var records []wal.Encoded
	for _, size := range sizes {
		u.last++
		entry := raft.Entry{Index: u.last, Data: strings.Repeat("v", size)}
		records = append(records, u.writer.Append(&raft.Append{Entries: []raft.Entry{entry}}))
	}
	return u.dir.Append(records)
}

func (u *user) sync() error {
	if err := u.dir.Sync(); err != nil {
		return err
	}
	u.synced = u.writer.Number()
	u.writer.Synced(u.synced)
	return nil
}

// replaceLog begins a volume with a checkpoint, and removes the earlier ones.
func (u *user) replaceLog() error {
	base := u.writer.Append(raft.Base{Snapshot: raft.Snapshot{Last: raft.Position{Index: u.last}, Members: members}})
	if err := u.dir.Append([]wal.Encoded{base}); err != nil {
		return err
	}
	if err := u.sync(); err != nil {
		return err
	}
	return u.dir.Trim(base.Number)
}

func (u *user) replaceSnapshot() error {
	u.counter++
	name := fmt.Sprintf("%016x-%016x-%016x", u.counter, 0, 0)
	if err := u.dir.SaveSnapshot(func(w io.Writer) (string, error) {
		_, err := w.Write(snapshotContents(name))
		return name, err
	}); err != nil {
		return err
	}
	u.snapshots = []string{name}
	return u.dir.RemoveSnapshots(name)
}

// run opens the directory and uses it until an operation fails.
func (u *user) run(t *rapid.T) error {
	err := u.open()
	for i := rapid.IntRange(0, 8).Draw(t, "steps"); i > 0 && err == nil; i-- {
		switch rapid.SampledFrom([]string{"append", "sync", "mark", "checkpoint", "snapshot"}).Draw(t, "step") {
		case "append":
			size := rapid.SampledFrom([]int{1, 700, 2000, files.SegmentSize / 2})
			err = u.append(rapid.SliceOfN(size, 1, 4).Draw(t, "sizes")...)
		case "sync":
			err = u.sync()
		case "mark":
			err = u.dir.Mark(files.Marker{Record: u.synced})
		case "checkpoint":
			err = u.replaceLog()
		case "snapshot":
			err = u.replaceSnapshot()
		}
	}
	return err
}

var hosts = []files.Traits{{}, {KeepsOpenFiles: true}, {KeepsOpenFiles: true, InBrowser: true}}

// The process dies at any operation or the disk fills up, and then the power might fail too.
func TestPromisesSurviveFailures(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		u := &user{disk: simdisk.New()}
		u.disk.Host = rapid.SampledFrom(hosts).Draw(t, "host")
		for range rapid.IntRange(1, 4).Draw(t, "starts") {
			u.disk.Capacity = rapid.SampledFrom([]int64{0, 0, 0, 3000, 1 << 20}).Draw(t, "capacity")
			left := rapid.IntRange(0, 250).Draw(t, "operations")
			u.disk.Hook = func(string) error {
				if left--; left < 0 {
					return syscall.EIO
				}
				return nil
			}
			if err := u.run(t); errors.Is(err, errBrokenPromise) || (err != nil && !isInjected(err)) {
				t.Fatal(err)
			}

			left = 0
			if rapid.Bool().Draw(t, "power fails") {
				u.disk = u.disk.Crash(chooser(t))
			} else if u.dir != nil {
				_ = u.dir.Close() // it fails, but releases the lock
			}
		}

		u.disk = u.disk.Crash(chooser(t))
		u.disk.Capacity = 0
		if err := u.open(); err != nil {
			t.Fatal(err)
		}
	})
}

// chooser repeats a few choices, because a crash asks about thousands of sectors.
func chooser(t *rapid.T) func(n int) int {
	choices := rapid.SliceOfN(rapid.IntRange(0, 1<<21), 1, 12).Draw(t, "choices")
	i := 0
	return func(n int) int {
		i++
		return choices[i%len(choices)] % n
	}
}

func openUser(t *testing.T) *user {
	t.Helper()
	u := &user{disk: simdisk.New()}
	if err := errors.Join(u.open(), u.append(1), u.sync()); err != nil {
		t.Fatal(err)
	}
	return u
}

func TestUnsyncedRecordsCanBeLost(t *testing.T) {
	u := openUser(t)
	if err := errors.Join(u.append(1), u.dir.Flush()); err != nil {
		t.Fatal(err)
	}

	u.synced = u.writer.Number()
	u.disk = u.disk.Crash(func(int) int { return 0 })
	if err := u.open(); !errors.Is(err, errBrokenPromise) {
		t.Errorf("the check returns %v", err)
	}
}

func TestOperationsOfACommit(t *testing.T) {
	u := openUser(t)
	var got []string
	u.disk.Hook = func(operation string) error {
		got = append(got, strings.ReplaceAll(operation, "00000000000000000001", "1"))
		return nil
	}

	err := errors.Join(u.append(1, 1), u.sync())
	want := []string{"stat /data/lock", "stat /data/log/1/1", "write /data/log/1/1", "sync /data/log/1/1"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
}

// An interrupted Replace leaves either the old store or the new one, which any host's next start puts in place.
func TestReplaceSurvivesPowerFailures(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		disk := simdisk.New()
		replace := func(identity string) error {
			offline, err := files.OpenOffline("/data", disk, nil)
			if err != nil {
				return err
			}
			return errors.Join(offline.Replace(func(dir *files.Dir) error {
				return errors.Join(dir.Mark(files.Marker{Cluster: uint64(identity[0])}),
					dir.WriteFile(files.IdentityFile, []byte(identity)))
			}), offline.Close())
		}
		if err := replace("old"); err != nil {
			t.Fatal(err)
		}

		var crashed *simdisk.Disk
		left := rapid.IntRange(0, 150).Draw(t, "operations")
		disk.Hook = func(string) error {
			if left--; left == -1 {
				crashed = disk.Crash(chooser(t))
			}
			return nil
		}
		if err := replace("new"); err != nil {
			t.Fatal(err)
		}
		allowed := []string{"old", "new"}
		if crashed == nil {
			crashed, allowed = disk.Crash(chooser(t)), allowed[1:]
		}

		dir, err := files.OpenWith("/data", files.Options{Disk: crashed})
		if err != nil {
			t.Fatal(err)
		}
		identity, _ := dir.ReadFile(files.IdentityFile)
		if err := dir.Load(func(log files.Log) error {
			if !slices.Contains(allowed, string(identity)) || log.Marker.Cluster != uint64(identity[0]) {
				t.Errorf("the identity is %q, and the marker %+v", identity, log.Marker)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	})
}

// If a file of the log could lose its name while a later one has records, a crash would look like damage.
func TestNamesOfFullFiles(t *testing.T) {
	for lost := range 3 {
		u := openUser(t)
		if err := u.append(files.SegmentSize, files.SegmentSize, files.SegmentSize, 1); err != nil {
			t.Fatal(err)
		}

		choices := 0
		u.disk = u.disk.Crash(func(n int) int {
			if choices++; choices == lost+1 { // the names come first
				return 0
			}
			return n - 1
		})
		if err := u.open(); err != nil {
			t.Errorf("without name %d: %v", lost, err)
		}
	}
}
