package etcdraft

import (
	"fmt"
	"slices"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// Core implements replica.Core with etcd's RawNode and asynchronous storage writes.
type Core struct {
	config      raft.Config
	options     Options
	incarnation raft.Incarnation
	storage     *etcd.MemoryStorage
	node        *etcd.RawNode
	ticker      ticker
	jitter      jitterSource
	// snapshotTicks counts the ticks since retrySnapshots last told RawNode to resend unacknowledged snapshots.
	snapshotTicks int

	// hard is the most recently written HardState. lastWrite is the sequence number of the latest disk write, and
	// durableWrite is the sequence number of the latest synced write.
	hard                    hardState
	lastWrite, durableWrite uint64
	// log tracks the last durable log index, and commits tracks the highest durable commit index.
	log, commits durabilityTracker
	// storageResponses queues the responses to MsgStorageAppend that RawNode must not see until their write is
	// durable.
	storageResponses []storageResponse

	// configurations lists the applied membership configurations in log order, starting with the snapshot's.
	// committedBy is the configuration that was in effect when the commit index last advanced.
	configurations []appliedConfiguration
	committedBy    raft.Configuration
	commit         raft.Index
	applied        raft.Index
	snapshot       raft.Snapshot
	incoming       *incomingSnapshot

	// followersApplied holds the applied indexes that followers have reported in this term.
	followersApplied []followerApplied
	// reads lists the pending ReadIndex requests, and readLeader is the leader and term that they were sent to.
	reads      []raft.RequestID
	readLeader leadership
	// deferredReads lists the reads that wait until this leader has committed an entry in its term.
	deferredReads []raft.RequestID

	// forwarded holds the IDs of the proposals that followers have forwarded, to detect duplicates.
	forwarded map[raft.RequestID]bool

	out raft.Output
	// panicked is set if etcd's Raft has panicked.
	panicked *raft.Violation
}

// leadership identifies the leader of a term.
type leadership struct {
	term   raft.Term
	leader raft.ID
}

// storageResponse is a response to MsgStorageAppend that must not reach RawNode until the disk write numbered after is
// durable.
type storageResponse struct {
	after   uint64
	message *pb.Message
}

// Step implements replica.Core. It passes in and any due tick to RawNode, and returns the resulting writes, messages
// and committed entries.
func (c *Core) Step(now time.Duration, in raft.Input) *raft.Output {
	defer c.activateJitter()()
	c.out = raft.Output{Wake: raft.Never, Violation: c.panicked}
	if c.panicked != nil {
		return &c.out
	}
	defer c.recoverPanic()
	c.handleInput(in)
	for range c.ticker.ticks(now) {
		c.node.Tick()
		c.retrySnapshots()
	}
	c.processReadys()
	if c.reconfigure() {
		c.processReadys()
	}
	c.out.Wake = c.ticker.next
	return &c.out
}

// recoverPanic reports a panic in etcd's Raft as a violation.
func (c *Core) recoverPanic() {
	if p := recover(); p != nil {
		detail := fmt.Sprintf("S%d: etcd's Raft panicked: %v", c.config.ID, p)
		c.panicked = &raft.Violation{Name: "NoPanic", Detail: detail}
		c.out.Violation = c.panicked
	}
}

// handleInput translates in to the corresponding calls on RawNode.
func (c *Core) handleInput(in raft.Input) {
	switch in := in.(type) {
	case raft.Wake:
	case raft.Campaign:
		_ = c.node.Campaign() // leaders and learners ignore it
	case raft.Receive:
		if c.options.runsCastaway(in.From) {
			c.receiveFromCastaway(in.From, in.Message)
		} else {
			c.receive(in.From, in.Message)
		}
	case raft.Propose:
		c.propose(in)
	case raft.Read:
		c.read(in.Request)
	case raft.Change:
		c.changeMembership(in)
	case raft.Transfer:
		c.transfer(in.To)
	case raft.Written:
		c.markDurable(in.Number)
	case raft.SnapshotTaken:
		c.snapshotTaken(in)
	case raft.SnapshotReceived:
		c.snapshotReceived(in)
	default:
		panic(fmt.Sprintf("unknown input %T", in))
	}
}

// propose appends a command if this member is the leader. Followers do not forward proposals: MsgProp has neither a
// term nor an ID, so it could take effect late or twice.
func (c *Core) propose(in raft.Propose) {
	if c.requireLeader(in.Request) {
		c.append(in.Request, &pb.Entry{Data: encodeCommand(in.Request, in.Data)})
	}
}

// requireLeader reports whether this member leads, and refuses the request if not.
func (c *Core) requireLeader(request raft.RequestID) bool {
	switch {
	case c.Leader() == 0:
		c.refuse(request, raft.NoLeader)
	case c.Role() != raft.Leader:
		c.refuse(request, raft.NotLeader)
	default:
		return true
	}
	return false
}

// append proposes e to RawNode, and refuses request if RawNode drops the proposal.
func (c *Core) append(request raft.RequestID, e *pb.Entry) {
	m := &pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(c.config.ID)), Entries: []*pb.Entry{e}}
	if err := c.node.Step(m); err == nil {
		return
	}
	if c.node.BasicStatus().LeadTransferee != 0 || !c.Members().IsMember(c.config.ID) {
		c.refuse(request, raft.Transferring)
	} else {
		c.refuse(request, raft.TooMuchUncommitted)
	}
}

