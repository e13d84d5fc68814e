package logtable

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// This file has the sentences that both the command and the page show.

// The three questions.
const (
	PossibleQuestion = "Can these logs occur?"
	WinnersQuestion  = "Who can win the next election?"
	SafeQuestion     = "Which entries are safe?"
)

// What each [Fate] means, for a legend.
const (
	SafeMeaning   = "safe: can’t be lost"
	OpenMeaning   = "can still be lost"
	DoomedMeaning = "can never be committed"
)

// HistoryTitle is the title of Solution.History.
const HistoryTitle = "How these logs arise"

// Assumptions says what the answers rest on.
const Assumptions = "These answers assume that the cluster follows the paper’s rules with a fixed set of members, " +
	"that the logs don’t change before the next election, and that no earlier leader is still active."

// Statement is a short answer, and the reason for it.
type Statement struct {
	Claim string `json:"claim"`
	Why   string `json:"why"`
}

// DescribePossible answers PossibleQuestion. For a "no", Solution.Reason has the reason.
func (s *Solution) DescribePossible() Statement {
	switch {
	case s.Reason != nil:
		return Statement{Claim: "No."}
	case len(s.History) == 0:
		return Statement{"Yes.", "Every cluster begins like this."}
	}
	way := "Here is one way, with " + english.Count(len(s.History), "election") + "."
	return Statement{"Yes.", cmp.Or(s.describeSurprise(), way)}
}

// WhyNoFuture says why s answers neither WinnersQuestion nor SafeQuestion, or returns "".
func (s *Solution) WhyNoFuture() string {
	const questions = "Who can win an election, and which entries are safe? "
	switch {
	case s.Reason != nil:
		return questions + "Those questions apply only to logs that can occur."
	case !s.HasFuture():
		return questions + "That depends on the logs that are not shown."
	}
	return ""
}

const votingRule = "A member refuses to vote if its own log is newer than the candidate’s, meaning that it ends in a " +
	"later term, or ends in the same term and is longer."

// DescribeWinners answers WinnersQuestion. s must have a future.
func (s *Solution) DescribeWinners() Statement {
	return Statement{
		Claim: english.Alternatives(Names(s.Winners)) + ".",
		Why:   fmt.Sprintf("A winner needs %d of %d votes. %s", s.Majority(), len(s.Logs), votingRule),
	}
}

// DescribeSafe answers SafeQuestion. s must have a future.
func (s *Solution) DescribeSafe() Statement {
	var d Statement
	switch len(s.Safe) {
	case 0:
		return Statement{"None.", "No entry is in the log of every member that can become a leader."}
	case 1:
		d = Statement{"Only #1", "Every future leader will have it, committed or not."}
	default:
		d = Statement{fmt.Sprint("#1 to #", len(s.Safe)), "Every future leader will have them, committed or not."}
	}

	// If some log has other entries at those indexes, say whose are meant.
	conflictsWithSafe := func(l Log) bool { return !l.has(s.Safe) && !s.Safe.has(l) }
	if slices.ContainsFunc(s.Logs, conflictsWithSafe) {
		d.Claim += " of " + Name(s.Winners[0]) + "’s log"
	}
	d.Claim += "."

	if later := s.laterWinners(); len(later) > 0 {
		d.Why += fmt.Sprintf(" That includes %s, which could win a later election.", listMembers(later))
	}
	return d
}

// DescribeCommit says what the marked leader may commit, or returns "" if there is none. s must have a future.
func (s *Solution) DescribeCommit() string {
	if s.Leader == Nobody {
		return ""
	}

	leader := Name(s.Leader)
	if s.Committable == "" {
		return fmt.Sprintf("%s can’t commit anything by counting copies, because no entry from its own term %d is on "+
			"a majority.", leader, s.Term)
	}
	return fmt.Sprintf("%s may commit up to #%d, because that entry is from its own term %d and %d of %d members "+
		"store it.", leader, len(s.Committable), s.Term, len(holdersOf(s.Logs, s.Committable)), len(s.Logs))
}

// laterWinners returns the members that can't win the next election, but a later one with their present logs.
func (s *Solution) laterWinners() []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Futures)), s.IsWinner)
}

// IsWinner reports whether a member can win the next election.
func (s *Solution) IsWinner(member int) bool { return slices.Contains(s.Winners, member) }

