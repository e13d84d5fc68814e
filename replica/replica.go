package replica

import (
	"cmp"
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
	// node is the Raft implementation that this member runs.
	node Core
	// raftNode is the node field as a concrete type, for calls that don't allocate. It is nil for a custom Raft.
	raftNode *raft.Node
	// monitor is the node field if that is a Monitor, and otherwise nil.
	monitor Monitor
	machine *machine.Machine
	// applied is the position of the last applied entry.
	applied raft.Position
	// unapplied holds the committed entries after applied that exceeded the budget of their step. Clones share the
	// entries, so they are never modified.
	unapplied []raft.Entry
	// discardableBytes is the size of the entry data that has been applied since maybeDiscard last freed the log.
	discardableBytes int64
	// entryBuffer is reused by encodeEntry.
	entryBuffer []byte
	// budget is the work that the current step may still do.
	budget mvcc.Budget
	// hasSteppedRaft is set once the current step has passed an input to Raft.
	hasSteppedRaft bool
	// members is the configuration as of the last applied entry. It is empty if the snapshot was unreadable.
	members raft.Configuration
	// primaryTerm is the term in which this member, as leader, took over expiring leases. It is 0 while the member
	// does not expire leases.
	primaryTerm raft.Term

	disk    diskState
	pending []proposal
	reads   []pendingRead
	// queries holds requests that followers forwarded to this leader, such as lease keep-alives. Each waits until its
	// read index is applied.
	queries         []raft.ReadReady
	corruptionCheck corruptionCheck
	leaderless      leaderlessState
	// sequence is the last RequestID.Sequence assigned to a proposal or read since Open.
	sequence uint64
	// saving is set while a snapshot is being written to disk.
	saving bool
	// standaloneSnapshot is the index of a standalone member's last snapshot, which Raft isn't told about.
	standaloneSnapshot raft.Index
	// snapshotRequested is set if a snapshot is needed now, without waiting for Config.SnapshotEvery entries.
	snapshotRequested bool
	// receivedState is the state from a snapshot that is about to be installed.
	receivedState *machine.Machine

	out Effects
}

// Step processes one input at local time now, and returns the I/O that the caller must perform.
func (r *Replica) Step(now time.Duration, in Input) *Effects {
	r.beginStep()

	switch in := in.(type) {
	case Wake:
		r.machine.Work()
		r.applyQueued(now)
	case Campaign:
		r.stepRaft(now, raft.Campaign{})
	case Receive:
		r.stepRaft(now, raft.Receive(in))
	case Request:
		r.handleRequest(now, in)
	case Reconfigure:
		r.reconfigure(now, in)
	case Transfer:
		r.stepRaft(now, raft.Transfer(in))
	case Synced:
		r.handleSynced(now)
	case DiskSpace:
		r.disk.full = in.Full
	case SnapshotSaved:
		r.handleSnapshotSaved(now, in)
	case SnapshotAborted:
		r.saving = false
	case SnapshotUnreadable:
		r.snapshotRequested = true
		r.stepRaft(now, raft.SnapshotUnreadable{})
	case TakeSnapshot:
		r.snapshotRequested = true
	case SnapshotReceived:
		r.handleSnapshotReceived(now, in)
	default:
		r.handleWatchInput(in)
	}

	if !r.hasSteppedRaft {
		r.stepRaft(now, raft.Wake{}) // this runs its timers, and sets Effects.Wake
	}

	r.finishStep(now)
	if r.monitor != nil {
		r.monitor.Stepped(r, now, observable(in), &r.out)
	}
	return &r.out
}

// beginStep resets the effects of the previous step. The records written by Open are returned with the first step.
func (r *Replica) beginStep() {
	r.budget = r.machine.Budget()
	r.hasSteppedRaft = false

	o := &r.out
	if r.disk.started {
		clear(o.Write)
		o.Write = o.Write[:0]
	}
	r.disk.started = true

	// These slices are reused, and must not keep large responses, events, log entries and clones alive.
	clear(o.Replies)
	clear(o.WatchResponses)
	clear(o.Applied)
	clear(o.Sends)
	o.Replies = o.Replies[:0]
	o.WatchResponses = o.WatchResponses[:0]
	o.Applied = o.Applied[:0]
	o.Sends = o.Sends[:0]

	o.Sync = false
	o.Trim = 0
	o.Save = nil
	o.Chunks = o.Chunks[:0]
	o.Installed = nil
	o.Removed = false
	o.Appended = 0
	o.Ignored = raft.NotIgnored
	o.Violation = nil
}

