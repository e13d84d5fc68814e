package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Checker verifies Raft's safety properties during one run, from the members' messages and applied entries. Create it
// with New.
type Checker struct {
	members []*memberModel
	// now is the time of the current event.
	now time.Duration
	// leaders maps each term to the ID of the member that was seen leading it.
	leaders map[int]int
	// entryCommands maps the index and term of each log entry seen in a message to the entry's command.
	entryCommands map[position]string
	// prevTerms maps the index and term of each log entry seen in a message to the term of the preceding entry.
	prevTerms map[position]int
	// committed holds the entries that any member has applied, by index.
	committed map[int]committedEntry
	// skippedBy maps a log index to a member that skipped it, by applying a later entry without the entry at that
	// index.
	skippedBy map[int]int
	// proposals maps each command that a leader has accepted to its assigned and applied log indices.
	proposals map[string]*proposal
	// indexOffset converts a log index in an RPC, by addition, to the index that Propose and Apply use. Some Rafts
	// count from 0 in RPCs but from 1 in their API. It is valid only if offsetKnown is set.
	indexOffset int
	offsetKnown bool

	// votesReadable is set once a granted vote was parsed from a reply. Until then the checker can't count votes, so it
	// does not require leaders to have a majority.
	votesReadable bool
	// logsUnreadable is set once a replication message could not be parsed. The members' logs, which the checker
	// reconstructs from such messages, are then unreliable.
	logsUnreadable bool
	// replyDelayed is set while checking a reply whose handler blocked for some virtual time. The member's state may
	// have changed since it computed the reply.
	replyDelayed bool

	violation  *trace.Finding
	deviations []deviation
}

// deviation is behavior that contradicts Figure 2 of the Raft paper. If hint is set, it is uncertain or harmless by
// itself, and is reported only as the likely cause of a later violation.
type deviation struct {
	trace.Finding
	hint bool
}

// position identifies a log entry by its index and term.
type position struct{ index, term int }

// committedEntry is an entry that some state machine has applied.
type committedEntry struct {
	// Entry.Term is 0 if the entry's term is unknown.
	message.Entry
	// member is the ID of the first member that applied the entry.
	member int
	// maxCommitTerm is the latest term in which the entry can have been committed: the highest term known to the first
	// member that applied it.
	maxCommitTerm int
	at            time.Duration
}

// proposal holds the index that the leader returned for a command, and the index at which it was applied, or noIndex.
type proposal struct{ assignedIndex, appliedIndex int }

// memberModel is the term, vote and log that a member must have, given its messages and the Raft paper's Figure 2.
type memberModel struct {
	id int
	// term is the member's current term according to the messages that it has sent.
	term int
	// maxReceivedTerm is the highest term in any request that the member has received.
	maxReceivedTerm int
	leader          bool
	// campaignTerm is the last term in which the member has requested votes since its restart.
	campaignTerm int
	// pendingRequests maps the requests that the member is still handling to their arrival times.
	pendingRequests map[*message.Message]time.Duration
	// votes holds the member's vote in each term.
	votes map[int]vote
	// votesReceived holds, for each term, the set of voters whose granted votes have reached this member.
	votesReceived map[int]map[int]bool
	log           logModel
	// commit is the highest index that the member may apply.
	commit int
	// nextApply is the log index that the member must apply next. It is valid only after the member has applied its
	// first entry or snapshot.
	nextApply    int
	applyStarted bool
	// justRestored is set if the state machine was loaded from a snapshot and has applied nothing since.
	justRestored bool
	// restartedAt is when the member last restarted, or 0 if it never has.
	restartedAt time.Duration
	// termBeforeRestart is the term that the member had reached before its last restart.
	termBeforeRestart int
}

// vote records for which candidate a member voted, and at what virtual time.
type vote struct {
	candidate int
	at        time.Duration
}

// New returns a checker for a cluster of the given size.
func New(members int) *Checker {
	c := &Checker{
		leaders:       map[int]int{},
		entryCommands: map[position]string{},
		prevTerms:     map[position]int{},
		committed:     map[int]committedEntry{},
		skippedBy:     map[int]int{}, proposals: map[string]*proposal{},
	}
	for id := range members {
		m := &memberModel{
			id:              id,
			votes:           map[int]vote{},
			votesReceived:   map[int]map[int]bool{},
			pendingRequests: map[*message.Message]time.Duration{},
			log:             newLog(),
		}
		c.members = append(c.members, m)
	}
	return c
}

