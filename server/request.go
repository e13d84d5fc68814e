package server

import (
	"cmp"
	"context"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/replica"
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

// Do executes a request. It returns the errors of package kv, ErrStopped, or the context's error. After the last two,
// kv.ErrTimeout and kv.ErrResponseTooLarge, the request may have taken effect or may still do so; see MayHaveApplied.
//
// Long reads run on the caller's goroutine and don't delay other requests.
func (n *Node) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	if err := n.config.Limits.Validate(request); err != nil {
		return nil, err
	}
	reply := n.execute(ctx, request)
	if reply.Err != nil {
		return nil, reply.Err
	}
	return mvcc.Finisher{MaxBytes: n.status.Load().Size + extraResponseBytes, Run: func(read func()) error {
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
	}}.Finish(reply.Response)
}

// execute passes a request to the replica and waits for its reply. If there is no space for the request, it raises the
// NoSpace alarm instead.
func (n *Node) execute(ctx context.Context, request kv.Request) replica.Reply {
	writeBytes := 0
	if !replica.IsRead(request) {
		writeBytes = kv.MaxEncodedSize(request)
	}
	var cost int
	var refusal error
	if err := n.lockWhen(ctx, func() bool {
		if writeBytes > 0 && cost == 0 {
			cost, refusal = n.writeCost(request)
		}
		return refusal != nil || n.hasCapacity(writeBytes, cost)
	}); err != nil {
		return replica.Reply{Err: err}
	}
	// A request that an alarm forbids would also fail when it is applied, but it would take up space in the log.
	refusal = cmp.Or(refusal, n.replica.Machine().CheckAlarms(request))
	if refusal == nil && writeBytes > 0 && !n.hasSpace(request, writeBytes) {
		refusal = kv.ErrNoSpace
		if kv.Grows(request) && n.hasSpace(n.noSpaceAlarm(), 0) {
			n.stepAndUnlock(ctx, n.noSpaceAlarm())
			return replica.Reply{Err: refusal}
		}
	}
	if refusal != nil {
		n.mu.Unlock()
		return replica.Reply{Err: refusal}
	}
	if cost > machine.DefaultBudget {
		n.costlyTicket = n.lastTicket + 1
	}
	n.snapshot.replayCost += int64(cost)
	return n.stepAndUnlock(ctx, request)
}

// writeCost returns how many keys a write would visit in comparisons and deletions, or kv.ErrTooExpensive.
func (n *Node) writeCost(request kv.Request) (int, error) {
	const minKeyBytes = 128 // in the size of the store
	limit := mvcc.Budget(extraScanKeys + 2*n.replica.Store().Size()/minKeyBytes)
	left := limit
	if n.replica.Store().ChargeWrite(request, &left); left < 0 {
		return 0, kv.ErrTooExpensive
	}
	return int(limit - left), nil
}

// hasCapacity reports whether a request can enter the replica now. writeBytes is its size, or 0 for a read. Of the
// writes that cost more than a step's budget, only one is in the replica, so that others wait for one at most.
func (n *Node) hasCapacity(writeBytes, cost int) bool {
	switch {
	case cost > machine.DefaultBudget && n.waiting[n.costlyTicket] != nil:
		return false
	case writeBytes == 0:
		return len(n.waiting) < maxWaitingForRead
	case writeBytes > largeWriteBytes && (n.unsyncedBytes > maxUnsyncedBytes || n.outrunsSnapshot()):
		return false
	}
	return len(n.waiting) < maxWaitingForWrite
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

// stepAndUnlock passes a request to the replica, releases n.mu, and waits for the reply.
func (n *Node) stepAndUnlock(ctx context.Context, request kv.Request) replica.Reply {
	n.lastTicket++
	ticket := n.lastTicket
	for _, reply := range n.step(replica.Request{Ticket: ticket, Request: request}).Replies {
		if reply.Ticket == ticket {
			n.mu.Unlock()
			return reply
		}
	}
	replies := make(chan replica.Reply, 1)
	n.waiting[ticket] = replies
	n.mu.Unlock()
	reply, err := receive(ctx, n, replies)
	if err != nil {
		reply.Err = err
	}
	return reply
}

// receive waits for c, unless ctx ends, the node stops, or Config.RequestTimeout passes.
func receive[T any](ctx context.Context, n *Node, c <-chan T) (value T, err error) {
	timeout := time.NewTimer(n.config.RequestTimeout)
	defer timeout.Stop()
	select {
	case value = <-c:
		return value, nil
	case <-timeout.C:
		return value, kv.ErrTimeout
	case <-ctx.Done():
		return value, ctx.Err()
	case <-n.stopped:
		if len(c) > 0 {
			return <-c, nil
		}
		return value, ErrStopped
	}
}
