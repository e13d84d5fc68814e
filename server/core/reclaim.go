package core

import (
	"errors"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// makeSpace starts to remove an obstacle for which x would be refused, unless a task is making space already. x is
// decided again afterward.
func (c *Core) makeSpace(x *call) {
	if c.compactor.isBusy {
		return
	}

	c.startCompactor(x, func(t *task) {
		if err := c.removeObstacle(t, x); errors.Is(err, kv.ErrNoSpace) {
			x.mayMakeSpace = false // so the next decision is final
		} else if err != nil {
			c.answer(x, nil, err)
		}
	})
}

// removeObstacle does the work of makeSpace. It returns kv.ErrNoSpace if x can't fit.
func (c *Core) removeObstacle(t *task, x *call) error {
	if err := t.awaitApplied(c.log.last()); err != nil { // the writes ahead may delete or replace values
		return err
	}

	if !x.isAnswered { // otherwise its caller may be changing the request
		c.updateCost(x)
	}
	switch c.space().decide(c.demandOf(x)) {
	case compactHistory:
		target := c.planCompaction(x.growth)
		if target == 0 {
			return kv.ErrNoSpace
		}
		return c.compact(t, target)
	case disarmAlarm:
		return c.disarmNoSpace(t)
	case defragment:
		return c.freeDisk(t, x)
	default:
		return nil
	}
}

// failedAttempt is the state in which freeDisk has failed.
type failedAttempt struct {
	revision, compacted kv.Revision
	freeBytes           int64
	// retryAt is when another attempt is allowed although nothing has changed.
	retryAt time.Duration
}

// freeDisk is removeObstacle for a disk that is full.
func (c *Core) freeDisk(t *task, x *call) error {
	last, store, began := &c.compactor.attempt, c.machine.Store(), c.clock.now
	revision := store.Revision()
	hasMoreSpace := c.disk.free > last.freeBytes+minFreeToGrow // a disk's free space always varies a little
	hasChanged := hasMoreSpace || revision != last.revision || store.Compacted() != last.compacted
	if !hasChanged && began < last.retryAt {
		return kv.ErrNoSpace
	}

	for _, target := range []kv.Revision{store.Compacted(), c.oldestRetained()} { // keep the history if possible
		if err := c.reclaimSpace(t, target); err != nil && !errors.Is(err, kv.ErrNoSpace) {
			return err
		}
		if c.space().fitsDisk(c.demandOf(x)) {
			return nil
		}
	}

	// A program that keeps trying must not spend most of its time on snapshots.
	const pauseFactor = 20
	retryAt := c.clock.now + pauseFactor*(c.clock.now-began)
	*last = failedAttempt{revision, c.machine.Store().Compacted(), c.disk.free, retryAt}
	return kv.ErrNoSpace
}

// Reclaim takes the steps of etcd's maintenance guide for a store that has run out of space: it discards all history,
// defragments, and disarms the alarm.
func (c *Core) Reclaim(id uint64) {
	c.submitMaintenance(id, func(t *task) error {
		if err := t.awaitApplied(c.log.last()); err != nil { // the writes ahead may be the deletions that make room
			return err
		}
		if err := c.reclaimSpace(t, c.machine.Store().Revision()); err != nil {
			return err
		}
		if !c.space().fitsDisk(c.demandOf(smallestPut())) {
			return kv.ErrNoSpace
		}
		return c.disarmNoSpace(t)
	})
}

// reclaimSpace removes the history before a revision from the disk.
func (c *Core) reclaimSpace(t *task, revision kv.Revision) error {
	if err := c.compact(t, revision); err != nil {
		return err
	}
	return c.defragment(t)
}

// smallestPut stands for the next write, when space is made before there is one.
func smallestPut() *call {
	return &call{request: kv.PutRequest{Key: "k"}, growth: 1, mayMakeSpace: true}
}

func (c *Core) disarmNoSpace(t *task) error {
	for _, a := range c.machine.Alarms() {
		if !isNoSpace(a) {
			continue
		}
		if _, err := t.request(kv.AlarmRequest{Action: kv.DisarmAlarm, Member: a.Member, Alarm: a.Alarm}); err != nil {
			return err
		}
	}
	return nil
}
