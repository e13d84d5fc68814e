package logtable

import "slices"

// Step is one term of a run: an election, and the logs when the term ends.
type Step struct {
	Term, Leader int
	Logs         []Log
}

// findHistory returns the steps of a run that ends in the table, or else the reason why there is none. It tries the
// direct checks first, because they give the best reasons. Then it searches, and if that fails in a large cluster, it
// searches again with a vanished entry; see the package's comment.
func findHistory(t *Table) ([]Step, *Reason) {
	for _, check := range []func(*Table) *Reason{checkOrder, checkBeginnings, checkLeader, checkVotes} {
		if reason := check(t); reason != nil {
			return nil, reason
		}
	}

	// The last term with a leader is between minTerm and maxTerm. Unless the table marks that leader, it may have been
	// one that only copied entries.
	minTerm := lastTermOf(t.Logs)
	maxTerm := minTerm + t.maxUsefulGap()
	if hasMarkedLeader := t.Term != 0; hasMarkedLeader {
		minTerm = t.Term
		maxTerm = t.Term
	}

	s := search{Table: t}
	steps, lostTerm := s.undoTermsFrom(maxTerm)
	if lostTerm != 0 && len(t.Logs) >= minMembersForVanishing {
		s.guesses = guessEarlierLogs(t, maxTerm)
		// The guesses may only move the failure to an earlier term. That term gives the better reason, unless it fails
		// because of a guess, which the table doesn't show.
		if guessedSteps, term := s.undoTermsFrom(maxTerm); term == 0 || t.isLostAsDrawn(term) {
			steps = guessedSteps
			lostTerm = term
		}
	}
	if lostTerm != 0 {
		return nil, explainFailedSearch(t, lostTerm)
	}

	// A history with fewer terms is easier to follow.
	for term := minTerm; term < maxTerm; term++ {
		if shorter, lostTerm := s.undoTermsFrom(term); lostTerm == 0 {
			return shorter, nil
		}
	}
	return steps, nil
}

// maxUsefulGap returns how many terms without entries can matter in a row. The leader of such a term is useful only if
// it serves another member, which means that it sends all that this member ends up with. So there is at most one such
// term per member. A vanished entry needs two more: one in which it is written, and one in which it is overwritten.
func (t *Table) maxUsefulGap() int { return len(t.Logs) + 2 }

// canSkip reports whether the search can assume that a term had no leader. That is so if the table has no entries of
// that term, nor of the maxUsefulGap terms before it. Those earlier terms then have room for all leaders that only
// copy.
func (t *Table) canSkip(term int) bool {
	for earlier := term - t.maxUsefulGap(); earlier <= term; earlier++ {
		if _, isUsed := t.firstEntryOf(earlier); isUsed || earlier < 1 {
			return false
		}
	}
	return true
}

// minMembersForVanishing is the size of the smallest cluster in which an entry that has vanished can matter.
const minMembersForVanishing = 6

// guessEarlierLogs returns the guesses: the logs that a member may have had before a leader overwrote them. A guess is
// any prefix of a log in the table, perhaps followed by one vanished entry, of a term that the table lacks.
func guessEarlierLogs(t *Table, maxTerm int) (guesses []Log) {
	var unusedTerms []int
	for term := 1; term < maxTerm; term++ {
		if _, isUsed := t.firstEntryOf(term); !isUsed && !t.canSkip(term) {
			unusedTerms = append(unusedTerms, term)
		}
	}

	for m, l := range t.Logs {
		// A prefix that several members share is guessed only once, for the first of them.
		isFirstHolder := func(prefix Log) bool { return holdersOf(t.Logs, prefix)[0] == m }
		for prefix := l; prefix != "" && isFirstHolder(prefix); prefix = prefix[:len(prefix)-1] {
			guesses = append(guesses, prefix)
			for _, term := range unusedTerms {
				if term > prefix.lastTerm() {
					guesses = append(guesses, prefix.With(term))
				}
			}
		}
	}
	return guesses
}

// state is what the members must have had at the end of a term. An empty log requires nothing.
type state struct {
	logs [MaxMembers]Log
	// guessed is the member whose log is one of guessEarlierLogs, or Nobody.
	guessed int
}

// node is a state, and how the run goes on from there.
type node struct {
	state
	// leader wins the following term, or is Nobody. next is the end of that term, or nil if this is the table.
	leader, term int
	next         *node
}

