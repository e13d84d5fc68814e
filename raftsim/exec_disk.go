package raftsim

import (
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/disk"
	"github.com/castaway-kv/castaway/raftsim/internal/storage"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
)

func (w *World) execSlowDisk(a action.SlowDisk) trace.Cause {
	return w.onDisk(a.Member, a, func(h *host) { w.setDiskSlowdown(h, a.Factor) })
}

func (w *World) execFillDisk(a action.FillDisk) trace.Cause {
	return w.onDisk(a.Member, a, func(h *host) { h.storage.LimitFreeSpace(a.Bytes) })
}

func (w *World) execFailSync(a action.FailSync) trace.Cause {
	return w.onDisk(a.Member, a, func(h *host) {
		h.storage.MarkFault()
		h.storage.FailNextSync()
	})
}

func (w *World) execLoseSync(a action.LoseSync) trace.Cause {
	return w.onDisk(a.Member, a, func(h *host) {
		h.storage.MarkFault()
		h.storage.LoseNextSync()
	})
}

func (w *World) execRepairDisk(a action.RepairDisk) trace.Cause {
	return w.onDisk(a.Member, a, w.repairDisk)
}

func (w *World) repairDisk(h *host) {
	w.setDiskSlowdown(h, 1)
	h.storage.ClearFaults()
}

func (w *World) execWipe(a action.Wipe) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		if h.replica != nil {
			w.crashMember(h, false)
		}
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: action.Wipe{Member: action.Target(h.id)}})
		h.storage.MarkFault()
		h.storage.Wipe()
		h.storage.Close()
		h.offlineCore = w.readOfflineCore(h)
		return trace.NoCause
	})
}

// onDisk traces a disk action with its target resolved, and calls do for that member.
func (w *World) onDisk(t action.Target, a action.Action, do func(*host)) trace.Cause {
	return w.onMember(t, func(h *host) trace.Cause {
		resolved := action.Retarget(a, func(action.Target) action.Target { return action.Target(h.id) })
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: resolved})
		do(h)
		return trace.NoCause
	})
}

func (w *World) execFlipBit(a action.FlipBit) trace.Cause {
	return w.damageByte(a.Member, a, a.Part, a.FromEnd, func(h *host, name string, at int64) {
		h.storage.FlipBit(name, 8*at)
	})
}

func (w *World) execUnreadableSector(a action.UnreadableSector) trace.Cause {
	return w.damageByte(a.Member, a, a.Part, a.FromEnd, func(h *host, name string, at int64) {
		h.storage.MakeUnreadable(name, int(at/disk.SectorSize))
	})
}

// damageByte applies do to one byte of a part of the disk.
func (w *World) damageByte(
	t action.Target, a action.Action, part action.DiskPart, fromEnd int64, do func(h *host, name string, at int64),
) trace.Cause {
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
	h.storage.MarkFault()
	do(h, name, at)
	w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a, N: uint64(at)})
	return trace.NoCause
}

func (w *World) execCopyDisk(a action.CopyDisk) trace.Cause {
	return w.onDisk(a.Member, a, func(h *host) { h.storage.SaveCopy() })
}

func (w *World) execRevertDisk(a action.RevertDisk) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case !h.storage.HasCopy():
			return trace.CauseNoCopy
		case h.fatalErr != nil:
			return trace.CauseDead
		}
		a.Member = action.Target(h.id)
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a})
		if h.replica != nil {
			w.stopMember(h)
		}
		h.storage.RevertToCopy()
		h.offlineCore = w.readOfflineCore(h)
		return trace.NoCause
	})
}

func (w *World) execCorruptValue(a action.CorruptValue) trace.Cause {
	return w.onMember(a.Member, func(h *host) trace.Cause {
		switch {
		case h.replica == nil:
			return trace.CauseDown
		case !h.isResponsive():
			return trace.CausePaused
		case !w.config.BeyondModel:
			return trace.CauseBeyondModel
		case !h.replica.Store().Corrupt(a.Key):
			return trace.CauseEmpty
		}
		a.Member = action.Target(h.id)
		w.emit(trace.Event{Kind: trace.ActionDone, Member: h.id, Action: a})
		w.allowBeyondModel(h, "a value in its store was corrupted")
		w.safety.SetStoresMayDiffer(true)
		w.stepMember(h, replica.TakeSnapshot{})
		return trace.NoCause
	})
}
