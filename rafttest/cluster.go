package rafttest

import (
	"container/heap"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/check"
	"github.com/castaway-kv/castaway/rafttest/internal/clients"
	"github.com/castaway-kv/castaway/rafttest/internal/faults"
	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
	"github.com/castaway-kv/castaway/rafttest/internal/virtual"
)

// cluster is one run of a tested Raft, in a bubble of testing/synctest. One goroutine lets everything happen, one event after the other:
// it delivers a message, or starts a member, and waits until all goroutines of the bubble wait. Only then it looks at what they did. It
// sorts that, so that the order in which goroutines ran does not matter.
type cluster struct {
	start Start
	seed  uint64
	plan  faults.Plan
	// snapshotEvery is after how many entries a state machine takes a snapshot, or 0. asks and echoes are as in package faults.
	snapshotEvery int
	asks, echoes  bool
	// noCrashes turns crashes into cuts. Nobody looks at what members save.
	noCrashes bool
	// electionsOnly reports that the tested Raft can't replicate commands yet.
	electionsOnly bool
	// undecided reports that nobody knows whether the answers of clients were right.
	undecided bool
	began     time.Time
	members   []*member
	agenda    agenda
	checker   *check.Checker
	story     story
	network   network
	// unit is the election time-out of the tested Raft: faults are as long as they hurt it. It is 0 until the first leader.
	unit time.Duration
	// over ends the run.
	over bool
	// problem says why the tested Raft can't be started at all.
	problem error
	// lost are fields of RPCs that never arrive.
	lost []string
	calm calm
	// clients are those of a tested key-value service, and operations what they did.
	clients    []*client
	operations []*clients.Operation
	// armed are faults that wait for their moment, and candidate is when a member last began to ask for votes.
	armed     []faults.Fault
	candidate time.Duration
	// commands is the number of the last command, and prefix has a hash of all commands up to each index.
	commands int
	prefix   map[int]uint64
	// appointments counts those that were ever on the agenda.
	appointments int

	mu sync.Mutex
	// calls, answers and notes are what the tested members have done since the last event.
	calls   []*call
	answers []handled
	notes   []note
	wake    chan struct{}
}

// note is something else that a member did.
type note struct {
	member int
	what   func()
}

// newCluster prepares a run. It must be called in the bubble.
func newCluster(start Start, seed uint64, plan faults.Plan) *cluster {
	c := &cluster{
		start: start, seed: seed, plan: plan, began: time.Now(), checker: check.New(plan.Members), wake: make(chan struct{}, 1),
		prefix: map[int]uint64{},
	}
	c.network.choose.Word(seed)
	for _, f := range plan.Faults {
		text := ""
		switch f.Do {
		case faults.Snapshots:
			c.snapshotEvery = int(f.Strength)
			text = sentence("state machines take a snapshot after every %d entries", c.snapshotEvery)
			if c.snapshotEvery == 1 {
				text = "state machines take a snapshot after every entry"
			}
		case faults.Asks:
			c.asks = true
			text = "state machines ask their member for its state with every entry"
		case faults.Echoes:
			c.echoes = true
			text = "old requests arrive again after all other faults"
		default:
			c.network.plan = append(c.network.plan, f)
			continue
		}
		c.story.fault(trace.Fault{Number: f.Number, Text: text})
	}
	for id := range plan.Members {
		c.members = append(c.members, &member{id: id})
	}
	return c
}

// now returns the virtual time since the beginning.
func (c *cluster) now() time.Duration { return time.Since(c.began) }

// run lets the run happen.
func (c *cluster) run() {
	for _, m := range c.members {
		c.after(apart(1+m.id), func() { c.boot(m) })
	}
	c.after(firstLeaderWithin, func() {
		if c.unit == 0 {
			c.neverLed()
		}
	})
	c.after(50*time.Millisecond, c.client)
	for !c.over && len(c.agenda) > 0 {
		c.next()
		c.settle()
	}
}

// next waits for the next event on the agenda, or until a member does something.
func (c *cluster) next() {
	first := c.agenda[0]
	timer := time.NewTimer(first.at - c.now())
	defer timer.Stop()
	select {
	case <-c.wake:
	case <-timer.C:
		heap.Pop(&c.agenda)
		c.checker.At(c.now())
		first.do()
	}
}

// settle waits until all goroutines wait, and deals with what they did.
func (c *cluster) settle() {
	synctest.Wait()
	virtual.NoteProgress()
	c.checker.At(c.now())
	c.mu.Lock()
	calls, answers, notes := c.calls, c.answers, c.notes
	c.calls, c.answers, c.notes = nil, nil, nil
	c.mu.Unlock()
	slices.SortStableFunc(answers, func(a, b handled) int { return a.call.number - b.call.number })
	for _, a := range answers {
		c.handled(a)
	}
	slices.SortStableFunc(notes, func(a, b note) int { return a.member - b.member })
	for _, n := range notes {
		n.what()
	}
	slices.SortStableFunc(calls, compareCalls)
	for _, call := range calls {
		c.sent(call)
	}
	if f := c.checker.Broken(); f != nil && !c.over {
		c.end(f)
	}
}

// end ends the run with what was found.
func (c *cluster) end(f *trace.Finding) {
	c.over = true
	if f == nil {
		f = c.checker.Difference()
	}
	if f != nil && len(c.lost) > 0 {
		message.BlameUnexportedFields(f, c.lost)
	}
	if f != nil && f.Why != "" && !c.noCrashes && !slices.ContainsFunc(c.members, (*member).hasSaved) {
		f.Why += " Your Raft has saved nothing. As long as it can't, add the option rafttest.NoCrashes() to Run."
	}
	c.story.finding = f
	if f != nil {
		c.record(trace.Event{Kind: trace.Broke, Member: -1, Peer: -1, Text: f.Sentence})
	}
}

// signal wakes the goroutine that lets everything happen.
func (c *cluster) signal() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// note notes something that a member did. what is called when all goroutines wait.
func (c *cluster) note(member int, what func()) {
	c.mu.Lock()
	c.notes = append(c.notes, note{member: member, what: what})
	c.mu.Unlock()
	c.signal()
}

// after puts something on the agenda.
func (c *cluster) after(d time.Duration, do func()) {
	c.appointments++
	heap.Push(&c.agenda, appointment{at: c.now() + max(d, 1), order: c.appointments, do: do})
}

// apart returns when the i-th of several members starts. If they started at one moment, their timers would end at one moment, too.
func apart(i int) time.Duration { return time.Duration(i) * 1_234_567 }

// appointment is something that will happen.
type appointment struct {
	at    time.Duration
	order int
	do    func()
}

// agenda is a heap: the next appointment comes first.
type agenda []appointment

func (a agenda) Len() int { return len(a) }
func (a agenda) Less(i, k int) bool {
	return a[i].at < a[k].at || a[i].at == a[k].at && a[i].order < a[k].order
}
func (a agenda) Swap(i, k int) { a[i], a[k] = a[k], a[i] }
func (a *agenda) Push(x any)   { *a = append(*a, x.(appointment)) } //nolint:forcetypeassert // only after pushes
func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}