// SetTime sets the virtual time at which subsequently reported events are recorded.
func (c *Checker) SetTime(now time.Duration) { c.now = now }

// Violation returns the first violation of a Raft safety property, with its likely cause, or nil if there is none.
func (c *Checker) Violation() *trace.Finding { return c.violation }

// Deviation returns the first proven, unsafe breach of the rules in the Raft paper's Figure 2, or nil if there is
// none.
func (c *Checker) Deviation() *trace.Finding {
	i := slices.IndexFunc(c.deviations, func(d deviation) bool { return !d.hint })
	if i < 0 {
		return nil
	}
	return &c.deviations[i].Finding
}

// likelyCause returns the recorded breach of the Raft paper's rules that best explains a safety violation, or nil if
// there is none. It prefers the first proven breach to the first suspected one.
func (c *Checker) likelyCause() *trace.Finding {
	if len(c.deviations) == 0 {
		return nil
	}
	return cmp.Or(c.Deviation(), &c.deviations[0].Finding)
}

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

// IsLeader reports whether member id acts as the leader of its current term.
func (c *Checker) IsLeader(id int) bool { return c.members[id].leader }

// Restarted records the restart of member id. If hasSnapshot is set, its state machine resumes after snapshotIndex.
func (c *Checker) Restarted(id int, snapshotIndex int, hasSnapshot bool) {
	m := c.members[id]
	m.restartedAt, m.termBeforeRestart = c.now, m.term
	m.leader, m.campaignTerm, m.votesReceived = false, 0, map[int]map[int]bool{}
	m.applyStarted, m.nextApply, m.justRestored = hasSnapshot, snapshotIndex+1, hasSnapshot
	if !hasSnapshot {
		snapshotIndex = noIndex
	}
	for r := range m.pendingRequests { // the member may have saved their effects before it crashed
		c.RequestAborted(id, r)
	}
	m.log.restart(snapshotIndex, m.commit)
}

// logIsKnown reports whether the checker's model of m's log is reliable. It is not while m is handling a request,
// which may already have changed the real log.
func (c *Checker) logIsKnown(m *memberModel) bool {
	return c.offsetKnown && !c.logsUnreadable && len(m.pendingRequests) == 0
}

// violate records a violation of property, with its likely cause, unless the run already has a violation.
func (c *Checker) violate(property, summary string, steps ...trace.Step) {
	if c.violation != nil {
		return
	}
	c.violation = &trace.Finding{Property: property, Summary: summary, Steps: steps}
	c.violation.AddCause(c.likelyCause())
}

// deviate records that a member has violated a rule of the Raft paper's Figure 2, and blames mistake m. If the
// evidence is a delayed reply, the breach is recorded as only suspected.
func (c *Checker) deviate(m Mistake, summary string, steps ...trace.Step) {
	c.keepBestDeviation(m, deviation{trace.Finding{Summary: summary, Steps: steps}, c.replyDelayed})
}

// hint records suspicious behavior that points to mistake m. A correct Raft may behave that way too, so it is reported
// only as the likely cause of a later safety violation.
func (c *Checker) hint(m Mistake, summary string, steps ...trace.Step) {
	c.keepBestDeviation(m, deviation{trace.Finding{Summary: summary, Steps: steps}, true})
}

// keepBestDeviation stores d as the evidence to report for mistake m, unless better evidence is stored. A proven
// deviation from Figure 2 beats a suspected one. Ties go to the longer explanation, and then to d.
func (c *Checker) keepBestDeviation(m Mistake, d deviation) {
	d.Property, d.DeviationOnly = "Figure 2", true
	m.Explain(&d.Finding)
	i := slices.IndexFunc(c.deviations, func(old deviation) bool { return old.Mistake == d.Mistake })
	if i < 0 {
		c.deviations = append(c.deviations, d)
		return
	}
	old := &c.deviations[i]
	if old.hint && !d.hint || old.hint == d.hint && len(d.Steps) >= len(old.Steps) {
		*old = d
	}
}

// hasDeviation reports whether a deviation from the Raft paper's Figure 2 has been attributed to mistake m.
func (c *Checker) hasDeviation(m Mistake) bool {
	return slices.ContainsFunc(c.deviations, func(d deviation) bool { return d.Mistake == mistakeTexts[m].diagnosis })
}

// step returns one line of a failure's explanation, which says what the given member did at virtual time t.
func step(t time.Duration, member int, format string, args ...any) trace.Step {
	return trace.Step{At: t, Member: member, Text: fmt.Sprintf(format, args...)}
}
