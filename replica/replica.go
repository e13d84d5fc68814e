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
	// node is the core. own is the same core if it is a raft.Node, and otherwise nil.
	node    Core
	own     *raft.Node
	machine *machine.Machine
	// applied is the position of the last applied entry.
	applied raft.Position
	// members is the configuration after that entry. It is empty if the state is lost.
	members raft.Configuration
	// primary is the term in which this member's clock decides when leases expire, 0 if it does
	// not.
	primary raft.Term

	disk    disk
	pending []proposal
	reads   []read
	// questions are those of other members that wait for their index, see question.go.
	questions []raft.ReadReady
	// comparison is of this member's store with the leader's, see corruption.go.
	comparison comparison
	streams    []stream
	// leaderless is what waits for a leader, see leaderless.go.
	leaderless leaderless
	// sequence numbers the proposals and reads of this incarnation.
	sequence uint64
	// saving means that a Save is in progress, and wanted that one is needed before
	// SnapshotEvery is reached.
	saving, wanted bool
	// received is the state from a snapshot that is about to be installed.
	received *machine.Machine

	out Effects
}

// Step processes one input at local time now and returns the work for the driver.
func (r *Replica) Step(now time.Duration, in Input) *Effects {
	r.begin()
	switch in := in.(type) {
	case Wake:
		r.stepCore(now, raft.Wake{})
	case Campaign:
		r.stepCore(now, raft.Campaign{})
	case Receive:
		r.stepCore(now, raft.Receive(in))
	case Request:
		r.request(now, in)
	case Reconfigure:
		r.reconfigure(now, in)
	case Transfer:
		r.stepCore(now, raft.Transfer(in))
	case Synced:
		r.synced(now)
	case SnapshotSaved:
		r.saved(now, in)
	case SnapshotUnreadable, TakeSnapshot:
		r.wanted = true
		r.stepCore(now, raft.Wake{})
	case SnapshotReceived:
		r.receivedSnapshot(now, in)
	case WatchCreate:
		r.watch(in)
		r.stepCore(now, raft.Wake{})
	case WatchCredit:
		r.pull(in)
		r.stepCore(now, raft.Wake{})
	case WatchProgress:
		r.progress(in)
		r.stepCore(now, raft.Wake{})
	case WatchCancel:
		r.cancel(in)
		r.stepCore(now, raft.Wake{})
	case WatchTick:
		r.tick(in)
		r.stepCore(now, raft.Wake{})
	case WatchClose:
		r.unwatch(in)
		r.stepCore(now, raft.Wake{})
	default:
		panic("replica: unknown type of input, or nil") // formatting it would move every input to the heap
	}
	r.finish(now)
	return &r.out
}

// begin resets the effects of the previous step. The records written by Open are returned with
// the first step.
func (r *Replica) begin() {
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

// finish does the work that may follow from any input.
func (r *Replica) finish(now time.Duration) {
	r.serveWaiting(now)
	r.endWatches(now)
	r.propose(now)
	r.serveReads(now)
	r.answerQuestions(now)
	r.compareStores(now)
	r.deliver()
	r.save()
	r.out.Wake = min(r.out.Wake, r.machine.Wake(), r.endOfWaiting())
	r.sync()
}

// stepCore passes an input to the core and processes its output.
func (r *Replica) stepCore(now time.Duration, in raft.Input) {
	out := r.drive(now, in)
	r.writeAll(out.Writes)
	r.disk.await(out.Sends)
	r.release()
	r.out.Chunks = append(r.out.Chunks, out.Chunks...)
	if out.Installed != nil {
		r.install(out.Installed)
	}
	for i := range out.Committed {
		r.apply(now, &out.Committed[i])
	}
	for _, x := range out.Refused {
		r.refused(x)
	}
	for _, x := range out.Reads {
		r.readReady(x)
	}
	r.out.Wake = out.Wake
	if r.out.Ignored == raft.NotIgnored {
		r.out.Ignored = out.Ignored
	}
	if r.out.Violation == nil {
		r.out.Violation = out.Violation
	}
	r.follow()
	r.leadAtOnce(now)
}

// follow stops this member's clock from expiring leases when it no longer leads.
func (r *Replica) follow() {
	if r.primary != 0 && !r.isPrimary() {
		r.primary = 0
		r.machine.Demote()
	}
}

func (r *Replica) isPrimary() bool {
	return r.config.Rules.MayExpire(r.node.Role() == raft.Leader, r.primary, r.node.Term())
}

// lead lets this member's clock expire leases if it leads and is about to apply the first entry of
// its term, and has therefore applied all earlier ones.
func (r *Replica) lead(now time.Duration, e *raft.Entry) {
	if r.node.Role() == raft.Leader && e.Term == r.node.Term() {
		r.promote(now)
	}
}

// leadAtOnce does the same for a leader whose log contains nothing more to apply. Without
// raft.Options.NoOp, there is no entry of its term until a client writes.
func (r *Replica) leadAtOnce(now time.Duration) {
	if r.node.Role() == raft.Leader && r.applied.Index == r.node.Last().Index {
		r.promote(now)
	}
}

func (r *Replica) promote(now time.Duration) {
	if term := r.node.Term(); r.primary != term {
		r.primary = term
		r.machine.Promote(now, r.config.Raft.MinElectionTimeout)
	}
}

// Clone returns an independent copy, or nil if Config.Core is set, because other cores can't be
// copied.
func (r *Replica) Clone() *Replica {
	if r.own == nil {
		return nil
	}
	c := *r
	c.own = r.own.Clone()
	c.node = c.own
	c.machine = r.machine.Clone()
	c.disk.waiting = slices.Clone(r.disk.waiting)
	c.pending = slices.Clone(r.pending)
	c.reads = slices.Clone(r.reads)
	c.questions = slices.Clone(r.questions)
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
