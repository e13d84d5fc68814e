package standalone

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// storage keeps the log and the snapshots of a member. After an error of a write or a sync, all methods fail.
// *files.Dir implements it.
type storage interface {
	Load(accept func(files.Log) error) error
	Truncate(wal.LogEnd) error
	Append([]wal.Encoded) error
	Sync() error
	Mark(files.Marker) error
	InsertCheckpoint(wal.Encoded) error
	Trim(number uint64) error
	SaveSnapshot(save func(io.Writer) (name string, err error)) error
	OpenSnapshot(name string) (files.File, error)
	RemoveSnapshots(newest string, others ...string) error
	WriteFile(name string, data []byte) error
	Free() int64
	Close() error
}

var _ storage = (*files.Dir)(nil)

// nopStorage discards everything. It is used if there is no data directory.
type nopStorage struct{}

func (nopStorage) Load(accept func(files.Log) error) error { return accept(files.Log{}) }
func (nopStorage) Truncate(wal.LogEnd) error               { return nil }
func (nopStorage) Append([]wal.Encoded) error              { return nil }
func (nopStorage) Sync() error                             { return nil }
func (nopStorage) Mark(files.Marker) error                 { return nil }
func (nopStorage) InsertCheckpoint(wal.Encoded) error      { return nil }
func (nopStorage) Trim(uint64) error                       { return nil }
func (nopStorage) OpenSnapshot(string) (files.File, error) { return nil, fs.ErrNotExist }
func (nopStorage) RemoveSnapshots(string, ...string) error { return nil }
func (nopStorage) WriteFile(string, []byte) error          { return nil }
func (nopStorage) Free() int64                             { return math.MaxInt64 }
func (nopStorage) Close() error                            { return nil }

func (nopStorage) SaveSnapshot(save func(io.Writer) (string, error)) error {
	_, err := save(io.Discard)
	return err
}

// snapshotName is the name of a snapshot's file.
func snapshotName(s *raft.Snapshot) string {
	return fmt.Sprintf("%016x-%016x-%016x", uint64(s.Last.Index), uint64(s.Last.Term), s.Checksum)
}

// snapshotPath is the path of a snapshot's file in the data directory dir.
func snapshotPath(dir string, s *raft.Snapshot) string {
	return filepath.Join(dir, "snapshot", snapshotName(s))
}

// parseSnapshotName is the inverse of snapshotName. The result has no size.
func parseSnapshotName(name string) (s raft.Snapshot, ok bool) {
	_, err := fmt.Sscanf(name, "%x-%x-%x", &s.Last.Index, &s.Last.Term, &s.Checksum)
	return s, err == nil && name == snapshotName(&s)
}

// removeSnapshotsUpTo removes the snapshots that end at or before index, except those with the given names.
func removeSnapshotsUpTo(from storage, index raft.Index, keep ...string) error {
	next := raft.Snapshot{Last: raft.Position{Index: index + 1}}
	return from.RemoveSnapshots(snapshotName(&next), keep...)
}

// recoverReplica is replica.Open on a log and the snapshots of a storage. It leaves no file open, because Windows and
// OPFS could then not remove it.
func recoverReplica(c replica.Config, log files.Log, s storage) (*replica.Replica, replica.OpenReport, error) {
	var opened []files.File
	defer func() {
		for _, file := range opened {
			_ = file.Close() // read-only
		}
	}()

	openSnapshot := func(name raft.Snapshot) (io.Reader, error) {
		file, err := s.OpenSnapshot(snapshotName(&name))
		if err != nil {
			return nil, err
		}
		opened = append(opened, file)
		return checksumInBackground(file, name.Size), nil
	}
	return replica.Open(c, replica.DiskContents{Scanned: log.Segments, Snapshot: openSnapshot})
}

// checksumInBackground prepares a snapshot's file of the given size for replica.LoadSnapshot. If there is a second CPU,
// it computes the checksum there. Closing the file stops that.
func checksumInBackground(file files.File, size uint64) io.Reader {
	if runtime.GOMAXPROCS(0) == 1 {
		return file
	}

	checksum := sync.OnceValues(func() (uint64, error) {
		return replica.SnapshotChecksum(io.NewSectionReader(file, 0, int64(size)))
	})
	go checksum() //nolint:errcheck // the next call returns the same results
	return replica.ChecksummedFile{Reader: file, Checksum: checksum}
}

// slowJobTime is the duration from which a storage job is logged, as in etcd.
const slowJobTime = time.Second

// syncMarkerDelay is the longest time between a write and the update of files.MarkerFile.
const syncMarkerDelay = time.Second

