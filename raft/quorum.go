package raft

import "slices"

// quorumValue returns the highest value, such as a match index, that a majority of the voters has reached. own is the
// leader's value, and valueOf returns a follower's. A joint configuration needs both majorities (§6).
func (n *Node) quorumValue[T ~int64 | ~uint64](own T, valueOf func(*progress) T) T {
	value := n.majorityValue(n.members.Voters, own, valueOf)
	if n.members.Joint() {
		value = min(value, n.majorityValue(n.members.Outgoing, own, valueOf))
	}
	return value
}

// majorityValue is quorumValue for one list of voters.
func (n *Node) majorityValue[T ~int64 | ~uint64](voters []ID, own T, valueOf func(*progress) T) T {
	var space [8]T // keeps the values of a usual cluster on the stack
	values := space[:0]
	if containsID(voters, n.config.ID) {
		values = append(values, own)
	}
	for i := range n.lead.progress {
		if p := &n.lead.progress[i]; containsID(voters, p.id) {
			values = append(values, valueOf(p))
		}
	}

	// The k-th highest value has been reached by k voters. Take the smallest k that is a quorum.
	slices.Sort(values)
	for k := 1; k <= len(values); k++ {
		if n.config.Rules.IsQuorum(k, len(voters)) {
			return values[len(values)-k]
		}
	}
	return 0
}

// hasQuorum reports whether sortedIDs includes a majority of the voters. A joint configuration needs majorities of
// both old and new voters.
func (n *Node) hasQuorum(sortedIDs []ID) bool {
	return n.isMajority(sortedIDs, n.members.Voters) &&
		(!n.members.Joint() || n.isMajority(sortedIDs, n.members.Outgoing))
}

// isMajority reports whether list contains a majority of voters.
func (n *Node) isMajority(list, voters []ID) bool {
	count := 0
	for _, id := range list {
		if containsID(voters, id) {
			count++
		}
	}
	return n.config.Rules.IsQuorum(count, len(voters))
}

// advanceCommit implements Figure 2, Leaders, last rule: commit the highest index that a
// majority has, if its entry is from the current term (§5.3, §5.4.2).
func (n *Node) advanceCommit() {
	own := n.config.Rules.LeaderMatch(n.log.durable, n.log.last.Index) // only its durable entries count
	index := n.config.Rules.Replicated(n.quorumValue(own, func(p *progress) Index { return p.match }), own)
	if index <= n.commit {
		return
	}

	// An entry of an earlier term can still be overwritten, even if a majority has it (§5.4.2, Figure 8).
	if t, _ := n.log.term(index); !n.config.Rules.MayCommit(t, n.term) {
		return
	}

	n.lead.uncommitted -= n.log.dataSize(n.commit, index)
	n.commit = index
	n.lead.committedBy = n.members

	n.refreshMembers()
	n.advanceChange()
	if n.role != Leader {
		return // this leader has committed its own removal
	}

	// Followers and waiting reads depend on the commit index.
	n.replicateAll()
	if len(n.reads.queue) > 0 {
		n.serveReads()
	}
}
