package logtable

import "slices"

// Solution has the answers for a table.
type Solution struct {
	Table
	// Reason is nil if the logs can occur. Only then are the other fields set.
	Reason *Reason
	// History leads from empty logs to the table.
	History []Step

	// The rest is also unset if a log is hidden.

	// Winners can win the next election. They are in order.
	Winners []int
	// Safe has the entries that every future leader has.
	Safe Log
	// Committable has the entries that the marked leader may commit by counting copies. All of them are safe.
	Committable Log
	// Futures has a run for each member that can lead some day with its present log. It goes on from the table, and
	// ends when that member has copied its log to everybody.
	Futures map[int][]Step
}

// Solve answers the three questions for a table from [Parse].
func Solve(t Table) *Solution {
	s := &Solution{Table: t}
	if s.History, s.Reason = findHistory(&t); s.Reason != nil {
		return s
	}
	s.History = deliverEarly(&t, s.History)
	if len(t.Hidden) > 0 {
		return s
	}

	nextTerm := 1
	if n := len(s.History); n > 0 {
		nextTerm = s.History[n-1].Term + 1
	}
	leaders, safe := futureLeaders(t.Logs)
	s.Winners = winnersOf(t.Logs)
	s.Safe = safe
	s.Committable = t.committable()
	s.Futures = map[int][]Step{}
	for _, m := range leaders {
		s.Futures[m] = planElection(t.Logs, m, nextTerm)
	}
	return s
}

// committable returns the marked leader's log up to the last entry of its own term that a majority stores, or "" if
// there is no such entry (§5.4.2).
func (t *Table) committable() Log {
	if t.Leader == Nobody {
		return ""
	}
	for entry := t.Logs[t.Leader]; entry.lastTerm() == t.Term; entry = entry[:len(entry)-1] {
		if len(holdersOf(t.Logs, entry)) >= t.Majority() {
			return entry
		}
	}
	return ""
}

// HasFuture reports whether s says who can win and what is safe. That needs logs that are possible, and all shown.
func (s *Solution) HasFuture() bool { return s.Futures != nil }

// canEverLead reports whether a member can win the next election, or a later one, with its present log.
func (s *Solution) canEverLead(member int) bool { return s.Futures[member] != nil }

// Voters returns the members that can vote for a member, including that one.
func (s *Solution) Voters(member int) []int { return votersFor(s.Logs, s.Logs[member]) }

// Fate says what can become of an entry.
type Fate string

// The fates of entries.
const (
	// Safe entries are in the log of every future leader.
	Safe Fate = "safe"
	// Open entries can be committed, but also lost.
	Open Fate = "open"
	// Doomed entries can never be committed.
	Doomed Fate = "doomed"
)

// FateOf returns the fate of the entry in a cell. s must have a future.
func (s *Solution) FateOf(c Cell) Fate {
	switch entry := s.entryAt(c); {
	case s.Safe.has(entry):
		return Safe
	case s.Committer(c) != Nobody:
		return Open
	}
	return Doomed
}

// Committer returns a member in whose future the entry in a cell is committed, or Nobody.
func (s *Solution) Committer(c Cell) int {
	return s.simplestFuture(func(l Log) bool { return l.has(s.entryAt(c)) })
}

// Overwriter returns a member in whose future the entry in a cell is lost, or Nobody.
func (s *Solution) Overwriter(c Cell) int {
	return s.simplestFuture(func(l Log) bool { return !l.has(s.entryAt(c)) })
}

// IsLostTo reports whether the entry in a cell is overwritten in the future of a member. That is so if the member lacks
// it, because everybody ends up with that member's log. It is false for an empty cell.
func (s *Solution) IsLostTo(member int, c Cell) bool { return !s.Logs[member].has(s.entryAt(c)) }

// simplestFuture returns the member whose future has the fewest steps, among those whose logs satisfy a condition. Of
// several, it prefers the newest log, which gets the most votes. It returns Nobody if no such member can ever lead.
func (s *Solution) simplestFuture(condition func(Log) bool) int {
	members := slices.DeleteFunc(newestFirst(s.Logs), func(m int) bool {
		return !s.canEverLead(m) || !condition(s.Logs[m])
	})
	if len(members) == 0 {
		return Nobody
	}
	return slices.MinFunc(members, func(a, b int) int { return len(s.Futures[a]) - len(s.Futures[b]) })
}
