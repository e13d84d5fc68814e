package raftsim

import (
	"errors"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// openReplica recovers a member from its disk, and enforces the fault model of docs/reference/faults.md. A member may
// lose acknowledged data if it can detect that, because it then takes precautions. An undetectable loss is allowed
// only if the other members can tolerate it, or with Config.BeyondModel. Otherwise the loss is undone.
func (w *World) openReplica(h *host) (*replica.Replica, replica.OpenReport, error) {
	r, report, err := w.openUnchecked(h)
	// A member that disaster recovery has left in an old cluster is no longer checked.
	if err != nil || w.isAbandoned(h) {
		return r, report, err
	}
	if !w.safety.HasLostState(h.id, r.Node()) || w.isAwareOfLoss(h, r, &report) {
		return r, report, err
	}

	switch {
	case w.safety.ToleratesLoss(h.id, r.Node(), lists.Map(w.currentCores(), replica.Core.Members)):
		term, index := w.safety.AcceptLoss(h.id, r.Node())
		w.emit(trace.Event{Kind: trace.DataLossUndetected, Member: h.id, Term: term, Index: index})
	case w.allowBeyondModel(h, "it lost acknowledged state without detecting it", property.Amnesia):
		w.safety.ResetAcked(h.id)
	default:
		h.storage.UndoLoss() // this can't bring back what an injected bug or an operator has discarded
		if r, report, err = w.openUnchecked(h); err != nil || !w.safety.HasLostState(h.id, r.Node()) {
			e := trace.Event{Kind: trace.FaultSkipped, Member: h.id, Cause: trace.CauseBeyondModel}
			w.reportSkip(h.diskFault, e)
		}
		return r, report, err
	}

	// The loss is allowed, so make it permanent: a later UndoLoss must not reverse it.
	h.storage.Accept()
	return r, report, nil
}

// currentCores returns the Raft nodes of the current cluster's members, including those that are down.
func (w *World) currentCores() (cores []replica.Core) {
	for i := range w.hosts {
		if h := &w.hosts[i]; h.core() != nil && !w.isAbandoned(h) {
			cores = append(cores, h.core())
		}
	}
	return cores
}

// isAwareOfLoss reports whether member h, which lost data on disk, noticed all of that loss when it restarted. r and
// report are the results of replica.Open. A loss that only an injected bug has hidden counts as noticed.
func (w *World) isAwareOfLoss(h *host, r *replica.Replica, report *replica.OpenReport) bool {
	if report.Loss == nil && report.SnapshotErr == nil {
		return h.storage.ShowsLoss() // if an injected bug overlooks the loss, the loss must not be undone
	}
	return w.safety.KnowsExtentOfLoss(h.id, r.Node(), report.Lost.Index)
}

// openUnchecked recovers member h's replica from its disk, without checking whether acknowledged data was lost. The
// result is exactly what the bytes on the disk show, or an error, so that a wrong recovery can't pass for a loss.
func (w *World) openUnchecked(h *host) (*replica.Replica, replica.OpenReport, error) {
	return h.storage.Open(w.replicaConfig(h))
}

// isFatal reports whether an error of replica.Open means that the member can never start again.
func isFatal(err error) bool {
	return errors.Is(err, replica.ErrWiped) || errors.As(err, new(*wal.NoBaseError))
}

// allowBeyondModel reports whether Config.BeyondModel permits a fault of member h that is outside the fault model. If
// so, the fault becomes an excuse for later violations of the properties that it breaks.
func (w *World) allowBeyondModel(h *host, description string, kind property.Fault) bool {
	if !w.config.BeyondModel {
		return false
	}
	w.addExcuse(raft.Name(h.id)+": "+description, kind)
	w.emit(trace.Event{Kind: trace.BeyondModel, Member: h.id})
	return true
}
