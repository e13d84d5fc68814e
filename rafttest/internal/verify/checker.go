package verify

import (
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Checker verifies Raft's safety properties during one run, from the members' messages and applied entries. Create it
// with New.
type Checker struct {
	// OnDeviation, if set, is called when a member deviates from Figure 2.
	OnDeviation func(member int)

	members []*memberModel
	// now is the event that is being checked.
	now event
	// lastActivity is when any member last sent or received a request, and lastLeaderRequest when a leader sent one.
	lastActivity, lastLeaderRequest time.Duration
	// leaders maps each term to the first event at which a member acted as its leader. maxLeaderTerm is the highest.
	leaders       map[int]event
	maxLeaderTerm int
	// seen holds the entries that messages have shown to be in some member's log.
	seen map[position]seenEntry
	// positions maps each command seen in a message to its place in the log. Proposed commands are unique, so this
	// relates log indices to those of Propose and Apply, which may start elsewhere, or not count no-ops.
	positions map[string]position
	// commandsSeen is set once a proposed command was seen in a message.
	commandsSeen bool
	// applied holds the entries that any member has applied, by the index of Apply. committed holds those that were
	// also seen in a message, by log index.
	applied, committed map[int]committedEntry
	lastCommitted      committedEntry
	// skippedBy maps an index of Apply to the event at which a member skipped it, by applying a later entry.
	skippedBy map[int]event
	// proposals holds the commands that leaders have accepted, and assigned the same by what Propose has returned.
	proposals map[string]*proposal
	assigned  map[position]*proposal

	// votesReadable is set once a granted vote was parsed from a reply. Until then the checker can't count votes, so it
	// does not require leaders to have a majority.
	votesReadable bool
	// logsUnreadable is set once a replication message could not be parsed. The members' logs, which the checker
	// reconstructs from such messages, are then unreliable.
	logsUnreadable bool
	// uncertain is set if the model may be wrong about the current event. No deviation is recorded then.
	uncertain bool

	violation  *trace.Finding
	deviations []deviation
}

// position identifies a log entry by its index and term.
type position struct{ index, term int }

// seenEntry is a log entry as it was first sent or accepted, with the term of the preceding entry.
type seenEntry struct {
	event
	verb, command string
	prevTerm      int
}

// committedEntry is an entry that some state machine has applied.
type committedEntry struct {
	// event is the first time that the entry was applied, with the index applyIndex.
	event
	applyIndex int
	command    string
	// position is the entry's place in the log. If no message has shown it, the term is 0 and the index is estimated.
	position
	// maxCommitTerm is the latest term in which the entry can have been committed: the latest that had a leader when
	// the entry was first applied.
	maxCommitTerm int
}

// proposal is a command that a leader has accepted, with the index and term that Propose returned.
type proposal struct {
	event
	position
	command string
	// appliedIndex is the index at which the command was applied, or noIndex.
	appliedIndex int
}

// memberModel is the term, vote and log that a member must have, given its messages and the Raft paper's Figure 2.
type memberModel struct {
	// pausedUntil is when the last pause of one of the member's goroutines ends.
	pausedUntil time.Duration
	id          int
	// term is the member's current term according to the messages that it has sent.
	term   int
	leader bool
	// campaignTerm is the last term in which the member has requested votes since its restart, and campaign
	// the first such request.
	campaignTerm int
	campaign     exchange
	// campaigns holds all terms in which the member has requested votes. ledTerm is the latest term in which it has
	// sent AppendEntries or a snapshot.
	campaigns map[int]bool
	ledTerm   int
	// pendingRequests maps the requests that the member is still handling to their arrival times.
	pendingRequests map[*message.Message]time.Duration
	// votes holds the member's vote in each term.
	votes map[int]vote
	// votesReceived holds the granted votes that have reached this member.
	votesReceived []receivedVote
	log           logModel
	// commit is the highest log index that the member may apply.
	commit int
	// outdated describes the last AppendEntries that the member has accepted although it confirms less than commit.
	outdated trace.Step
	// nextApply is the lowest index that the member may pass to Apply next.
	nextApply int
	// lastApply is the last time that the state machine has changed: by an entry, a snapshot or a restart.
	lastApply event
	// refusal is the last vote that the member has refused without a reason.
	refusal exchange
	// lastAppend is the last AppendEntries of its own term that the member has answered. If it has rejected that,
	// rejection is the first of the consecutive ones with the same prevLogIndex.
	lastAppend, rejection exchange
	// restart is the member's last restart. Its time is 0 if there was none.
	restart event
	// termBeforeRestart is the term that the member had reached before its last restart.
	termBeforeRestart int
}

// vote records for which candidate a member voted.
type vote struct {
	event
	candidate int
}

// receivedVote is the arrival of a granted vote at a candidate.
type receivedVote struct {
	event
	voter, term int
}

// New returns a checker for a cluster of the given size.
func New(members int) *Checker {
	c := &Checker{
		leaders: map[int]event{}, seen: map[position]seenEntry{}, positions: map[string]position{},
		applied: map[int]committedEntry{}, committed: map[int]committedEntry{}, skippedBy: map[int]event{},
		proposals: map[string]*proposal{}, assigned: map[position]*proposal{},
	}
	for id := range members {
		c.members = append(c.members, &memberModel{
			id: id, votes: map[int]vote{}, campaigns: map[int]bool{}, log: newLog(),
			pendingRequests: map[*message.Message]time.Duration{},
		})
	}
	return c
}

// SetTime sets the virtual time at which subsequently reported events are recorded.
func (c *Checker) SetTime(now time.Duration) { c.now.at = now }

// begin makes an event of the given kind at member id the current one, and returns the member's model.
func (c *Checker) begin(id int, kind trace.Kind) *memberModel {
	c.now.member, c.now.kind = id, kind
	c.uncertain = false
	return c.members[id]
}

// Violation returns the first violation of a Raft safety property, or nil if there is none.
func (c *Checker) Violation() *trace.Finding { return c.violation }

// Leader returns the ID of the member that acts as leader in the highest term, or -1 if there is none.
func (c *Checker) Leader() int {
	best := -1
	for _, m := range c.members {
		if m.leader && (best < 0 || m.term > c.members[best].term) {
			best = m.id
		}
	}
	return best
}

// Term returns the current term of member id, as inferred from its messages.
func (c *Checker) Term(id int) int { return c.members[id].term }

// MaxLeaderTerm returns the highest term that has had a leader.
func (c *Checker) MaxLeaderTerm() int { return c.maxLeaderTerm }

// Elections returns the number of terms that have had a leader.
func (c *Checker) Elections() int { return len(c.leaders) }

// IsLeader reports whether member id acts as the leader of its current term.
func (c *Checker) IsLeader(id int) bool { return c.members[id].leader }

// HasOverwritten reports whether member id has just replaced entries that it wrote as leader.
func (c *Checker) HasOverwritten(id int) bool { return c.members[id].log.overwritten == c.now }

// Restarted records the restart of member id. If hasSnapshot is set, its state machine resumes after snapshotIndex.
func (c *Checker) Restarted(id int, snapshotIndex int, hasSnapshot bool) {
	m := c.begin(id, trace.Started)
	m.restart = c.now
	m.termBeforeRestart = m.term
	m.leader = false
	m.campaignTerm = 0

	m.nextApply, m.lastApply = snapshotIndex+1, c.now
	// Convert the index of Apply to a log index. They can differ, for example if a Raft hides its no-ops.
	snapshotIndex = c.logIndex(snapshotIndex)
	if !hasSnapshot {
		snapshotIndex, m.nextApply = noIndex, 0
	}

	for r := range m.pendingRequests { // the member may have saved their effects before it crashed
		c.RequestAborted(id, r)
	}
	m.log.restart(snapshotIndex, m.commit)
}

// logIsKnown reports whether the checker's model of m's log is reliable. It is not while m is handling a request,
// which may already have changed the real log.
func (c *Checker) logIsKnown(m *memberModel) bool {
	return c.followsLogs() && len(m.pendingRequests) == 0
}

// followsLogs reports whether messages have shown proposed commands, and all of them could be read.
func (c *Checker) followsLogs() bool { return c.commandsSeen && !c.logsUnreadable }

// Followed reports whether the checker could reconstruct the members' votes and logs from the messages of this run.
// Otherwise the checks that need them were off.
func (c *Checker) Followed() (votes, logs bool) {
	return c.votesReadable, c.followsLogs()
}
