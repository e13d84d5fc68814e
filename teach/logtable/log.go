package logtable

import (
	"fmt"
	"strings"
)

// Log has one byte for each entry, which is its term. It is a string so that it can be compared, and used as a key.
type Log string

// With returns l with one more entry.
func (l Log) With(term int) Log { return l + Log([]byte{byte(term)}) }

// Terms returns the term of each entry. The result is never nil.
func (l Log) Terms() []int {
	terms := make([]int, len(l))
	for i := range terms {
		terms[i] = int(l[i])
	}
	return terms
}

// String returns the terms as [Parse] reads them: "1 1 4", or "-" for an empty log.
func (l Log) String() string {
	if l == "" {
		return emptyMark
	}
	return strings.Trim(fmt.Sprint(l.Terms()), "[]")
}

// lastTerm returns the term of the last entry, or 0 for an empty log.
func (l Log) lastTerm() int {
	if l == "" {
		return 0
	}
	return int(l[len(l)-1])
}

func (l Log) length() int { return len(l) }

// has reports whether l contains the last entry of prefix, and therefore all of it.
func (l Log) has(prefix Log) bool { return strings.HasPrefix(string(l), string(prefix)) }

// before returns l without the entries at its end that have the given term or a later one.
func (l Log) before(term int) Log {
	for l != "" && l.lastTerm() >= term {
		l = l[:len(l)-1]
	}
	return l
}

// isNewerThan is the election restriction (§5.4.1): a member with the log l refuses a candidate with the other one.
func (l Log) isNewerThan(other Log) bool {
	if l.lastTerm() != other.lastTerm() {
		return l.lastTerm() > other.lastTerm()
	}
	return len(l) > len(other)
}

func commonPrefix(a, b Log) Log {
	for !b.has(a) {
		a = a[:len(a)-1]
	}
	return a
}

// votersFor returns the members that can vote for a candidate with the given log.
func votersFor(logs []Log, candidate Log) []int {
	return membersWhere(logs, func(l Log) bool { return !l.isNewerThan(candidate) })
}

// refusersOf returns the members that refuse to vote for a candidate with the given log, because theirs are newer.
func refusersOf(logs []Log, candidate Log) []int {
	return membersWhere(logs, func(l Log) bool { return l.isNewerThan(candidate) })
}

// holdersOf returns the members that have an entry.
func holdersOf(logs []Log, entry Log) []int {
	return membersWhere(logs, func(l Log) bool { return l.has(entry) })
}

// membersWhere returns the members whose logs satisfy a condition. The result is never nil.
func membersWhere(logs []Log, condition func(Log) bool) []int {
	members := []int{}
	for m, l := range logs {
		if condition(l) {
			members = append(members, m)
		}
	}
	return members
}

func majorityOf(members int) int { return members/2 + 1 }

// canWin reports whether a majority can vote for a candidate. The search calls it often, so it allocates nothing.
func canWin(logs []Log, candidate Log) bool {
	votes := 0
	for _, l := range logs {
		if !l.isNewerThan(candidate) {
			votes++
		}
	}
	return votes >= majorityOf(len(logs))
}

// lastTermOf returns the highest term of any entry, or 0.
func lastTermOf(logs []Log) (term int) {
	for _, l := range logs {
		for _, t := range l.Terms() {
			term = max(term, t)
		}
	}
	return term
}
