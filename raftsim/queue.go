package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// queue contains the scheduled events, ordered by (time, sequence). It is a binary heap of
// 16-byte keys. The events themselves are in an arena.
type queue struct {
	heap  []heapKey
	arena []scheduledEvent
	free  []uint32
	// sequence counts all events that were ever added.
	sequence uint64
}

// heapKey determines the order of scheduled events. From the highest bit down, order contains
// the class, the sequence number and the event's slot in the arena. A timer has its owner's
// number instead of a sequence number, so that it does not matter when it was added.
type heapKey struct {
	at    unit.Time
	order uint64
}

const (
	slotBits     = 24
	sequenceBits = 62 - slotBits
)

// The classes of events with the same time, in their order: members start, actions of the
// schedule, everything else, timers.
const (
	classStart = iota << sequenceBits
	classAction
	classOrdinary
	classTimer
)

func (a heapKey) before(b heapKey) bool {
	return a.at < b.at || a.at == b.at && a.order < b.order
}

func (a heapKey) slot() uint32 { return uint32(a.order & (1<<slotBits - 1)) }

// add schedules h.
func (q *queue) add(at unit.Time, h scheduledEvent) {
	var slot uint32
	if k := len(q.free); k > 0 {
		slot = q.free[k-1]
		q.free = q.free[:k-1]
		q.arena[slot] = h
	} else {
		slot = uint32(len(q.arena))
		if slot >= 1<<slotBits {
			panic(fmt.Sprintf("raftsim: more than %d scheduled events", slot))
		}
		q.arena = append(q.arena, h)
	}
	q.heap = append(q.heap, heapKey{at, q.rank(&q.arena[slot])<<slotBits | uint64(slot)})
	q.up(len(q.heap) - 1)
}

// rank returns an event's position among those of the same time: class and sequence.
func (q *queue) rank(h *scheduledEvent) uint64 {
	switch h.kind {
	case doWake:
		return classTimer | uint64(h.member)
	case doTimeout:
		return classTimer | uint64(action.MaxIDs+1+h.client)
	case doStart:
		return classStart | q.count()
	case doAction:
		return classAction // before those that have waited for an event
	case doAwaited:
		return classAction | q.count()
	default:
		return classOrdinary | q.count()
	}
}

func (q *queue) count() uint64 {
	q.sequence++
	return q.sequence
}

// next returns the time of the next event, or false if there is none.
func (q *queue) next() (unit.Time, bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// take removes and returns the next event.
func (q *queue) take() (unit.Time, scheduledEvent) {
	k := q.heap[0]
	last := len(q.heap) - 1
	q.heap[0] = q.heap[last]
	q.heap = q.heap[:last]
	q.down(0)
	slot := k.slot()
	h := q.arena[slot]
	q.arena[slot] = scheduledEvent{}
	q.free = append(q.free, slot)
	return k.at, h
}

// reschedule moves every event to the time that the function returns for it.
func (q *queue) reschedule(move func(h *scheduledEvent, at unit.Time) unit.Time) {
	for i := range q.heap {
		q.heap[i].at = move(&q.arena[q.heap[i].slot()], q.heap[i].at)
	}
	for i := len(q.heap)/2 - 1; i >= 0; i-- {
		q.down(i)
	}
}

func (q *queue) up(i int) {
	for i > 0 {
		parent := (i - 1) / 2
		if !q.heap[i].before(q.heap[parent]) {
			return
		}
		q.heap[i], q.heap[parent] = q.heap[parent], q.heap[i]
		i = parent
	}
}

func (q *queue) down(i int) {
	for {
		child := 2*i + 1
		if child >= len(q.heap) {
			return
		}
		if r := child + 1; r < len(q.heap) && q.heap[r].before(q.heap[child]) {
			child = r
		}
		if !q.heap[child].before(q.heap[i]) {
			return
		}
		q.heap[i], q.heap[child] = q.heap[child], q.heap[i]
		i = child
	}
}

func (q *queue) clone() queue {
	return queue{slices.Clone(q.heap), slices.Clone(q.arena), slices.Clone(q.free), q.sequence}
}

// due is a scheduled event with its time.
type due struct {
	at unit.Time
	scheduledEvent
}

// remove takes the events for which which returns true out of the queue, and returns them in
// order.
func (q *queue) remove(which func(*scheduledEvent) bool) []due {
	var found []heapKey
	for _, k := range q.heap {
		if which(&q.arena[k.slot()]) {
			found = append(found, k)
		}
	}
	slices.SortFunc(found, func(a, b heapKey) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.order, b.order)) })
	var list []due
	for _, k := range found {
		list = append(list, due{k.at, q.arena[k.slot()]})
		q.arena[k.slot()] = scheduledEvent{}
		q.free = append(q.free, k.slot())
	}
	q.heap = slices.DeleteFunc(q.heap, func(k heapKey) bool { return slices.Contains(found, k) })
	for i := len(q.heap)/2 - 1; i >= 0; i-- {
		q.down(i)
	}
	return list
}

