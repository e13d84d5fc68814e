package core

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
	"github.com/castaway-kv/castaway/server/internal/files"
)

// ErrLosesAuth is documented in package server.
var ErrLosesAuth = errors.New("authentication might have been on, but the repair would turn it off")

// RepairPlan mirrors server.RepairPlan, which documents the fields.
type RepairPlan struct {
	Damage                     *DamagedError
	Revision                   kv.Revision
	Keys                       int64
	AuthEnabled                bool
	NewRevision                kv.Revision
	First, Last                raft.Index
	CorrectsByte, SavesNothing bool
	LosesAuth, DropAuth        bool
	files.Replacement

	dir      *files.Offline
	salvaged initialStore
}

// PlanRepair implements server.PlanRepair. random is as in Config.
func PlanRepair(dir *files.Offline, random func() uint64) (*RepairPlan, error) {
	if err := dir.FinishReplace(); err != nil {
		return nil, err
	}

	r := &RepairPlan{dir: dir}
	_, err := Verify(dir)
	if !errors.As(err, &r.Damage) {
		return nil, err
	}

	if r.Replacement, err = dir.PlanReplace(); err != nil {
		return nil, err
	}
	if r.salvaged.identity, err = salvageIdentity(dir, random); err != nil {
		return nil, err
	}
	if err := r.salvageState(); err != nil {
		return nil, err
	}
	return r, nil
}

// Apply implements server.RepairPlan.Apply.
func (r *RepairPlan) Apply() error {
	if r.LosesAuth && !r.DropAuth {
		return ErrLosesAuth
	}
	return r.dir.Replace(r.salvaged.write)
}

// Close implements server.RepairPlan.Close.
func (r *RepairPlan) Close() error { return r.dir.Close() }

// salvageIdentity returns the identity of a directory, or a new one if that is lost.
func salvageIdentity(dir *files.Offline, random func() uint64) (Identity, error) {
	identity, err := ReadIdentity(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, files.ErrChecksum) {
		return NewIdentity(random), nil
	}
	return identity, err
}

// salvageState fills in r with the newest state that the intact snapshots and WAL records can rebuild.
func (r *RepairPlan) salvageState() error {
	log, err := r.dir.ReadLog()
	if err != nil {
		return err
	}
	readable, err := wal.ReadDamaged(log.Segments)
	if err != nil {
		return err
	}
	snapshots, err := usableSnapshots(r.dir, log.Snapshots)
	if err != nil {
		return err
	}

	snapshot, entries := longestPrefix(snapshots, readable.Entries)
	state, report, err := replay(r.dir, snapshot, entries)
	if err != nil {
		return err
	}

	end := report.Last
	r.salvaged.state = state
	// Clients see the term, and some take a lower one for the response of a stale member.
	r.salvaged.last = raft.Position{Term: max(readable.Term, end.Term, 1), Index: max(end.Index, 1)}

	r.Revision = report.Revision
	r.Keys = report.Keys
	r.AuthEnabled = report.AuthEnabled
	r.CorrectsByte = snapshot.corrected != nil
	r.SavesNothing = end.Index == 0
	if readable.Last.Index > end.Index {
		r.First = end.Index + 1
		r.Last = readable.Last.Index
	}

	r.NewRevision = r.Revision
	if isLastEntry(r.dir.Path(), log, end.Index) {
		return nil
	}

	// A store that has a root user needs just one entry to enable authentication, and that one might be the damaged
	// one.
	hadAuth := log.Marker.HadAuth || new(state.Auth()).User(auth.Root) != nil
	r.LosesAuth = !r.AuthEnabled && (hadAuth || slices.ContainsFunc(readable.Entries, showsAuth))

	// Each lost entry has used one revision at most.
	lostEntries := max(r.Last, end.Index) - end.Index
	r.NewRevision = unusedRevision(highestRevision(state)+kv.Revision(lostEntries), r.dir.Disk().Now())
	return state.SkipTo(r.NewRevision)
}

// showsAuth reports whether an entry enables authentication or comes from a client that has logged in. A client
// certificate shows nothing, because it names a user even while authentication is off.
func showsAuth(e raft.Entry) bool {
	in, _ := replica.DecodeEntry(e.Data) // an unknown request shows nothing
	request, _ := in.Request.(kv.AuthRequest)
	isLoggedIn := in.Caller.Credential == auth.Token || in.Caller.Credential == auth.JWT
	return e.Kind == raft.Normal && (request.Action == kv.AuthEnable || isLoggedIn)
}

// isLastEntry reports whether the log and its marker are intact and end at index, so that a repair loses no write.
// That's the case if the damage is elsewhere, such as in the identity or in one byte of the snapshot.
func isLastEntry(dir string, log files.Log, index raft.Index) bool {
	if log.MarkerErr != nil || log.Marker.Volume < log.NewestVolume {
		return false
	}

	recovered, err := wal.RecoverScanned(log.Segments, wal.StandardRules())
	if err != nil {
		return false
	}
	found := replica.ReportLog(recovered)
	return found.Last == index && !found.Torn && FindDamage(dir, log, found) == nil
}

// longestPrefix returns the parts of the newest recoverable state: a snapshot, which is zero for the empty state, and
// the consecutive log entries that follow it.
func longestPrefix(snapshots []snapshotFile, entries []raft.Entry) (best snapshotFile, afterBest []raft.Entry) {
	var end raft.Index
	for _, s := range append([]snapshotFile{{}}, snapshots...) {
		var after []raft.Entry
		last := s.Last
		for _, e := range entries {
			// A lower term is from another directory.
			if e.Index == last.Index+1 && e.Term >= last.Term {
				after = append(after, e)
				last = e.Position()
			}
		}

		// On a tie the later snapshot wins, which leaves fewer entries to replay.
		if last.Index >= end {
			best = s
			afterBest = after
			end = last.Index
		}
	}
	return best, afterBest
}

// usableSnapshots returns the snapshots of a directory that are intact or can be corrected.
func usableSnapshots(dir *files.Offline, names []string) (usable []snapshotFile, err error) {
	for _, name := range names {
		s, ok := ParseSnapshotName(name)
		if !ok {
			continue
		}
		data, err := dir.ReadSnapshot(name)
		if err != nil {
			return nil, err
		}

		var corrected []byte
		s.Size = uint64(len(data))
		switch {
		case replica.IsSnapshotIntact(&s, data):
		case replica.RepairSnapshot(&s, data):
			corrected = data
		default: // a node ignores what follows an intact snapshot in its file
			s.Size = decodedSize(data)
			if !replica.IsSnapshotIntact(&s, data[:s.Size]) {
				continue
			}
		}
		usable = append(usable, snapshotFile{s, corrected})
	}
	return usable, nil
}

// decodedSize returns how many bytes of a snapshot's file a node reads.
func decodedSize(file []byte) uint64 {
	rest := bytes.NewReader(file)
	_ = machine.New(machine.DefaultConfig(1)).Restore(rest) // after an error, the checksum won't match

	return uint64(len(file) - rest.Len())
}
