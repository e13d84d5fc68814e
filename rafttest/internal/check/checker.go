package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Checker checks one run. Create it with New.
type Checker struct {
	members []*memberModel
	// now is the time of the current event.
	now time.Duration
	// leaders has the first known leader of each term.
	leaders map[int]int
	// entryCommands holds the command of each entry seen in a message, and prevTerms the term of its predecessor.
	entryCommands map[position]string
	prevTerms     map[position]int
	// committed holds the entries that any member has applied, by index.
	committed map[int]committedEntry
	// skippedBy maps an index to a member that applied a later entry without applying this one.
	skippedBy map[int]int
	// proposals holds the commands that leaders have accepted.
	proposals map[string]*proposal
	// indexOffset converts indices in messages to those of Propose and Apply. It is valid if offsetKnown is set.
	indexOffset int
	offsetKnown bool

	// votesReadable is set once a granted vote was seen. Until then, elections are not checked for a majority.
	votesReadable bool
	// logsUnreadable is set once a replication message could not be parsed. The models of the logs are then unreliable.
	logsUnreadable bool
	// replyDelayed is set while checking a reply whose handler took time, so the member may have moved on since.
	replyDelayed bool

	violation  *trace.Finding
	deviations []deviation
}

// deviation is a departure from Figure 2. A hint is uncertain or harmless by itself, and is reported only as the
// likely cause of a later violation.
type deviation struct {
	trace.Finding
	hint bool
}

// position identifies an entry: two logs that have the same one are equal up to it.
type position struct{ index, term int }

// committedEntry is an entry that some state machine has applied.
type committedEntry struct {
	// Term is 0 if it isn't known.
	message.Entry
	// member was the first to apply the entry. maxCommitTerm is the highest term that it had seen by then, so the
	// entry was committed in that term or earlier.
	member, maxCommitTerm int
	at                    time.Duration
}

// proposal holds the index that the leader returned for a command, and the index at which it was applied, or noIndex.
type proposal struct{ assignedIndex, appliedIndex int }

// memberModel is the state that a member must have according to Figure 2.
type memberModel struct {
	id int
	// term is the member's current term according to its messages. maxReceivedTerm is the highest in any request to
	// it.
	term, maxReceivedTerm int
	leader                bool
	// campaignTerm is the last term in which the member has requested votes since its restart.
	campaignTerm int
	// pendingRequests maps the requests that the member is still handling to their arrival times.
	pendingRequests map[*message.Message]time.Duration
	// votes holds the member's vote in each term.
	votes map[int]vote
	// votesReceived holds, for each term, the members whose votes have reached this one.
	votesReceived map[int]map[int]bool
	log           logModel
	// commit is the highest index that the member may apply.
	commit int
	// nextApply is the index that must be applied next, if applyStarted is set.
	nextApply    int
	applyStarted bool
	// justRestored is set if the state machine was loaded from a snapshot and has applied nothing since.
	justRestored bool
	// restartedAt is the time of the last restart, or 0. termBeforeRestart is the member's term at that time.
	restartedAt       time.Duration
	termBeforeRestart int
}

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

// SetTime sets the time of the events that follow.
func (c *Checker) SetTime(now time.Duration) { c.now = now }

// Violation returns the first violation of a property, with its likely cause, or nil.
func (c *Checker) Violation() *trace.Finding { return c.violation }

// Deviation returns the first deviation from Figure 2 that is both certain and unsafe, or nil.
func (c *Checker) Deviation() *trace.Finding {
	i := slices.IndexFunc(c.deviations, func(d deviation) bool { return !d.hint })
	if i < 0 {
		return nil
	}
	return &c.deviations[i].Finding
}

// likelyCause returns the deviation that best explains a violation at this point, or nil.
func (c *Checker) likelyCause() *trace.Finding {
	if len(c.deviations) == 0 {
		return nil
	}
	return cmp.Or(c.Deviation(), &c.deviations[0].Finding)
}

// Leader returns the apparent leader with the highest term, or -1.
func (c *Checker) Leader() int {
	best := -1
	for _, m := range c.members {
		if m.leader && (best < 0 || m.term > c.members[best].term) {
			best = m.id
		}
	}
	return best
}

// Term returns a member's term according to its messages.
func (c *Checker) Term(id int) int { return c.members[id].term }

// IsLeader reports whether a member acts as the leader of its current term.
func (c *Checker) IsLeader(id int) bool { return c.members[id].leader }

// Restarted records a member's restart. If it has saved a snapshot, its state machine resumes from that index.
func (c *Checker) Restarted(id int, snapshot int, saved bool) {
	m := c.members[id]
	m.restartedAt, m.termBeforeRestart = c.now, m.term
	m.leader, m.campaignTerm, m.votesReceived = false, 0, map[int]map[int]bool{}
	m.applyStarted, m.nextApply, m.justRestored = saved, snapshot+1, saved
	if !saved {
		snapshot = noIndex
	}
	for r := range m.pendingRequests { // the member may have saved their effects before it crashed
		c.RequestAborted(id, r)
	}
	m.log.restart(snapshot, m.commit)
}

// logIsKnown reports whether the model of a member's log is reliable. A pending request may already have changed it.
func (c *Checker) logIsKnown(m *memberModel) bool {
	return c.offsetKnown && !c.logsUnreadable && len(m.pendingRequests) == 0
}

// violate records the first violation of a property, with its likely cause.
func (c *Checker) violate(property, summary string, steps ...trace.Step) {
	if c.violation != nil {
		return
	}
	c.violation = &trace.Finding{Property: property, Summary: summary, Steps: steps}
	c.violation.AddCause(c.likelyCause())
}

// deviate records a deviation from Figure 2. If it is based on a delayed reply, it is only a hint.
func (c *Checker) deviate(m Mistake, summary string, steps ...trace.Step) {
	c.keepBestDeviation(m, deviation{trace.Finding{Summary: summary, Steps: steps}, c.replyDelayed})
}

// hint records behavior that a correct Raft may show too, but that is the likely cause if a violation follows.
func (c *Checker) hint(m Mistake, summary string, steps ...trace.Step) {
	c.keepBestDeviation(m, deviation{trace.Finding{Summary: summary, Steps: steps}, true})
}

// keepBestDeviation keeps one deviation per mistake. It prefers certain ones, then more steps, then the most recent.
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

// hasDeviation reports whether a deviation with this mistake has been recorded.
func (c *Checker) hasDeviation(m Mistake) bool {
	return slices.ContainsFunc(c.deviations, func(d deviation) bool { return d.Mistake == mistakeTexts[m].diagnosis })
}

// step formats one step of an explanation.
func step(at time.Duration, member int, format string, args ...any) trace.Step {
	return trace.Step{At: at, Member: member, Text: fmt.Sprintf(format, args...)}
}
