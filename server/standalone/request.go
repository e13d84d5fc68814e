package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/server/frontend"
)

// Backpressure. A request waits before it enters the replica while one of these limits is reached.
const (
	// maxWaitingForWrite and maxWaitingForRead limit the requests that are in the replica without a reply, including
	// those whose clients have given up. Reads and keep-alives have the higher limit, so that writes can't displace
	// them.
	maxWaitingForWrite, maxWaitingForRead = 4096, 16384
	// maxUnsyncedBytes limits the log records that wait for a sync. It only delays writes above largeWriteBytes.
	maxUnsyncedBytes, largeWriteBytes = 8 << 20, 4 << 10
)

// extraResponseBytes is how much larger than the store a response may be. So any range can be read, but a transaction
// can't multiply a large one.
const extraResponseBytes = 64 << 20

// extraScanKeys is how many keys a write may visit in comparisons and deletions, beyond two scans of the whole store.
// That takes about 0.1 s.
const extraScanKeys = 8 << 20

// maxAlarms limits the alarms that clients raise, which they may do for members that don't exist. Every write and every
// status looks at all of them.
const maxAlarms = 100

// Do implements server.Node.Do.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if reflect.ValueOf(request).Kind() != reflect.Struct {
		return nil, fmt.Errorf("server: expected a request of package kv by value, found %T", request)
	}
	if err := checkComparisons(request); err != nil {
		return nil, err
	}

	response, err := n.Execute(ctx, request)
	if err != nil {
		return nil, n.explainLimit(err)
	}
	return response, nil
}

// explainLimit adds the limit to an error that reports one. The errors of package kv have etcd's texts, which lack it,
// and must stay unchanged on the network because clients compare them.
func (n *Node) explainLimit(err error) error {
	switch limits := n.config.Limits; {
	case errors.Is(err, kv.ErrTooManyOps):
		return fmt.Errorf("%w: Compare, Success and Failure may each have %d items, and fewer if nested; split the "+
			"transaction, or raise Config.Limits.TxnOps", err, cmp.Or(limits.TxnOps, kv.MaxTxnOps))
	case errors.Is(err, kv.ErrTooLarge):
		return fmt.Errorf("%w: a write may have %d bytes; split it, or raise Config.Limits.RequestBytes",
			err, cmp.Or(limits.RequestBytes, kv.MaxRequestBytes))
	case errors.Is(err, kv.ErrTTLTooLarge):
		return fmt.Errorf("%w: the maximum is %d seconds", err, int64(kv.MaxTTL))
	case errors.Is(err, kv.ErrNoSpace) && limits.Quota >= 0:
		return fmt.Errorf("%w: the store has %d bytes, and Config.Limits.Quota is %d; delete keys or raise "+
			"the quota, or, if this write fits beside them, free disk space or disarm the alarm NOSPACE",
			err, n.Status().Size, limits.Quota)
	}
	return err
}

// ErrInvalidCompare is documented in package server.
var ErrInvalidCompare = errors.New("server: invalid comparison")

// checkComparisons returns ErrInvalidCompare or nil.
func checkComparisons(request kv.Request) error {
	txn, _ := request.(kv.TxnRequest)
	for _, c := range txn.Compare {
		switch {
		case c.Target > kv.TargetLease || c.Operator > kv.NotEqual:
			return fmt.Errorf("%w of %q: unknown Target or Operator", ErrInvalidCompare, c.Key)
		case c.Target != kv.TargetValue && c.Value != "":
			return fmt.Errorf("%w of %q: Value is ignored unless Target is kv.TargetValue", ErrInvalidCompare, c.Key)
		case c.Target == kv.TargetValue && c.Number != 0:
			return fmt.Errorf("%w of %q: kv.TargetValue ignores Number, and compares Value", ErrInvalidCompare, c.Key)
		}
	}
	for _, op := range slices.Concat(txn.Success, txn.Failure) {
		if err := checkComparisons(op); err != nil {
			return err
		}
	}
	return nil
}

