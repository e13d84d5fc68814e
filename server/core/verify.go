package core

import (
	"bytes"
	"io/fs"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Report mirrors server.Report, which documents the fields.
type Report struct {
	Entries     int
	Bytes       int64
	Last        raft.Position
	Revision    kv.Revision
	Keys        int64
	AuthEnabled bool
	Torn        int64
}

// Verify implements server.Verify.
func Verify(dir *files.Offline) (r Report, err error) {
	path := dir.Path()
	log, err := dir.ReadLog()
	if err != nil {
		return r, err
	}

	found, err := Recover(path, dir, log)
	if err != nil {
		return r, err
	}
	if found.Identity == (Identity{}) {
		return r, say.Errorf("server: %s is not a data directory of castaway: %s: %w",
			path, files.IdentityFile, fs.ErrNotExist)
	}
	if _, r, err = replay(dir, snapshotFile{Snapshot: found.Base.Snapshot}, found.Base.Entries); err != nil {
		return r, err
	}

	tail, err := log.ReadTail(found.Log.End)
	r.Bytes, r.Torn = log.Size(), tail.WrittenBytes()
	return r, err
}

// offlineConfig returns the configuration for the state of a stopped node.
func offlineConfig() machine.Config {
	config := MachineConfig(1, 0)
	config.Lease.MinTTL = 1 // a node applies its own at each start
	return config
}

// replay applies entries to a snapshot in dir, and returns the resulting state with its description.
func replay(dir *files.Offline, snapshot snapshotFile, entries []raft.Entry) (*machine.Machine, Report, error) {
	state, err := snapshot.load(dir, offlineConfig())
	if err == nil {
		err = Replay(dir.Path(), state, entries, nil)
	}
	if err != nil {
		return nil, Report{}, err
	}

	r := Report{
		Entries: len(entries), Last: snapshot.Last,
		Revision: state.Store().Revision(), Keys: state.Store().Len(), AuthEnabled: new(state.Auth()).Enabled(),
	}
	if len(entries) > 0 {
		r.Last = entries[len(entries)-1].Position()
	}
	return state, r, nil
}

// snapshotFile is a snapshot in a data directory. The zero value stands for the empty state.
type snapshotFile struct {
	raft.Snapshot
	// corrected, if it is not nil, is read instead of the file, in which one byte is damaged.
	corrected []byte
}

// load reads the snapshot as a node does.
func (s *snapshotFile) load(dir *files.Offline, config machine.Config) (*machine.Machine, error) {
	if s.corrected != nil {
		return replica.LoadSnapshot(config, s.Snapshot, bytes.NewReader(s.corrected))
	}
	return LoadSnapshot(dir.Path(), config, s.Snapshot, dir.OpenSnapshot)
}
