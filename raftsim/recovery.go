package raftsim

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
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

// isAbandoned reports whether member h was left behind in an old cluster when disaster recovery created a new one.
func (w *World) isAbandoned(h *host) bool { return h.cluster != w.cluster }

// createCluster completes a disaster recovery: it turns the stopped members into a new cluster that inherits the
// committed log up to index lastKept. Later entries are lost.
func (w *World) createCluster(members raft.Configuration, lastKept raft.Index) {
	w.cluster++
	w.clusterCreatedAt = w.now
	// Clip forces a copy, because clones of the world share the slice.
	w.inheritedIndexes = append(slices.Clip(w.inheritedIndexes), lastKept)
	for _, id := range members.Voters {
		h := w.host(id)
		h.cluster = w.cluster
		h.fatalErr = nil
		h.removedAt = 0
	}

	first := members.Voters[0]
	before := w.safety.CommitIndex()
	w.safety.NewCluster(members, lastKept, w.host(first).offlineCore.Snapshot().Last.Index)
	lostOps := w.record.DiscardAfter(lastKept, w.now)

	w.emit(trace.Event{
		Kind: trace.ClusterCreated, Member: first, Index: lastKept, N: uint64(len(lostOps)), Members: &members,
	})
	for _, number := range lostOps {
		op := w.record.Op(number)
		w.emit(trace.Event{Kind: trace.OpLost, Member: first, Client: op.Name, Op: number, Request: op.Request})
	}
	if lastKept < before {
		// Committed entries were discarded on purpose, so a history that lacks them does not indicate a bug.
		w.addExcuse(fmt.Sprintf("%s restarted without the entries committed after index %d",
			raft.Names(members.Voters), lastKept), property.NewCluster)
	}

	for _, a := range w.operator.changes {
		w.dropChange(a, trace.CauseNewCluster, nil)
	}
	w.operator.changes = nil
	w.operator.ticket = 0

	for i := range w.hosts {
		if x := &w.hosts[i]; x.replica != nil && x.role == raft.Leader && w.isAbandoned(x) {
			w.reportSplitBrain(x)
		}
	}
}

// reportSplitBrain records that h leads a cluster that disaster recovery has replaced, so their writes can diverge.
func (w *World) reportSplitBrain(h *host) {
	w.addExcuse(raft.Name(h.id)+" leads a former cluster (split brain)", property.NewCluster)
	w.emit(trace.Event{Kind: trace.ClusterSplit, Member: h.id, Term: h.term})
}

// committedPrefix returns the last index up to which the log of stopped member h matches the committed log.
func (w *World) committedPrefix(h *host) raft.Index {
	limit := w.safety.CommitIndex()
	// Each disaster recovery since h's cluster has kept only a prefix of that cluster's log.
	for _, kept := range w.inheritedIndexes[h.cluster:] { // the member may have compacted the entries that differ
		limit = min(limit, kept)
	}
	return w.safety.CommittedPrefix(h.offlineCore, limit)
}

// backup is a snapshot of a member's state machine, kept outside the cluster as by `etcdctl snapshot save`.
type backup struct {
	last raft.Position
	// digest is a hash of the committed log entries that the backup covers.
	digest uint64
	// state is a clone that never changes, so it shares most of its memory with the member and with other backups.
	state *machine.Machine
}

// execSaveSnapshot saves a.Member's state machine as the backup a.Name, like `etcdctl snapshot save`.
func (w *World) execSaveSnapshot(a action.SaveSnapshot) (skipReason trace.Cause) {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case !h.isResponsive():
			return h.unresponsiveCause()
		case w.isAbandoned(h):
			return trace.CauseOtherCluster
		case h.replica.Applied() == 0: // the member has not learned the commit index yet
			return trace.CauseNothingApplied
		}

		a.Member = action.Target(h.id)
		w.traceAction(a)

		last := raft.Position{Term: h.term, Index: h.replica.Applied()}
		w.backups.Set(a.Name, &backup{last, w.safety.CommittedDigest(last.Index), h.replica.Machine().CloneState()})
		return trace.NoCause
	})
}

