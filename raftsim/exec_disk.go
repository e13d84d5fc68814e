package raftsim

import (
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/disk"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

// repairDisk restores the normal speed of h's disk and clears its injected faults. Corrupted data stays corrupted.
func (w *World) repairDisk(h *host) {
	w.setDiskSlowdown(h, action.SlowDisk{})
	w.cancelSyncFault(h)
	h.storage.ClearFaults()
}

// execWipe crashes h and erases its disk.
func (w *World) execWipe(h *host) (skipReason trace.Cause) {
	if h.replica != nil {
		w.crashMember(h, false)
	}
	w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: action.Wipe{Member: action.Target(h.id)}})

	w.markDiskFault(h)
	h.storage.Wipe()
	h.storage.Close()
	h.offlineCore = w.readOfflineCore(h)
	return trace.NoCause
}

// onDisk records disk action a in the trace, and calls fn to apply it to member t. It skips both if t does not exist.
func (w *World) onDisk(t action.Target, a action.Action, fn func(*host)) (skipReason trace.Cause) {
	return w.onMember(t, func(h *host) trace.Cause {
		resolved := action.Retarget(a, func(action.Target) action.Target { return action.Target(h.id) })
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: resolved})
		fn(h)
		return trace.NoCause
	})
}

// execFlipBit flips one bit in a.Member's newest WAL segment or snapshot file.
func (w *World) execFlipBit(a action.FlipBit) (skipReason trace.Cause) {
	return w.damageByte(a.Member, a, a.Part, a.FromEnd, func(h *host, name string, at int64) {
		h.storage.FlipBit(name, 8*at)
	})
}

// execUnreadableSector makes reads of one sector of a.Member's newest WAL segment or snapshot file fail.
func (w *World) execUnreadableSector(a action.UnreadableSector) (skipReason trace.Cause) {
	return w.damageByte(a.Member, a, a.Part, a.FromEnd, func(h *host, name string, at int64) {
		h.storage.MakeUnreadable(name, int(at/disk.SectorSize))
	})
}

// damageByte injects disk corruption into member t's newest WAL or snapshot file, as part selects. It picks the byte
// fromEnd bytes before the last, or a random byte if fromEnd is negative, and calls corruptFn with the file's name and
// that offset. Action a is only recorded in the trace.
func (w *World) damageByte(
	t action.Target, a action.Action, part action.DiskPart, fromEnd int64,
	corruptFn func(h *host, name string, at int64),
) (skipReason trace.Cause) {
	h := w.resolveTarget(t)
	if h == nil {
		return missingTargetCause(t)
	}

	prefix := storage.LogDir
	if part == action.SnapshotPart {
		prefix = storage.SnapshotDir
	}
	name, size := h.storage.NewestFile(prefix)
	if size == 0 {
		return trace.CauseEmpty
	}

	at := size - 1 - fromEnd
	if fromEnd < 0 {
		h.damageChoices++
		key := random.Key{Purpose: random.DamageOffset, From: uint16(h.id), Ordinal: h.damageChoices}
		at = int64(w.rng.Choose(key, uint64(size)))
	}
	if at < 0 {
		return trace.CauseEmpty
	}

	w.markDiskFault(h)
	corruptFn(h, name, at)
	w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a, N: uint64(at)})
	return trace.NoCause
}

// execRevertDisk stops h and rolls its disk back to the copy that CopyDisk saved.
func (w *World) execRevertDisk(h *host) (skipReason trace.Cause) {
	switch {
	case !h.storage.HasCopy():
		return trace.CauseNoCopy
	case h.fatalErr != nil:
		return trace.CauseDead
	}

	a := action.RevertDisk{Member: action.Target(h.id)}
	w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a})
	if h.replica != nil {
		w.stopMember(h)
	}
	h.diskFault = w.running
	h.storage.RevertToCopy()
	h.offlineCore = w.readOfflineCore(h)
	return trace.NoCause
}

// execCorruptValue silently corrupts the value of a.Key in a.Member's store. It requires Config.BeyondModel.
func (w *World) execCorruptValue(a action.CorruptValue) (skipReason trace.Cause) {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case !h.isResponsive():
			return h.unresponsiveCause()
		case !w.config.BeyondModel:
			return trace.CauseBeyondModel
		case !h.replica.Store().Corrupt(a.Key):
			return trace.CauseEmpty
		}

		a.Member = action.Target(h.id)
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a})

		// The stores never agree again, so the cluster can only settle by comparing them and raising the alarm.
		breaks := property.WrongData.Breaks()
		if comparesStores := w.config.CorruptCheckTime != 0 && w.config.Options.Forward; !comparesStores {
			breaks = append(breaks, property.Liveness)
		}
		const fault = "a value in its store was corrupted"
		w.allowBeyondModel(h, fault, 0) // it excuses only its own effects
		excuse := &Excuse{raft.Name(h.id) + ": " + fault, w.now, w.record.LogicalTime(), breaks}
		w.addCorruption(corruption{Excuse: excuse, member: h.id, key: a.Key})
		w.safety.SetStoresMayDiffer(true)

		// The snapshot makes the corruption survive a restart.
		w.stepMember(h, replica.TakeSnapshot{})
		return trace.NoCause
	})
}