// MayHaveApplied implements server.MayHaveApplied.
func MayHaveApplied(err error) bool {
	return slices.ContainsFunc(
		[]error{ErrStopped, kv.ErrTimeout, kv.ErrResponseLost, context.Canceled, context.DeadlineExceeded},
		func(ambiguous error) bool { return errors.Is(err, ambiguous) })
}

// do is ExecuteInOrder without the interceptor.
func (n *Node) do(ctx context.Context, request kv.Request, admitted func()) (kv.Response, error) {
	if err := cmp.Or(n.config.Limits.Validate(request), n.revokeExpired(ctx)); err != nil {
		admitted()
		return nil, err
	}

	reply := n.propose(ctx, request, admitted)
	n.logChange(ctx, request, reply.Err)
	if reply.Err != nil {
		return nil, reply.Err
	}
	if err := n.checkpointLease(ctx, reply.Response); err != nil {
		return nil, err
	}

	limit := n.status.Load().Size + extraResponseBytes
	runLongRead := func(read func()) error {
		select {
		case n.longReads <- struct{}{}:
			defer func() { <-n.longReads }()
			read()
			return ctx.Err()
		case <-ctx.Done():
			return ctx.Err()
		case <-n.stopped:
			return ErrStopped
		}
	}
	response, err := mvcc.Finisher{MaxBytes: limit, Run: runLongRead}.Finish(reply.Response)
	if errors.Is(err, kv.ErrResponseTooLarge) && !replica.IsRead(request) {
		// The write has taken effect, so its error must not look like a refusal.
		err = kv.ErrResponseLost
	}
	if err == nil {
		n.holdForNextRead(request, response)
	}
	return response, err
}

// logChange logs a change of the alarms, or of the users and roles, that has ended with err. That includes one whose
// client has not waited for the outcome.
func (n *Node) logChange(ctx context.Context, request kv.Request, err error) {
	verb := "changed"
	if err != nil {
		verb = "may have changed"
	}
	if (err != nil && !MayHaveApplied(err)) || replica.IsRead(request) {
		return
	}

	switch request.(type) {
	case kv.AuthRequest:
		n.config.Log.Info(verb+" users or roles", "request", fmt.Sprint(request), "by", frontend.Caller(ctx).User)
	case kv.AlarmRequest:
		n.config.Log.Warn(verb+" an alarm", "request", fmt.Sprint(request), "data-dir", n.config.Dir,
			"free-bytes", n.freeBytes.Load(), "size", n.Status().Size, "quota", n.config.Limits.Quota)
	}
}

// propose passes a request to the replica and waits for its reply. If no space can be made for the request, it raises
// the NoSpace alarm instead.
func (n *Node) propose(ctx context.Context, request kv.Request, admitted func()) replica.Reply {
	in := replica.Request{Request: request, Caller: frontend.Caller(ctx)}
	if replica.IsRead(request) {
		admitted()
		if err := n.lockWhen(ctx, func() bool { return len(n.waiting) < maxWaitingForRead }); err != nil {
			return replica.Reply{Err: err}
		}
		return n.stepAndUnlock(ctx, in, load{})
	}

	w := write{request: request, bytes: int64(kv.MaxEncodedSize(request) + len(in.Caller.User))}
	if !isMaintenance(request) {
		n.compactor.hasWritten.Store(true)
	}
	mayCompact := !isMaintenance(request) && !n.config.Compaction.KeepAll
	if mayCompact {
		n.limitHistory(ctx)
	}

	err := n.admit(ctx, in.Caller, &w)
	for errors.Is(err, kv.ErrNoSpace) && mayCompact {
		if err = n.makeSpace(ctx, w); err != nil {
			break
		}
		err = n.admit(ctx, in.Caller, &w)
	}
	if errors.Is(err, kv.ErrNoSpace) && kv.Grows(request) {
		n.raiseNoSpace(ctx, &w)
	}

	admitted()
	if err != nil {
		return replica.Reply{Err: err}
	}

	// admit has returned with n.mu held.
	keys := n.maxKeys(&w)
	n.snapshot.replayCost += keys
	if keys > machine.DefaultBudget {
		// Other costly writes wait until this one has its reply; see hasCapacity.
		n.costlyTicket = n.lastTicket + 1 // the ticket that it is about to get
	}
	return n.stepAndUnlock(ctx, in, load{w.puts, w.bytes, n.maxGrowth(&w)})
}

