package standalone

import (
	"context"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// locked calls f with n.mu held, and reports true, unless the node has stopped. Afterwards it starts a snapshot if one
// is due.
func (n *Node) locked(f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isStopped() {
		return false
	}

	f()
	if n.wantsSnapshot() && n.status.Load() != nil { // a snapshot during replay would leave most of the log
		n.takeSnapshot()
	}
	return true
}

// when waits until ready reports true, and then calls f. It holds n.mu across both calls, so ready's answer is still
// true in f. If it gives up, it returns the error of ctx, ErrStopped, or kv.ErrTimeout if the node makes no progress.
func (n *Node) when(ctx context.Context, ready func() bool, f func()) error {
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		progress, err := n.tryWhen(ready, f)
		if progress == nil {
			return err
		}
		if _, err := receive(ctx, n, progress); err != nil {
			return err
		}
	}
}

// tryWhen is one attempt of when. If it should be repeated, it returns a channel that is closed when it might succeed.
func (n *Node) tryWhen(ready func() bool, f func()) (<-chan struct{}, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.isStopped() {
		return nil, ErrStopped
	}
	if ready() {
		f()
		return nil, nil
	}

	if n.progress == nil {
		n.progress = make(chan struct{})
	}
	return n.progress, nil
}

// waitUntil is like when, for a caller that has nothing to do under the lock.
func (n *Node) waitUntil(ctx context.Context, ready func() bool) error {
	return n.when(ctx, ready, func() {})
}

// reportProgress wakes the callers of Node.when. The caller must hold n.mu.
func (n *Node) reportProgress() {
	if n.progress != nil {
		close(n.progress)
		n.progress = nil
	}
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
