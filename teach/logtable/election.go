package logtable

import (
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
)

// LostElection is an election that a table requires, but that its candidate can't have won.
type LostElection struct {
	Term int `json:"term"`
	// FirstEntries contains every copy of the candidate's first own entry, so its log at the election consisted of the
	// entries before those. For the marked leader, it contains only that member's cell, which may be empty.
	FirstEntries []Cell    `json:"firstEntries"`
	Refusals     []Refusal `json:"refusals"`
}

// Refusal is an entry from before an election that made a log newer than the candidate's.
type Refusal struct {
	// Cells contains the entry in each log that the proof is about.
	Cells []Cell `json:"cells"`
	// Votes is the number of members that provably had the entry in time, and therefore refused.
	Votes int `json:"votes"`

	proof proof
	// laterTerm is the term whose leader provesByLeader refers to.
	laterTerm int
}

// proof is the argument that somebody had an entry at an election. The members that have it now aren't necessarily
// those that had it then, because a later leader may have copied it.
type proof int

const (
	// noProof counts nobody. Only the search can then show that too many members refused.
	noProof proof = iota
	// provesBySurvival counts one member, since an entry that still exists has always been in some log. It applies only
	// if no log extends the entry, because otherwise one member could account for both.
	provesBySurvival
	// provesByHolders counts every member whose log ends in the entry, since no later leader can have sent it.
	provesByHolders
	// provesByLeader counts a later leader that won with exactly this log, which no leader in between can have sent.
	provesByLeader
)

// checkVotes looks for a leader whose log was older than too many entries that conflict with each other. That's the
// usual reason why a leader can't have won. The search would reject these tables too.
func checkVotes(t *Table) *Reason { return t.findLostElection(TooFewVotes, t.survivingRefusals) }

// explainFailedSearch returns the reason why the search couldn't undo a term. It prefers a proof that a reader can
// follow, even if that is about another term.
func explainFailedSearch(t *Table, term int) *Reason {
	if reason := t.findLostElection(TooManyCopies, t.provenRefusals); reason != nil {
		return reason
	}
	return t.newElectionReason(TooManyCopies, term, t.possibleRefusals(term))
}

// findLostElection returns a reason for the first election in which the given refusals leave no majority, or nil.
func (t *Table) findLostElection(kind ReasonKind, refusalsIn func(term int) []Refusal) *Reason {
	for _, term := range t.termsLostAsDrawn() {
		if refusals := refusalsIn(term); len(t.Logs)-countVotes(refusals) < t.Majority() {
			return t.newElectionReason(kind, term, refusals)
		}
	}
	return nil
}

// termsLostAsDrawn returns the terms for which isLostAsDrawn holds, in order.
func (t *Table) termsLostAsDrawn() (terms []int) {
	for term, last := 1, max(lastTermOf(t.Logs), t.Term); term <= last; term++ {
		if t.isLostAsDrawn(term) {
			terms = append(terms, term)
		}
	}
	return terms
}

// isLostAsDrawn reports whether the table shows a leader of term that would have lost if every member had received each
// of its entries in that entry's own term.
func (t *Table) isLostAsDrawn(term int) bool {
	candidate, isShown := t.candidateOf(term)
	return isShown && !canWin(t.logsBefore(term), candidate)
}

// candidateOf returns the log with which the leader of term won, or false if the table doesn't show that leader.
func (t *Table) candidateOf(term int) (Log, bool) {
	first, isShown := t.firstEntryOf(term)
	return t.Logs[first.Member].before(term), isShown
}

// firstEntriesOf returns LostElection.FirstEntries for a term whose leader the table shows.
func (t *Table) firstEntriesOf(term int) []Cell {
	first, _ := t.firstEntryOf(term)
	if t.isMarked(term) {
		return []Cell{first}
	}
	return t.cellsOf(t.entryAt(first))
}

// logsBefore returns the logs without their entries of term and later terms.
func (t *Table) logsBefore(term int) []Log {
	return lists.Map(t.Logs, func(l Log) Log { return l.before(term) })
}

// possibleRefusals returns a refusal without proof for each different log in logsBefore that is newer than the
// candidate's.
func (t *Table) possibleRefusals(term int) (refusals []Refusal) {
	candidate, _ := t.candidateOf(term)
	logs := t.logsBefore(term)
	for m, l := range logs {
		if !l.isNewerThan(candidate) || slices.Index(logs, l) < m {
			continue
		}

		twins := membersWhere(logs, func(other Log) bool { return other == l })
		refusals = append(refusals, Refusal{Cells: cellsIn(twins, l)})
	}
	return refusals
}

// survivingRefusals returns the refusals that provesBySurvival covers. Cut off at term, the logs form a tree, and these
// are the ends of its branches. For "1 2 | 1 2 2 | 1 3 | 1 4" and term 4, they're "1 2 2" and "1 3".
func (t *Table) survivingRefusals(term int) (refusals []Refusal) {
	for _, r := range t.possibleRefusals(term) {
		if t.endsBranch(t.entryAt(r.Cells[0]), term) {
			refusals = append(refusals, Refusal{Cells: r.Cells, Votes: 1, proof: provesBySurvival})
		}
	}
	return refusals
}

// provenRefusals returns the refusals that any proof covers, each with the proof that counts the most members.
func (t *Table) provenRefusals(term int) (refusals []Refusal) {
	for _, r := range t.possibleRefusals(term) {
		entry := t.entryAt(r.Cells[0])
		sender, canBeSent := t.firstPossibleSender(entry, term)
		senderLog, isSenderShown := t.candidateOf(sender)

		switch {
		case !canBeSent:
			refusals = append(refusals, Refusal{Cells: r.Cells, Votes: len(r.Cells), proof: provesByHolders})
		case t.endsBranch(entry, term):
			refusals = append(refusals, Refusal{Cells: r.Cells, Votes: 1, proof: provesBySurvival})
		case isSenderShown && senderLog == entry:
			cells := cellsIn(membersAt(t.firstEntriesOf(sender)), entry)
			refusals = append(refusals, Refusal{Cells: cells, Votes: 1, proof: provesByLeader, laterTerm: sender})
		}
	}
	return refusals
}

// endsBranch reports whether no log follows entry with another one from before term.
func (t *Table) endsBranch(entry Log, term int) bool {
	return !slices.ContainsFunc(t.logsBefore(term), func(l Log) bool { return l != entry && l.has(entry) })
}

// firstPossibleSender returns the first term, from the given one on, whose leader might have had entry. It returns
// false if the table shows every leader up to the marked one, and none of them has the entry.
func (t *Table) firstPossibleSender(entry Log, from int) (term int, exists bool) {
	for term = from; t.Term == 0 || term <= t.Term; term++ {
		if log, isShown := t.candidateOf(term); !isShown || log.has(entry) {
			return term, true
		}
	}
	return term, false
}

func countVotes(refusals []Refusal) (votes int) {
	for _, r := range refusals {
		votes += r.Votes
	}
	return votes
}

func (t *Table) newElectionReason(kind ReasonKind, term int, refusals []Refusal) *Reason {
	e := &LostElection{Term: term, FirstEntries: t.firstEntriesOf(term), Refusals: refusals}
	reason := &Reason{Kind: kind, Election: e, Sentences: t.describeLostElection(e)}
	for _, r := range refusals {
		reason.Cells = append(reason.Cells, r.Cells...)
	}
	return reason
}