// refuse adds a rejection of request to the output, with the reason why and the current leader as a hint.
func (c *Core) refuse(request raft.RequestID, why raft.RefusalReason) {
	c.out.Refused = append(c.out.Refused, raft.Refusal{Request: request, Reason: why, Leader: c.Leader()})
}

// read requests a read index. A follower forwards the request if Options.Forward is set.
func (c *Core) read(request raft.RequestID) {
	switch {
	case c.Leader() == 0:
		c.refuse(request, raft.NoLeader)
	case c.Role() != raft.Leader && !c.config.Options.Forward:
		c.refuse(request, raft.NotLeader)
	case c.mustDeferReads():
		c.deferredReads = append(c.deferredReads, request)
	default:
		c.requestReadIndex(request)
	}
}

// requestReadIndex calls RawNode.ReadIndex for request, and tracks the read as pending.
func (c *Core) requestReadIndex(request raft.RequestID) {
	c.reads = append(c.reads, request)
	c.node.ReadIndex(encodeRequest(request))
}

// mustDeferReads reports whether this member is a leader that has not yet committed an entry in its term, and so may
// not know the commit index (§8). etcd's Raft checks that itself, except for a single voter.
func (c *Core) mustDeferReads() bool {
	return c.Role() == raft.Leader && c.position(c.commit).Term != c.Term() && !c.options.ReadBeforeCommit
}

// submitDeferredReads submits the deferred reads once the leader has committed an entry in its term.
func (c *Core) submitDeferredReads() {
	if len(c.deferredReads) == 0 || c.mustDeferReads() {
		return
	}
	for _, request := range c.deferredReads {
		c.requestReadIndex(request)
	}
	c.deferredReads = nil
}

// transfer starts a leadership transfer. If to is 0, it picks the most up-to-date voter.
func (c *Core) transfer(to raft.ID) {
	if c.Role() != raft.Leader {
		return
	}
	if to == 0 {
		to = c.mostUpToDate(slices.Concat(c.Members().Voters, c.Members().Outgoing))
	}
	if to != 0 {
		c.node.TransferLeader(uint64(to))
	}
}

// mostUpToDate returns the follower among voters with the highest match index, or 0 if there is none.
func (c *Core) mostUpToDate(voters []raft.ID) (id raft.ID) {
	var match raft.Index
	for _, f := range c.followers() {
		if slices.Contains(voters, f.ID) && (id == 0 || f.Match > match) {
			id, match = f.ID, f.Match
		}
	}
	return id
}

// receive converts m, a message from the member from, to etcd's format and passes it to RawNode.
func (c *Core) receive(from raft.ID, m raft.Message) {
	switch m := m.(type) {
	case *raft.InstallSnapshot:
		c.installSnapshot(from, m)
		return
	case *raft.AppendEntriesReply:
		c.recordFollowerApplied(from, m)
	case *raft.ReadIndex:
		if c.mustDeferReads() {
			c.out.Ignored = raft.Stale
			return
		}
	}
	c.stepNode(toEtcd(from, c.config.ID, m))
}

// stepNode passes a message to RawNode, and marks it as ignored if RawNode rejects it.
func (c *Core) stepNode(m *pb.Message) {
	if err := c.node.Step(m); err != nil {
		c.out.Ignored = raft.UnknownSender
	}
}
