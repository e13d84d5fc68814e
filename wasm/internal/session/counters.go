package session

import (
	"errors"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
)

// coverage tracks how much of the run has been checked, for any logical time up to the head.
type coverage struct {
	// returnTimes lists the logical times at which the operations subject to linearizability completed, in order.
	returnTimes []uint32
	// firstExercised is, for each guarantee, the logical time of the first operation that it applies to.
	firstExercised map[linearize.PropertyName]int64
}

// add counts an operation. It must be called in the order in which operations end.
func (t *coverage) add(op *record.Op) {
	stale, answered := IsSerializable(op.Request), op.Outcome == linearize.Answered
	if op.Outcome != linearize.Refused && !stale {
		t.returnTimes = append(t.returnTimes, uint32(op.Return))
	}
	get, _ := op.Request.(kv.RangeRequest)
	t.markExercised(guarantee.SerializableReads, op.Return, stale && answered)
	t.markExercised(guarantee.ExplicitRevisions, op.Return, get.Revision > 0 && (answered || errors.Is(op.Err, kv.ErrCompacted) || errors.Is(op.Err, kv.ErrFutureRevision)))
	t.markExercised(guarantee.Honesty, op.Return, op.Outcome == linearize.Refused)
	t.markExercised(guarantee.Durability, op.Return, answered && linearize.Wrote(op.Response))
}

func (t *coverage) markExercised(check linearize.PropertyName, logicalTime int64, applies bool) {
	if !applies {
		return
	}
	if t.firstExercised == nil {
		t.firstExercised = map[linearize.PropertyName]int64{}
	}
	if t.firstExercised[check] == 0 {
		t.firstExercised[check] = logicalTime
	}
}

// numOps returns the number of checked operations that had completed by a logical time.
func (t *coverage) numOps(logicalTime int64) int {
	return sort.Search(len(t.returnTimes), func(i int) bool { return int64(t.returnTimes[i]) > logicalTime })
}

// exercised reports for each guarantee whether it had anything to check by a logical time.
func (t *coverage) exercised(w *raftsim.World, logicalTime int64) map[linearize.PropertyName]bool {
	list := map[linearize.PropertyName]bool{guarantee.AppliedLog: w.Record().HasApplied(logicalTime + 1), guarantee.WatchIsComplete: w.Record().HasWatched(logicalTime)}
	for check, since := range t.firstExercised {
		list[check] = since <= logicalTime
	}
	return list
}
