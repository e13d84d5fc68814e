package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/frontend"
)

// WithFullAccess implements server.WithFullAccess.
func WithFullAccess(ctx context.Context) context.Context {
	return frontend.WithCaller(ctx, func() auth.Caller { return core.FullAccess })
}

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
		return fmt.Errorf("%w: the store has %d bytes, and Config.Limits.Quota is %d; delete keys or raise the quota, "+
			"or, if this write fits, check the disk's space and the limit on open files",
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
	return core.MayHaveApplied(err) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// execute is Execute without the interceptor.
func (n *Node) execute(ctx context.Context, request kv.Request) (kv.Response, error) {
	caller := frontend.Caller(ctx)
	reply := n.call(ctx, func(c *core.Core, id uint64) { c.Submit(id, caller, request) })

	finisher := core.Finisher(n.status.Load().Size)
	finisher.Run = func(read func()) error {
		select {
		case n.longReads <- struct{}{}:
			defer func() { <-n.longReads }()
			read()
			return ctx.Err()
		case <-ctx.Done():
			return ctx.Err()
		case <-n.stopping:
			return core.ErrStopped
		}
	}
	return reply.Finish(finisher)
}

// Defragment implements server.Node.Defragment.
func (n *Node) Defragment(ctx context.Context) error { return n.call(ctx, (*core.Core).Defragment).Err }

// call starts a call of the core under a new ID, and waits for its reply unless ctx ends first.
func (n *Node) call(ctx context.Context, start func(c *core.Core, id uint64)) core.Reply {
	if err := ctx.Err(); err != nil {
		return core.Reply{Err: err}
	}

	n.mu.Lock()
	n.lastID++
	id := n.lastID
	start(n.core, id)
	reply, later := n.dispatchAndUnlock(id)
	if later == nil {
		return reply
	}

	select {
	case reply = <-later:
		n.idleChannels.Put(later)
	case <-ctx.Done():
		reply.Err = ctx.Err()
		n.input(func(c *core.Core) {
			c.Cancel(id)
			delete(n.waiting, id)
		})
	}
	return reply
}
