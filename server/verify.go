package server

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// Report summarizes the contents of a data directory.
type Report struct {
	// Entries counts the Raft log entries after the newest snapshot.
	Entries int
	// Bytes is the total size of the WAL files.
	Bytes int64
	// Last is the index and term of the last Raft log entry.
	Last     raft.Position
	Revision kv.Revision
	Keys     int64
	// AuthEnabled says whether clients need to authenticate.
	AuthEnabled bool
	// Torn is the size in bytes of the torn tail that a crash left. It contains no acknowledged data, and the next
	// start removes it.
	Torn int64
}

// Verify checks the integrity of a data directory without modifying it. If data is corrupt or missing, the error says
// what and where.
func Verify(dir string) (Report, error) {
	var r Report
	log, err := files.Read(dir)
	if errors.Is(err, syscall.EIO) {
		return r, &DamagedError{dir, err.Error()}
	}
	if err != nil {
		return r, err
	}

	identity, err := checkSmallFiles(dir, &log)
	if err != nil {
		return r, err
	}
	size := log.Size()
	recovered, err := wal.Consume(log.Segments, wal.StandardRules())
	if err != nil {
		return r, asDamagedError(dir, log, err)
	}
	if err := findDamage(dir, log, replica.ReportLog(recovered)); err != nil {
		return r, err
	}
	if identity == (Identity{}) {
		return r, fmt.Errorf("server: %s is not a data directory of castaway: %s: %w",
			dir, files.IdentityFile, fs.ErrNotExist)
	}

	r.Bytes = size
	r.Torn = files.TornBytes(log.Segments, recovered.End)
	_, err = r.replay(dir, recovered, false)
	return r, err
}

// replay applies log to its snapshot in dir, returns the resulting state, and describes it in r.
func (r *Report) replay(dir string, log *wal.Recovery, correctsByte bool) (*machine.Machine, error) {
	if log.Base == nil {
		return nil, nil //nolint:nilnil // nothing was ever acknowledged
	}

	config := machine.DefaultConfig(1)
	// Logged requests have passed the quota and the limits already, so the replay has none.
	config.Quota, config.Limits = -1, unlimited
	state := machine.New(config)
	// Index 0 means that there is no snapshot.
	if s := log.Base.Snapshot; s.Last.Index > 0 {
		r.Last = s.Last
		var err error
		if state, err = readState(dir, s, config, correctsByte); err != nil {
			return nil, &DamagedError{dir, fmt.Sprintf(
				"the snapshot %s, on which the log depends: %v", snapshotName(&s), err)}
		}
	}

	all := logEntries(log)
	r.Entries = len(all)
	for _, e := range all {
		r.Last = e.Position()
		if e.Kind != raft.Normal {
			continue
		}

		in, err := replica.DecodeEntry(e.Data)
		if err != nil {
			return nil, fmt.Errorf("server: the entry %v: %w", e.Position(), err)
		}
		// A request that fails now also failed originally. Without a budget, its reads are never executed.
		if state.Authorize(in.Caller, in.Request) == nil {
			_, _ = state.ApplyWithin(time.Duration(0), in.Request, new(mvcc.Budget))
		}
	}

	r.Revision = state.Store().Revision()
	r.Keys = state.Store().Len()
	r.AuthEnabled = new(state.Auth()).Enabled()
	return state, nil
}

// logEntries returns all Raft entries in log. It ignores truncations, which never occur in a single-member cluster.
func logEntries(log *wal.Recovery) (all []raft.Entry) {
	if log.Base != nil {
		all = log.Base.Entries
	}
	for _, record := range log.Tail {
		if x, ok := record.(*raft.Append); ok {
			all = append(all, x.Entries...)
		}
	}
	return all
}

// readState loads the snapshot s from dir, as a node does. If correctsByte is set, one byte of it may be damaged.
func readState(dir string, s raft.Snapshot, config machine.Config, correctsByte bool) (*machine.Machine, error) {
	data, err := os.ReadFile(filepath.Join(dir, "snapshot", snapshotName(&s)))
	if err != nil {
		return nil, err
	}

	if correctsByte {
		replica.RepairSnapshot(&s, data) // LoadSnapshot notices a failure
	}
	return replica.LoadSnapshot(config, s, bytes.NewReader(data))
}
