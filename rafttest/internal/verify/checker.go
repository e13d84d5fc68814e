package verify

import (
	"cmp"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Checker checks the events of one run. Create it with New.
type Checker struct {
	// OnDeviation, if set, is called when a member deviates from Figure 2.
	OnDeviation func(member int)
	// OnNewTerm, if set, is called when a member shows a higher term than before.
	OnNewTerm func(member int)

	members []*member
	// leaders has the terms in which a member has acted as leader. maxLeaderTerm is the highest of them.
	leaders       map[int]*leadership
	maxLeaderTerm int
	// minTerm is 1, or the lowest term of a request. An entry of a lower term is a placeholder.
	minTerm int

	// claims has the first message by which a member has claimed to have an entry, and carriers the first request with
	// each command.
	claims   map[position]*trace.Event
	carriers map[string]*trace.Event
	// proposals has the accepted commands, and assigned the same by what Propose has returned.
	proposals map[string]*trace.Event
	assigned  map[position]*trace.Event
	// applied has each entry by the index of Apply, and committed by that of its carrier.
	applied, committed map[int]appliedEntry
	// skipped has the two events between which a member has skipped an index of Apply.
	skipped map[int][2]*trace.Event
	// maxCommit is the highest index that some leader has been allowed to commit, or has committed anyway.
	maxCommit int

	// hasVotes and hasCommands are set once a message has shown a granted vote, or a proposed command.
	hasVotes, hasCommands bool
	// hasUnreadable is set once a message about the log could not be read.
	hasUnreadable bool

	violation  *trace.Finding
	deviations []*trace.Finding
}

// position identifies a log entry.
type position struct{ index, term int }

func positionOf(e *trace.Event) position { return position{e.Entry.Index, e.Entry.Term} }

// member has the events of one member that a later one may contradict.
type member struct {
	start *trace.Event
	// terms has each event that has shown a higher term than those before.
	terms []shownTerm
	// votes has its vote in each term, campaigns its first RequestVote, and granted the votes that have reached it.
	votes, campaigns map[int]*trace.Event
	granted          []*trace.Event
	// lastLead is its latest request as leader. isLeader is set if it has acted as leader of its highest term since
	// its start.
	lastLead *trace.Event
	isLeader bool

	// leaderTerm is the highest term of a leader's request that it has sent or received.
	leaderTerm int
	// acknowledged is the latest entry that it must still have after a restart, and used one that it may then lose.
	acknowledged, used *heldEntry
	// sent has the term of each entry that it has sent since its start. overwrite is its last acceptance of another.
	sent      map[int]int
	overwrite *trace.Event

	// confirmed is the highest index that it may apply. commitNotice is the request with the highest leaderCommit.
	confirmed    int
	commitNotice *trace.Event
	// lastApply has last changed its state machine: an entry, a snapshot or its start.
	lastApply *trace.Event
}

// New returns a checker for a cluster of the given size.
func New(members int) *Checker {
	c := &Checker{
		leaders: map[int]*leadership{}, minTerm: 1,
		claims: map[position]*trace.Event{}, carriers: map[string]*trace.Event{},
		proposals: map[string]*trace.Event{}, assigned: map[position]*trace.Event{},
		applied: map[int]appliedEntry{}, committed: map[int]appliedEntry{}, skipped: map[int][2]*trace.Event{},
	}
	for range members {
		c.members = append(c.members, &member{votes: map[int]*trace.Event{}, campaigns: map[int]*trace.Event{}})
	}
	return c
}

// Observe checks the next event. The first one of each member must be its start.
func (c *Checker) Observe(e *trace.Event) {
	if e.Member < 0 || !c.isReadable(e) {
		return
	}

	m := c.members[e.Member]
	termBefore := m.term()
	switch e.Kind {
	case trace.Started:
		m.start, m.lastApply = e, e
		m.isLeader = false
		m.used = nil
		m.sent = map[int]int{}
	case trace.RequestSent:
		c.checkRequest(m, e)
	case trace.RequestArrived:
		if e.Request.Class != message.RequestVote {
			m.allowReplacement(e.Request)
			m.noteCommit(e)
		}
	case trace.ReplySent:
		c.checkReply(m, e)
	case trace.ReplyArrived:
		if e.Request.Class == message.RequestVote && e.Reply.OK {
			m.granted = append(m.granted, e)
		}
	case trace.Proposed:
		c.checkProposal(m, e)
	case trace.ClaimedLeadership:
		c.checkElected(m, e, e.Entry.Term)
	case trace.Applied:
		c.checkApplied(m, e)
	case trace.SnapshotApplied:
		c.checkSnapshot(m, e)
	default:
	}

	if m.term() > termBefore && c.OnNewTerm != nil {
		c.OnNewTerm(e.Member)
	}
}

// isReadable reports whether the messages of e, if any, could be read. If not, it turns off the checks that need them.
func (c *Checker) isReadable(e *trace.Event) bool {
	r := e.Request
	if r == nil {
		return true
	}

	isReadable := r.Readable && (e.Reply == nil || e.Reply.Readable)
	concernsLog := r.Detached || (r.Class != message.OtherRPC && r.Class != message.RequestVote)
	c.hasUnreadable = c.hasUnreadable || (concernsLog && !isReadable)
	return isReadable
}

func (c *Checker) checkRequest(m *member, e *trace.Event) {
	r := e.Request
	c.minTerm = min(c.minTerm, r.Term)
	c.checkTerm(m, e, r.Term, m.start.At) // within an incarnation, it may be an old request
	m.showTerm(e, r.Term)

	if r.Class == message.RequestVote {
		m.campaigns[r.Term] = cmp.Or(m.campaigns[r.Term], e)
		c.checkVote(m, e)
		return
	}

	if r.Term >= m.leaderTerm {
		m.lastLead = e
		m.leaderTerm = r.Term
	}
	c.checkLeader(m, e, r.Term)
	c.checkSentEntries(m, e)
	c.checkLeaderCommit(e, r.Term, r.Commit)
}

func (c *Checker) checkReply(m *member, e *trace.Event) {
	r, reply := e.Request, e.Reply
	if reply.OK {
		c.checkTerm(m, e, r.Term, e.Since)
		m.showTerm(e, r.Term)
	}
	// A reply may leave its term unset, or just repeat that of the request.
	if reply.Term > 0 && reply.Term != r.Term {
		c.checkTerm(m, e, reply.Term, e.Since)
	}
	m.showTerm(e, reply.Term)

	switch {
	case reply.LogSkipped:
		m.confirmed = max(m.confirmed, r.Commit)
	case reply.OK && r.Class == message.RequestVote:
		c.hasVotes = true
		c.checkVote(m, e)
	case reply.OK:
		c.countAcknowledgment(e)
		c.checkAcceptedEntries(m, e)
	}
}

// report records that the events contradict p. Only the first violation counts, and nothing after it.
func (c *Checker) report(p trace.Property, events ...*trace.Event) {
	switch f := trace.NewFinding(p, events...); {
	case c.violation != nil:
	case f.IsViolation():
		c.violation = f
	default:
		c.deviations = append(c.deviations, f)
		if c.OnDeviation != nil {
			c.OnDeviation(f.Last().Member)
		}
	}
}

// restartSince returns the start of m if it has come after e, or else nil.
func (m *member) restartSince(e *trace.Event) *trace.Event {
	if m.start.Number < e.Number {
		return nil
	}
	return m.start
}

// Violation returns the first violation of a property, or nil if there is none.
func (c *Checker) Violation() *trace.Finding { return c.violation }

// Deviations returns the deviations from Figure 2, in the order of the run.
func (c *Checker) Deviations() []*trace.Finding { return c.deviations }

// Leader returns the member that seems to lead the highest term, or -1. Like IsLeader, it serves to aim faults.
func (c *Checker) Leader() int {
	best := -1
	for id, m := range c.members {
		if m.isLeader && (best < 0 || m.term() > c.Term(best)) {
			best = id
		}
	}
	return best
}

// IsLeader reports whether a member has acted as the leader of its Term since its start.
func (c *Checker) IsLeader(id int) bool { return c.members[id].isLeader }

// Term returns the highest term that a member has shown, or -1.
func (c *Checker) Term(id int) int { return c.members[id].term() }

// IsOverwrite reports whether a reply accepts entries in place of those that its member has sent as leader.
func (c *Checker) IsOverwrite(reply *trace.Event) bool {
	return c.members[reply.Member].overwrite == reply
}

// Elections returns the number of terms that have had a leader.
func (c *Checker) Elections() int { return len(c.leaders) }

// Followed reports whether the messages have shown votes, and the entries of logs. Otherwise their checks were off.
func (c *Checker) Followed() (votes, logs bool) { return c.hasVotes, c.followsLogs() }

func (c *Checker) followsLogs() bool { return c.hasCommands && !c.hasUnreadable }