// execRestoreSnapshot restarts a.Members as a new cluster from the backup a.Name, like `etcdutl snapshot restore`.
func (w *World) execRestoreSnapshot(a action.RestoreSnapshot) (skipReason trace.Cause) {
	b, ok := w.backups.Get(a.Name)
	if !ok {
		return trace.CauseNoBackup
	}
	if w.safety.CommittedDigest(b.last.Index) != b.digest {
		return trace.CauseOtherCluster // an earlier recovery has discarded entries that the backup contains
	}

	if a.Members, skipReason = w.resolveTargets(a.Members); skipReason != trace.NoCause {
		return skipReason
	}
	isRestored := func(id raft.ID) bool { return slices.Contains(a.Members, action.Target(id)) }
	members := raft.Configuration{Voters: lists.Filter(w.MemberIDs(), isRestored)}

	w.traceAction(a)
	w.restoreBackup(b, members, a.Bump)
	return trace.NoCause
}

// restoreBackup starts members as a new cluster from b, raising the revision by bump like etcdutl's --bump-revision.
func (w *World) restoreBackup(b *backup, members raft.Configuration, bump kv.Revision) {
	var state bytes.Buffer
	_ = b.state.Save(&state) // writing to memory can't fail

	var file strings.Builder
	cluster := replica.Backup{Last: b.last, Members: members, Bump: bump}
	config := w.replicaConfig(w.host(members.Voters[0]))
	name, log, err := cluster.Restore(config.Machine, &state, &file)
	if err != nil {
		panic("raftsim: " + err.Error()) // the state was saved by a member, and can't be damaged
	}

	for _, id := range members.Voters {
		w.replaceDisk(w.host(id), &name, file.String(), log)
		w.inheritCorruptions(id)
	}
	w.createCluster(members, b.last.Index)
	if bump > 0 { // the checkers can't account for the jump in revisions
		w.addExcuse(fmt.Sprintf("%s restarted with a revision that is %d higher", raft.Names(members.Voters), bump),
			property.NewCluster)
	}

	for _, id := range members.Voters {
		w.startMember(w.host(id))
	}
}

// replaceDisk stops member h and replaces its disk with one restored from a backup. The new disk holds only a file
// for snapshot, whose contents are data, and the initial WAL records in log.
func (w *World) replaceDisk(h *host, snapshot *raft.Snapshot, data string, log wal.Encoded) {
	if h.replica != nil {
		w.stopMember(h)
	}
	h.storage = storage.FromBackup(snapshot, data, log)
	h.slowDisk = action.SlowDisk{}
	h.offlineCore = w.readOfflineCore(h)
}

// execForceNewCluster restarts h as a single-member cluster, like etcd's --force-new-cluster.
func (w *World) execForceNewCluster(h *host) (skipReason trace.Cause) {
	if h.fatalErr != nil {
		return trace.CauseDead
	}

	w.traceAction(action.ForceNewCluster{Member: action.Target(h.id)})
	if h.replica != nil {
		w.stopMember(h)
	}
	if err := w.rewriteAsSingleMember(h); err != nil {
		w.failStart(h, err)
		// The action was executed, not skipped; failStart has traced the error.
		return trace.NoCause
	}

	h.offlineCore = w.readOfflineCore(h)
	before := h.cluster
	w.createCluster(h.offlineCore.Members(), w.committedPrefix(h))
	w.markFormerPeersRemoved(before, h.offlineCore.Last().Index)
	w.startMember(h)
	return trace.NoCause
}

// rewriteAsSingleMember rewrites stopped member h's WAL to make h the only member, like etcd's --force-new-cluster.
func (w *World) rewriteAsSingleMember(h *host) error {
	// First check that the member can recover from its disk, including its snapshot.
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