// runStorage appends the records of each job, and reports each sync to the replica, until the node stops.
func (n *Node) runStorage() {
	watchdog := time.AfterFunc(maxSleep, func() {
		n.config.Log.Error("the disk does not respond: writes will time out until it does",
			"data-dir", n.config.Dir, "waiting", n.stallTime().String())
	})
	watchdog.Stop() // supervise starts it for each job

	var markerTimer, spaceTicker <-chan time.Time
	if n.config.Dir != "" { // other programs can fill the disk too
		spaceTicker = time.Tick(250 * time.Millisecond)
	}

	for {
		select {
		case <-n.stopped:
			return
		case records := <-n.jobs:
			records = n.addLaterRecords(records)
			if n.supervise(watchdog, func() error { return n.appendAndSync(records) }) {
				n.measureFreeSpace()
				runtime.Gosched() // requests that only wait for a CPU can then share the next sync
				n.locked(func() { n.complete(records) })
			}
			// The first job since the last update of the sync marker schedules the next one.
			if markerTimer == nil {
				markerTimer = time.After(n.config.syncMarkerDelay)
			}
		case <-spaceTicker:
			before := n.freeBytes.Load()
			n.measureFreeSpace()
			if n.freeBytes.Load() > before { // a write may be waiting for a part of what trim frees
				n.locked(n.reportProgress)
			}
		case <-markerTimer:
			markerTimer = nil
			n.supervise(watchdog, n.updateSyncMarker)
		}
	}
}

// addLaterRecords lets the requests that have arrived together share one sync in WebAssembly. With only one thread, the
// first of them starts the job before the others have run. The job that the replica requests for them is then empty.
func (n *Node) addLaterRecords(records []wal.Encoded) []wal.Encoded {
	if !n.config.wasm || len(records) == 0 {
		return records
	}

	runtime.Gosched()
	n.locked(func() {
		records = append(records, n.unwritten...)
		n.unwritten = nil
	})
	return records
}

// supervise runs job, and reports whether it succeeded. If it fails, the node stops. If it stalls, watchdog fires.
func (n *Node) supervise(watchdog *time.Timer, job func() error) bool {
	n.logMu.Lock()
	defer n.logMu.Unlock()

	began := max(1, time.Since(n.startTime)) // 0 would mean idle
	n.storageBusySince.Store(int64(began))
	watchdog.Reset(n.stallTime())

	err := job()
	watchdog.Stop()
	n.storageBusySince.Store(0)

	if took := time.Since(n.startTime) - began; took >= slowJobTime {
		n.config.Log.Warn("slow disk", "data-dir", n.config.Dir, "took", took.String())
	}
	if err != nil {
		n.fail(err)
	}
	return err == nil
}

func (n *Node) appendAndSync(records []wal.Encoded) error {
	if len(records) == 0 { // see addLaterRecords
		return nil
	}
	if err := n.storage.Append(records); err != nil {
		return err
	}

	if !n.config.NoSync {
		began := time.Now()
		if err := n.storage.Sync(); err != nil {
			return err
		}
		if n.config.OnSync != nil {
			n.config.OnSync(time.Since(began).Seconds())
		}
	}
	n.lastSynced = n.identity.marker(records[len(records)-1])
	return nil
}

// updateSyncMarker notes in files.MarkerFile how far the log was synced, if that has changed.
func (n *Node) updateSyncMarker() error {
	if n.lastMarked == n.lastSynced || n.storage.Free() < minFreeToShrink { // an older marker is still a lower bound
		return nil
	}

	n.saveHistory() // an earlier attempt may have failed
	if err := n.syncIfDeferred(); err != nil {
		return err
	}
	marker := n.lastSynced
	marker.HadAuth = new(n.Status().Auth).Enabled()
	if err := n.storage.Mark(marker); err != nil {
		return n.tolerateRefusal(err)
	}
	n.lastMarked = n.lastSynced
	return nil
}

// tolerateRefusal logs files.ErrRefused and returns any other error. It's for work that a later call will repeat.
func (n *Node) tolerateRefusal(err error) error {
	if !errors.Is(err, files.ErrRefused) {
		return err
	}
	n.config.Log.Warn("the node will try to change a file again later", "error", err)
	return nil
}

// syncIfDeferred makes the log durable even with Config.NoSync, before another file comes to depend on it.
func (n *Node) syncIfDeferred() error {
	if !n.config.NoSync {
		return nil
	}
	return n.storage.Sync()
}

// complete tells the replica that records are synced, and starts writing a snapshot that was waiting for them. The
// caller must hold n.mu.
func (n *Node) complete(records []wal.Encoded) {
	n.reportProgress()
	for i := range records {
		n.unsyncedBytes -= int64(len(records[i].Data))
		if records[i].Split {
			job := n.snapshot.job
			n.workers.Go(func() { n.runSnapshot(job) })
		}
	}
	n.step(replica.Synced{})
}
