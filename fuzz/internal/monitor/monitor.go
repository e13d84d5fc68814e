package monitor

import (
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// Short names for the properties that the monitor checks.
const (
	timers     = property.TimersAreKept
	messages   = property.MessagesAreHandled
	limits     = property.LimitsAreKept
	durability = property.AcksAreDurable
	requests   = property.RequestsAreHandled
)

// monitor implements replica.Monitor.
type monitor struct {
	*raft.Node
	config replica.Config
	// options is short for config.Raft.Options.
	options raft.Options
	// timeout is the shortest election timeout, on which most timers depend.
	timeout time.Duration

	// These fields describe the current step of the Raft node.
	now           time.Duration
	in            raft.Input
	out           *raft.Output
	before, after raft.State
	// from and message are the sender and the content of the input, if that is a message.
	from    raft.ID
	message raft.Message

	election   election
	lead       leader
	disk       disk
	incoming   incoming
	forwarded  forwardedReads
	clients    clients
	background background
	// rng chooses when and how to probe.
	rng mix.Hash

	// violation is the first failed check. The monitor's account may be wrong afterwards, so it checks no more.
	violation *raft.Violation
	reported  bool
}

// New returns a monitor for a member that starts with node. It is a replica.MonitorFunc.
func New(config replica.Config, node *raft.Node) replica.Monitor {
	m := &monitor{
		Node: node, config: config, options: config.Raft.Options, timeout: config.Raft.MinElectionTimeout,
		after: node.State(),
	}
	s := &m.after
	m.disk = disk{written: raft.TermVote{Term: s.Term, Vote: s.Vote}, lost: s.Lost, last: s.Last, index: s.Durable}
	m.clients.wasLearner = m.isLearner()
	return m
}

// Step passes an input to the Raft node, and checks what the node does.
func (m *monitor) Step(now time.Duration, in raft.Input) *raft.Output {
	if m.violation != nil {
		return m.Node.Step(now, in)
	}

	m.now = max(m.now, now)
	m.in = in
	m.before = m.after
	r, _ := in.(raft.Receive)
	m.from = r.From
	m.message = r.Message
	log := m.inspectLog()

	m.out = m.Node.Step(now, in)
	m.after = m.State()
	m.violation = m.out.Violation
	if m.before.Role == raft.Leader && isFromLeader(m.message) && m.message.MessageTerm() == m.before.Term {
		m.violation = &raft.Violation{}
		m.reported = true // two leaders in one term, which ElectionSafety reports
	}
	if m.violation != nil {
		return m.out
	}

	if m.out.Ignored == raft.Malformed {
		m.fail(messages, "considers its input malformed")
	}
	if m.out.Wake <= m.now {
		m.fail(timers, "has not run a timer that expired")
	}

	// The order matters: checkDisk updates the account of writes that later checks read, and checkLeader discards the
	// account of a leader that steps down.
	m.checkDisk()
	m.checkElection()
	m.checkFollower(log)
	m.checkProposal(log)
	m.checkForwardedReads()
	m.checkLeader()
	m.checkCompaction()

	m.recordForClients()
	m.recordBackground()
	m.probe()
	return m.out
}

// Stepped checks a step of the replica, which consists of one or more steps of the Raft node.
func (m *monitor) Stepped(r *replica.Replica, now time.Duration, in replica.Input, e *replica.Effects) {
	if m.violation == nil {
		m.now = max(m.now, now)
		m.in = nil
		m.checkSync(in, e)
		m.checkApplying(r, e)
		m.checkLessor(r)
		m.checkSnapshotting(r, in, e)
		m.checkWatches(in, e)
		m.checkCorruptionCheck(r, e)
		// This comes last, because it resets the fields of m.clients that the other checks read.
		m.checkRequests(r, in, e)
	}

	if m.violation != nil && !m.reported {
		e.Violation = m.violation
		m.reported = true
	}
}

// fail records a violation of property, unless there is an earlier one. The text continues the member's name.
func (m *monitor) fail(property, format string, args ...any) {
	if m.violation != nil {
		return
	}

	detail := raft.Name(m.ID()) + " " + fmt.Sprintf(format, args...)
	switch {
	case m.in != nil && m.message != nil:
		detail += fmt.Sprintf(", after %v from %s", raft.KindOf(m.message), raft.Name(m.from))
	case m.in != nil:
		detail += fmt.Sprintf(", after the input %T", m.in)
	}
	m.violation = &raft.Violation{Name: property, Detail: detail}
}

// expect records a violation of property if got differs from want. format describes it, with a verb for each.
func (m *monitor) expect[T comparable](property, format string, got, want T) {
	if got != want {
		m.fail(property, format, got, want)
	}
}

// expectAction requires that the member does something, such as "step down", exactly if it must.
func (m *monitor) expectAction(property, action string, does, must bool) {
	if must && !does {
		m.fail(property, "must %s, but does not", action)
	}
	if does && !must {
		m.fail(property, "must not %s, but does", action)
	}
}

// expectWake requires that the Raft node asks to be woken no later than deadline.
func (m *monitor) expectWake(deadline time.Duration, purpose string) {
	if m.out.Wake > deadline {
		m.fail(timers, "will wake up %v too late for %s", m.out.Wake-deadline, purpose)
	}
}

// sent returns the last message of type M to a member in this step, and the number of such messages.
func (m *monitor) sent[M raft.Message](to raft.ID) (last M, n int) {
	for i := range m.out.Sends {
		if x, ok := m.out.Sends[i].Message.(M); ok && m.out.Sends[i].To == to {
			last = x
			n++
		}
	}
	return last, n
}

// expectMessage requires that the step sends a member exactly one message of the type of want, and that it equals want.
func expectMessage[T comparable, M interface {
	*T
	raft.Message
}](m *monitor, to raft.ID, want T) {
	switch got, n := m.sent[M](to); {
	case n != 1:
		m.fail(messages, "sends %s %d messages %T instead of one", raft.Name(to), n, want)
	case *got != want:
		m.fail(messages, "sends %s %T %+v instead of %+v", raft.Name(to), want, *got, want)
	}
}

// isFromLeader reports whether only leaders send messages like x, and they reset the election timer.
func isFromLeader(x raft.Message) bool {
	switch x.(type) {
	case *raft.AppendEntries, *raft.InstallSnapshot, *raft.Ping:
		return true
	}
	return false
}

// isQuorum reports whether the voters that satisfy a condition are a majority, in both parts of a joint configuration.
func isQuorum(c *raft.Configuration, condition func(raft.ID) bool) bool {
	isMajority := func(voters []raft.ID) bool {
		n := 0
		for _, id := range voters {
			if condition(id) {
				n++
			}
		}
		return 2*n > len(voters)
	}
	return isMajority(c.Voters) && (!c.Joint() || isMajority(c.Outgoing))
}

// isLearner reports whether the member has no vote in its configuration.
func (m *monitor) isLearner() bool { return slices.Contains(m.after.Members.Learners, m.ID()) }
