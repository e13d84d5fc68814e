package standalone

import (
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
	"github.com/castaway-kv/castaway/server/internal/files/osdisk"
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
func Verify(path string) (Report, error) {
	dir, err := files.OpenOffline(path, osdisk.Disk{}, nil)
	if err != nil {
		return Report{}, err
	}

	report, err := verify(dir)
	return report, cmp.Or(err, dir.Close())
}

func verify(dir *files.Offline) (r Report, err error) {
	path := dir.Path()
	log, err := dir.ReadLog()
	if err != nil {
		return r, err
	}

	identity, err := checkSmallFiles(path, &log)
	if err != nil {
		return r, err
	}
	recovered, err := wal.RecoverScanned(log.Segments, wal.StandardRules())
	if err != nil {
		return r, asDamagedError(path, log, err)
	}
	if err := findDamage(path, log, replica.ReportLog(recovered)); err != nil {
		return r, err
	}
	if identity == (Identity{}) {
		return r, fmt.Errorf("server: %s is not a data directory of castaway: %s: %w",
			path, files.IdentityFile, fs.ErrNotExist)
	}

	var snapshot snapshotFile
	if recovered.Base != nil { // otherwise nothing was ever acknowledged
		snapshot.Snapshot = recovered.Base.Snapshot
	}
	if _, r, err = replay(path, snapshot, logEntries(recovered)); err != nil {
		return r, err
	}

	tail, err := log.ReadTail(recovered.End)
	r.Bytes, r.Torn = log.Size(), tail.WrittenBytes()
	return r, err
}

// replay applies entries to a snapshot in dir, and returns the resulting state with its description.
func replay(dir string, snapshot snapshotFile, entries []raft.Entry) (*machine.Machine, Report, error) {
	config := machine.DefaultConfig(1)
	// Logged requests have passed the quota and the limits already. A node applies its minimum TTL at each start.
	config.Quota = -1
	config.Limits = unlimited
	config.Lease.MinTTL = 1
	state, err := snapshot.load(dir, config)
	if err != nil {
		return nil, Report{}, snapshotError(dir, "the snapshot "+snapshotName(&snapshot.Snapshot), err)
	}

	r := Report{Entries: len(entries), Last: snapshot.Last}
	for _, e := range entries {
		r.Last = e.Position()
		in, err := decodeEntry(dir, &e)
		if err != nil {
			return nil, Report{}, err
		}
		if in.Request == nil {
			continue
		}

		// A request that fails now also failed originally. Without a budget, its reads are never executed.
		if state.Authorize(in.Caller, in.Request) == nil {
			_, _ = state.ApplyWithin(time.Duration(0), in.Request, new(mvcc.Budget))
		}
	}

	r.Revision = state.Store().Revision()
	r.Keys = state.Store().Len()
	r.AuthEnabled = new(state.Auth()).Enabled()
	return state, r, nil
}

// decodeEntry returns the request in an entry of dir's log, or a zero Request if the entry is one of Raft's own. Since
// the entry has passed its checksum, a request that doesn't decode must be of a kind that a later version added.
func decodeEntry(dir string, e *raft.Entry) (replica.Request, error) {
	if e.Kind != raft.Normal {
		return replica.Request{}, nil
	}

	in, err := replica.DecodeEntry(e.Data)
	if err != nil {
		return in, fmt.Errorf("server: %s: entry %d of the log contains an unknown request, so %w",
			dir, e.Index, ErrUnknownVersion)
	}
	return in, nil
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

// snapshotFile is a snapshot in a data directory. The zero value stands for the empty state.
type snapshotFile struct {
	raft.Snapshot
	// corrected, if it is not nil, is read instead of the file, in which one byte is damaged.
	corrected []byte
}

// load reads the snapshot as a node does.
func (s *snapshotFile) load(dir string, config machine.Config) (*machine.Machine, error) {
	switch {
	case s.Last.Index == 0:
		return machine.New(config), nil
	case s.corrected != nil:
		return replica.LoadSnapshot(config, s.Snapshot, bytes.NewReader(s.corrected))
	}

	file, err := os.Open(snapshotPath(dir, &s.Snapshot))
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only
	return replica.LoadSnapshot(config, s.Snapshot, checksumInBackground(file, s.Size))
}