// admit returns with n.mu held when w can enter the log. Otherwise it returns the reason why not, without the lock.
func (n *Node) admit(ctx context.Context, caller auth.Caller, w *write) error {
	if n.freeBytes.Load() < minFreeToGrow+maxUnsyncedBytes+w.bytes {
		n.measureFreeSpace() // somebody may have made space
	}

	var refusal error
	err := n.lockWhen(ctx, func() bool {
		// A request that is denied now must neither cost time nor take up space in the log.
		if refusal = n.replica.Machine().Authorize(caller, w.request); refusal != nil {
			return true
		}
		// The cost takes time to compute, and changes while the write waits.
		if !n.hasCapacity(w) {
			return false
		}
		isTooExpensive := !n.updateCost(w) // then it is refused below, and need not wait
		return isTooExpensive || n.hasCapacity(w)
	})
	if err != nil {
		return err
	}

	// A request that an alarm forbids would also fail when it is applied, but it would take up space in the log.
	refusal = cmp.Or(refusal, n.replica.Machine().CheckAlarms(w.request))
	switch alarm, isAlarm := w.request.(kv.AlarmRequest); {
	case refusal != nil:
	case w.keys > n.maxScanKeys():
		refusal = kv.ErrTooExpensive
	case isAlarm && alarm.Action == kv.RaiseAlarm && len(n.status.Load().Alarms) >= maxAlarms:
		refusal = kv.ErrTooManyAlarms
	case n.hasSpace(w):
		return nil
	default:
		refusal = kv.ErrNoSpace
	}
	n.mu.Unlock()
	return refusal
}

// raiseNoSpace raises the alarm NoSpace, unless it is raised already, or its log entry does not fit. Nor does it if the
// refused write fits by now, because somebody has freed space or has disarmed the alarm that refused it.
func (n *Node) raiseNoSpace(ctx context.Context, refused *write) {
	canDecide := func() bool {
		// An alarm shows only once it is applied. Wait for the previous one, or each refused write would log another.
		if n.replica.Applied() < n.snapshot.alarmIndex {
			return false
		}
		// A snapshot takes space only for a while, which is no reason for a new alarm.
		return len(n.noSpaceAlarms()) > 0 || !n.mustAwaitSnapshot(refused)
	}
	if n.lockWhen(ctx, canDecide) != nil {
		return
	}
	if len(n.noSpaceAlarms()) > 0 || n.hasSpace(refused) || !n.hasSpace(&write{request: n.noSpaceAlarm()}) {
		n.mu.Unlock()
		return
	}

	n.snapshot.alarmIndex = n.replica.Node().Last().Index + 1 // the entry that it is about to get
	// If the disk has space for the write, it was the quota that refused it.
	n.snapshot.isQuotaAlarm = n.fitsDisk(refused)
	reply := n.stepAndUnlock(ctx, replica.Request{Request: n.noSpaceAlarm(), Caller: fullAccess}, load{})
	n.logChange(ctx, n.noSpaceAlarm(), reply.Err)
}

// write is a request that needs a log entry, with estimates of its size and of its work.
type write struct {
	request kv.Request
	bytes   int64
	// keys is how many keys it visits in comparisons and deletions; ranges and puts are as in mvcc.WriteCost.
	keys, ranges, puts int64
	// growth and copies are the results of machine.Machine.Growth.
	growth, copies int64
}

// maxScanKeys returns how many keys a write may visit.
func (n *Node) maxScanKeys() int64 {
	// Size/VersionOverhead is an upper bound on the number of keys in the store.
	return min(extraScanKeys+2*n.replica.Store().Size()/mvcc.VersionOverhead, math.MaxInt32/2)
}