// finishStep runs after every input. It serves unblocked requests and watches, runs expired timers, and requests a
// snapshot or WAL sync if one is due.
func (r *Replica) finishStep(now time.Duration) {
	r.serveWaiting(now)
	r.cancelLeaderlessWatches(now)
	r.proposeDue(now)
	r.serveReads(now)
	r.serveQueries(now)
	r.checkCorruption(now)
	r.deliverWatchResponses()
	r.maybeSnapshot()
	r.maybeDiscard()

	r.out.Wake = min(r.out.Wake, r.proposalDeadline(), r.leaderlessDeadline())
	if r.machine.Busy() || len(r.unapplied) > 0 {
		r.out.Wake = now
	}

	// This comes last, so that the sync covers all writes of the step.
	r.requestSync()
}

// minDiscardBytes is how much entry data a standalone member applies before discarding it. Discarding small entries one
// at a time would add two allocations to every write.
const minDiscardBytes = 16 << 10

// maybeDiscard frees the applied entries of a standalone member, which has no peers that could need them.
func (r *Replica) maybeDiscard() {
	if r.config.Standalone && r.discardableBytes >= minDiscardBytes {
		r.raftNode.Discard(r.applied.Index)
		r.discardableBytes = 0
	}
}

// stepRaft passes raftInput to the Raft node and applies newly committed entries. It adds the resulting WAL writes and
// messages to this step's Effects.
func (r *Replica) stepRaft(now time.Duration, raftInput raft.Input) {
	out := r.callRaft(now, raftInput)
	r.hasSteppedRaft = true

	r.writeAll(out.Writes)
	r.disk.holdUntilDurable(out.Sends)
	r.releaseSends()
	r.out.Chunks = append(r.out.Chunks, out.Chunks...)

	if out.Installed != nil {
		r.installSnapshot(out.Installed)
	}
	if len(out.Committed) > 0 {
		r.commit(now, out.Committed)
	}
	for _, x := range out.Refused {
		r.handleRefusal(x)
	}
	for _, x := range out.Reads {
		r.handleReadReady(x)
	}

	// One Step can call Raft several times. The last deadline counts, and the first problem.
	r.out.Wake = out.Wake
	r.out.Ignored = cmp.Or(r.out.Ignored, out.Ignored)
	r.out.Violation = cmp.Or(r.out.Violation, out.Violation)

	r.demoteIfDeposed()
	// Without raft.Options.NoOp, a leader may have no entry of its own term, at which apply would promote it.
	if r.applied.Index == r.node.Last().Index {
		r.promoteIfLeader(now)
	}
}

// demoteIfDeposed stops expiring leases if this member is no longer the leader.
func (r *Replica) demoteIfDeposed() {
	if r.primaryTerm != 0 && !r.config.Rules.MayExpire(r.node.Role() == raft.Leader, r.primaryTerm, r.node.Term()) {
		r.primaryTerm = 0
		r.machine.Demote()
	}
}

// promoteIfLeader makes a leader the primary lessor, once per term, which resets all lease deadlines. All entries of
// earlier terms must have been applied.
func (r *Replica) promoteIfLeader(now time.Duration) {
	if term := r.node.Term(); r.node.Role() == raft.Leader && r.primaryTerm != term {
		r.primaryTerm = term
		r.machine.Promote(now, r.config.Raft.MinElectionTimeout)
	}
}

// Clone returns an independent copy, or nil if Config.Core supplies a custom Raft, which can't be copied.
func (r *Replica) Clone() *Replica {
	if r.raftNode == nil {
		return nil
	}

	c := *r
	c.raftNode = r.raftNode.Clone()
	c.node = c.raftNode
	c.monitor = nil
	c.entryBuffer = nil
	c.machine = r.machine.Clone()

	c.disk.waiting = slices.Clone(r.disk.waiting)
	c.unapplied = slices.Clip(r.unapplied) // shared until either appends
	c.pending = slices.Clone(r.pending)
	c.reads = slices.Clone(r.reads)
	c.queries = slices.Clone(r.queries)
	c.leaderless.streams = slices.Clone(r.leaderless.streams)
	c.leaderless.requests = slices.Clone(r.leaderless.requests)

	c.out = Effects{}
	if !r.disk.started {
		c.out.Write = slices.Clone(r.out.Write) // the records of Open, which no Step has returned yet
	}
	return &c
}

// Node returns the member's Raft node. The caller must not modify it.
func (r *Replica) Node() Core { return r.node }

// Machine returns the member's state machine. The caller must not change it.
func (r *Replica) Machine() *machine.Machine { return r.machine }

// Store returns the member's store. The caller must not change it.
func (r *Replica) Store() *mvcc.Store { return r.machine.Store() }

// Members returns the configuration as of the last applied entry. The caller must not change it.
func (r *Replica) Members() raft.Configuration { return r.members }

// PendingProposals returns how many of this member's proposals have been neither applied nor refused.
func (r *Replica) PendingProposals() int { return len(r.pending) }

// Applied returns the index of the last applied entry.
func (r *Replica) Applied() raft.Index { return r.applied.Index }