// search undoes the terms of a table; see the package's comment.
type search struct {
	*Table
	// guesses is empty unless the search considers a vanished entry.
	guesses []Log
}

// undoTermsFrom undoes the terms from lastTerm down to 1. It returns a history in which no term after lastTerm has a
// leader. If there is none, it returns the term whose leader can't have won, which is otherwise 0.
func (s *search) undoTermsFrom(lastTerm int) (steps []Step, lostTerm int) {
	nodes := s.finalNodes(lastTerm)
	for term := lastTerm; term > 0; term-- {
		if s.canSkip(term) {
			continue
		}
		if nodes = s.undoTerm(nodes, term); len(nodes) == 0 {
			return nil, term
		}
	}

	// Each remaining node is the beginning of a valid run. Follow the first one forwards, up to the table.
	for n := nodes[0]; n.next != nil; n = n.next {
		if n.leader != Nobody {
			steps = append(steps, Step{n.term, n.leader, slices.Clone(n.next.logs[:len(s.Logs)])})
		}
	}
	return steps, 0
}

// finalNodes returns the nodes with which the search begins. The first is the table itself, with any hidden log empty.
// That is the best case, because its member can then vote for anybody.
//
// But a hidden log may also be the one that holds the vanished entry, so there is a further node for each guess. Such
// an entry matters only if all other members have particular logs, so that is tried only if exactly one log is hidden.
func (s *search) finalNodes(lastTerm int) []*node {
	table := node{guessed: Nobody, leader: Nobody}
	copy(table.logs[:], s.Logs)
	nodes := []*node{&table}
	if len(s.Hidden) != 1 {
		return nodes
	}

	for _, guess := range s.guesses {
		if guess.lastTerm() <= lastTerm {
			n := table
			n.guessed = s.Hidden[0]
			n.logs[n.guessed] = guess
			nodes = append(nodes, &n)
		}
	}
	return nodes
}

// undoTerm returns the nodes before a term, given those at its end. It tries each possible leader, and keeps one node
// for each state in which that leader can win, or in which the term has no leader.
func (s *search) undoTerm(after []*node, term int) (before []*node) {
	members := len(s.Logs)
	isKnown := map[state]bool{}
	add := func(n node) {
		losesElection := n.leader != Nobody && !canWin(n.logs[:members], n.logs[n.leader])
		if !losesElection && !isKnown[n.state] {
			isKnown[n.state] = true
			before = append(before, new(n))
		}
	}

	for _, end := range after {
		for _, leader := range s.possibleLeaders(&end.state, term) {
			start, served := undoLeader(end, leader, term)
			add(start)
			if !s.mayGuess(&end.state, served) {
				continue
			}

			// Instead of being empty, the served member may have had any log that this term overwrites.
			start.guessed = served[0]
			for _, guess := range s.guesses {
				isOverwritten := !guess.has(end.logs[start.guessed])
				if guess.lastTerm() < term && isOverwritten {
					start.logs[start.guessed] = guess
					add(start)
				}
			}
		}
	}
	return before
}

// undoLeader returns the node before a term that has the given leader, or Nobody. All entries of that term are removed.
// A follower whose log is a prefix of the leader's may have got all of it in this term, so it becomes empty. That is
// the best case, because it could then vote for anybody. served lists those followers.
func undoLeader(end *node, leader, term int) (start node, served []int) {
	start = node{state: end.state, leader: leader, term: term, next: end}
	for m, l := range end.logs {
		start.logs[m] = l.before(term)
		isFollower := leader != Nobody && m != leader
		if isFollower && l != "" && end.logs[leader].has(l) {
			start.logs[m] = ""
			served = append(served, m)
		}
	}
	return start, served
}

// mayGuess reports whether the search should try the guesses as the earlier log of the follower that a term has served.
// end is the state after that term. A vanished entry is of use only if every member's log matters; see the package's
// comment. So no log in end may be empty, and the term must serve exactly one follower, the entry's writer. If end has
// a guess already, that must be the same member's.
func (s *search) mayGuess(end *state, served []int) bool {
	if len(s.guesses) == 0 || len(served) != 1 || slices.Contains(end.logs[:len(s.Logs)], "") {
		return false
	}
	return end.guessed == Nobody || end.guessed == served[0]
}