// timer is a timer that is cheap to postpone. The queue contains it at its expiration time or
// earlier. If it comes up too early, it is added again.
type timer struct {
	// due is the expiration time, or never. queued is the earliest time at which the timer is
	// in the queue, or never. Invariant: queued ≤ due.
	due, queued unit.Time
}

// stopped is a timer that is not running.
var stopped = timer{never, never}

// set makes the timer of event h expire at due.
func (w *World) set(t *timer, due unit.Time, h scheduledEvent) {
	t.due = due
	if t.due < t.queued {
		t.queued = max(t.due, w.now)
		w.queue.add(t.queued, h)
	}
}

// skip removes the timer of event h from the head of the queue if it is not due yet. It reports
// whether it did.
func (w *World) skip(t *timer, at unit.Time, h scheduledEvent) bool {
	if t.due <= at {
		return false
	}
	w.queue.take()
	if t.queued == at {
		t.queued = never
		w.set(t, t.due, h)
	}
	return true
}

// scheduledEvent is an event that will happen at a given time, unless it has become irrelevant.
type scheduledEvent struct {
	kind   scheduledKind
	member raft.ID
	from   raft.ID
	// incarnation of the member to which the event belongs.
	incarnation int
	// number of an operation, a message, a stream or an action of the schedule.
	number  uint64
	client  int
	sent    unit.Time
	message raft.Message
	// name of the message.
	name  action.MessageName
	reply *reply
	// response of a watch stream, or the cause of its end.
	response *watch.Response
	cause    trace.Cause
	// snapshot that was written. heard reports whether the disk operation has ended.
	snapshot *raft.Snapshot
	heard    bool
}

type scheduledKind uint8

const (
	doAction scheduledKind = iota
	doAwaited
	doStart
	doWake
	doDeliver
	doSynced
	doSaved
	doReceived
	doFlap
	doOperate
	doSettle
	doConnect
	doArrive
	doWatch
	doPull
	doProgress
	doUnwatch
	// The following events belong to clients.
	doThink
	doReply
	doBreak
	doTimeout
	doRetry
	doResume
	doWatched
	doWatchBreak
	doOpen
	doTook
	doSilence
	doAlive
)

// skipStale removes timers that are not due yet from the head of the queue. It runs after every
// event, so that the head is always a real event.
func (w *World) skipStale() {
	for stale := true; stale && len(w.queue.heap) > 0; {
		k := w.queue.heap[0]
		h := &w.queue.arena[k.slot()]
		switch h.kind {
		case doAction:
			stale = w.skip(&w.actionTimer, k.at, *h)
		case doWake:
			stale = w.skip(&w.host(h.member).timer, k.at, *h)
		case doTimeout:
			stale = w.skip(&w.clients[h.client].timer, k.at, *h)
		default:
			stale = false
		}
	}
}
