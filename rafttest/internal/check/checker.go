// Package check watches the messages of somebody's Raft, and what its members apply. It never sees their private state.
//
// For each member it keeps the log, the vote and the commit index that Figure 2 of the paper asks for. What breaks a property of
// Figure 3 ends the run. What only differs from Figure 2 is remembered: it is the likely cause when something breaks later.
package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/rafttest/internal/message"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Checker follows one run. The zero Judge is not ready; see New.
type Checker struct {
	members []*member
	// now is the time of the current event.
	now time.Duration
	// leaders has the first known leader of each term.
	leaders map[int]int
	// entries has the content of each entry that was seen in a message, and chain the term of the entry before it.
	entries map[position]string
	chain   map[position]int
	// committed has the entries that members have applied.
	committed map[int]applied
	// skipped has the entries that a member has not applied, although it has applied a later one.
	skipped map[int]int
	// commands are those that leaders have taken.
	commands map[string]*command
	// origin is the difference between the indices that leaders give commands and those in messages, if aligned is set.
	origin  int
	aligned bool

	// voting reports that a vote was seen: some Rafts vote with messages that can't be read. blind reports that a message about logs
	// can't be read. late reports that the reply that is judged may tell what was true some time ago.
	voting, blind, late bool

	broken      *trace.Finding
	differences []difference
}

// difference is something that differs from Figure 2. Unless it is certain and can do harm by itself, it only explains what breaks later.
type difference struct {
	trace.Finding
	hint bool
}

// position identifies an entry: two logs that have the same one are equal up to it.
type position struct{ index, term int }

// applied is an entry that a state machine has.
type applied struct {
	// Term is 0 if it isn't known.
	message.Entry
	// member was the first to apply it. By then it had seen the term under, so that the entry was committed in that term or earlier.
	member, under int
	at            time.Duration
}

// command has the index that a leader gave a command, and the one where it was applied, or none.
type command struct{ given, applied int }

// member is what Figure 2 asks a member to remember.
type member struct {
	id int
	// term is the member's own one, as far as its messages tell. heard is the highest in a request that has reached it.
	term, heard int
	leader      bool
	// campaign is the last term in which it has asked for votes since its restart.
	campaign int
	// asked has the requests that it has not answered yet, and when they arrived.
	asked map[*message.Message]time.Duration
	// votes has the candidate of each term that the member has voted for, and when it did.
	votes map[int]vote
	// granted has those whose votes have arrived, by term.
	granted map[int]map[int]bool
	log     log
	// commit is what the member may apply as a follower.
	commit int
	// next is the index that must be applied next, if started is set.
	next    int
	started bool
	// restored reports that the state machine has come from a snapshot, and has applied nothing since.
	restored bool
	// restart is when the member started last; 0 is the first time. before is the term that it had reached by then.
	restart time.Duration
	before  int
}

type vote struct {
	candidate int
	at        time.Duration
}

// New returns the judge of a cluster.
func New(members int) *Checker {
	j := &Checker{
		leaders: map[int]int{}, entries: map[position]string{}, chain: map[position]int{}, committed: map[int]applied{},
		skipped: map[int]int{}, commands: map[string]*command{},
	}
	for id := range members {
		m := &member{id: id, votes: map[int]vote{}, granted: map[int]map[int]bool{}, asked: map[*message.Message]time.Duration{}, log: newLog()}
		j.members = append(j.members, m)
	}
	return j
}

// At sets the time of the events that follow.
func (j *Checker) At(now time.Duration) { j.now = now }

// Broken returns the first property that broke, with its likely cause, or nil.
func (j *Checker) Broken() *trace.Finding { return j.broken }

// Difference returns the first difference from Figure 2 that is certain and can do harm by itself, or nil.
func (j *Checker) Difference() *trace.Finding {
	i := slices.IndexFunc(j.differences, func(d difference) bool { return !d.hint })
	if i < 0 {
		return nil
	}
	return &j.differences[i].Finding
}

// cause returns the likely cause of what breaks now, or nil.
func (j *Checker) cause() *trace.Finding {
	if len(j.differences) == 0 {
		return nil
	}
	return cmp.Or(j.Difference(), &j.differences[0].Finding)
}

// Leader returns the member that leads the highest term, as far as messages tell, or -1.
func (j *Checker) Leader() int {
	best := -1
	for _, m := range j.members {
		if m.leader && (best < 0 || m.term > j.members[best].term) {
			best = m.id
		}
	}
	return best
}

// Term returns the term of a member as far as messages tell.
func (j *Checker) Term(id int) int { return j.members[id].term }

// Leads reports whether a member seems to believe that it leads.
func (j *Checker) Leads(id int) bool { return j.members[id].leader }

// Restarted notes that a member starts again with what it has saved. If that includes a snapshot, its state machine begins there.
func (j *Checker) Restarted(id int, snapshot int, saved bool) {
	m := j.members[id]
	m.restart, m.before = j.now, m.term
	m.leader, m.campaign, m.granted = false, 0, map[int]map[int]bool{}
	m.started, m.next, m.restored = saved, snapshot+1, saved
	if !saved {
		snapshot = none
	}
	for r := range m.asked { // it may have saved what it has not answered any more
		j.Unanswered(id, r)
	}
	m.log.restart(snapshot, m.commit)
}

// knows reports whether the log of a member is known: a request that it has not answered yet may have changed it.
func (j *Checker) knows(m *member) bool { return j.aligned && !j.blind && len(m.asked) == 0 }

// fail records a broken property, unless there is one already. The first difference that came before it is the likely cause.
func (j *Checker) fail(property, sentence string, steps ...trace.Step) {
	if j.broken != nil {
		return
	}
	j.broken = &trace.Finding{Property: property, Sentence: sentence, Steps: steps}
	j.broken.Explain(j.cause())
}

// differ records a difference from Figure 2.
func (j *Checker) differ(m Mistake, sentence string, steps ...trace.Step) {
	j.remember(m, difference{trace.Finding{Sentence: sentence, Steps: steps}, j.late})
}

// hint records what a right Raft may do, too, but what is the likely cause if something breaks.
func (j *Checker) hint(m Mistake, sentence string, steps ...trace.Step) {
	j.remember(m, difference{trace.Finding{Sentence: sentence, Steps: steps}, true})
}

// remember keeps one difference for each mistake: a certain one, with the most steps, and the last of these, which is the nearest to what breaks.
func (j *Checker) remember(m Mistake, d difference) {
	d.Property, d.Differs = "Figure 2", true
	m.Explain(&d.Finding)
	i := slices.IndexFunc(j.differences, func(old difference) bool { return old.Mistake == d.Mistake })
	if i < 0 {
		j.differences = append(j.differences, d)
		return
	}
	old := &j.differences[i]
	if old.hint && !d.hint || old.hint == d.hint && len(d.Steps) >= len(old.Steps) {
		*old = d
	}
}

// differs reports whether a mistake was seen before.
func (j *Checker) differs(m Mistake) bool {
	return slices.ContainsFunc(j.differences, func(d difference) bool { return d.Mistake == mistakes[m].words })
}

// step describes something that a member did.
func step(at time.Duration, member int, format string, args ...any) trace.Step {
	return trace.Step{At: at, Member: member, Text: fmt.Sprintf(format, args...)}
}
