package peer

import (
	"fmt"
	"slices"
	"time"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/castaway-kv/castaway/raft"
)

// Core is a member's consensus core: etcd's RawNode, with asynchronous storage writes.
type Core struct {
	config  raft.Config
	options Options
	life    raft.Incarnation
	storage *etcd.MemoryStorage
	node    *etcd.RawNode
	clock   clock
	dice    dice
	// sending counts the ticks until snapshots are taken for lost.
	sending int

	// hard is the hard state of the newest write, number that write's number, and
	// written the newest one that is durable.
	hard            hardState
	number, written uint64
	// log and commits say how far the log and the commit index on disk go.
	log, commits track
	// waiting are answers of the disk that etcd's core gets once a write is durable.
	waiting []answer

	// configurations are those applied, by index, from that of the snapshot on; decided
	// is the one by which commit was decided.
	configurations []placed
	decided        raft.Configuration
	commit         raft.Index
	applied        raft.Index
	snapshot       raft.Snapshot
	coming         *coming

	// others are how far others have applied, as told in this term.
	others []other
	// reads are those under way, asked of a leader in a term.
	reads []raft.RequestID
	asked office
	// early are those that a leader has to keep waiting.
	early []raft.RequestID

	out raft.Output
	// died is what etcd's core said when it gave up.
	died *raft.Violation
}

// office is who leads in a term.
type office struct {
	term   raft.Term
	leader raft.ID
}

// answer is a message to this member that waits for a write.
type answer struct {
	after   uint64
	message *pb.Message
}

// Step implements replica.Core.
func (c *Core) Step(now time.Duration, in raft.Input) *raft.Output {
	defer c.draws()()
	c.out = raft.Output{Wake: raft.Never, Violation: c.died}
	if c.died != nil {
		return &c.out
	}
	defer c.survive()
	c.heed(in)
	for range c.clock.ticks(now) {
		c.node.Tick()
		c.doubtSnapshots()
	}
	c.drain()
	if c.reconfigure() {
		c.drain()
	}
	c.out.Wake = c.clock.next
	return &c.out
}

// survive makes a panic of etcd's core a broken invariant.
func (c *Core) survive() {
	if p := recover(); p != nil {
		c.died = &raft.Violation{Name: "Survival", Detail: fmt.Sprintf("S%d: etcd's core gives up: %v", c.config.ID, p)}
		c.out.Violation = c.died
	}
}

func (c *Core) heed(in raft.Input) {
	switch in := in.(type) {
	case raft.Wake:
	case raft.Campaign:
		_ = c.node.Campaign() // a leader, and who has no vote, does nothing
	case raft.Receive:
		c.receive(in.From, in.Message)
	case raft.Propose:
		c.propose(in)
	case raft.Read:
		c.read(in.Request)
	case raft.Change:
		c.change(in)
	case raft.Transfer:
		c.transfer(in.To)
	case raft.Written:
		c.durable(in.Number)
	case raft.SnapshotTaken:
		c.snapshotTaken(in)
	case raft.SnapshotReceived:
		c.snapshotReceived(in)
	default:
		panic(fmt.Sprintf("unknown input %T", in))
	}
}

// propose appends a command as leader. Nothing is handed on: a proposal in etcd's words
// has no term and no name, so that it may be taken late, and twice.
func (c *Core) propose(in raft.Propose) {
	if c.leads(in.Request) {
		c.append(in.Request, &pb.Entry{Data: encodeCommand(in.Request, in.Data)})
	}
}

// leads reports whether this member leads, and refuses the request if not.
func (c *Core) leads(request raft.RequestID) bool {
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

func (c *Core) refuse(request raft.RequestID, why raft.RefusalReason) {
	c.out.Refused = append(c.out.Refused, raft.Refusal{Request: request, Reason: why, Leader: c.Leader()})
}

// read asks for an index. Followers ask their leader, unless the options say no.
func (c *Core) read(request raft.RequestID) {
	switch {
	case c.Leader() == 0:
		c.refuse(request, raft.NoLeader)
	case c.Role() != raft.Leader && !c.config.Options.Forward:
		c.refuse(request, raft.NotLeader)
	case c.isEarly():
		c.early = append(c.early, request)
	default:
		c.ask(request)
	}
}

func (c *Core) ask(request raft.RequestID) {
	c.reads = append(c.reads, request)
	c.node.ReadIndex(encodeRequest(request))
}

// isEarly reports whether this leader has not committed anything in its term yet: then it
// does not know what is committed (§8). Etcd's core asks that itself, but not of a leader
// that is the only voter.
func (c *Core) isEarly() bool {
	return c.Role() == raft.Leader && c.position(c.commit).Term != c.Term() && !c.options.Alone
}

// askEarly asks what had to wait for that.
func (c *Core) askEarly() {
	if len(c.early) == 0 || c.isEarly() {
		return
	}
	for _, request := range c.early {
		c.ask(request)
	}
	c.early = nil
}

// transfer hands over; to whom the log agrees furthest with, if nobody is named.
func (c *Core) transfer(to raft.ID) {
	if c.Role() != raft.Leader {
		return
	}
	if to == 0 {
		to = c.furthest(slices.Concat(c.Members().Voters, c.Members().Outgoing))
	}
	if to != 0 {
		c.node.TransferLeader(uint64(to))
	}
}

// furthest returns the follower among voters with whose log the leader's agrees furthest, 0 if
// there is none.
func (c *Core) furthest(voters []raft.ID) (id raft.ID) {
	var match raft.Index
	for _, f := range c.followers() {
		if slices.Contains(voters, f.ID) && (id == 0 || f.Match > match) {
			id, match = f.ID, f.Match
		}
	}
	return id
}

// receive takes a message of another member.
func (c *Core) receive(from raft.ID, m raft.Message) {
	switch m := m.(type) {
	case *raft.InstallSnapshot:
		c.installSnapshot(from, m)
		return
	case *raft.AppendEntriesReply:
		c.hear(from, m)
	case *raft.ReadIndex:
		if c.isEarly() {
			c.out.Ignored = raft.Stale
			return
		}
	}
	c.take(toEtcd(from, c.config.ID, m))
}

// take steps a message. The errors say that it is of no use.
func (c *Core) take(m *pb.Message) {
	if err := c.node.Step(m); err != nil {
		c.out.Ignored = raft.UnknownSender
	}
}
