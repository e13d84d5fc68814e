package raftsim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// queue is the simulator's priority queue of future events, ordered by time. It is a binary heap of 16-byte keys,
// which point into a separate slice (arena) of events.
type queue struct {
	heap  []heapKey
	arena []scheduledEvent
	free  []uint32
	// sequence counts the events added so far, so that simultaneous events can run in insertion order.
	sequence uint64
}

// heapKey is the sort key of a scheduled event. order breaks ties between equal times: from the highest bit down, it
// packs the priority class, the sequence number and the event's index in queue.arena. A timer uses its member's or
// client's number as the sequence number, so that its order does not depend on when it was set.
type heapKey struct {
	at    unit.Time
	order uint64
}

const (
	slotBits     = 24
	sequenceBits = 62 - slotBits // the top 2 of the 64 bits hold the class
)

// Events with the same time run in this order: member starts, actions, everything else, timers.
//
// The lab saves each click as a timed action in a scenario, and replaying that scenario must produce the same run. A
// timestamp can't place a click between two simultaneous events, so actions always run before other events in the same
// nanosecond. Placing actions by event number wouldn't work, since any edit renumbers all later events.
//
// For a click, the lab picks the roundest time that's after the moment on screen and no later than the next event.
const (
	classStart = iota << sequenceBits
	classAction
	classOrdinary
	classTimer
)

// before reports whether event a runs before event b: the earlier time wins, and then the lower order field.
func (a heapKey) before(b heapKey) bool {
	return a.at < b.at || (a.at == b.at && a.order < b.order)
}

// slot returns the index in queue.arena, the event storage, of the event that this heap key refers to.
func (a heapKey) slot() uint32 { return uint32(a.order & (1<<slotBits - 1)) }

// add schedules x for the given time.
func (q *queue) add(at unit.Time, x scheduledEvent) {
	var slot uint32
	if k := len(q.free); k > 0 {
		slot = q.free[k-1]
		q.free = q.free[:k-1]
		q.arena[slot] = x
	} else {
		slot = uint32(len(q.arena))
		if slot >= 1<<slotBits {
			panic(fmt.Sprintf("raftsim: more than %d scheduled events", slot))
		}
		q.arena = append(q.arena, x)
	}

	q.heap = append(q.heap, heapKey{at, q.rank(&q.arena[slot])<<slotBits | uint64(slot)})
	q.siftUp(len(q.heap) - 1)
}

// rank returns the tie-breaker that orders x among simultaneous events: its priority class, then a sequence number.
func (q *queue) rank(x *scheduledEvent) uint64 {
	switch x.kind {
	case doMemberTimer:
		return classTimer | uint64(x.member)
	case doTimeout:
		// The offset puts client timeouts after the timers of all members.
		return classTimer | uint64(action.MaxIDs+1+x.client)
	case doStart:
		return classStart | q.nextSequence()
	case doAction:
		return classAction // sequence number 0: scheduled actions run before actions that a When has fired
	case doTrigger:
		return classAction | q.nextSequence()
	default:
		return classOrdinary | q.nextSequence()
	}
}

// nextSequence returns an increasing number that keeps simultaneous events in the order of their insertion.
func (q *queue) nextSequence() uint64 {
	q.sequence++
	return q.sequence
}

// nextTime returns the time of the next event, or false if there is none.
func (q *queue) nextTime() (unit.Time, bool) {
	if len(q.heap) == 0 {
		return 0, false
	}
	return q.heap[0].at, true
}

// pop removes and returns the next event.
func (q *queue) pop() (unit.Time, scheduledEvent) {
	k := q.heap[0]
	last := len(q.heap) - 1
	q.heap[0] = q.heap[last]
	q.heap = q.heap[:last]
	q.siftDown(0)

	slot := k.slot()
	x := q.arena[slot]
	q.arena[slot] = scheduledEvent{}
	q.free = append(q.free, slot)
	return k.at, x
}

// reschedule moves every queued event to the time that newTime returns, given the event and its current time.
func (q *queue) reschedule(newTime func(x *scheduledEvent, at unit.Time) unit.Time) {
	for i := range q.heap {
		q.heap[i].at = newTime(&q.arena[q.heap[i].slot()], q.heap[i].at)
	}
	q.heapify()
}

// heapify restores the order of the heap after arbitrary changes.
func (q *queue) heapify() {
	for i := len(q.heap)/2 - 1; i >= 0; i-- {
		q.siftDown(i)
	}
}

func (q *queue) siftUp(i int) {
	for i > 0 {
		parent := (i - 1) / 2
		if !q.heap[i].before(q.heap[parent]) {
			return
		}
		q.heap[i], q.heap[parent] = q.heap[parent], q.heap[i]
		i = parent
	}
}

