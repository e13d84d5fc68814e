package raftsim

import (
	"errors"
	"fmt"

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
	if err != nil || w.isAbandoned(h) || !w.safety.HasLostState(h.id, r.Node()) || w.isAwareOfLoss(h, r, &report) {
		return r, report, err
	}
	switch {
	case w.safety.ToleratesLoss(h.id, r.Node(), w.configsInUse()):
		term, index := w.safety.AcceptLoss(h.id, r.Node())
		w.emit(trace.Event{Kind: trace.DataLossUndetected, Member: h.id, Term: term, Index: index})
	case w.allowBeyondModel(h, "it lost acknowledged state without detecting it"):
		w.safety.ResetAcked(h.id)
	default:
		w.emit(trace.Event{Kind: trace.FaultSkipped, Member: h.id, Cause: trace.CauseBeyondModel})
		h.storage.UndoLoss()
		return w.openUnchecked(h)
	}
	h.storage.Accept()
	return r, report, nil
}

// configsInUse returns the configuration of each member of the current cluster.
func (w *World) configsInUse() (configs []raft.Configuration) {
	for i := range w.hosts {
		if n := w.hosts[i].core(); n != nil && !w.isAbandoned(&w.hosts[i]) {
			configs = append(configs, n.Members())
		}
	}
	return configs
}

// isAwareOfLoss reports whether a member that has lost data knows, or should know, the full extent of the loss.
func (w *World) isAwareOfLoss(h *host, r *replica.Replica, report *replica.OpenReport) bool {
	if report.Loss == nil && report.SnapshotErr == nil {
		return w.isLossDetectable(h) // if a replaced rule overlooks the loss, that bug must take effect
	}
	return w.safety.KnowsExtentOfLoss(h.id, r.Node(), report.Lost.Index)
}

// openUnchecked recovers a member from its disk without enforcing the fault model.
func (w *World) openUnchecked(h *host) (*replica.Replica, replica.OpenReport, error) {
	found, err := h.storage.Contents()
	if err != nil {
		return nil, replica.OpenReport{}, err
	}
	return replica.Open(w.replicaConfig(h), found)
}

// isLossDetectable reports whether recovery with the standard rules would detect a loss on a member's disk.
func (w *World) isLossDetectable(h *host) bool {
	found, err := h.storage.Contents()
	if err != nil {
		return true
	}
	log, err := wal.Recover(found.Log, wal.StandardRules())
	return err != nil || log.Loss != nil
}

// isFatal reports whether an error of replica.Open means that the member can never start again.
func isFatal(err error) bool {
	var noBase *wal.NoBaseError
	return errors.Is(err, replica.ErrWiped) || errors.As(err, &noBase)
}

// allowBeyondModel reports whether the run permits a fault beyond the fault model. If so, the
// fault excuses all later violations.
func (w *World) allowBeyondModel(h *host, what string) bool {
	if !w.config.BeyondModel {
		return false
	}
	if w.excuse == "" {
		w.excuse = fmt.Sprintf("%s: %s", raft.Name(h.id), what)
	}
	w.emit(trace.Event{Kind: trace.BeyondModel, Member: h.id})
	return true
}