// updateCost estimates the work of w on the current store, and reports whether it is within the limit.
func (n *Node) updateCost(w *write) bool {
	c := n.replica.Store().WriteCost(w.request, int(n.maxScanKeys()))
	// The write after a clone copies a part of the index. That only matters in transactions beyond the usual size.
	const keysPerClone = 2048
	cloneKeys := max(0, c.Clones-kv.MaxTxnOps) * keysPerClone

	// Each of its own puts may add a key to each of its ranges.
	w.keys = c.Keys + c.Ranges*c.Puts + cloneKeys
	w.ranges, w.puts = c.Ranges, c.Puts
	w.growth, w.copies = n.replica.Machine().Growth(w.request)
	return w.keys <= n.maxScanKeys()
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
	case w.bytes > largeWriteBytes && (n.unsyncedBytes > maxUnsyncedBytes || n.outrunsSnapshot()):
		return false
	case w.growth > 0 && n.fitsQuota(w.growth) && !n.fitsQuota(n.ahead.growth+n.maxGrowth(w)):
		return false // these are upper estimates, so only applying the writes ahead shows whether w fits
	case w.growth > 0 && n.replica.Applied() < n.snapshot.alarmIndex:
		return false // behind the alarm, it would enter the log only to fail
	case n.mustAwaitSnapshot(w):
		return false
	}
	return len(n.waiting) < maxWaitingForWrite && n.snapshot.imported == nil
}

// lockWhen returns with n.mu held once ready, which is called with n.mu held, reports true. Otherwise it returns an
// error without the lock: that of ctx, ErrStopped, or kv.ErrTimeout if the node makes no progress.
func (n *Node) lockWhen(ctx context.Context, ready func() bool) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		n.mu.Lock()
		if n.isStopped() {
			n.mu.Unlock()
			return ErrStopped
		}
		if ready() {
			return nil
		}

		if n.progress == nil {
			n.progress = make(chan struct{})
		}
		progress := n.progress
		n.mu.Unlock()
		if _, err := receive(ctx, n, progress); err != nil {
			return err
		}
	}
}

// reportProgress wakes the callers of lockWhen. The caller must hold n.mu.
func (n *Node) reportProgress() {
	if n.progress != nil {
		close(n.progress)
		n.progress = nil
	}
}

// load is what requests in the replica will add to the store: their puts, their encoded size, and their maxGrowth.
type load struct{ puts, bytes, growth int64 }

// add adds other to l, or subtracts it if sign is -1.
func (l *load) add(other load, sign int64) {
	l.puts += sign * other.puts
	l.bytes += sign * other.bytes
	l.growth += sign * other.growth
}

// waiter is a request that waits for a later step.
type waiter struct {
	replies chan<- replica.Reply
	load    load
}

// stepAndUnlock passes a request with the given load to the replica, releases n.mu, and waits for the reply.
func (n *Node) stepAndUnlock(ctx context.Context, in replica.Request, l load) replica.Reply {
	n.lastTicket++
	ticket := n.lastTicket
	in.Ticket = ticket

	// The reply may come in this very step, as for most reads.
	for _, reply := range n.step(in).Replies {
		if reply.Ticket == ticket {
			n.mu.Unlock()
			return reply
		}
	}

	replies := make(chan replica.Reply, 1)
	n.waiting[ticket] = waiter{replies, l}
	n.ahead.add(l, 1)
	n.mu.Unlock()

	reply, err := receive(ctx, n, replies)
	if err != nil {
		reply.Err = err
	}
	return reply
}

// receive waits for c, unless ctx ends, the node stops, or Config.RequestTimeout passes.
func receive[T any](ctx context.Context, n *Node, c <-chan T) (value T, err error) {
	timeout, isReused := n.idleTimers.Get().(*time.Timer)
	if isReused {
		timeout.Reset(n.config.RequestTimeout)
	} else {
		timeout = time.NewTimer(n.config.RequestTimeout)
	}
	defer n.idleTimers.Put(timeout)
	defer timeout.Stop()

	select {
	case value = <-c:
		return value, nil
	case <-timeout.C:
		return value, kv.ErrTimeout
	case <-ctx.Done():
		return value, ctx.Err()
	case <-n.stopped:
		// Prefer a value that arrived just before the stop.
		if len(c) > 0 {
			return <-c, nil
		}
		return value, ErrStopped
	}
}
