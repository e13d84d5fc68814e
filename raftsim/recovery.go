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
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// This file implements disaster recovery: an operator creates a new cluster from a snapshot or a surviving member.
// From then on, the world checks only the new cluster. The other members are abandoned: they can still run, and even
// elect a leader among themselves, but no message passes between the two clusters.

// isAbandoned reports whether a member belongs to a former cluster.
func (w *World) isAbandoned(h *host) bool { return h.cluster != w.cluster }

// createCluster turns stopped members into a new cluster that keeps the committed log up to kept. Later entries are
// lost.
func (w *World) createCluster(members raft.Configuration, kept raft.Index) {
	w.cluster++
	w.clusterCreatedAt, w.inheritedIndexes = w.now, append(slices.Clip(w.inheritedIndexes), kept)
	for _, id := range members.Voters {
		h := w.host(id)
		h.cluster, h.fatalErr, h.removedAt = w.cluster, nil, 0
	}
	first, before := members.Voters[0], w.safety.CommitIndex()
	w.safety.NewCluster(members, kept, w.host(first).offlineCore.Snapshot().Last.Index)
	lostOps := w.record.DiscardAfter(kept, w.now)
	w.emit(trace.Event{
		Kind: trace.ClusterCreated, Member: first, Index: kept, N: uint64(len(lostOps)), Members: &members,
	})
	for _, number := range lostOps {
		op := w.record.Op(number)
		w.emit(trace.Event{Kind: trace.OpLost, Member: first, Client: op.Name, Op: number, Request: op.Request})
	}
	if kept < before {
		w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s restarted without the entries committed after index %d",
			raft.Names(members.Voters), kept))
	}
	for _, a := range w.operator.changes {
		w.emit(trace.Event{Kind: trace.ActionSkipped, Action: a, Cause: trace.CauseNewCluster})
	}
	w.operator.changes, w.operator.ticket = nil, 0
	for i := range w.hosts {
		if x := &w.hosts[i]; x.replica != nil && x.role == raft.Leader && w.isAbandoned(x) {
			w.reportSplitBrain(x)
		}
	}
}

// reportSplitBrain records that a former cluster has a leader, and so accepts writes that the new cluster never sees.
func (w *World) reportSplitBrain(h *host) {
	w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s leads a former cluster (split brain)", raft.Name(h.id)))
	w.emit(trace.Event{Kind: trace.ClusterSplit, Member: h.id, Term: h.term})
}

// committedPrefix returns the last index up to which the log of a stopped member agrees with the committed
// one.
func (w *World) committedPrefix(h *host) raft.Index {
	limit := w.safety.CommitIndex()
	for _, kept := range w.inheritedIndexes[h.cluster:] { // the member may have compacted the entries that differ
		limit = min(limit, kept)
	}
	return w.safety.CommittedPrefix(h.offlineCore, limit)
}

// backup is a member's state that an operator has saved outside of the cluster.
type backup struct {
	name string
	last raft.Position
	// digest is the digest of the committed log up to last.
	digest uint64
	state  string
}

func (w *World) execSaveSnapshot(a action.SaveSnapshot) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case !h.isResponsive():
			return trace.CauseDown
		case w.isAbandoned(h):
			return trace.CauseOtherCluster
		case h.replica.Applied() == 0: // it has not learned the commit index yet
			return trace.CauseNoLeader
		}
		a.Member = action.Target(h.id)
		w.traceAction(a)
		var state bytes.Buffer
		_ = h.replica.Machine().Save(&state) // writing to memory can't fail
		b := backup{name: a.Name, last: raft.Position{Term: h.term, Index: h.replica.Applied()}, state: state.String()}
		b.digest = w.safety.CommittedDigest(b.last.Index)
		others := slices.DeleteFunc(slices.Clone(w.backups), func(old backup) bool { return old.name == a.Name })
		w.backups = slices.Concat(others, []backup{b})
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
		return trace.CauseOtherCluster // an earlier recovery has discarded entries that the backup contains
	}
	var members raft.Configuration
	for i, t := range a.Members {
		h := w.resolveTarget(t)
		if h == nil {
			return missingTargetCause(t)
		}
		a.Members = slices.Clone(a.Members)
		a.Members[i] = action.Target(h.id)
		members.Voters = append(members.Voters, h.id)
	}
	slices.Sort(members.Voters)
	members.Voters = slices.Compact(members.Voters)
	w.traceAction(a)
	w.restoreBackup(&b, members, a.Bump)
	return trace.NoCause
}

// restoreBackup starts a new cluster from a saved state.
func (w *World) restoreBackup(b *backup, members raft.Configuration, bump kv.Revision) {
	var file strings.Builder
	cluster := replica.Backup{Last: b.last, Members: members, Bump: bump}
	config := w.replicaConfig(w.host(members.Voters[0]))
	name, log, err := cluster.Restore(config.Machine, strings.NewReader(b.state), &file)
	if err != nil {
		panic("raftsim: " + err.Error()) // the state was saved by a member, and can't be damaged
	}
	for _, id := range members.Voters {
		w.replaceDisk(w.host(id), &name, file.String(), log)
	}
	w.createCluster(members, b.last.Index)
	if bump > 0 { // the checkers can't account for the jump in revisions
		w.excuse = cmp.Or(w.excuse, fmt.Sprintf("%s restarted with a revision that is %d higher",
			raft.Names(members.Voters), bump))
	}
	for _, id := range members.Voters {
		w.startMember(w.host(id))
	}
}

// replaceDisk stops a member and gives it an empty disk with a snapshot and the start of a log.
func (w *World) replaceDisk(h *host, name *raft.Snapshot, file string, log wal.Encoded) {
	if h.replica != nil {
		w.stopMember(h)
	}
	h.storage, h.diskSlowdown = storage.FromBackup(name, file, log), 1
	h.offlineCore = w.readOfflineCore(h)
}

func (w *World) execForceNewCluster(a action.ForceNewCluster) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.fatalErr != nil {
			return trace.CauseDead
		}
		w.traceAction(action.ForceNewCluster{Member: action.Target(h.id)})
		if h.replica != nil {
			w.stopMember(h)
		}
		if err := w.rewriteAsSingleMember(h); err != nil {
			w.failStart(h, err)
			return trace.NoCause
		}
		h.offlineCore = w.readOfflineCore(h)
		before := h.cluster
		w.createCluster(h.offlineCore.Members(), w.committedPrefix(h))
		w.markFormerPeersRemoved(before, h.offlineCore.Last().Index)
		w.startMember(h)
		return trace.NoCause
	})
}

// rewriteAsSingleMember rewrites the disk of a stopped member for a cluster of its own.
func (w *World) rewriteAsSingleMember(h *host) error {
	_, report, err := w.openUnchecked(h)
	if err != nil {
		return err
	}
	if report.SnapshotErr != nil {
		return report.SnapshotErr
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
