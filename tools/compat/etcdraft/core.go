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

	// hard is the most recently written HardState.
	hard hardState
	// lastWrite is the sequence number of the latest disk write.
	lastWrite uint64
	// durableWrite is the sequence number of the latest disk write that has been synced.
	durableWrite uint64
	// log tracks the last durable log index, and commits tracks the highest durable commit index.
	log, commits durabilityTracker
	// storageResponses queues the responses to MsgStorageAppend that RawNode must not see until their write is
	// durable.
	storageResponses []storageResponse

	// configurations lists the applied membership configurations in log order, starting with the snapshot's.
	configurations []appliedConfiguration
	// committedBy is the membership configuration that was in effect when the commit index last advanced.
	committedBy raft.Configuration
	commit      raft.Index
	applied     raft.Index
	snapshot    raft.Snapshot
	incoming    *incomingSnapshot
	// received is the last complete snapshot that RawNode was given. If RawNode accepts it, the same Step installs it.
	received raft.Snapshot

	// followersApplied holds the applied indexes that followers have reported in this term.
	followersApplied map[raft.ID]raft.Index
	// reads lists this member's pending ReadIndex requests, including deferred ones.
	reads []raft.RequestID
	// readLeader identifies the leader, and its term, to which the pending ReadIndex requests were sent.
	readLeader leadership
	// deferredReads lists the MsgReadIndex messages that wait until this leader has committed an entry in its term.
	deferredReads []*pb.Message

	// forwarded holds the IDs of the proposals that followers have forwarded, to detect duplicates.
	forwarded map[raft.RequestID]bool

	// leaderSent is the send time of the latest AppendEntries from package raft, which expects it in a rejection.
	leaderSent time.Duration
	// chunks holds what has arrived of a snapshot from package raft.
	chunks raft.InstallSnapshot

	out raft.Output
	// panicked is set if etcd's Raft has panicked.
	panicked *raft.Violation
}

// leadership identifies the leader of a term.
type leadership struct {
	term   raft.Term
	leader raft.ID
}

// storageResponse is a response to MsgStorageAppend that is withheld from RawNode until its disk write is durable.
type storageResponse struct {
	after   uint64
	message *pb.Message
}

