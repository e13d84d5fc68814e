package replica

import (
	"slices"
	"time"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/mvcc"
	"github.com/castaway-kv/castaway/raft"
)

// Replica is one member of a cluster. Create it with Open. It is not safe for concurrent use.
type Replica struct {
	config      Config
	id          raft.ID
	incarnation raft.Incarnation
	// node is the consensus core. raftNode is the same core if it is a raft.Node, and otherwise nil.
	node     Core
	raftNode *raft.Node
	machine  *machine.Machine
	// applied is the position of the last applied entry.
	applied raft.Position
	// members is the configuration as of the last applied entry. It is empty if the state is lost.
	members raft.Configuration
	// primaryTerm is the term in which this member's clock decides when leases expire, 0 if it does
	// not.
	primaryTerm raft.Term

	disk    diskState
	pending []proposal
	reads   []pendingRead
	// queries holds the followers' queries whose read index is not applied yet.
	queries         []raft.ReadReady
	corruptionCheck corruptionCheck
	streams         []watchStream
	leaderless      leaderlessState
	// sequence numbers the proposals and reads of this incarnation.
	sequence uint64
	// saving means that a SnapshotJob is in progress. snapshotRequested means that one is needed before SnapshotEvery
	// is reached.
	saving, snapshotRequested bool
	// receivedState is the state from a snapshot that is about to be installed.
	receivedState *machine.Machine

	out Effects
}

// Step processes one input at local time now and returns the work for the driver.
func (r *Replica) Step(now time.Duration, in Input) *Effects {
	r.beginStep()
	switch in := in.(type) {
	case Wake:
		r.stepCore(now, raft.Wake{})
	case Campaign:
		r.stepCore(now, raft.Campaign{})
	case Receive:
		r.stepCore(now, raft.Receive(in))
	case Request:
		r.handleRequest(now, in)
	case Reconfigure:
		r.reconfigure(now, in)
	case Transfer:
		r.stepCore(now, raft.Transfer(in))
	case Synced:
		r.handleSynced(now)
	case SnapshotSaved:
		r.handleSnapshotSaved(now, in)
	case SnapshotUnreadable, TakeSnapshot:
		r.snapshotRequested = true
		r.stepCore(now, raft.Wake{})
	case SnapshotReceived:
		r.handleSnapshotReceived(now, in)
	case WatchCreate:
		r.createWatcher(in)
		r.stepCore(now, raft.Wake{})
	case WatchCredit:
		r.addCredit(in)
		r.stepCore(now, raft.Wake{})
	case WatchProgress:
		r.requestProgress(in)
		r.stepCore(now, raft.Wake{})
	case WatchCancel:
		r.cancelWatcher(in)
		r.stepCore(now, raft.Wake{})
	case WatchTick:
		r.tickStream(in)
		r.stepCore(now, raft.Wake{})
	case WatchClose:
		r.closeStream(in)
		r.stepCore(now, raft.Wake{})
	default:
		panic("replica: unknown type of input, or nil") // formatting it would move every input to the heap
	}
	r.finishStep(now)
	return &r.out
}

// beginStep resets the effects of the previous step. The records written by Open are returned with
// the first step.
func (r *Replica) beginStep() {
	o := &r.out
	if r.disk.started {
		o.Write = o.Write[:0]
	}
	r.disk.started = true
	o.Sync, o.Trim, o.Save, o.Installed, o.Removed = false, 0, nil, nil, false
	o.Sends, o.Replies, o.WatchResponses, o.Chunks = o.Sends[:0], o.Replies[:0], o.WatchResponses[:0], o.Chunks[:0]
	clear(o.Applied)
	o.Applied, o.Appended = o.Applied[:0], 0
	o.Ignored, o.Violation = raft.NotIgnored, nil
}

