package raft

import (
	"fmt"
	"time"
)

// Node is one member of a cluster. It is not safe for concurrent use.
type Node struct {
	config      Config
	incarnation Incarnation

	// Persistent state (Figure 2), as of the newest write.
	term     Term
	vote     ID
	log      log
	snapshot Snapshot
	// lost is the last position of the log before the disk lost a part of it, zero if nothing
	// is missing. Invariant 14: a member that has lost entries is neither candidate nor leader.
	lost Position
	// configurations lists the configurations in the log, by index. The first one is in force
	// at the log's base, and the newest is in force now: members. Invariant 10: the indices
	// ascend, and none is after the last entry.
	configurations []placedConfiguration
	members        Configuration
	// inForce is the index of the entry that introduced members.
	inForce Index

	// Volatile state.
	role Role
	// leader is the leader of this term, 0 if unknown.
	leader ID
	// commit is the highest index known to be committed. Invariant 2: delivered ≤ commit ≤
	// last.
	commit Index
	// delivered is the highest index that was returned in Output.Committed.
	delivered Index

	election election
	lead     leading
	reads    reads
	forwards forwards
	incoming incoming
	// forwarded counts the proposals that this incarnation has forwarded.
	forwarded uint64

	// now is the latest time passed to Step. It never decreases.
	now time.Duration
	// number is the number of the newest write.
	number uint64
	// written is the number of the newest write known to be durable.
	written uint64
	// termWrite is the number of the write with the current term and vote. All sends wait for
	// it.
	termWrite uint64

	out Output
	// appends, replies and records allocate the messages and records of replication.
	appends arena[AppendEntries]
	replies arena[AppendEntriesReply]
	records arena[Append]
	// before is the state after the previous step, for the invariants.
	before milestone
	// broken is the index of a committed entry that a leader tried to replace, 0 for none.
	broken Index
}

// Step processes one input at local time now and returns the work for the driver. The first
// input after a start should be a Wake, which starts the timers. The output is valid until the
// next Step.
func (n *Node) Step(now time.Duration, in Input) *Output {
	n.begin(now)
	switch in := in.(type) {
	case Wake:
		// Every step ends by running the expired timers.
	case Campaign:
		n.endTimeout()
	case Receive:
		n.receive(in.From, in.Message)
	case Propose:
		n.propose(in)
	case ProposeBatch:
		n.proposeBatch(in)
	case Read:
		n.read(in)
	case QueryResponse:
		n.answer(in)
	case Change:
		n.change(in)
	case Transfer:
		n.transferTo(in.To)
	case Written:
		n.writesDurable(in.Number)
	case SnapshotTaken:
		n.snapshotTaken(in)
	case SnapshotReceived:
		n.snapshotReceived(in)
	default:
		panic("raft: unknown type of input, or nil") // formatting it would move every input to the heap
	}
	if n.now >= n.wake() {
		n.tick()
	}
	n.finish()
	return &n.out
}

// begin resets the output of the previous step.
func (n *Node) begin(now time.Duration) {
	n.now = max(n.now, now)
	n.out.reset()
	if n.election.deadline == 0 {
		n.startTimers()
	}
}

// startTimers starts the timers of a new incarnation.
func (n *Node) startTimers() {
	n.setAttempt(0)
	n.armElection()
	n.election.heard = -n.config.MinElectionTimeout // never
	if n.config.Options.LeaseRead && n.incarnation > 1 {
		// A leader may hold a lease that relies on this member.
		n.election.quiet = n.now + n.config.MinElectionTimeout
	}
	// The crash may have happened after the missing entries were written, but before the
	// record of their recovery.
	n.checkRecovered()
}

// finish returns newly committed entries to the driver and computes the next wake-up time.
func (n *Node) finish() {
	if n.delivered < n.commit {
		n.out.Committed = n.log.between(n.delivered, n.commit)
		n.delivered = n.commit
	}
	n.out.Wake = n.wake()
	if n.config.CheckInvariants {
		n.out.Violation = n.check()
	}
}

// wake returns when the next timer expires.
func (n *Node) wake() time.Duration {
	switch {
	case n.role == Leader:
		return n.lead.wake()
	case len(n.reads.asked) > 0:
		return min(n.election.deadline, n.reads.retryAt)
	}
	return n.election.deadline
}

// maxTerm and maxIndex bound the values that are accepted. No correct cluster ever reaches
// them.
const (
	maxTerm  = Term(1) << 62
	maxIndex = Index(1) << 62
)

