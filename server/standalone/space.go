package standalone

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// A failed log write stops the node, so it keeps some space on the disk free. As the disk fills up, it first refuses
// writes that grow the store, then snapshots, and then deletes and compactions.
const (
	minFreeToGrow     = 8 << 20
	minFreeToSnapshot = 4 << 20
	minFreeToShrink   = 2 << 20
)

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

// space collects the node's current facts. The caller must hold n.mu.
func (n *Node) space() space {
	return space{
		free: n.freeBytes.Load(), unsynced: n.unsyncedBytes,
		snapshot: n.snapshot.remainingBytes, checkpoint: n.snapshot.checkpointBytes, mayFreeSoon: n.snapshot.job != nil,
		size: n.replica.Machine().Size(), quota: n.config.Limits.Quota, growthAhead: n.ahead.growth,
		alarm: n.alarmState(),
	}
}

// ownAlarm describes the last alarm NOSPACE that the node has raised itself.
type ownAlarm struct {
	index        raft.Index
	isDueToQuota bool
}

func (n *Node) alarmState() alarmState {
	switch {
	case n.replica.Applied() < n.alarm.index:
		return pendingAlarm
	case !slices.ContainsFunc(n.status.Load().Alarms, isNoSpace):
		return noAlarm
	case n.alarm.isDueToQuota:
		return quotaAlarm
	default:
		return diskAlarm
	}
}

func isNoSpace(a kv.MemberAlarm) bool { return a.Alarm == kv.NoSpace }

// noSpaceAlarm returns the request that raises this member's alarm NOSPACE.
func (n *Node) noSpaceAlarm() kv.Request {
	return kv.AlarmRequest{Action: kv.RaiseAlarm, Member: n.identity.Member, Alarm: kv.NoSpace}
}

// raiseNoSpace submits a request to raise the alarm NOSPACE. The caller must hold n.mu.
func (n *Node) raiseNoSpace(isDueToQuota bool) pendingReply {
	pending := n.submit(replica.Request{Request: n.noSpaceAlarm(), Caller: fullAccess}, load{})
	n.alarm = ownAlarm{n.replica.Node().Last().Index, isDueToQuota}
	return pending
}

// measureFreeSpace updates n.freeBytes, and tells the replica if the disk has become full or no longer is. The caller
// must not hold n.mu.
func (n *Node) measureFreeSpace() {
	n.measuring.Lock()
	free := n.storage.Free()
	before := n.freeBytes.Swap(free)
	n.measuring.Unlock()

	if wasFull, isFull := before < minFreeToShrink, free < minFreeToShrink; wasFull != isFull {
		n.locked(func() { n.step(replica.DiskSpace{Full: n.isDiskFull()}) })
		if isFull {
			n.config.Log.Error("the disk is full: writes fail, and leases don't expire, until there is space again",
				"data-dir", n.config.Dir, "free-bytes", free)
		} else {
			n.config.Log.Info("the disk has space again", "data-dir", n.config.Dir, "free-bytes", free)
		}
	}
}

// isDiskFull reports whether the node must write nothing at all.
func (n *Node) isDiskFull() bool { return n.freeBytes.Load() < minFreeToShrink }

// isDiskSmall reports whether a snapshot would take much of the free space.
func (n *Node) isDiskSmall() bool {
	return n.freeBytes.Load() < 2*n.replica.Store().Size()+minFreeToGrow
}
