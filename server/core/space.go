package core

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
)

// The node keeps some space on the disk free, so that it can still make more. As the disk fills up, it first refuses
// writes that grow the store, then snapshots, and then deletes and compactions. The rest is for expiring leases.
const (
	minFreeToGrow     = 8 << 20
	minFreeToSnapshot = 4 << 20
	minFreeToShrink   = 2 << 20
)

// AmpleSpace is the free space with which the node accepts all writes.
const AmpleSpace = minFreeToGrow + maxUnsyncedBytes

// space holds the facts that decide whether a write fits. All sizes are in bytes.
type space struct {
	// free is the free space on the disk, of which the records that wait for a sync will take unsynced.
	free, unsynced int64
	// snapshot is what the current snapshot has yet to write.
	snapshot int64
	// mayFreeSoon is set from the start of a snapshot until the files that it replaces are deleted.
	mayFreeSoon bool

	// size is how much of the quota the store uses. A negative quota means no limit.
	size, quota int64
	// growthAhead is the most that the writes in progress can add to size.
	growthAhead int64

	// hasAlarm is set during the alarm NOSPACE, which forbids writes that grow the store. Only a stand-in for etcd
	// raises it, when the quota is exceeded. The next write that fits disarms it, unless keepsAlarm is set.
	hasAlarm, raisesAlarm, keepsAlarm bool
}

// demand is the space that a write needs. The zero value is a tiny write that doesn't grow the store, such as an alarm.
type demand struct {
	// bytes is the size of its log entry.
	bytes int64
	// growth is the most that it would add to the store now, and maxGrowth the most after the writes in progress. Both
	// are 0 unless the request is of a kind that grows the store.
	growth, maxGrowth int64
	// mayMakeSpace lets the node discard history, take a snapshot, or disarm the alarm for this write.
	mayMakeSpace bool
}

// decision says what to do with a write.
type decision int

const (
	// wait means deciding again when the work in progress has advanced.
	wait decision = iota
	admit
	// refuse and raiseAlarm both fail the write with kv.ErrNoSpace.
	refuse
	raiseAlarm

	// The remaining decisions remove one obstacle, after which the write is decided again.
	compactHistory
	disarmAlarm
	defragment
)

// decide is the node's space policy.
func (s space) decide(w demand) decision {
	grows := w.growth > 0
	fitsDisk := s.fitsDisk(w)
	fitsQuota := s.fitsQuota(w.growth)
	isForbidden := grows && s.hasAlarm

	switch {
	case isForbidden && s.keepsAlarm:
		return refuse
	case !fitsDisk && s.mayFreeSoon:
		return wait // a snapshot needs its space only for a while
	case grows && fitsQuota && !s.fitsQuota(s.growthAhead+w.maxGrowth):
		return wait // these are upper estimates, so only applying the writes ahead shows whether it fits
	case fitsDisk && fitsQuota && !isForbidden:
		return admit

	case !w.mayMakeSpace && !fitsQuota && s.raisesAlarm && !s.hasAlarm && s.fitsDisk(demand{}):
		return raiseAlarm
	case !w.mayMakeSpace:
		return refuse

	case !fitsQuota:
		return compactHistory
	case !fitsDisk:
		return defragment
	default:
		return disarmAlarm
	}
}

func (s space) fitsDisk(w demand) bool {
	reserve := int64(minFreeToShrink)
	if w.growth > 0 {
		reserve = minFreeToGrow
	}
	if w.bytes > largeWriteBytes { // small writes hardly compete with a snapshot, so they need not wait for it
		reserve += s.snapshot
	}
	return s.free >= s.unsynced+w.bytes+reserve
}

// fitsQuota reports whether the store may grow by the given number of bytes.
func (s space) fitsQuota(growth int64) bool {
	return s.quota < 0 || growth == 0 || s.size+growth < s.quota
}

// space collects the node's current facts.
func (c *Core) space() space {
	return space{
		free: c.disk.free, unsynced: c.log.unsyncedBytes,
		snapshot: c.snapshot.remainingBytes, mayFreeSoon: c.snapshot.isRunning,
		size: quotaSize(c.machine), quota: c.config.Limits.Quota, growthAhead: c.log.ahead.growth,
		hasAlarm: slices.ContainsFunc(c.machine.Alarms(), isNoSpace), raisesAlarm: c.config.EtcdSchedule,
		keepsAlarm: c.keepsAlarm(),
	}
}

// quotaSize returns how much of the quota a state uses. The deletions that a compaction has to keep don't count, or a
// store that is full of small keys would stay full after all of them are deleted.
func quotaSize(state *machine.Machine) int64 { return state.Size() - state.Store().DeletionBytes() }

// keepsAlarm reports whether only a client disarms the alarm NOSPACE, as in etcd without automatic compaction.
func (c *Core) keepsAlarm() bool { return c.config.EtcdSchedule && c.history.KeepAll }

func isNoSpace(a kv.MemberAlarm) bool { return a.Alarm == kv.NoSpace }

// isDiskFull reports whether the node writes nothing but revocations.
func (c *Core) isDiskFull() bool { return c.disk.free < minFreeToShrink }

// isDiskSmall reports whether a snapshot would take much of the free space.
func (c *Core) isDiskSmall() bool { return c.disk.free < 2*c.machine.Store().Size()+minFreeToGrow }
