package rafttest

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/failure"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/locks"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/verify"
)

// cluster is one run of the Raft under test, inside a synctest bubble.
//
// A single goroutine, the event loop, executes one event at a time, such as delivering a message or starting a
// member. It then waits until all goroutines of the bubble are blocked, and processes their outputs in sorted order,
// so that the order in which they ran does not matter.
type cluster struct {
	start Start
	seed  uint64
	plan  faults.Plan
	// snapshotEvery is the number of entries between snapshots, or 0 to take no snapshots.
	snapshotEvery int
	// stopLeader and replayStale are set if the run has the faults with these names.
	stopLeader, replayStale bool
	// noCrashes isolates members instead of crashing them, and disables the checks of persistence.
	noCrashes bool
	// decode converts a request or reply before its fields are read. See Decode.
	decode func(message any) any
	// electionsOnly is set if the Raft under test gives proposals no log index, so only its elections were tested.
	electionsOnly bool
	coverage      trace.Coverage
	// undecided says why the run has no verdict, if it has none.
	undecided string
	startTime time.Time
	members   []*member
	queue     []scheduledEvent // ordered by time
	checker   *verify.Checker
	recorder  recorder
	network   network
	// mayPause is set if the mutexes of the code under test work in virtual time, as far as is known.
	mayPause bool
	// schedule chooses pauses. It is nil until the faults begin, and in runs without pauses.
	schedule atomic.Pointer[pauseSchedule]
	// locked is set once a member has taken a substituted mutex.
	locked atomic.Bool
	// pollUnit is a copy of electionTimeout for the members' goroutines.
	pollUnit atomic.Int64
	// inspects gives each member an inspector.
	inspects bool
	// measuredTimeout estimates the Raft's election timeout, the unit of all fault durations. It is 0 until the first
	// leader is elected.
	measuredTimeout time.Duration
	// lastRequest is when a member last sent a request. longestWait is the longest time that the fault-free cluster
	// has needed for its next request or its first leader.
	lastRequest, longestWait time.Duration
	// finished stops the event loop.
	finished bool
	// setupErr is set if the Raft can't be started at all.
	setupErr error
	// unexportedFields lists the fields of RPC types that gob does not transmit.
	unexportedFields []string
	recovery         recoveryPhase
	// clients send requests to the key-value service under test. There are none if only a Raft is tested.
	clients []*serviceClient
	history []*clients.Operation
	// armedFaults holds the faults whose start time has passed, but which still wait for the Raft event that triggers
	// them, such as a vote.
	armedFaults []faults.Fault
	// lateReplies holds the functions that deliver delayed replies, by the event after which they arrive early.
	lateReplies map[triggerEvent][]func()
	// lastCampaign is when a member last became a candidate.
	lastCampaign time.Duration
	// lastSaveSender is the sender of the last request that guessElection has seen.
	lastSaveSender int
	// lastCommand is the most recently proposed command. Commands are consecutive integers.
	lastCommand int
	// appliedHashes maps a log index to the hash of all commands up to that index.
	appliedHashes map[int]uint64

	mu sync.Mutex
	// RPC requests, replies and callbacks that the members' goroutines have queued for the event loop. Guarded by mu.
	newCalls   []*rpcCall
	newReplies []handledCall
	callbacks  []callback
	wake       chan struct{}
	// polling has the loops that were slowed down.
	polling failure.Polling
	// lastPoll is the virtual time at which that has last happened.
	lastPoll atomic.Int64
}

// callback is a function that a member's goroutine has posted to the event loop.
type callback struct {
	member int
	fn     func()
}

// newCluster returns a cluster, not yet running, that starts its members with start and injects the faults of plan. It
// must be called inside the synctest bubble.
func newCluster(start Start, seed uint64, plan faults.Plan) *cluster {
	c := &cluster{
		start:         start,
		seed:          seed,
		plan:          plan,
		decode:        func(message any) any { return message },
		startTime:     time.Now(),
		checker:       verify.New(plan.Members),
		recorder:      recorder{members: plan.Members},
		network:       network{linkCounts: map[link]uint64{}, rejections: map[rejection]int{}},
		wake:          make(chan struct{}, 1),
		lateReplies:   map[triggerEvent][]func(){},
		appliedHashes: map[int]uint64{},
	}
	c.network.seedHash.Word(seed)
	c.checker.OnDeviation = c.followDeviation
	c.checker.OnNewTerm = func(id int) { c.after(0, func() { c.askRole(c.members[id]) }) }

	// Apply the faults that are settings for the whole run, and keep the others for scheduleFaults.
	for _, f := range plan.Faults {
		if f.IsPause() || (f.Action == faults.Snapshots && testedPart < trace.Snapshots) {
			// Pauses are not scheduled: Node.pause looks them up in the plan.
			continue
		}
		text := ""
		switch f.Action {
		case faults.Snapshots:
			c.snapshotEvery = int(f.Strength)
			// Node.Apply adds up to 2, depending on the member.
			text = fmt.Sprintf("Snapshot, if it exists, is called every %d to %d entries",
				c.snapshotEvery, c.snapshotEvery+2)
		case faults.StopLeader:
			c.stopLeader = true
			text = "the current leader, if any, is stopped when the other faults end"
		case faults.ReplayStale:
			c.replayStale = true
			text = "old requests are redelivered after each restart and after all other faults"
		default:
			c.network.plannedFaults = append(c.network.plannedFaults, f)
			continue
		}
		c.recorder.addFault(trace.Fault{Number: f.Number, Text: text})
	}

	for id := range plan.Members {
		c.members = append(c.members, &member{id: id})
	}
	return c
}

