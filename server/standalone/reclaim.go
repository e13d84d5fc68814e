package standalone

import (
	"context"
	"errors"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// makeSpace tries to end the lack of space for which w was refused. It returns nil if w should be tried again,
// kv.ErrNoSpace if it can't fit, and otherwise the errors of Do.
func (n *Node) makeSpace(ctx context.Context, w write) error {
	select {
	case n.compactor.busy <- struct{}{}:
		return n.compactor.runAndRelease(ctx, func(ctx context.Context) error { return n.removeObstacle(ctx, &w) })
	case <-ctx.Done():
		return ctx.Err()
	}
}

// removeObstacle does the work of makeSpace, with the compactor's token. It decides w again, because the previous
// holder of the token may have made space already.
func (n *Node) removeObstacle(ctx context.Context, w *write) error {
	var decided decision
	var target kv.Revision
	last := n.Status().Index // the writes ahead may delete or replace values
	if err := n.when(ctx, func() bool { return n.replica.Applied() >= last }, func() {
		n.updateCost(w)
		if decided = n.space().decide(n.demandOf(w)); decided == compactHistory {
			target = n.planCompaction(w.growth)
		}
	}); err != nil {
		return err
	}

	switch decided {
	case compactHistory:
		if target == 0 {
			return kv.ErrNoSpace
		}
		return n.compact(ctx, target)
	case disarmAlarm:
		return n.disarmNoSpace(ctx)
	case defragment:
		return n.freeDisk(ctx, w)
	default:
		return nil
	}
}

// failedAttempt is the state in which freeDisk has failed.
type failedAttempt struct {
	revision, compacted kv.Revision
	freeBytes           int64
	// retryAt is when another attempt is allowed although nothing has changed.
	retryAt time.Time
}

// freeDisk is removeObstacle for a disk that is full, or an alarm whose reason is unknown. A snapshot that fits
// shows that writes may continue.
func (n *Node) freeDisk(ctx context.Context, w *write) error {
	last := &n.compactor.attempt
	began := time.Now()
	s := n.Status()
	hasMoreSpace := n.freeBytes.Load() > last.freeBytes+minFreeToGrow // a disk's free space always varies a little
	hasChanged := hasMoreSpace || s.Revision != last.revision || s.Compacted != last.compacted
	if !hasChanged && began.Before(last.retryAt) {
		return kv.ErrNoSpace
	}

	for _, target := range []kv.Revision{s.Compacted, n.oldestRetained()} { // keep the history if possible
		if err := n.reclaimSpace(ctx, target, w); !errors.Is(err, kv.ErrNoSpace) {
			return err
		}
	}

	// A program that keeps trying must not spend most of its time on snapshots.
	const pauseFactor = 20
	retryAt := time.Now().Add(pauseFactor * time.Since(began))
	*last = failedAttempt{s.Revision, n.Status().Compacted, n.freeBytes.Load(), retryAt}
	return kv.ErrNoSpace
}

// reclaimSpace removes the history before a revision from the disk, and allows writes again. It returns
// kv.ErrNoSpace, and keeps the alarm, if w still does not fit.
func (n *Node) reclaimSpace(ctx context.Context, revision kv.Revision, w *write) error {
	if err := n.compact(ctx, revision); err != nil {
		return err
	}
	if err := n.Defragment(ctx); err != nil {
		return err
	}

	fits := true
	n.locked(func() { fits = n.space().fitsDisk(n.demandOf(w)) })
	if !fits {
		return kv.ErrNoSpace
	}
	return n.disarmNoSpace(ctx)
}

// smallestPut stands for the next write, when space is made before there is one.
func smallestPut() *write {
	return &write{request: kv.PutRequest{Key: "k"}, growth: 1, mayMakeSpace: true}
}

func (n *Node) disarmNoSpace(ctx context.Context) error {
	for _, a := range n.Status().Alarms {
		if !isNoSpace(a) {
			continue
		}
		disarm := kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}
		if _, err := n.Do(WithFullAccess(ctx), disarm); err != nil {
			return err
		}
	}
	return nil
}
