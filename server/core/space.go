package core

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
)

// A failed log write stops the node, so it keeps some space on the disk free. As the disk fills up, it first refuses
// writes that grow the store, then snapshots, and then deletes and compactions.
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
	// snapshot and checkpoint are what the current snapshot has yet to write to its own file and to the log.
	snapshot, checkpoint int64
	// mayFreeSoon is set from the start of a snapshot until the files that it replaces are deleted.
	mayFreeSoon bool

	// size is how much of the quota the store uses. A negative quota means no limit.
	size, quota int64
	// growthAhead is the most that the writes in progress can add to size.
	growthAhead int64

	alarm alarmState
}

// alarmState is the state of the alarm NOSPACE, which forbids writes that grow the store.
type alarmState int

const (
	noAlarm alarmState = iota
	// pendingAlarm is in the log but hasn't been applied yet.
	pendingAlarm
	// quotaAlarm is known to be due to the quota.
	quotaAlarm
	// diskAlarm may be due to the disk. That includes an alarm from a client or from before a restart.
	diskAlarm
)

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
	isForbidden := grows && s.alarm != noAlarm

	switch {
	case !fitsDisk && s.mayFreeSoon:
		return wait // a snapshot needs its space only for a while
	case grows && s.alarm == pendingAlarm:
		return wait // behind the alarm, the write would enter the log only to fail
	case grows && fitsQuota && !s.fitsQuota(s.growthAhead+w.maxGrowth):
		return wait // these are upper estimates, so only applying the writes ahead shows whether it fits
	case fitsDisk && fitsQuota && !isForbidden:
		return admit

	case !w.mayMakeSpace && grows && s.alarm == noAlarm && s.fitsDisk(demand{}):
		return raiseAlarm
	case !w.mayMakeSpace:
		return refuse

	case !fitsQuota:
		return compactHistory
	case fitsDisk && s.alarm == quotaAlarm:
		return disarmAlarm
	default:
		return defragment // an alarm that the disk may have caused stays until a snapshot has fit
	}
}

func (s space) fitsDisk(w demand) bool {
	reserve := int64(minFreeToShrink)
	if w.growth > 0 {
		reserve = minFreeToGrow + s.checkpoint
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
		snapshot: c.snapshot.remainingBytes, checkpoint: c.snapshot.checkpointBytes, mayFreeSoon: c.snapshot.isRunning,
		size: c.machine.Size(), quota: c.config.Limits.Quota, growthAhead: c.log.ahead.growth,
		alarm: c.alarmState(),
	}
}

// ownAlarm describes the last alarm NOSPACE that the node has raised itself.
type ownAlarm struct {
	index        raft.Index
	isDueToQuota bool
}

func (c *Core) alarmState() alarmState {
	switch {
	case c.log.applied.Index < c.alarm.index:
		return pendingAlarm
	case !slices.ContainsFunc(c.machine.Alarms(), isNoSpace):
		return noAlarm
	case c.alarm.isDueToQuota:
		return quotaAlarm
	default:
		return diskAlarm
	}
}

func isNoSpace(a kv.MemberAlarm) bool { return a.Alarm == kv.NoSpace }

// raiseNoSpace logs a request to raise the alarm NOSPACE, and calls done once that has an outcome.
func (c *Core) raiseNoSpace(isDueToQuota bool, done func()) {
	request := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: c.identity.Member, Alarm: kv.NoSpace}
	c.appendToLog(c.ownCall(request, func(kv.Response, error) { done() }))
	c.alarm = ownAlarm{c.log.last(), isDueToQuota}
}

// isDiskFull reports whether the node must write nothing at all.
func (c *Core) isDiskFull() bool { return c.disk.free < minFreeToShrink }

// isDiskSmall reports whether a snapshot would take much of the free space.
func (c *Core) isDiskSmall() bool { return c.disk.free < 2*c.machine.Store().Size()+minFreeToGrow }
