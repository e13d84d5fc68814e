package verdict

import (
	"errors"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// coverage records, for every prefix of the history, how many operations were checked and which guarantees they
// exercised.
type coverage struct {
	// returnTimes lists the logical times at which the operations subject to linearizability completed, in order.
	returnTimes []uint32
	// firstExercised maps each etcd API guarantee to the logical time at which a client operation first tested it.
	firstExercised map[linearize.PropertyName]int64
}

// add records the completed operation op and the guarantees that it exercises. Call it in order of completion.
func (c *coverage) add(op *record.Op) {
	stale := display.IsSerializable(op.Request)
	succeeded := op.Outcome == linearize.Completed
	if op.Outcome != linearize.Refused && !stale {
		c.returnTimes = append(c.returnTimes, uint32(op.Return))
	}

	get, _ := op.Request.(kv.RangeRequest)
	c.markExercised(guarantee.SerializableReads, op.Return, stale && succeeded)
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

// numOps returns how many operations subject to linearizability had completed by logicalTime.
func (c *coverage) numOps(logicalTime int64) int {
	return sort.Search(len(c.returnTimes), func(i int) bool { return int64(c.returnTimes[i]) > logicalTime })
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