// finishStep does the work that may follow from any input.
func (r *Replica) finishStep(now time.Duration) {
	r.serveWaiting(now)
	r.cancelLeaderlessWatches(now)
	r.proposeDue(now)
	r.serveReads(now)
	r.serveQueries(now)
	r.checkCorruption(now)
	r.deliverWatchResponses()
	r.maybeSnapshot()
	r.out.Wake = min(r.out.Wake, r.machine.Wake(), r.leaderlessDeadline())
	r.requestSync()
}

// stepCore passes an input to the core and processes its output.
func (r *Replica) stepCore(now time.Duration, in raft.Input) {
	out := r.callCore(now, in)
	r.writeAll(out.Writes)
	r.disk.holdUntilDurable(out.Sends)
	r.releaseSends()
	r.out.Chunks = append(r.out.Chunks, out.Chunks...)
	if out.Installed != nil {
		r.installSnapshot(out.Installed)
	}
	for i := range out.Committed {
		r.apply(now, &out.Committed[i])
	}
	for _, x := range out.Refused {
		r.handleRefusal(x)
	}
	for _, x := range out.Reads {
		r.handleReadReady(x)
	}
	r.out.Wake = out.Wake
	if r.out.Ignored == raft.NotIgnored {
		r.out.Ignored = out.Ignored
	}
	if r.out.Violation == nil {
		r.out.Violation = out.Violation
	}
	r.demoteIfDeposed()
	r.promoteIfCaughtUp(now)
}

// demoteIfDeposed stops this member's clock from expiring leases when it no longer leads.
func (r *Replica) demoteIfDeposed() {
	if r.primaryTerm != 0 && !r.isPrimary() {
		r.primaryTerm = 0
		r.machine.Demote()
	}
}

func (r *Replica) isPrimary() bool {
	return r.config.Rules.MayExpire(r.node.Role() == raft.Leader, r.primaryTerm, r.node.Term())
}

// promoteIfOwnTerm lets this member's clock expire leases if it leads and is about to apply the first entry of
// its term, and has therefore applied all earlier ones.
func (r *Replica) promoteIfOwnTerm(now time.Duration, e *raft.Entry) {
	if r.node.Role() == raft.Leader && e.Term == r.node.Term() {
		r.promote(now)
	}
}

// promoteIfCaughtUp makes a leader the primary lessor once it has applied its whole log. Without raft.Options.NoOp,
// there is no entry of its term until a client writes.
func (r *Replica) promoteIfCaughtUp(now time.Duration) {
	if r.node.Role() == raft.Leader && r.applied.Index == r.node.Last().Index {
		r.promote(now)
	}
}

func (r *Replica) promote(now time.Duration) {
	if term := r.node.Term(); r.primaryTerm != term {
		r.primaryTerm = term
		r.machine.Promote(now, r.config.Raft.MinElectionTimeout)
	}
}

// Clone returns an independent copy, or nil if Config.Core is set, because other cores can't be
// copied.
func (r *Replica) Clone() *Replica {
	if r.raftNode == nil {
		return nil
	}
	c := *r
	c.raftNode = r.raftNode.Clone()
	c.node = c.raftNode
	c.machine = r.machine.Clone()
	c.disk.waiting = slices.Clone(r.disk.waiting)
	c.pending = slices.Clone(r.pending)
	c.reads = slices.Clone(r.reads)
	c.queries = slices.Clone(r.queries)
	c.streams = slices.Clone(r.streams)
	c.leaderless.requests = slices.Clone(r.leaderless.requests)
	c.out = Effects{}
	if !r.disk.started {
		c.out.Write = slices.Clone(r.out.Write)
	}
	return &c
}

// Node returns the member's core. The caller must not change it.
func (r *Replica) Node() Core { return r.node }

// Machine returns the member's state machine. The caller must not change it.
func (r *Replica) Machine() *machine.Machine { return r.machine }

// Store returns the member's store. The caller must not change it.
func (r *Replica) Store() *mvcc.Store { return r.machine.Store() }

// Applied returns the index of the last applied entry.
func (r *Replica) Applied() raft.Index { return r.applied.Index }
