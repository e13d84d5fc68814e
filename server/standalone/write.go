package standalone

import (
	"cmp"
	"context"
	"errors"
	"math"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/replica"
)

// extraScanKeys is how many keys a write may visit in comparisons and deletions, beyond two scans of the whole store.
// That takes about 0.1 s.
const extraScanKeys = 8 << 20

// maxAlarms limits the alarms that clients raise, which they may do for members that don't exist. Every write and every
// status looks at all of them.
const maxAlarms = 100

// write is a request that needs a log entry, with estimates of its size and of its work.
type write struct {
	request kv.Request
	bytes   int64
	// keys is how many keys it visits in comparisons and deletions; ranges and puts are as in mvcc.WriteCost.
	keys, ranges, puts int64
	// growth and copies are the results of machine.Machine.Growth.
	growth, copies int64
	// mayMakeSpace is as in demand.
	mayMakeSpace bool
}

// submitWrite passes a write to the replica once there is capacity and space for it.
func (n *Node) submitWrite(ctx context.Context, in replica.Request) (pendingReply, error) {
	w := write{request: in.Request, bytes: int64(kv.MaxEncodedSize(in.Request) + len(in.Caller.User))}
	if !isMaintenance(w.request) {
		n.compactor.mayCompact.Store(true)
		w.mayMakeSpace = !n.KeepsAllHistory()
	}
	if w.mayMakeSpace {
		n.limitHistory(ctx)
	}

	for {
		decided, pending, err := n.offerWrite(ctx, in, &w)
		switch {
		case err != nil, decided == admit:
			return pending, err
		case decided == raiseAlarm:
			n.logChange(ctx, n.noSpaceAlarm(), n.awaitReply(ctx, pending).Err)
			return pendingReply{}, kv.ErrNoSpace
		case decided == refuse:
			return pendingReply{}, kv.ErrNoSpace
		}

		if err := n.makeSpace(ctx, w); errors.Is(err, kv.ErrNoSpace) {
			w.mayMakeSpace = false // so the next decision is final
		} else if err != nil {
			return pendingReply{}, err
		}
	}
}

// offerWrite waits until w can be decided. If the decision is to admit w or to raise the alarm, it submits that request
// before the facts can change.
func (n *Node) offerWrite(ctx context.Context, in replica.Request, w *write) (decision, pendingReply, error) {
	if n.freeBytes.Load() < minFreeToGrow+maxUnsyncedBytes+w.bytes {
		n.measureFreeSpace() // somebody may have made space
	}

	var decided decision
	var refusal error
	var pending pendingReply
	err := n.when(ctx, func() bool {
		decided, refusal = n.decideWrite(in.Caller, w)
		return decided != wait
	}, func() {
		switch decided {
		case admit:
			pending = n.admitWrite(in, w)
		case raiseAlarm:
			pending = n.raiseNoSpace(n.space().fitsDisk(n.demandOf(w))) // if the disk has space, the quota doesn't
		default: // the caller carries out the other decisions
		}
	})
	return decided, pending, cmp.Or(err, refusal)
}

// decideWrite applies the space policy to w, unless w must wait or be refused for another reason. Only such a refusal
// comes with an error. The caller must hold n.mu.
func (n *Node) decideWrite(caller auth.Caller, w *write) (decision, error) {
	// A request that is denied now must neither cost time nor take up space in the log.
	state := n.replica.Machine()
	if err := state.Authorize(caller, w.request); err != nil {
		return refuse, err
	}

	// The cost takes time to compute and changes while the write waits, so check the previous estimate first.
	if !n.hasCapacity(w) {
		return wait, nil
	}
	n.updateCost(w)

	alarm, isAlarm := w.request.(kv.AlarmRequest)
	switch {
	case errors.Is(state.CheckAlarms(w.request), kv.ErrCorrupt):
		return refuse, kv.ErrCorrupt
	case w.keys > n.maxScanKeys():
		return refuse, kv.ErrTooExpensive
	case isAlarm && alarm.Action == kv.RaiseAlarm && len(n.status.Load().Alarms) >= maxAlarms:
		return refuse, kv.ErrTooManyAlarms
	case !n.hasCapacity(w):
		return wait, nil
	}
	return n.space().decide(n.demandOf(w)), nil
}

// admitWrite submits w and accounts for its cost. The caller must hold n.mu.
func (n *Node) admitWrite(in replica.Request, w *write) pendingReply {
	keys := n.maxKeys(w)
	n.snapshot.replayCost += keys
	pending := n.submit(in, load{w.puts, w.bytes, n.maxGrowth(w)})
	if keys > machine.DefaultBudget {
		n.costlyTicket = n.lastTicket // other costly writes wait until this one has its reply; see hasCapacity
	}
	return pending
}

func (n *Node) demandOf(w *write) demand {
	return demand{w.bytes, w.growth, n.maxGrowth(w), w.mayMakeSpace}
}

// maxScanKeys returns how many keys a write may visit.
func (n *Node) maxScanKeys() int64 {
	// Size/VersionOverhead is an upper bound on the number of keys in the store.
	return min(extraScanKeys+2*n.replica.Store().Size()/mvcc.VersionOverhead, math.MaxInt32/2)
}

// updateCost estimates the work of w on the current store.
func (n *Node) updateCost(w *write) {
	c := n.replica.Store().WriteCost(w.request, int(n.maxScanKeys()))
	// The write after a clone copies a part of the index. That only matters in transactions beyond the usual size.
	const keysPerClone = 2048
	cloneKeys := max(0, c.Clones-kv.MaxTxnOps) * keysPerClone

	// Each of its own puts may add a key to each of its ranges.
	w.keys = c.Keys + c.Ranges*c.Puts + cloneKeys
	w.ranges, w.puts = c.Ranges, c.Puts
	w.growth, w.copies = n.replica.Machine().Growth(w.request)
}

// maxKeys returns how many keys w visits if all the puts that are ahead of it fall into all its ranges.
func (n *Node) maxKeys(w *write) int64 { return w.keys + w.ranges*n.ahead.puts }

// maxGrowth returns how many bytes w adds to the store if the writes that are ahead of it lengthen all the values that
// it copies.
func (n *Node) maxGrowth(w *write) int64 {
	longestValue := min(n.ahead.bytes, int64(cmp.Or(n.config.Limits.RequestBytes, kv.MaxRequestBytes)))
	return w.growth + w.copies*longestValue
}

// hasCapacity reports whether w can enter the replica now. Of the writes that cost more than a step's budget, only one
// is in the replica, so that other requests wait for one at most.
func (n *Node) hasCapacity(w *write) bool {
	_, costlyIsWaiting := n.waiting[n.costlyTicket]
	switch keys := n.maxKeys(w); {
	// In the second case, the puts ahead could push w over the limit, so it waits until they are applied.
	case keys > machine.DefaultBudget && costlyIsWaiting, keys > max(w.keys, n.maxScanKeys()):
		return false
	case w.bytes > largeWriteBytes && n.unsyncedBytes > maxUnsyncedBytes:
		return false
	}
	return len(n.waiting) < maxWaitingForWrite && n.snapshot.imported == nil
}