// Step implements replica.Core. It passes input and any due tick to RawNode, and returns the resulting writes,
// messages and committed entries.
func (c *Core) Step(now time.Duration, input raft.Input) *raft.Output {
	defer c.activateJitter()()
	c.out = raft.Output{Wake: raft.Never, Violation: c.panicked}
	if c.panicked != nil {
		return &c.out
	}

	defer c.recoverPanic()
	c.handleInput(input)
	if c.ticker.advance(now) {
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

// handleInput translates input, such as a message or a proposal, to the corresponding calls on RawNode.
func (c *Core) handleInput(input raft.Input) {
	switch input := input.(type) {
	case raft.Wake:
	case raft.Campaign:
		_ = c.node.Campaign() // leaders and learners ignore it
	case raft.Receive:
		if c.options.runsCastaway(input.From) {
			c.receiveFromCastaway(input.From, input.Message)
		} else {
			c.receive(input.From, input.Message)
		}
	case raft.Propose:
		c.propose(input)
	case raft.Read:
		c.read(input.Request)
	case raft.Change:
		c.changeMembership(input)
	case raft.Transfer:
		c.transfer(input.To)
	case raft.Written:
		c.markDurable(input.Number)
	case raft.SnapshotTaken:
		c.snapshotTaken(input)
	case raft.SnapshotUnreadable: // retrySnapshots starts again with the newest one
	case raft.SnapshotReceived:
		c.snapshotReceived(input)
	default:
		panic(fmt.Sprintf("unknown input %T", input))
	}
}

// propose appends a command if this member is the leader, and otherwise forwards it if Options.Forward is set. It does
// not let RawNode forward it: MsgProp has neither a term nor an ID, so it could take effect late or twice.
func (c *Core) propose(in raft.Propose) {
	if leader := c.Leader(); c.config.Options.Forward && leader != 0 && leader != c.config.ID {
		m := &raft.ForwardProposal{
			Term: c.Term(), Leader: leader, Request: in.Request, Data: in.Data, Number: in.Request.Sequence,
		}
		c.out.Sends = append(c.out.Sends, raft.Send{To: leader, Message: m})
	} else if c.requireLeader(in.Request) {
		c.append(in.Request, &pb.Entry{Data: encodeCommand(in.Request, in.Data)})
	}
}

// requireLeader reports whether this member is the leader. If not, it adds a rejection of request to c.out.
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
	if err := c.node.Step(proposal(c.config.ID, e)); err == nil {
		return
	}

	// RawNode gives no reason for dropping a proposal, so infer it.
	if c.node.BasicStatus().LeadTransferee != 0 || !c.Members().IsMember(c.config.ID) {
		c.refuse(request, raft.Transferring)
	} else {
		c.refuse(request, raft.TooMuchUncommitted)
	}
}

// proposal returns the MsgProp with which a member proposes e.
func proposal(from raft.ID, e *pb.Entry) *pb.Message {
	return &pb.Message{Type: pb.MsgProp.Enum(), From: new(uint64(from)), Entries: []*pb.Entry{e}}
}

// refuse adds a rejection of request to c.out, the result of the current Step, with reason and the leader's ID.
func (c *Core) refuse(request raft.RequestID, reason raft.RefusalReason) {
	c.out.Refused = append(c.out.Refused, raft.Refusal{Request: request, Reason: reason, Leader: c.Leader()})
}

// read requests a read index. A follower forwards the request if Options.Forward is set.
func (c *Core) read(request raft.RequestID) {
	switch {
	case c.Leader() == 0:
		c.refuse(request, raft.NoLeader)
	case c.Role() != raft.Leader && !c.config.Options.Forward:
		c.refuse(request, raft.NotLeader)
	default:
		c.reads = append(c.reads, request)
		c.requestReadIndex(toEtcd(c.config.ID, c.config.ID, &raft.ReadIndex{Request: request}))
	}
}

// requestReadIndex passes the MsgReadIndex of this member or of a follower to RawNode, as soon as that is safe.
func (c *Core) requestReadIndex(m *pb.Message) {
	if c.mustDeferReads() {
		c.deferredReads = append(c.deferredReads, m)
		return
	}
	c.stepNode(m)
}

// mustDeferReads reports whether this member leads as the only voter and has not yet committed an entry in its term,
// and so may not know the commit index (§8). With more voters, etcd's Raft checks that itself.
func (c *Core) mustDeferReads() bool {
	members := c.Members()
	leadsAlone := c.Role() == raft.Leader && len(members.Voters) == 1 && !members.Joint()
	return leadsAlone && c.position(c.commit).Term != c.Term() && !c.options.ReadBeforeCommit
}

// submitDeferredReads requests a read index for the reads that arrived before this leader had committed an entry in
// its term. It does nothing until such an entry is committed. A deposed leader leaves them to abortReads.
func (c *Core) submitDeferredReads() {
	if len(c.deferredReads) == 0 || c.Role() != raft.Leader || c.mustDeferReads() {
		return
	}

	for _, m := range c.deferredReads {
		c.stepNode(m)
	}
	c.deferredReads = nil
}

// transfer starts a leadership transfer to targetID, or to the most up-to-date voter if targetID is 0.
func (c *Core) transfer(targetID raft.ID) {
	if c.Role() != raft.Leader {
		return
	}

	if targetID == 0 {
		targetID = c.mostUpToDate(slices.Concat(c.Members().Voters, c.Members().Outgoing))
	}
	if targetID != 0 {
		c.node.TransferLeader(uint64(targetID))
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

// receive converts m, a message from senderID, to etcd's format and passes it to RawNode.
func (c *Core) receive(senderID raft.ID, m raft.Message) {
	switch m := m.(type) {
	case *raft.InstallSnapshot:
		c.installSnapshot(senderID, m)
		return
	case *raft.AppendEntriesReply:
		c.recordFollowerApplied(senderID, m)
	case *raft.ForwardProposal:
		// A follower that forwards a proposal relies on it being appended at most once, and only in term m.Term.
		if m.Term == c.Term() && c.Role() == raft.Leader && !c.forwarded[m.Request] {
			c.forwarded[m.Request] = true
			c.stepNode(proposal(senderID, &pb.Entry{Data: encodeCommand(m.Request, m.Data)}))
		}
		return
	case *raft.ReadIndex:
		c.requestReadIndex(toEtcd(senderID, c.config.ID, m))
		return
	}
	c.stepNode(toEtcd(senderID, c.config.ID, m))
}

// stepNode passes a message to RawNode, and marks it as ignored if RawNode rejects it.
func (c *Core) stepNode(m *pb.Message) {
	if err := c.node.Step(m); err != nil {
		c.out.Ignored = raft.UnknownSender
	}
}
