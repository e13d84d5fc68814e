package core

import (
	"bufio"
	"io"
	"time"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Members returns the configuration of a cluster that consists of the node.
func Members() raft.Configuration { return raft.Configuration{Voters: []raft.ID{MemberID}} }

// Recovered is what the small files and the log of an intact directory contain.
type Recovered struct {
	// Identity is zero if the directory is new.
	Identity Identity
	Log      *wal.Recovery
	// Base has the snapshot with which the log begins, and all entries after it.
	Base raft.Base
}

// Recover checks the directory at path, whose log has been read, without changing it. If acknowledged data is missing,
// it returns a *DamagedError.
func Recover(path string, dir FileReader, log files.Log) (r Recovered, err error) {
	if r.Identity, err = checkSmallFiles(path, dir, &log); err != nil {
		return r, err
	}
	if r.Log, err = wal.RecoverScanned(log.Segments, wal.StandardRules()); err != nil {
		return r, asDamagedError(path, log, err)
	}
	if err := FindDamage(path, log, replica.ReportLog(r.Log)); err != nil {
		return r, err
	}

	r.Base.Snapshot.Members = Members()
	if r.Log.Base == nil { // nothing was ever acknowledged
		return r, nil
	}
	member, err := raft.Restore(raft.DefaultConfig(MemberID), *r.Log.Base, r.Log.Tail, r.Log.Incarnation+1)
	if err != nil {
		return r, say.Errorf("server: %s: %w", path, err)
	}
	r.Base = member.Base()
	return r, nil
}

// LoadSnapshot returns the state in a snapshot of the directory at path, whose file open returns.
func LoadSnapshot(
	path string, config machine.Config, s raft.Snapshot, open func(name string) (files.File, error),
) (state *machine.Machine, err error) {
	if s.Last.Index == 0 {
		return machine.New(config), nil
	}

	file, err := open(SnapshotName(&s))
	if err == nil {
		defer file.Close() //nolint:errcheck // read-only
		var contents io.Reader = bufio.NewReaderSize(io.NewSectionReader(file, 0, int64(s.Size)), 1<<20)
		if f, ok := file.(Checksummer); ok {
			contents = replica.ChecksummedFile{Reader: contents, Checksum: f.StartChecksum(s.Size)}
		}
		state, err = replica.LoadSnapshot(config, s, contents)
	}
	if err != nil {
		return nil, SnapshotError(path, "the snapshot "+SnapshotName(&s), err)
	}
	return state, nil
}

// A Checksummer is the file of a snapshot whose host computes the checksum on another CPU; see replica.ChecksummedFile.
type Checksummer interface {
	StartChecksum(size uint64) (wait func() (uint64, error))
}

// entriesPerPause small entries take a few milliseconds to replay in WebAssembly.
const entriesPerPause = 512

// Replay applies entries of the log of the directory at path to state, and clears their data to free its memory. It
// calls pause now and then, unless that is nil.
func Replay(path string, state *machine.Machine, entries []raft.Entry, pause func()) error {
	budget := state.Budget()
	for i := range entries {
		if pause != nil && i%entriesPerPause == entriesPerPause-1 {
			pause()
		}

		e := &entries[i]
		if e.Kind != raft.Normal {
			continue
		}

		// The entry has passed its checksum, so a request that doesn't decode is of a kind that a later version added.
		in, err := replica.DecodeEntry(e.Data)
		if err != nil {
			return say.Errorf("server: %s: entry %d of the log contains an unknown request, so %w",
				path, e.Index, ErrUnknownVersion)
		}
		_, _ = replica.Execute(state, time.Duration(0), in.Caller, in.Request, &budget) // it failed originally too

		budget.Spend(replica.EntryCost(e.Data))
		if budget <= 0 {
			state.Work() // this frees compacted history
			budget = state.Budget()
		}
		e.Data = ""
	}
	return nil
}
