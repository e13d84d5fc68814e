package raft

import "slices"

// quorumMetric selects a value that a leader tracks for every member, to find out what a majority has reached.
type quorumMetric uint8

const (
	// metricMatch selects the match index: the last entry that is durably replicated on the member.
	metricMatch quorumMetric = iota
	// metricAckedRound selects the newest ReadIndex heartbeat round that the member has acknowledged.
	metricAckedRound
	// metricLastContact selects the time at which a member last replied to the leader.
	metricLastContact
	// metricAckedSendTime selects the time at which the leader sent the newest message that a member has
	// acknowledged.
	metricAckedSendTime
)

// leaderMetric returns the leader's own value of a quantity that it tracks for each follower, such as the match
// index, so that it can count itself in a quorum. Only its durable entries count as matched.
func (n *Node) leaderMetric(m quorumMetric) uint64 {
	switch m {
	case metricMatch:
		return uint64(n.config.Rules.LeaderMatch(n.log.durable, n.log.last().Index))
	case metricAckedRound:
		return n.lead.round
	case metricLastContact, metricAckedSendTime:
		return uint64(n.now)
	}
	panic("raft: unknown metric")
}

// metric returns the follower's value of m, such as its match index, for computing a quorum.
func (p *progress) metric(m quorumMetric) uint64 {
	switch m {
	case metricMatch:
		return uint64(p.match)
	case metricAckedRound:
		return p.ackedRound
	case metricLastContact:
		return uint64(p.lastContact)
	case metricAckedSendTime:
		return uint64(p.ackedSendTime)
	}
	panic("raft: unknown metric")
}

// quorumValue returns the highest value of m, such as the match index, that a majority of the voters has reached. In a
// joint configuration, both majorities must have reached it (§6).
func (n *Node) quorumValue(m quorumMetric) uint64 {
	value := n.majorityValue(n.members.Voters, m)
	if n.members.Joint() {
		value = min(value, n.majorityValue(n.members.Outgoing, m))
	}
	return value
}

// majorityValue returns the highest value of m, such as the match index, that a majority of voters has reached.
func (n *Node) majorityValue(voters []ID, m quorumMetric) uint64 {
	var space [8]uint64 // keeps the values of a usual cluster on the stack
	values := space[:0]
	if containsID(voters, n.config.ID) {
		values = append(values, n.leaderMetric(m))
	}
	for i := range n.lead.progress {
		if p := &n.lead.progress[i]; containsID(voters, p.id) {
			values = append(values, p.metric(m))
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
	index := Index(n.quorumValue(metricMatch))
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
