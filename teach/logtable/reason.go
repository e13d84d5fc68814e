package logtable

import (
	"fmt"
	"slices"
	"strings"
)

// Reason says why a table can't occur.
type Reason struct {
	Kind      ReasonKind `json:"kind"`
	Sentences []string   `json:"sentences"`
	// Cells contains the entries that contradict each other or an election. Equal logs have the same cells in it.
	Cells []Cell `json:"cells"`
	// Election is set for TooFewVotes and TooManyCopies.
	Election *LostElection `json:"election,omitempty"`
}

// String joins the sentences.
func (r *Reason) String() string { return strings.Join(r.Sentences, " ") }

// ReasonKind names the rule that a table contradicts.
type ReasonKind string

// The kinds of reasons, in the order in which they are checked.
const (
	// FallingTerm is a log in which a lower term follows a higher one.
	FallingTerm ReasonKind = "order"
	// TwoBeginnings is a term whose first entry follows different entries in two logs.
	TwoBeginnings ReasonKind = "prefix"
	// LeaderLacksEntry is an entry of the marked leader's term that this leader does not have.
	LeaderLacksEntry ReasonKind = "leader"
	// TooFewVotes is a leader whose log was older than too many entries that conflict with each other.
	TooFewVotes ReasonKind = "votes"
	// TooManyCopies is like TooFewVotes, but also counts members whose logs don't conflict with each other.
	TooManyCopies ReasonKind = "copies"
)

// checkOrder checks that the terms in a log never decrease.
func checkOrder(t *Table) *Reason {
	for _, l := range t.Logs {
		for i := 1; i < len(l); i++ {
			if l[i-1] <= l[i] {
				continue
			}

			var cells []Cell
			holders := holdersOf(t.Logs, l[:i+1])
			for _, holder := range holders {
				cells = append(cells, Cell{holder, i - 1}, Cell{holder, i})
			}
			return &Reason{Kind: FallingTerm, Cells: cells, Sentences: []string{
				fmt.Sprintf("In %s, %s follows %s.", nameLogs(holders), nameEntry(l[:i+1]), nameEntry(l[:i])),
				fmt.Sprintf("The leader of term %d would have had an entry from a later term than its own.", l[i]),
				"That can’t happen, because a leader steps down as soon as it hears of a later term.",
			}}
		}
	}
	return nil
}

// checkBeginnings checks that each term begins after the same entries in all logs.
func checkBeginnings(t *Table) *Reason {
	for m, l := range t.Logs {
		for _, term := range slices.Compact(l.Terms()) {
			first, _ := t.firstEntryOf(term)
			own := Cell{m, len(l.before(term))}
			isInFirstLog := t.entryAt(first) != "" // otherwise checkLeader has the reason
			if !isInFirstLog || t.Logs[first.Member].before(term) == l.before(term) {
				continue
			}

			firsts := t.cellsOf(t.entryAt(first))
			others := t.cellsOf(t.entryAt(own))
			difference := fmt.Sprintf("at #%d in %s, but at #%d in %s",
				first.Column+1, nameLogs(membersAt(firsts)), own.Column+1, nameLogs(membersAt(others)))
			if first.Column == own.Column {
				difference = fmt.Sprintf("at #%d both in %s and in %s, but after different entries",
					own.Column+1, nameLogs(membersAt(firsts)), nameLogs(membersAt(others)))
			}
			return &Reason{Kind: TwoBeginnings, Cells: slices.Concat(firsts, others), Sentences: []string{
				fmt.Sprintf("Term %d begins %s.", term, difference),
				"But all entries of a term come from the log of its one leader.",
				"A follower stores such an entry only if its log matches the leader’s up to that point.",
			}}
		}
	}
	return nil
}

// checkLeader checks that the marked leader has all entries of its term.
func checkLeader(t *Table) *Reason {
	for _, l := range t.Logs {
		if t.Leader == Nobody || l.lastTerm() != t.Term || t.Logs[t.Leader].has(l) {
			continue
		}
		cells := t.cellsOf(l)
		return &Reason{Kind: LeaderLacksEntry, Cells: cells, Sentences: []string{
			fmt.Sprintf("%s leads term %d, so it wrote %s.", Name(t.Leader), t.Term, t.locateEntry(cells)),
			"But that entry isn’t in its log, and a leader never deletes its own entries.",
		}}
	}
	return nil
}