// DescribeMember says whether a member can win. s must have a future.
func (s *Solution) DescribeMember(member int) Statement {
	name := Name(member)
	log := s.Logs[member]
	refusers := refusersOf(s.Logs, log)
	ownLog := "Its log is empty."
	if log != "" {
		ownLog = "Its log ends in " + nameEntry(log) + "."
	}

	if s.IsWinner(member) {
		why := fmt.Sprintf("%s Counting its own, it can get the votes of %s.", ownLog, listMembers(s.Voters(member)))
		if len(refusers) == 0 {
			why = ownLog + " Nobody has a newer one."
		}
		return Statement{name + " can win.", why}
	}

	why := fmt.Sprintf("%s %s have newer logs and refuse to vote for it. %s",
		ownLog, listMembers(refusers), describeVotesLeft(len(refusers), len(s.Logs)))
	if s.canEverLead(member) {
		why += " It can win later if a leader first overwrites other logs with older entries."
	}
	return Statement{name + " can’t win the next election.", why}
}

// RefusingCells returns the last entries of the members that refuse to vote for a member.
func (s *Solution) RefusingCells(member int) []Cell {
	return lists.Map(refusersOf(s.Logs, s.Logs[member]), func(m int) Cell { return Cell{m, len(s.Logs[m]) - 1} })
}

// CopiesOf returns all cells that have the same entry as c.
func (s *Solution) CopiesOf(c Cell) []Cell { return s.cellsOf(s.entryAt(c)) }

// DescribeEntry says what can become of the entry in a cell. s must have a future.
func (s *Solution) DescribeEntry(c Cell) Statement {
	entry := s.entryAt(c)
	name := nameEntry(entry)
	holders := holdersOf(s.Logs, entry)
	leaders := listMembers(slices.Sorted(maps.Keys(s.Futures)))

	switch s.FateOf(c) {
	case Safe:
		why := "Every member has it."
		if len(holders) < len(s.Logs) {
			why = "Only " + leaders + " can ever win with their present logs, and they have it. They won’t vote for " +
				"a candidate without it, whose log is older than theirs, and the other members aren’t a majority."
		}
		if s.Leader != Nobody && !s.Committable.has(entry) {
			why += fmt.Sprintf(" Even so, %s can’t commit it by counting copies until an entry of term %d is on a "+
				"majority.", Name(s.Leader), s.Term)
		}
		return Statement{name + " is safe.", why}
	case Open:
		rival := s.Overwriter(c)
		why := Name(rival) + " lacks it and can win."
		if !s.IsWinner(rival) {
			why = Name(rival) + " lacks it and can win a later election."
		}
		if len(holders) >= s.Majority() {
			why = fmt.Sprintf("%d of %d members store it, but %s", len(holders), len(s.Logs), why)
		}
		return Statement{name + " can still be lost.", why}
	default:
		// The members that can ever lead have the newest logs, and are enough to block a majority; see futureLeaders.
		verb := english.Plural(len(holders), "has", "have")
		return Statement{
			name + " can never be committed.",
			fmt.Sprintf("Only %s %s it and can’t win with it, because %s have newer logs and refuse to vote. "+
				"No leader can make those logs old enough to change that.", listMembers(holders), verb, leaders),
		}
	}
}

// DescribeFuture returns the text around a member's future: its title, an introduction, which may be empty, and what
// its last step shows. If cell has an entry, the text is about how that entry is committed or lost. If cell is nil or
// empty, the text is about how the member wins.
func (s *Solution) DescribeFuture(member int, cell *Cell) (title, introduction string, conclusion Statement) {
	if cell != nil && s.entryAt(*cell) != "" {
		return s.describeFutureOfEntry(member, *cell)
	}

	if !s.IsWinner(member) {
		introduction = "It can’t win now, but " + olderLogs
	}
	conclusion = Statement{Name(member) + " has won.", "All members now have its log."}
	return "How " + Name(member) + " wins", introduction, conclusion
}

// olderLogs is the reason why a member that can't win the next election may win a later one.
const olderLogs = "a leader can make a follower’s log older by overwriting entries."

// describeFutureOfEntry is DescribeFuture for a cell that has an entry.
func (s *Solution) describeFutureOfEntry(member int, cell Cell) (title, introduction string, conclusion Statement) {
	entry := s.entryAt(cell)
	name := nameEntry(entry)
	copies := len(holdersOf(s.Logs, entry))
	verb := english.Plural(copies, "stores", "store")
	introduction = fmt.Sprintf("%d of %d members %s it.", copies, len(s.Logs), verb)
	if !s.IsLostTo(member, cell) {
		conclusion = Statement{name + " is committed.", "A majority has an entry of the leader’s own term after it."}
		return "How " + name + " is committed", introduction, conclusion
	}

	if !s.IsWinner(member) {
		introduction += " " + Name(member) + " lacks it and can’t win now, but " + olderLogs
	} else if copies >= s.Majority() {
		introduction += " That is a majority, but " + Name(member) + " has a newer log than some of them and gets " +
			"their votes. This is why a leader counts copies only for entries from its own term."
	}
	conclusion = Statement{name + " is gone from every log.", "That means it can’t have been committed."}
	return "How " + name + " is lost", introduction, conclusion
}