// receive dispatches a message. A higher term replaces ours. A message from a lower term is
// answered with our term, so that its sender learns it (§5.1).
func (n *Node) receive(from ID, m Message) {
	if m == nil || m.MessageTerm() > maxTerm || from == 0 || from == n.config.ID {
		n.ignore(Malformed)
		return
	}
	if term := m.MessageTerm(); n.term < term && n.adoptsTerm(m) {
		n.follow(term, 0)
	}
	switch m := m.(type) {
	case *RequestVote:
		n.requestVote(from, m)
	case *RequestVoteReply:
		n.requestVoteReply(from, m)
	case *RequestPreVote:
		n.requestPreVote(from, m)
	case *RequestPreVoteReply:
		n.requestPreVoteReply(from, m)
	case *AppendEntries:
		n.appendEntries(from, m)
	case *AppendEntriesReply:
		n.appendEntriesReply(from, m)
	case *InstallSnapshot:
		n.installSnapshot(from, m)
	case *InstallSnapshotReply:
		n.installSnapshotReply(from, m)
	case *TimeoutNow:
		n.timeoutNow(from, m)
	case *ForwardProposal:
		n.forwardedProposal(from, m)
	case *ReadIndex:
		n.readIndex(from, m)
	case *ReadIndexReply:
		n.readIndexReply(m)
	default:
		panic(fmt.Sprintf("raft: unknown message %T", m))
	}
}

// adoptsTerm reports whether m's higher term replaces ours (§5.1). Pre-votes never do, and a
// RequestVote does not while we hear from a leader (thesis §4.2.3).
func (n *Node) adoptsTerm(m Message) bool {
	switch m := m.(type) {
	case *RequestPreVote:
		return false
	case *RequestPreVoteReply:
		return !m.Granted
	case *RequestVote:
		return m.Transfer || !n.ignoresCandidates()
	}
	return true
}

// ignore records why the input is ignored. Only the first reason counts.
func (n *Node) ignore(why IgnoreReason) {
	if n.out.Ignored == NotIgnored {
		n.out.Ignored = why
	}
}

// follow makes this member a follower in term. A leader of 0 means that it is unknown.
func (n *Node) follow(term Term, leader ID) {
	wasLeader := n.role == Leader
	if n.config.Rules.ForgetsVote(term, n.term) {
		n.enterTerm(term)
	}
	changed := wasLeader || leader != n.leader
	n.role, n.leader = Follower, leader
	if changed {
		n.abortReads()
	}
	if wasLeader {
		n.lead = leading{}
		n.armElection()
	}
}

// enterTerm starts a term without a vote (§5.1).
func (n *Node) enterTerm(term Term) {
	n.setTermVote(term, 0)
	n.setAttempt(0)
	if n.config.Rules.TruncatesOnNewTerm() && n.log.last().Index > n.commit {
		n.truncate(n.commit)
	}
}

// setTermVote changes term and vote and writes both as one record. Consecutive changes in one
// step share a record.
func (n *Node) setTermVote(term Term, vote ID) {
	if n.config.Rules.WritesVoteSeparately() {
		n.write(TermVote{n.term, vote})
	}
	n.term, n.vote = term, vote
	if k := len(n.out.Writes); k > 0 && n.out.Writes[k-1].Number == n.termWrite {
		n.out.Writes[k-1].Record = TermVote{term, vote}
		return
	}
	n.termWrite = n.write(TermVote{term, vote})
}

// write adds a record to the output and returns its number.
func (n *Node) write(r Record) uint64 {
	n.number++
	n.out.Writes = append(n.out.Writes, Write{n.number, r})
	return n.number
}

// writeEntries writes entries that were added to the log.
func (n *Node) writeEntries(entries []Entry) {
	r := n.records.take()
	r.Entries = entries
	n.log.writing(n.write(r), entries[len(entries)-1].Index)
}

// send adds a message to the output. It is sent once the write with number after and the record
// of the current term are durable.
func (n *Node) send(to ID, m Message, after uint64) {
	after = n.config.Rules.SendAfter(after, n.termWrite)
	if after <= n.written {
		after = 0
	}
	n.out.Sends = append(n.out.Sends, Send{to, after, m})
}

// echo returns the common fields of replies to a leader.
func (n *Node) echo(round uint64, sent time.Duration) ReplyHeader {
	return ReplyHeader{Round: round, Sent: sent, Incarnation: n.incarnation, Lost: n.isLost()}
}

// staleEcho is the Echo for a message of an earlier term. It confirms no round and no lease: the
// sender may lead the current term too, in which it numbers its rounds from 1 again.
func (n *Node) staleEcho() ReplyHeader { return n.echo(0, 0) }

// writesDurable counts what this member may count only when it is on disk: its own vote, and
// its own copy of entries.
func (n *Node) writesDurable(number uint64) {
	n.written = max(n.written, min(number, n.number))
	n.log.written(n.written)
	n.checkRecovered()
	switch {
	case n.role == Candidate && n.written >= n.termWrite:
		n.countVote(n.config.ID, n.term, true)
	case n.role == Leader && n.log.durable > n.commit:
		n.advanceCommit()
	}
}

// tick runs the timers that have expired.
func (n *Node) tick() {
	if n.role == Leader {
		n.tickLeader()
		return
	}
	if n.now >= n.election.deadline {
		n.campaign()
	}
	if len(n.reads.asked) > 0 && n.now >= n.reads.retryAt {
		n.retryReads()
	}
}
