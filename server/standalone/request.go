package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/kv"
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
		return fmt.Errorf("%w: Compare, Success, and Failure may each have %d items, and fewer if nested; split the "+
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

// Started is a request between Start and Finish.
type Started struct {
	Request kv.Request
	pending pendingReply
}

// Start is the first half of Execute, without the interceptor. It returns as soon as no later write can overtake the
// request, so one goroutine can start many writes that keep their order and share a sync. Pass the result to Finish.
func (n *Node) Start(ctx context.Context, request kv.Request) Started {
	if err := cmp.Or(n.config.Limits.Validate(request), n.revokeExpired(ctx)); err != nil {
		return Started{request, failed(err)}
	}
	return Started{request, n.propose(ctx, request)}
}

// Finish waits for the outcome of a started request. Call it once.
func (n *Node) Finish(ctx context.Context, s Started) (kv.Response, error) {
	request := s.Request
	reply := n.awaitReply(ctx, s.pending)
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

// propose passes a request to the replica once there is capacity for it.
func (n *Node) propose(ctx context.Context, request kv.Request) pendingReply {
	in := replica.Request{Request: request, Caller: frontend.Caller(ctx)}
	var pending pendingReply
	var err error
	if replica.IsRead(request) {
		hasCapacity := func() bool { return len(n.waiting) < maxWaitingForRead }
		err = n.when(ctx, hasCapacity, func() { pending = n.submit(in, load{}) })
	} else {
		pending, err = n.submitWrite(ctx, in)
	}

	if err != nil {
		return failed(err)
	}
	return pending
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

// pendingReply is the reply to a submitted request. If later isn't nil, the reply has yet to arrive there.
type pendingReply struct {
	reply replica.Reply
	later <-chan replica.Reply
}

func failed(err error) pendingReply { return pendingReply{reply: replica.Reply{Err: err}} }

// submit passes a request with the given load to the replica. The caller must hold n.mu.
func (n *Node) submit(in replica.Request, l load) pendingReply {
	n.lastTicket++
	in.Ticket = n.lastTicket

	// The reply may come in this very step, as for most reads.
	for _, reply := range n.step(in).Replies {
		if reply.Ticket == in.Ticket {
			return pendingReply{reply: reply}
		}
	}

	replies := make(chan replica.Reply, 1)
	n.waiting[in.Ticket] = waiter{replies, l}
	n.ahead.add(l, 1)
	return pendingReply{later: replies}
}

// awaitReply waits for the reply to a submitted request. The caller must not hold n.mu.
func (n *Node) awaitReply(ctx context.Context, pending pendingReply) replica.Reply {
	if pending.later == nil {
		return pending.reply
	}
	if len(pending.later) > 0 { // this saves a timer
		return <-pending.later
	}

	reply, err := receive(ctx, n, pending.later)
	if err != nil {
		reply.Err = err
	}
	return reply
}
