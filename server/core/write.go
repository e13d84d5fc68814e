package core

import (
	"cmp"
	"errors"
	"math"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/replica"
)

// A write waits before it enters the log while one of these limits is reached.
const (
	// maxUnapplied limits the entries that haven't been applied. maxUnappliedInWasm is lower, so that small writes
	// can't outgrow the space that a browser's store has in reserve.
	maxUnapplied, maxUnappliedInWasm = 4096, 512
	// maxUnsyncedBytes limits the entries that wait for a sync. It only delays writes above largeWriteBytes.
	maxUnsyncedBytes, largeWriteBytes = 8 << 20, 4 << 10
)

// extraScanKeys is how many keys a write may visit in comparisons and deletions, beyond two scans of the whole store.
// That takes about 0.1 s.
const extraScanKeys = 8 << 20

// maxAlarms limits the alarms that clients raise, which they may do for members that don't exist. Every write and every
// status looks at all of them.
const maxAlarms = 100

// write is the part of a call that needs a log entry, with estimates of its size and of its work.
type write struct {
	bytes int64
	// keys is how many keys it visits in comparisons and deletions; ranges and puts are as in mvcc.WriteCost.
	keys, ranges, puts int64
	// growth and copies are the results of machine.Machine.Growth.
	growth, copies int64
	// mayMakeSpace is as in demand.
	mayMakeSpace bool
	// measurement is the number of the first measurement of the disk that started after the write arrived.
	measurement int

	// data is that of its entry, and load is what it has added to log.ahead. Both are zero until it enters the log.
	data string
	load load
}

// tryWrite logs or refuses x, unless it has to wait.
func (c *Core) tryWrite(x *call) bool {
	if isNew := x.measurement == 0; isNew {
		x.measurement = c.disk.started + 1
		x.bytes = int64(kv.MaxEncodedSize(x.request) + len(x.caller.User))
		if x.id != 0 && !isMaintenance(x.request) {
			c.compactor.mayCompact = true
			x.mayMakeSpace = true
		}
		if x.mayMakeSpace && c.limitHistory(x) {
			return false
		}
	}

	// Somebody else may have made space, or taken it.
	isShort := c.disk.free < AmpleSpace+x.bytes
	if (isShort || c.isMeasurementOld()) && c.disk.finished < x.measurement {
		c.measureSpace()
		return false
	}

	switch decided, err := c.decideWrite(x); decided {
	case wait:
		return false
	case admit:
		if replica.IsRead(x.request) { // a renewal, which logs a checkpoint
			return c.tryRead(x)
		}
		c.admitWrite(x)
	case refuse:
		c.answer(x, nil, cmp.Or(err, kv.ErrNoSpace))
	case raiseAlarm:
		x.isBusy = true
		request := kv.AlarmRequest{Action: kv.RaiseAlarm, Member: c.identity.Member, Alarm: kv.NoSpace}
		c.appendToLog(c.ownCall(request, func(kv.Response, error) { c.answer(x, nil, kv.ErrNoSpace) }))
		return false
	default:
		c.makeSpace(x)
		return false
	}
	return true
}

// decideWrite applies the space policy to x, unless x must wait or be refused for another reason. Only such a refusal
// comes with an error.
func (c *Core) decideWrite(x *call) (decision, error) {
	// A request that is denied now must neither cost time nor take up space in the log.
	if err := c.machine.Authorize(x.caller, x.request); err != nil {
		return refuse, err
	}

	// The cost takes time to compute and changes while the write waits, so check the previous estimate first.
	if !c.hasCapacity(x) {
		return wait, nil
	}
	c.updateCost(x)

	// A salvage can't tell that a logged change has failed, so refuse it here.
	if change, isChange := x.request.(kv.AuthRequest); isChange {
		if _, _, err := new(c.machine.Auth()).Apply(change); err != nil {
			return refuse, err
		}
	}

	alarm, isAlarm := x.request.(kv.AlarmRequest)
	switch {
	case errors.Is(c.machine.CheckAlarms(x.request), kv.ErrCorrupt):
		return refuse, kv.ErrCorrupt
	case x.keys > c.maxScanKeys():
		return refuse, kv.ErrTooExpensive
	case isAlarm && alarm.Action == kv.RaiseAlarm && len(c.machine.Alarms()) >= maxAlarms:
		return refuse, kv.ErrTooManyAlarms
	case !c.hasCapacity(x):
		return wait, nil
	}
	return c.space().decide(c.demandOf(x)), nil
}

// admitWrite logs x and accounts for its cost.
func (c *Core) admitWrite(x *call) {
	c.revokeOverdue()
	keys := c.maxKeys(x)
	c.snapshot.replayCost += keys
	x.load = load{x.puts, x.bytes, c.maxGrowth(x)}
	c.appendToLog(x)
	if isCostly(keys) {
		c.log.costlyIndex = c.log.last()
	}
}

func (c *Core) demandOf(x *call) demand {
	return demand{x.bytes, x.growth, c.maxGrowth(x), x.mayMakeSpace}
}

// maxScanKeys returns how many keys a write may visit.
func (c *Core) maxScanKeys() int64 {
	// Size/VersionOverhead is an upper bound on the number of keys in the store.
	return min(extraScanKeys+2*c.machine.Store().Size()/mvcc.VersionOverhead, math.MaxInt32/2)
}

// updateCost estimates the work of x on the current store.
func (c *Core) updateCost(x *call) {
	cost := c.machine.Store().WriteCost(x.request, int(c.maxScanKeys()))
	// The write after a clone copies a part of the index. That only matters in transactions beyond the usual size.
	const keysPerClone = 2048
	cloneKeys := max(0, cost.Clones-kv.MaxTxnOps) * keysPerClone

	// Each of its own puts may add a key to each of its ranges.
	x.keys = cost.Keys + cost.Ranges*cost.Puts + cloneKeys
	x.ranges, x.puts = cost.Ranges, cost.Puts
	x.growth, x.copies = c.machine.Growth(x.request)
}

// maxKeys returns how many keys x visits if all the puts that are ahead of it fall into all its ranges.
func (c *Core) maxKeys(x *call) int64 { return x.keys + x.ranges*c.log.ahead.puts }

// maxGrowth returns how many bytes x adds to the store if the writes that are ahead of it lengthen all the values that
// it copies.
func (c *Core) maxGrowth(x *call) int64 {
	longestValue := min(c.log.ahead.bytes, int64(cmp.Or(c.config.Limits.RequestBytes, kv.MaxRequestBytes)))
	return x.growth + x.copies*longestValue
}

// hasCapacity reports whether x can enter the log now. Only one costly write is in there at a time, so that other
// requests wait for one at most.
func (c *Core) hasCapacity(x *call) bool {
	switch keys := c.maxKeys(x); {
	case isCostly(keys) && !c.log.hasApplied(c.log.costlyIndex), !c.log.hasApplied(c.log.barrier):
		return false
	case keys > max(x.keys, c.maxScanKeys()): // the puts ahead could push x over the limit
		return false
	case x.bytes > largeWriteBytes && c.log.unsyncedBytes > maxUnsyncedBytes:
		return false
	case c.config.InWasm && len(c.log.calls) >= maxUnappliedInWasm:
		return false
	}
	return len(c.log.calls) < maxUnapplied && c.snapshot.imported == nil
}