// now returns the virtual time since the start of the run.
func (c *cluster) now() time.Duration { return time.Since(c.startTime) }

// run starts the members, and runs the event loop until the run has passed or failed.
func (c *cluster) run() {
	for _, m := range c.members {
		c.after(startDelay(1+m.id), func() { c.boot(m) })
	}
	c.awaitProgress(0)
	c.after(50*time.Millisecond, c.proposeCommands)

	for !c.finished && len(c.queue) > 0 {
		c.step()
		c.processOutputs()
	}
}

// step waits for the next scheduled event and executes it. It returns early, leaving the event queued, if a member
// sends a message or posts a callback first.
func (c *cluster) step() {
	first := c.queue[0]
	timer := time.NewTimer(first.at - c.now())
	defer timer.Stop()
	select {
	case <-c.wake:
	case <-timer.C:
		c.queue = c.queue[1:]
		first.do()
	}
}

// processOutputs waits until all of the members' goroutines are blocked. It then handles the RPC replies, callbacks
// and RPC requests that they have queued.
func (c *cluster) processOutputs() {
	synctest.Wait()
	if s := c.schedule.Load(); s != nil {
		s.turns.Run()
	}
	progress.Add(1)
	c.pollUnit.Store(int64(c.electionTimeout()))
	for _, m := range c.members {
		if m.node != nil {
			m.node.inspector.read(locks.Stack{})
		}
	}

	c.mu.Lock()
	calls := c.newCalls
	replies := c.newReplies
	callbacks := c.callbacks
	c.newCalls = nil
	c.newReplies = nil
	c.callbacks = nil
	c.mu.Unlock()

	// Each list is sorted, so that the order in which the goroutines ran does not matter.
	slices.SortStableFunc(replies, func(a, b handledCall) int { return a.call.number - b.call.number })
	for _, reply := range replies {
		c.sendReply(reply)
	}

	slices.SortStableFunc(callbacks, func(a, b callback) int { return a.member - b.member })
	for _, posted := range callbacks {
		if c.checker.Violation() == nil { // the trace ends with the event that has caused it
			posted.fn()
		}
	}

	slices.SortStableFunc(calls, compareCalls)
	for _, call := range calls {
		c.sendRequest(call)
	}

	if f := c.checker.Violation(); f != nil { // even if the same event has completed the run
		c.finish(f)
	}
}

// finish ends the run with the violation f. If f is nil, it passes, unless there is a deadlock.
func (c *cluster) finish(f *trace.Finding) {
	c.finished = true
	// The loop may be a long computation, which would have ended at its real speed.
	if f != nil && f.Property.IsLiveness() && c.isLate(time.Duration(c.lastPoll.Load())) {
		c.undecided = fmt.Sprintf("%v. That might be because the test slowed down a busy loop at %s. "+
			"Make that loop sleep or wait, then test again.", f.Last(), c.polling.Lines()[0])
		return
	}

	if f == nil {
		if events, isCertain := c.recordLockWaits(); isCertain {
			f = trace.NewFinding(trace.NoDeadlock, events...)
		}
	}
	c.recorder.finding = cmp.Or(f, cmp.Or(c.checker.Deviations()...))
}

// wakeLoop tells the event loop, without blocking, that a request, reply or callback has been queued.
func (c *cluster) wakeLoop() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// post passes fn from a member's goroutine to the event loop, which calls it once all goroutines are blocked.
func (c *cluster) post(member int, fn func()) {
	c.mu.Lock()
	c.callbacks = append(c.callbacks, callback{member: member, fn: fn})
	c.mu.Unlock()
	c.wakeLoop()
}

// after schedules fn to be called on the event loop after d of virtual time. Simultaneous events keep their order.
func (c *cluster) after(d time.Duration, fn func()) {
	at := c.now() + max(d, 1)
	i := sort.Search(len(c.queue), func(i int) bool { return c.queue[i].at > at })
	c.queue = slices.Insert(c.queue, i, scheduledEvent{at, fn})
}

// startDelay returns the delay before the i-th of several members starts, so that their timers don't fire together.
// The step is about a millisecond, but no round number, which timers would be a multiple of.
func startDelay(i int) time.Duration { return time.Duration(i) * 1_234_567 }

// scheduledEvent is a function to call at a virtual time.
type scheduledEvent struct {
	at time.Duration
	do func()
}
