package logtable

import (
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// describeLostElection returns the sentences of a reason why a leader can't have won.
func (t *Table) describeLostElection(e *LostElection) []string {
	candidate, _ := t.candidateOf(e.Term)
	sentences := []string{fmt.Sprintf("%s had to win term %d with %s.",
		t.nameLeader(e.Term), e.Term, describeLog(candidate))}

	if len(e.refusalsWith(noProof)) > 0 {
		return append(sentences, t.describeFailedSearch(e)...)
	}

	if refusals := e.refusalsWith(provesByHolders); len(refusals) > 0 {
		sentences = append(sentences, t.describeHolders(refusals, e.Term))
	}
	if refusals := e.refusalsWith(provesBySurvival); len(refusals) > 0 {
		sentences = append(sentences, t.describeSurvivors(refusals, e.Term))
	}
	for _, r := range e.refusalsWith(provesByLeader) {
		sentences = append(sentences, fmt.Sprintf(
			"%s won term %d with %s. No leader from term %d until then had that newer entry to send, "+
				"so this member already had it and refused.",
			t.nameLeader(r.laterTerm), r.laterTerm, describeLog(t.entryAt(r.Cells[0])), e.Term))
	}

	votes := countVotes(e.Refusals)
	return append(sentences,
		fmt.Sprintf("In all, at least %d different members refused. %s", votes, describeVotesLeft(votes, len(t.Logs))))
}

func (e *LostElection) refusalsWith(p proof) []Refusal {
	return lists.Filter(e.Refusals, func(r Refusal) bool { return r.proof == p })
}

// describeHolders words the refusals of provesByHolders in the election of term.
func (t *Table) describeHolders(refusals []Refusal, term int) string {
	clauses := lists.Map(refusals, func(r Refusal) string {
		return listMembers(membersAt(r.Cells)) + " already had " + nameEntry(t.entryAt(r.Cells[0]))
	})

	leaders := fmt.Sprint("the leader of term ", term)
	if term < t.Term {
		leaders = fmt.Sprintf("the leaders of terms %d to %d", term, t.Term)
	}
	n := len(refusals)
	return fmt.Sprintf("%s, which %s newer. %s can’t have arrived afterward, because %s lacked %s and there was no "+
		"later leader.", english.List(clauses), english.Plural(n, "is", "are"),
		english.Plural(n, "That entry", "Those entries"), leaders, english.Plural(n, "it", "them"))
}

// describeSurvivors words the refusals of provesBySurvival in the election of term.
//
// It must say "before term 5", not "before the election". An old leader may still write after the election, though only
// to members that haven't voted in it.
func (t *Table) describeSurvivors(refusals []Refusal, term int) string {
	format := "%s is newer and was written before term %d. Since it has survived, " +
		"its writer or a member with a copy still had it and refused."
	if len(refusals) > 1 {
		format = "%s are newer and were written before term %d. Since each has survived, " +
			"its writer or a member with a copy still had it and refused. No log can contain two of these entries."
	}

	text := fmt.Sprintf(format, t.listEntries(refusals), term)
	if slices.ContainsFunc(refusals, func(r Refusal) bool { return len(r.Cells) > 1 }) {
		text += " An entry in several logs counts only once, because the other copies may have arrived later."
	}
	return text
}

// describeFailedSearch words an election for which only the search shows that too many members refused.
func (t *Table) describeFailedSearch(e *LostElection) []string {
	holders := 0
	for _, r := range e.Refusals {
		holders += len(r.Cells)
	}
	maxRefusals := len(t.Logs) - t.Majority()

	n := len(e.Refusals)
	return []string{
		fmt.Sprintf("%s %s newer and %s written before term %d, so any member that had %s by then refused.",
			t.listEntries(e.Refusals), english.Plural(n, "is", "are"), english.Plural(n, "was", "were"), e.Term,
			english.Plural(n, "it", "one")),
		fmt.Sprintf("For the candidate to get %d of %d votes, at least %d of these %d members must have received "+
			"that entry from a later leader. But a search of all later elections finds no way for leaders with "+
			"the right entries to win and deliver that many.", t.Majority(), len(t.Logs), holders-maxRefusals, holders),
	}
}

// listEntries returns a list such as "#2 of term 2 (at S1 and S2) and #2 of term 3 (at S3)".
func (t *Table) listEntries(refusals []Refusal) string {
	return english.List(lists.Map(refusals, func(r Refusal) string { return t.locateEntry(r.Cells) }))
}

// locateEntry names the entry that cells share, and their members.
func (t *Table) locateEntry(cells []Cell) string {
	return fmt.Sprintf("%s (at %s)", nameEntry(t.entryAt(cells[0])), listMembers(membersAt(cells)))
}

// nameLeader returns the subject of a sentence about the leader of term. Unless the table marks that leader, it isn't
// necessarily one of the members that now have its entries.
func (t *Table) nameLeader(term int) string {
	if t.isMarked(term) {
		return Name(t.Leader)
	}
	return "Whoever wrote " + t.locateEntry(t.firstEntriesOf(term))
}

func describeVotesLeft(refusals, members int) string {
	return fmt.Sprintf("That leaves only %d of %d votes, and winning takes %d.",
		members-refusals, members, majorityOf(members))
}
