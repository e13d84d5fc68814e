package raft

// A member may find that its disk has lost entries that it had acknowledged. It then
// records how far its log once reached (Loss). Until its log has reached that position
// again, it must not help to elect a leader that lacks the lost entries:
//
//   - it never campaigns;
//   - it votes only for candidates whose log is up to date compared with both its own
//     last position and what it lost;
//   - it acknowledges only entries that it has. A leader probes every restarted follower
//     from scratch, and so forgets earlier acknowledgements.

// lastForVoting returns the position with which a candidate's log is compared (§5.4.1): the end of this member's log
// or, if the disk has lost entries, where the log used to end.
func (n *Node) lastForVoting() Position {
	if last := n.log.last; !n.hasLostEntries() || UpToDate(last, n.lost) {
		return last
	}
	return n.lost
}

// hasLostEntries reports whether the disk has lost log entries that this member has not received again yet.
func (n *Node) hasLostEntries() bool { return n.lost != Position{} }

// checkRecovered ends this member's recovery from disk data loss, once its durable log is at least as up to date as it
// was before the loss. The member may then campaign again.
func (n *Node) checkRecovered() {
	if !n.hasLostEntries() {
		return
	}

	t, _ := n.log.term(n.log.durable)
	if UpToDate(Position{t, n.log.durable}, n.lost) {
		n.lost = Position{}
		n.write(Loss{})
	}
}
