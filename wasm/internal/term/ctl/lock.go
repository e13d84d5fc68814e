package ctl

import (
	"context"
	"errors"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/queue"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// The TTLs of the leases of lock and elect.
const (
	lockTTL    kv.TTL = 10
	sessionTTL kv.TTL = 60
)

// leaseSession is a lease that is renewed in the background. As in etcdctl, it is left to expire afterwards.
type leaseSession struct {
	lease kv.LeaseID
	// alive ends when the lease is gone, or is no longer renewed.
	alive context.Context
	stop  func()
}

func (c *call) openSession(ctx context.Context, ttl kv.TTL) (*leaseSession, error) {
	grant, err := do[kv.LeaseGrantResponse](ctx, c, kv.LeaseGrantRequest{TTL: ttl})
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithCancel(ctx)
	alive, end := context.WithCancel(context.Background())
	s := &leaseSession{lease: grant.ID, alive: alive}
	s.stop = func() {
		cancel()
		<-alive.Done()
	}

	go func() {
		defer end()
		for ttl := grant.TTL; ttl > 0; {
			renewed, _ := c.renewLater(ctx, grant.ID, ttl) // after an error, the TTL is 0
			ttl = renewed.TTL
		}
	}()
	return s, nil
}

// awaitTurn joins a queue, and returns when no key is ahead of w's. Until then, the command is a job in the given
// state. After an error, w has left the queue.
func (c *call) awaitTurn(ctx context.Context, w *queue.Waiter, value string, state shell.State) (err error) {
	defer func() {
		if err != nil {
			_ = c.leave(ctx, w) // if that fails, the key expires with its lease
		}
		if ctx.Err() != nil && err != nil {
			err = fail(exitFailure, "%w", ctx.Err()) // etcdctl catches Ctrl-C here
		}
	}()

	joined, err := do[kv.TxnResponse](ctx, c, w.Join(value))
	if err != nil {
		return err
	}

	w.Joined(joined)
	for !w.First {
		ahead, err := do[kv.RangeResponse](ctx, c, w.Predecessor())
		if err != nil || len(ahead.KVs) == 0 {
			return err
		}
		c.Block(state)
		err = c.awaitDeletion(ctx, ahead.KVs[0].Key, ahead.Revision)
		if err != nil && !errors.Is(err, kv.ErrCompacted) { // after a compaction, it suffices to read again
			return err
		}
	}
	return nil
}

// acquire is awaitTurn, followed by a read of w's key. expired is the error if its lease has expired meanwhile.
func (c *call) acquire(
	ctx context.Context, w *queue.Waiter, value string, state shell.State, expired string,
) (kv.RangeResponse, error) {
	if err := c.awaitTurn(ctx, w, value, state); err != nil {
		return kv.RangeResponse{}, err
	}

	// The read ignores Ctrl-C, so that the caller goes on to release the key.
	own, err := do[kv.RangeResponse](context.WithoutCancel(ctx), c, kv.Get(w.Key))
	if err == nil && len(own.KVs) == 0 {
		err = fail(exitFailure, "%s", expired)
	}
	return own, err
}

// follow calls visit with each event in span from the revision start on, until it returns false.
func (c *call) follow(
	ctx context.Context, span kv.Span, start kv.Revision, visit func(kv.Revision, kv.Event) bool,
) error {
	return c.backend.Watch(ctx, watch.CreateRequest{Span: span, Start: start}, func(r watch.Response) bool {
		for _, e := range r.Events {
			if !visit(r.Revision, e) {
				return false
			}
		}
		return true
	})
}

// awaitDeletion returns when a key is deleted after the given revision.
func (c *call) awaitDeletion(ctx context.Context, key string, after kv.Revision) error {
	return c.follow(ctx, kv.Span{Key: key}, after+1, func(_ kv.Revision, e kv.Event) bool {
		return e.Kind != kv.EventDelete
	})
}

// leave deletes w's key, even after Ctrl-C. Nobody else has w's lease, so the key can't be another waiter's.
func (c *call) leave(ctx context.Context, w *queue.Waiter) error {
	_, err := do[kv.Response](context.WithoutCancel(ctx), c, kv.Delete(w.Key))
	if err != nil {
		return fail(exitFailure, "%w", err)
	}
	return nil
}

// hold prints w's key, and keeps it until the user stops the command. expired is the error if the lease ends first.
func (c *call) hold(
	ctx context.Context, s *leaseSession, w *queue.Waiter, own kv.RangeResponse, state shell.State, expired string,
) error {
	c.Block(state)
	if err := c.print(own); err != nil {
		return err
	}
	c.NoteOutput(shell.Note{Text: fmt.Sprintf("its create revision, %d, is the fencing token", w.Created)})

	// etcdctl does not notice that its key is deleted, but the job's state must not claim that it still has its turn.
	if c.awaitDeletion(s.alive, w.Key, own.Revision) == nil {
		c.Block(shell.LostKey)
	}

	<-s.alive.Done()
	// The session ends with Ctrl-C, or else because the lease is gone.
	if ctx.Err() == nil {
		return fail(exitFailure, "%s", expired).explain("the lease has expired or was revoked")
	}
	return c.leave(ctx, w)
}

func (c *call) runLock(ctx context.Context) error {
	if len(c.args) == 0 {
		return fail(exitBadArguments, "lock takes a lock name argument and an optional command to execute")
	}

	ttl := lockTTL
	if c.has("ttl") {
		ttl = kv.TTL(c.number("ttl"))
	}
	if ttl <= 0 {
		ttl = sessionTTL // as in etcd's client
	}
	s, err := c.openSession(ctx, ttl)
	if err != nil {
		return err
	}
	defer s.stop()

	w := queue.NewWaiter(c.args[0], s.lease)
	own, err := c.acquire(ctx, &w, "", shell.WaitingForLock, "mutex: session is expired")
	switch {
	case err != nil:
		return err
	case len(c.args) == 1:
		return c.hold(ctx, s, &w, own, shell.HoldingLock, "session expired")
	case w.First:
		// Without a wait, ETCD_LOCK_REV is the revision at which the key was created.
		own.Revision = w.Enqueued
	default:
		// The wait has made the command a job, so update its state.
		c.Block(shell.HoldingLock)
	}

	env := []string{"ETCD_LOCK_KEY=" + w.Key, fmt.Sprint("ETCD_LOCK_REV=", own.Revision)}
	status := c.Run(ctx, c.args[1:], env, shell.HoldingLock)
	err = c.leave(ctx, &w)
	if status == 0 {
		return err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fail(status, "exit status %d", status)
}

func (c *call) runElect(ctx context.Context) error {
	switch listen := c.isSet("listen"); {
	case len(c.args) != 1 && len(c.args) != 2:
		return fail(exitBadArguments, "elect takes one election name argument and an optional proposal argument")
	case len(c.args) == 1 && !listen:
		return fail(exitBadArguments, "no proposal argument but -l not set")
	case len(c.args) == 2 && listen:
		return fail(exitBadArguments, "proposal given but -l is set")
	}

	s, err := c.openSession(ctx, sessionTTL)
	if err != nil {
		return err
	}
	defer s.stop()

	if c.isSet("listen") {
		// Each call follows one leader. Ctrl-C is the normal way to end.
		for err == nil || errors.Is(err, kv.ErrCompacted) {
			err = c.observeLeader(ctx, c.args[0])
		}
		if ctx.Err() != nil {
			return nil
		}
		return err
	}

	w := queue.NewWaiter(c.args[0], s.lease)
	own, err := c.acquire(ctx, &w, c.args[1], shell.WaitingToLead, "elect: session expired")
	if err != nil {
		return err
	}
	return c.hold(ctx, s, &w, own, shell.Leading, "elect: session expired")
}

// observeLeader prints the values of the current leader, or else of the next one, until its key is deleted.
func (c *call) observeLeader(ctx context.Context, election string) error {
	head, err := do[kv.RangeResponse](ctx, c, queue.Head(election))
	if err != nil {
		return err
	}

	c.Block(shell.Listening)
	leader := kv.RangeResponse{Header: head.Header, KVs: head.KVs}
	if len(head.KVs) == 0 { // without candidates, the next event is the put of one
		err = c.follow(ctx, queue.Head(election).Span, head.Revision+1, func(_ kv.Revision, e kv.Event) bool {
			leader.Revision = e.KV.ModRevision
			leader.KVs = []kv.KeyValue{e.KV}
			return e.Kind == kv.EventDelete
		})
	}

	// Each value that is printed gets a fresh allowance of output.
	c.Renew()
	if err == nil {
		err = c.print(leader)
	}
	if err != nil {
		return err
	}

	return c.follow(ctx, kv.Span{Key: leader.KVs[0].Key}, leader.Revision+1, func(at kv.Revision, e kv.Event) bool {
		c.Renew()
		leader.Revision = at
		leader.KVs = []kv.KeyValue{e.KV}
		return e.Kind == kv.EventPut && c.print(leader) == nil
	})
}
