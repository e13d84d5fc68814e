package core

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"time"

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
	Salvage                    *Salvage
	UseSalvage                 bool
	SkippedKeys                []kv.Span
	SkippedAuth                []kv.AuthRequest
	files.Replacement

	dir *files.Offline
	// repaired holds the state after a rollback, and salvaged is the other one.
	repaired initialStore
	salvaged *machine.Machine
	// delay is that of the jump to NewRevision.
	delay time.Duration
}

// Salvage mirrors server.Salvage, which documents the fields.
type Salvage struct {
	Keys                   int64
	AuthEnabled, LosesAuth bool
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
	if r.repaired.identity, err = identityOrNew(dir, random); err != nil {
		return nil, err
	}
	if err := r.findOutcomes(); err != nil {
		return nil, err
	}
	return r, nil
}

// Apply implements server.RepairPlan.Apply.
func (r *RepairPlan) Apply() error {
	repaired, losesAuth := r.repaired, r.LosesAuth
	if r.UseSalvage && r.Salvage != nil {
		repaired.state, losesAuth = r.salvaged, r.Salvage.LosesAuth
	}
	if losesAuth && !r.DropAuth {
		return ErrLosesAuth
	}

	r.dir.Disk().Sleep(r.delay)
	return r.dir.Replace(repaired.write)
}

// Close implements server.RepairPlan.Close.
func (r *RepairPlan) Close() error { return r.dir.Close() }

// identityOrNew returns the identity of a directory, or a new one if that is lost.
func identityOrNew(dir *files.Offline, random func() uint64) (Identity, error) {
	identity, err := ReadIdentity(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, files.ErrChecksum) {
		return NewIdentity(random), nil
	}
	return identity, err
}

// findOutcomes fills in r. A rollback returns to the newest state that the intact snapshots and WAL records can
// rebuild, and a salvage continues from there.
func (r *RepairPlan) findOutcomes() error {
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
	r.repaired.state = state
	// Clients see the term, and some take a lower one for the response of a stale member.
	r.repaired.last = raft.Position{Term: max(readable.Term, end.Term, 1), Index: max(end.Index, 1)}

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

	jump, err := r.salvage(log.Snapshots, readable.Entries, end)
	if err != nil {
		return err
	}

	r.NewRevision = r.salvaged.Store().Revision() + 1
	r.delay = jump.delayFor(r.NewRevision)
	if err := cmp.Or(state.SkipTo(r.NewRevision), r.salvaged.SkipTo(r.NewRevision)); err != nil {
		return err
	}

	// A store that has a root user needs just one entry to enable authentication, and that one might be the damaged
	// one.
	hadAuth := log.Marker.HadAuth || slices.ContainsFunc(readable.Entries, showsAuth)
	losesAuth := func(users auth.State) bool { return !users.Enabled() && (hadAuth || users.User(auth.Root) != nil) }
	r.LosesAuth = losesAuth(state.Auth())
	if r.salvaged.Hash() != state.Hash() {
		users := r.salvaged.Auth()
		r.Salvage = &Salvage{r.salvaged.Store().Len(), users.Enabled(), losesAuth(users)}
	}
	return nil
}

// salvage sets r.salvaged to the state after a rollback to end, with what is intact in later snapshots and entries. It
// returns the jump after which their writes have got new revisions, because the original ones are unknown.
func (r *RepairPlan) salvage(snapshots []string, entries []raft.Entry, end raft.Position) (jump, error) {
	// Each lost entry has used one revision at most.
	lostEntries := kv.Revision(max(r.Last, end.Index) - end.Index)

	// A damaged snapshot is a better start than the rollback if it's newer.
	state, changes := r.repaired.state.CloneState(), []kv.Request(nil)
	newest, _ := ParseSnapshotName(slices.Max(append(snapshots, "")))
	if newest.Last.Index > end.Index {
		file, err := r.dir.ReadSnapshot(SnapshotName(&newest))
		if err != nil {
			return jump{}, err
		}
		if snapshot, index, spare := cutTrailer(&newest, file); !isFromAnotherStore(snapshot) {
			state, changes = machine.Salvage(offlineConfig(), snapshot, index, spare)
			end = newest.Last
		}
	}

	used := max(highestRevision(r.repaired.state), highestRevision(state)) + lostEntries
	chosen := chooseJump(used, r.dir.Disk().Now())
	if err := state.Store().BumpRevision(chosen.to - state.Store().Revision()); err != nil {
		return jump{}, err
	}
	r.salvaged = state.CloneState() // whose watch hub begins at that revision

	s := salvage{state: r.salvaged, certainLeases: map[kv.LeaseID]bool{}, skippedKeys: map[kv.Span]bool{}}
	s.applySnapshot(changes)
	err := s.applyLog(entries, end)
	r.SkippedKeys, r.SkippedAuth = s.sortedSkippedKeys(), s.skippedAuth
	return chosen, err
}

// isFromAnotherStore reports whether a snapshot that doesn't match its name decodes anyway, which damage would prevent.
func isFromAnotherStore(snapshot []byte) bool {
	return machine.New(offlineConfig()).Restore(bytes.NewReader(snapshot)) == nil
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
		data, _, _ = cutTrailer(&s, data)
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
