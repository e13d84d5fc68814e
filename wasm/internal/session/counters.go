package session

import (
	"errors"
	"sort"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
)

// counters counts what a verdict covers, for any stamp up to the end of the run so far.
type counters struct {
	// ended lists the stamps at which the judged operations ended.
	ended []uint32
	// since is the first stamp at which a check has something to examine.
	since map[linearize.PropertyName]int64
}

// add counts an operation. It must be called in the order in which operations end.
func (t *counters) add(op *raftsim.Op) {
	stale, answered := serializable(op.Request), op.Outcome == linearize.Answered
	if op.Outcome != linearize.Refused && !stale {
		t.ended = append(t.ended, uint32(op.Return))
	}
	get, _ := op.Request.(kv.RangeRequest)
	t.note(linearize.PropertySerializableReads, op.Return, stale && answered)
	t.note(linearize.PropertyExplicitRevisions, op.Return, get.Revision > 0 && (answered || errors.Is(op.Err, kv.ErrCompacted) || errors.Is(op.Err, kv.ErrFutureRevision)))
	t.note(linearize.PropertyHonesty, op.Return, op.Outcome == linearize.Refused)
	t.note(linearize.PropertyDurability, op.Return, answered && linearize.Wrote(op.Response))
}

func (t *counters) note(check linearize.PropertyName, stamp int64, hasWork bool) {
	if !hasWork {
		return
	}
	if t.since == nil {
		t.since = map[linearize.PropertyName]int64{}
	}
	if t.since[check] == 0 {
		t.since[check] = stamp
	}
}

// until returns how many judged operations had ended by a stamp.
func (t *counters) until(stamp int64) int {
	return sort.Search(len(t.ended), func(i int) bool { return int64(t.ended[i]) > stamp })
}

// checked returns the checks that had something to examine by a stamp.
func (t *counters) checked(w *raftsim.World, stamp int64) map[linearize.PropertyName]bool {
	list := map[linearize.PropertyName]bool{linearize.PropertyAppliedLog: w.HasApplied(stamp + 1), linearize.PropertyWatches: w.HasWatched(stamp)}
	for check, since := range t.since {
		list[check] = since <= stamp
	}
	return list
}