func (q *queue) siftDown(i int) {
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

// timedEvent is a scheduled event with its time.
type timedEvent struct {
	at unit.Time
	scheduledEvent
}

// remove removes the matching events from the queue, and returns them in order.
func (q *queue) remove(matches func(*scheduledEvent) bool) []timedEvent {
	var found []heapKey
	q.heap = slices.DeleteFunc(q.heap, func(k heapKey) bool {
		isMatch := matches(&q.arena[k.slot()])
		if isMatch {
			found = append(found, k)
		}
		return isMatch
	})
	q.heapify()

	slices.SortStableFunc(found, func(a, b heapKey) int {
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.order, b.order))
	})

	var list []timedEvent
	for _, k := range found {
		list = append(list, timedEvent{k.at, q.arena[k.slot()]})
		q.arena[k.slot()] = scheduledEvent{}
		q.free = append(q.free, k.slot())
	}
	return list
}

// timer is a deadline that is cheap to postpone, because its event stays in the queue. If the event reaches the head
// too early, it is queued again.
type timer struct {
	// deadline is the expiration time, or never. queuedAt is the time of the timer's earliest event in the queue, or
	// never. Invariant: queuedAt ≤ deadline.
	deadline, queuedAt unit.Time
}

// stoppedTimer is a timer that is not running.
var stoppedTimer = timer{never, never}

// setTimer sets a timer's deadline. x is the event to run when it expires.
func (w *World) setTimer(t *timer, deadline unit.Time, x scheduledEvent) {
	t.deadline = deadline
	// A later deadline needs no new event: skipIfEarly requeues the existing one when it comes up.
	if t.deadline < t.queuedAt {
		t.queuedAt = max(t.deadline, w.now)
		w.queue.add(t.queuedAt, x)
	}
}

// skipIfEarly discards x, the event at the head of the queue, if its timer t has been stopped or reset to later than
// queuedTime. A reset timer is queued again. The result reports whether x was discarded.
func (w *World) skipIfEarly(t *timer, queuedTime unit.Time, x scheduledEvent) bool {
	if t.deadline <= queuedTime {
		return false
	}

	w.queue.pop()
	// A timer can have several events in the queue. Only the one that t tracks is replaced.
	if t.queuedAt == queuedTime {
		t.queuedAt = never
		w.setTimer(t, t.deadline, x)
	}
	return true
}

// scheduledEvent is an entry of the event queue, such as a message arrival or a timer. kind says which fields are
// set.
type scheduledEvent struct {
	kind   scheduledKind
	member raft.ID
	from   raft.ID
	// incarnation is how often the member had started when the event was queued, to detect events from before a
	// restart.
	incarnation int
	// number is the ID of the event's subject, such as a client request, a Raft message or a watch stream.
	number  uint64
	client  int
	sent    unit.Time
	message raft.Message
	// name identifies the Raft message, so that an action.MessageFault can select it.
	name  action.MessageName
	reply *reply
	// caller is the sender of the request in a doRequest event, or nil if that is anonymous.
	caller *auth.Caller
	// response is the watch response in flight to a client, in a doWatchResponse event.
	response *watch.Response
	// cause says why a watch stream broke, in a doStreamLost event.
	cause trace.Cause
	// snapshot is the Raft snapshot whose fsync this event completes, if any.
	snapshot *raft.Snapshot
	// syncEnded is set if the disk has completed this event's fsync, but the suspended member has not been told yet.
	syncEnded bool
}

// scheduledKind is the type of an event in the simulator's queue, such as a message delivery or an expiring timer.
type scheduledKind uint8

const (
	doAction scheduledKind = iota
	doTrigger
	doStart
	doMemberTimer
	doDeliver
	doLogSynced
	doSnapshotSaved
	doSnapshotReceived
	doFlap
	doOperatorStep
	doSettleCheck
	doProbe
	doConnect
	doRequest
	doWatchCreate
	doWatchCredit
	doWatchProgress
	doWatchClose
	// The event kinds from here on are handled by clients: their timers, and the messages that they receive.
	doTurn
	doReply
	doConnectionLost
	doTimeout
	doRetry
	doResume
	doWatchResponse
	doStreamLost
	doOpenStream
	doResponseProcessed
	doIdleCheck
	doStreamAlive
)

// skipEarlyTimers pops the stale events of postponed or stopped timers from the head of the queue. It runs after
// every step, so that the head is always an event that will really run.
func (w *World) skipEarlyTimers() {
	for stale := true; stale && len(w.queue.heap) > 0; {
		k := w.queue.heap[0]
		x := &w.queue.arena[k.slot()]
		switch x.kind {
		case doAction:
			stale = w.skipIfEarly(&w.actionTimer, k.at, *x)
		case doMemberTimer:
			stale = w.skipIfEarly(&w.host(x.member).timer, k.at, *x)
		case doTimeout:
			stale = w.skipIfEarly(&w.clients[x.client].timer, k.at, *x)
		default:
			stale = false
		}
	}
}