// possibleLeaders returns who may have led a term, given the state at its end. That is the marked leader in its own
// term, and the writer in a term with entries. For any other term, it is Nobody and each member whose log is not empty.
// Of several members with equal logs, the first stands for the others, unless its log is a guess.
func (s *search) possibleLeaders(end *state, term int) []int {
	if s.isMarked(term) {
		return []int{s.Leader}
	}
	if writer := writerOf(end, term); writer != Nobody {
		return []int{writer}
	}

	// A term without entries had no leader, or one that only copied.
	leaders := []int{Nobody}
	for m, l := range end.logs {
		first := slices.Index(end.logs[:], l)
		canFirstStandIn := first != m && first != end.guessed
		if l != "" && !canFirstStandIn {
			leaders = append(leaders, m)
		}
	}
	return leaders
}

// writerOf returns a member that can have written the entries of a term: one whose log is the longest of those that end
// in that term. It returns Nobody if no log does.
func writerOf(end *state, term int) int {
	writer := Nobody
	for m, l := range end.logs {
		if l.lastTerm() != term {
			continue
		}
		if writer == Nobody {
			writer = m
			continue
		}

		hasMoreEntries := len(l) > len(end.logs[writer])
		// Of equal logs, the guessed one is the worst choice: as a follower, that member can get another guess.
		replacesGuessed := l == end.logs[writer] && writer == end.guessed
		if hasMoreEntries || replacesGuessed {
			writer = m
		}
	}
	return writer
}

// deliverEarly makes a history read naturally. The search delivers each entry as late as possible. This delivers it as
// early as the later elections allow, and drops the terms in which nothing is left to do.
func deliverEarly(t *Table, steps []Step) []Step {
	empty := make([]Log, len(t.Logs))
	for i := range steps {
		for m, final := range t.Logs {
			// Leave a member alone if it has entries on the way that it must lose again.
			isOverwritten := slices.ContainsFunc(steps, func(s Step) bool { return !final.has(s.Logs[m]) })
			if isOverwritten {
				continue
			}

			// The leader of step i can send what it shares with the member's final log. Try the longest prefix of that
			// first. A success ends the loop, because the member then has that prefix.
			prefix := commonPrefix(final, steps[i].Logs[steps[i].Leader])
			for ; len(prefix) > len(steps[i].Logs[m]); prefix = prefix[:len(prefix)-1] {
				if changed := withDelivery(steps, i, m, prefix); isLegal(empty, changed) {
					steps = changed
				}
			}
		}
	}
	return withoutIdleTerms(t, steps)
}

// withoutIdleTerms returns a history without the steps that change no log. The marked leader's election stays.
func withoutIdleTerms(t *Table, steps []Step) (kept []Step) {
	before := make([]Log, len(t.Logs))
	for _, s := range steps {
		changesLogs := !slices.Equal(before, s.Logs)
		if changesLogs || s.Term == t.Term {
			kept = append(kept, s)
		}
		before = s.Logs
	}
	return kept
}

// withDelivery returns a copy of steps in which a member gets prefix in step number first. That stays its log until the
// step in which it had at least as many entries anyway.
func withDelivery(steps []Step, first, member int, prefix Log) []Step {
	steps = slices.Clone(steps)
	for i := first; i < len(steps) && len(steps[i].Logs[member]) < len(prefix); i++ {
		steps[i].Logs = slices.Clone(steps[i].Logs)
		steps[i].Logs[member] = prefix
	}
	return steps
}

// isLegal reports whether the steps follow Raft's rules, beginning with the given logs.
func isLegal(logs []Log, steps []Step) bool {
	term := lastTermOf(logs)
	for _, s := range steps {
		own := s.Logs[s.Leader]
		hasOnlyAppended := own.lastTerm() <= s.Term && own.before(s.Term) == logs[s.Leader]
		if s.Term <= term || !canWin(logs, logs[s.Leader]) || !hasOnlyAppended {
			return false
		}

		// A follower changes only by storing an entry of its leader that it lacks.
		for m, l := range s.Logs {
			hasStoredNewEntry := own.has(l) && !logs[m].has(l)
			if l != logs[m] && !hasStoredNewEntry {
				return false
			}
		}
		logs = s.Logs
		term = s.Term
	}
	return true
}
