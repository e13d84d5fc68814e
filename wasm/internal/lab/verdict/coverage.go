package verdict

import (
	"errors"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// coverage records, for every prefix of the history, how many operations were checked and which guarantees they
// exercised.
type coverage struct {
	// Each of these lists has the logical times at which the operations with that count in linearize.Coverage ended.
	checked, unknown, refused, serializable, stale, unmodeled returnTimes
	// firstExercised maps each etcd API guarantee to the logical time at which a client operation first tested it.
	firstExercised map[linearize.PropertyName]int64
}

// add records the completed operation op and the guarantees that it exercises. Call it in order of completion.
func (c *coverage) add(op *record.Op) {
	counts := check.CoverageOf(op)
	c.checked.add(op, counts.Operations)
	c.unknown.add(op, counts.Unknown)
	c.refused.add(op, counts.Refused)
	c.serializable.add(op, counts.Serializable)
	c.stale.add(op, counts.Stale)
	c.unmodeled.add(op, counts.Unmodeled)

	succeeded := op.Outcome == linearize.Completed
	get, _ := op.Request.(kv.RangeRequest)
	c.markExercised(guarantee.SerializableReads, op.Return, counts.Serializable > 0 && succeeded)
	outOfRange := errors.Is(op.Err, kv.ErrCompacted) || errors.Is(op.Err, kv.ErrFutureRevision)
	c.markExercised(guarantee.ExplicitRevisions, op.Return, get.Revision > 0 && (succeeded || outOfRange))
	c.markExercised(guarantee.Honesty, op.Return, op.Outcome == linearize.Refused)

	// The requests below change durable state even if they write no key.
	changed := kv.Wrote(op.Response)
	switch op.Request.(type) {
	case kv.LeaseGrantRequest, kv.LeaseRevokeRequest, kv.CompactRequest:
		changed = true
	}
	c.markExercised(guarantee.Durability, op.Return, succeeded && changed)
}

// markExercised records logicalTime as the first time that an operation tested the named guarantee. It does nothing if
// isTested is false or a time is already recorded.
func (c *coverage) markExercised(name linearize.PropertyName, logicalTime int64, isTested bool) {
	if c.firstExercised == nil {
		c.firstExercised = map[linearize.PropertyName]int64{}
	}
	if isTested && c.firstExercised[name] == 0 {
		c.firstExercised[name] = logicalTime
	}
}

// until returns the counts of the operations that had ended by logicalTime.
func (c *coverage) until(logicalTime int64) linearize.Coverage {
	return linearize.Coverage{
		Operations:   c.checked.countUntil(logicalTime),
		Unknown:      c.unknown.countUntil(logicalTime),
		Refused:      c.refused.countUntil(logicalTime),
		Serializable: c.serializable.countUntil(logicalTime),
		Stale:        c.stale.countUntil(logicalTime),
		Unmodeled:    c.unmodeled.countUntil(logicalTime),
	}
}

// returnTimes is an ascending list of logical times.
type returnTimes []uint32

// add appends the time at which op ended, unless count is 0.
func (t *returnTimes) add(op *record.Op, count int) {
	if count > 0 {
		*t = append(*t, uint32(op.Return))
	}
}

func (t returnTimes) countUntil(logicalTime int64) int {
	return sort.Search(len(t), func(i int) bool { return int64(t[i]) > logicalTime })
}

// exercised reports, for each guarantee, whether w's history up to logicalTime contains anything that tests it.
func (c *coverage) exercised(w *raftsim.World, logicalTime int64) map[linearize.PropertyName]bool {
	list := map[linearize.PropertyName]bool{
		guarantee.AppliedLog:      w.Record().HasApplied(logicalTime + 1),
		guarantee.WatchIsComplete: w.Record().HasWatched(logicalTime),
	}
	for name, since := range c.firstExercised {
		list[name] = since <= logicalTime
	}
	return list
}
