package view

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/teach/raftplay"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/visit"
)

// maxWatchLanes is the number of watches that the figure of the store has room for.
const maxWatchLanes = 3

// lanesOf returns a lane for each of the visitor's clients whose last operation is a read, and for the last
// maxWatchLanes watches. It omits the reads and watches with which a client waits for a lock.
func lanesOf(r *visit.Run, store memberStore) (lanes []protocol.Lane) {
	for _, client := range r.Actors() {
		name := raftplay.DisplayName(client)
		op := lastOpOf(r.World(), name) // an older read would seem to be about the present
		if lane, ok := readLane(&op); ok && !r.Recorder().IsLockRead(op.Request) {
			lanes = append(lanes, lane)
		}
	}

	watchers := slices.DeleteFunc(r.World().Inspector().Watchers(), func(v raftsim.WatcherView) bool {
		isPositionUnknown := v.Next == 0
		return isPositionUnknown || r.Recorder().IsLockWatch(v.Name, v.Span)
	})
	for _, v := range lists.Last(watchers, maxWatchLanes) {
		lanes = append(lanes, watchLane(&v, store))
	}
	return lanes
}

// lastOpOf returns the last operation of the client with a display name, or the zero Op.
func lastOpOf(w *raftsim.World, name string) record.Op {
	for op := range recentOps(w, func(client string) bool { return raftplay.DisplayName(client) == name }) {
		return op
	}
	return record.Op{}
}

// readLane returns the lane of op, if that is a read which has succeeded, or has failed because its revision is
// compacted or in the future. Otherwise it returns false.
func readLane(op *record.Op) (protocol.Lane, bool) {
	read, isRead := op.Request.(kv.RangeRequest)
	lane := protocol.Lane{Client: raftplay.DisplayName(op.Name), Revision: int64(read.Revision)}
	switch {
	case !isRead:
		return lane, false
	case errors.Is(op.Err, kv.ErrCompacted) || errors.Is(op.Err, kv.ErrFutureRevision):
		lane.Text = fmt.Sprint("can’t read at ", lane.Revision)
		lane.HasFailed = true
	case op.Response == nil:
		return lane, false
	default:
		if read.Revision <= 0 { // it has asked for the newest revision
			lane.Revision = int64(op.Response.At())
		}
		lane.Text = fmt.Sprint("has read at ", lane.Revision)
	}
	return lane, true
}

// watchLane returns the lane of a watch: the next revision that it needs, and the later revisions in the member's store
// that change a watched key.
func watchLane(v *raftsim.WatcherView, member memberStore) protocol.Lane {
	lane := protocol.Lane{Client: raftplay.DisplayName(v.Name), Revision: int64(v.Next), IsWatch: true}
	watch := "watch on " + raftplay.NameSpan(v.Span)

	store := member.world.Store(member.id)
	if v.Next < store.Compacted() {
		// The watch may have missed nothing, and its member may know that. A new stream would fail, though.
		lane.Text = fmt.Sprintf("%s would fail if it had to resume at %d", watch, v.Next)
		return lane
	}

	// The figure has only the last few revisions, and counting all would make each frame slow.
	const maxCounted = 100
	first := max(v.Next, store.Revision()-maxCounted)
	changes, _ := store.Events(first) // the revision is not compacted
	isWatched := func(e kv.Event) bool { return v.Span.Contains(e.KV.Key) }
	for revision, events := range changes {
		if slices.ContainsFunc(events, isWatched) {
			lane.Pending = append(lane.Pending, int64(revision))
		}
	}

	lane.Text = fmt.Sprintf("%s continues with revision %d", watch, v.Next)
	hasCountedAll := first == v.Next
	if n := len(lane.Pending); n > 0 && hasCountedAll {
		lane.Text += ", with " + english.Count(n, "change") + " to come"
	}
	return lane
}