// WhyTermsAreSkipped returns a sentence for the introduction of a future, if the history ends in a later term than any
// that the table shows. Otherwise it returns "".
//
// Every future begins with the term after the history's last one, so it then seems to skip terms. For example,
// "1 2 | 1 2 | 1 3" needs a leader of term 4 that only copies entries, and its futures begin with term 5.
func (s *Solution) WhyTermsAreSkipped() string {
	if len(s.History) == 0 {
		return ""
	}
	lastInHistory := s.History[len(s.History)-1].Term
	lastInTable := max(lastTermOf(s.Logs), s.Term)
	if lastInHistory <= lastInTable {
		return ""
	}
	return fmt.Sprintf("These logs need a term %d, whose leader copied entries but wrote none.", lastInHistory)
}

// Voters returns the members that can vote for the leader of s, given the logs before it.
func (s Step) Voters(before []Log) []int { return votersFor(before, before[s.Leader]) }

// receivers returns the followers that get any entry in s, given the logs before it.
func (s Step) receivers(before []Log) (followers []int) {
	for m, l := range s.Logs {
		if m != s.Leader && l != before[m] {
			followers = append(followers, m)
		}
	}
	return followers
}

// Describe says what happens in s, given the logs before it: who wins and what it writes, which followers get entries,
// and whose entries are overwritten.
func (s Step) Describe(before []Log) string {
	sentences := []string{s.describeLeader(before)}
	receivers := s.receivers(before)

	// Followers that end with the same prefix of the leader's log share a sentence, the longest prefix first.
	for length := len(s.Logs[s.Leader]); length > 0; length-- {
		followers := lists.Filter(receivers, func(m int) bool { return len(s.Logs[m]) == length })
		if len(followers) > 0 {
			sentences = append(sentences, s.describeCopies(followers))
		}
	}

	overwritten := lists.Without(receivers, func(m int) bool { return s.Logs[m].has(before[m]) })
	if len(overwritten) > 0 {
		sentences = append(sentences, "That overwrites entries at "+listMembers(overwritten)+".")
	}
	return strings.Join(sentences, " ")
}

// describeLeader returns a sentence such as "S1 wins term 2 with 3 votes and writes #2 to #4."
func (s Step) describeLeader(before []Log) string {
	text := fmt.Sprintf("%s wins term %d", Name(s.Leader), s.Term)
	if votes := len(s.Voters(before)); votes < len(before) {
		text += fmt.Sprintf(" with %d votes", votes)
	}

	firstWritten := len(before[s.Leader]) + 1
	last := len(s.Logs[s.Leader])
	if firstWritten == last {
		text += fmt.Sprint(" and writes #", firstWritten)
	} else if firstWritten < last {
		text += fmt.Sprintf(" and writes #%d to #%d", firstWritten, last)
	}
	return text + "."
}

// describeCopies says that some followers have got the same entries in s.
func (s Step) describeCopies(followers []int) string {
	subject := listMembers(followers) + english.Plural(len(followers), " gets", " get")
	if len(followers) == len(s.Logs)-1 {
		subject = "Everybody gets"
	}

	log := s.Logs[followers[0]]
	if log == s.Logs[s.Leader] {
		return fmt.Sprintf("%s %s’s whole log.", subject, Name(s.Leader))
	}
	return fmt.Sprintf("%s %s’s log up to #%d.", subject, Name(s.Leader), len(log))
}

// DescribeElection says why the leader of s has won, given the logs before it.
func (s Step) DescribeElection(before []Log) string {
	own := before[s.Leader]
	text := fmt.Sprintf("%s ran for election with %s.", Name(s.Leader), describeLog(own))
	refusers := refusersOf(before, own)
	if len(refusers) == 0 {
		return text + " Nobody had a newer one."
	}
	return fmt.Sprintf("%s %s had %s, but %d of %d votes are still a majority.", text, listMembers(refusers),
		english.Plural(len(refusers), "a newer log", "newer logs"), len(before)-len(refusers), len(before))
}

func nameEntry(entry Log) string { return fmt.Sprintf("#%d of term %d", len(entry), entry.lastTerm()) }

func describeLog(l Log) string {
	if l == "" {
		return "an empty log"
	}
	return "a log that ended in " + nameEntry(l)
}

// Names returns the name of each member. The result is never nil.
func Names(members []int) []string {
	names := []string{}
	for _, m := range members {
		names = append(names, Name(m))
	}
	return names
}

// nameLogs returns "S1’s log" or "the logs of S1 and S2".
func nameLogs(members []int) string {
	if len(members) == 1 {
		return Name(members[0]) + "’s log"
	}
	return "the logs of " + listMembers(members)
}

func listMembers(members []int) string { return english.List(Names(members)) }
