package raftsim

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/disk"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// execReconfigure creates the new members and queues the change for the operator.
func (w *World) execReconfigure(a action.Reconfigure) trace.Cause {
	for _, t := range a.NewMembers() {
		if int(t) <= len(w.hosts) && !w.host(raft.ID(t)).absent {
			return w.causeOfExistence(raft.ID(t))
		}
	}
	if n := w.membersAfter(a); n > action.MaxMembers && n > len(w.present()) { // members of a change that was given up may remain
		return trace.CauseTooMany
	}
	a.Remove = slices.Clone(a.Remove)
	for _, list := range [][]action.Target{a.Promote, a.Remove} {
		for i, t := range list {
			h := w.resolve(t)
			if h == nil {
				return absence(t)
			}
			list[i] = action.Target(h.id)
		}
	}
	w.done(a)
	for _, t := range a.NewMembers() {
		w.addHost(raft.ID(t))
		if !a.NotStarted {
			w.start(w.host(raft.ID(t)))
		}
	}
	w.enqueue(a)
	return trace.NoCause
}

// causeOfExistence returns why a member can't be added that has been started before.
func (w *World) causeOfExistence(id raft.ID) trace.Cause {
	if w.safety.Config().IsMember(id) || w.operator.adds(id) {
		return trace.CauseExists
	}
	return trace.CauseRemoved
}

// backup is a member's state that an operator has saved outside of the cluster.
type backup struct {
	name string
	last raft.Position
	// digest is that of the log up to last.
	digest uint64
	state  string
}

func (w *World) execSaveSnapshot(a action.SaveSnapshot) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case !h.up():
			return trace.CauseDown
		case w.leftBehind(h):
			return trace.CauseOtherCluster
		case h.replica.Applied() == 0: // no leader has told it yet what is committed
			return trace.CauseNoLeader
		}
		a.Member = action.Target(h.id)
		w.done(a)
		var state bytes.Buffer
		_ = h.replica.Machine().Save(&state) // writing to memory can't fail
		b := backup{name: a.Name, last: raft.Position{Term: h.term, Index: h.replica.Applied()}, state: state.String()}
		b.digest = w.safety.CommittedDigest(b.last.Index)
		w.backups = append(slices.DeleteFunc(slices.Clone(w.backups), func(old backup) bool { return old.name == a.Name }), b)
		return trace.NoCause
	})
}

func (w *World) execRestoreSnapshot(a action.RestoreSnapshot) trace.Cause {
	i := slices.IndexFunc(w.backups, func(b backup) bool { return b.name == a.Name })
	if i < 0 {
		return trace.CauseNoBackup
	}
	b := w.backups[i]
	if w.safety.CommittedDigest(b.last.Index) != b.digest {
		return trace.CauseOtherCluster // a newer cluster has lost a part of it
	}
	var members raft.Configuration
	for i, t := range a.Members {
		h := w.resolve(t)
		if h == nil {
			return absence(t)
		}
		a.Members = slices.Clone(a.Members)
		a.Members[i] = action.Target(h.id)
		members.Voters = append(members.Voters, h.id)
	}
	slices.Sort(members.Voters)
	members.Voters = slices.Compact(members.Voters)
	w.done(a)
	w.restore(&b, members, a.Bump)
	return trace.NoCause
}

// restore starts a new cluster from a saved state.
func (w *World) restore(b *backup, members raft.Configuration, bump kv.Revision) {
	var file strings.Builder
	cluster := replica.Backup{Last: b.last, Members: members, Bump: bump}
	name, log, err := cluster.Restore(w.replicaConfig(w.host(members.Voters[0])).Machine, strings.NewReader(b.state), &file)
	if err != nil {
		panic("raftsim: " + err.Error()) // the state was saved by a member, and can't be damaged
	}
	for _, id := range members.Voters {
		w.replaceDisk(w.host(id), &name, file.String(), log)
	}
	w.foundCluster(members, b.last.Index)
	if bump > 0 { // no request explains the revisions from now on
		w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s went on with a revision that is %d higher", raft.Names(members.Voters), bump))
	}
	for _, id := range members.Voters {
		w.start(w.host(id))
	}
}

// replaceDisk stops a member and gives it an empty disk with a snapshot and the start of a log.
func (w *World) replaceDisk(h *host, name *raft.Snapshot, file string, log wal.Encoded) {
	if h.replica != nil {
		w.stop(h)
	}
	h.storage, h.diskSlowdown = disk.FromBackup(name, file, log), 1
	h.offline = w.readOffline(h)
}

func (w *World) execForceNewCluster(a action.ForceNewCluster) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.dead != nil {
			return trace.CauseDead
		}
		w.done(action.ForceNewCluster{Member: action.Target(h.id)})
		if h.replica != nil {
			w.stop(h)
		}
		if err := w.separate(h); err != nil {
			w.refuse(h, err)
			return trace.NoCause
		}
		h.offline = w.readOffline(h)
		before := h.cluster
		w.foundCluster(h.offline.Members(), w.commonWith(h))
		w.disown(before, h.offline.Last().Index)
		w.start(h)
		return trace.NoCause
	})
}

// separate rewrites the disk of a stopped member for a cluster of its own.
func (w *World) separate(h *host) error {
	_, opening, err := w.openAsIs(h)
	if err != nil {
		return err
	}
	if opening.SnapshotErr != nil {
		return opening.SnapshotErr
	}
	found, err := h.storage.Contents()
	if err != nil {
		return err
	}
	log, err := replica.ForceNewCluster(w.replicaConfig(h), found)
	if err != nil {
		return err
	}
	return h.storage.ReplaceLog(log)
}
