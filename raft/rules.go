package raft

import (
	"cmp"
	"time"
)

// Rules holds Raft's safety conditions, such as when a vote may be granted, as replaceable functions. Each implements
// one sentence of the Raft paper or thesis. A simulation replaces a function to inject a bug.
type Rules struct {
	// UpToDate reports whether the candidate's last entry is at least as up to date as the voter's own (§5.4.1).
	UpToDate func(candidate, own Position) bool
	// MayGrantVote reports whether a member may vote for a candidate, given the vote it has already cast in this term
	// (0 if none). It may vote for only one candidate per term (§5.2).
	MayGrantVote func(vote, candidate ID) bool
	// ForgetsVote reports whether a member clears votedFor when it becomes a follower in the received term. It must
	// do so only if the term increases (Figure 2).
	ForgetsVote func(received, current Term) bool
	// WritesVoteSeparately reports whether votedFor is persisted before currentTerm. True injects a bug: they must be
	// written atomically (Figure 2).
	WritesVoteSeparately func() bool
	// MayVote reports whether a member handles vote requests. It must even if its own log does not make it a voter,
	// because the entry that promoted it may be missing (thesis §4.1, §4.2.1).
	MayVote func(voter bool) bool
	// VoteCounts reports whether a vote counts: only in the term in which it was cast, and once per voter (§5.2).
	VoteCounts func(reply, current Term, counted bool) bool
	// MayCampaign reports whether a member may start an election: it must be a voter, or its removal uncommitted, and
	// its disk must not have lost entries (thesis §4.2.1, §4.2.2).
	MayCampaign func(voter, lost bool) bool
	// IsQuorum reports whether votes is a majority of all voters, reachable or not (§5.2).
	IsQuorum func(votes, voters int) bool
	// SendAfter returns the number of the WAL write that must be durable before a message is sent. That is the later
	// of two writes: one persists what the message acknowledges, the other the term and vote (Figure 2).
	SendAfter func(contents, termVote uint64) uint64

	// RepliesToStaleTerm reports whether an AppendEntries from an earlier term gets a rejection (§5.1). False injects
	// a bug: a deposed leader might never learn the current term.
	RepliesToStaleTerm func() bool
	// LeaderMatch returns the leader's own match index, which must cover only entries on disk (thesis §10.2.1).
	LeaderMatch func(durable, last Index) Index
	// FollowerAppends reports whether a non-leader appends a client's command to its own log. True injects a bug
	// (Figure 2, Leaders). The argument is the current leader, or 0 if it is unknown.
	FollowerAppends func(leader ID) bool
	// TruncatesOnNewTerm reports whether entering a higher term drops uncommitted entries. True injects a bug (§5.3).
	TruncatesOnNewTerm func() bool

	// PrevMatches reports whether a follower's entry at prevLogIndex passes the consistency check, which it does only
	// if its term is prevLogTerm (Figure 2, AppendEntries 2).
	PrevMatches func(existing, prev Term) bool
	// MustTruncate reports whether an existing entry conflicts with an incoming one at the same index, which it does
	// only if their terms differ (Figure 2, AppendEntries 3).
	MustTruncate func(existing, incoming Term) bool
	// ConflictRemovesTail reports whether all entries after a conflicting entry are removed with it. False injects a
	// bug (Figure 2, AppendEntries 3).
	ConflictRemovesTail func() bool
	// TruncatesAfterAppend reports whether a follower drops its log beyond the end of an AppendEntries with the given
	// number of entries. True injects a bug (Figure 2, AppendEntries).
	TruncatesAfterAppend func(entries int) bool
	// AckIndex returns the index that a follower acknowledges: the last one that the AppendEntries verified, not the
	// end of the follower's log (§5.3). prev is the message's prevLogIndex.
	AckIndex func(prev, verified, last Index) Index
	// CommitBound returns how far a follower may commit: min(leaderCommit, lastNew), as in Figure 2, AppendEntries 5.
	// The end of its log, last, must not matter.
	CommitBound func(leaderCommit, prev, lastNew, last Index) Index
	// Replicated returns the index up to which a leader's log is stored widely enough to commit it, given the index
	// that a quorum has and the leader's own. It must be the former (Figure 2, Leaders).
	Replicated func(quorum, own Index) Index
	// KeepsCommitted reports whether a follower refuses to replace entries that it has committed. Figure 2 has no such
	// check, because its rules exclude that case. Turning the check off makes the effect of another injected bug
	// visible sooner.
	KeepsCommitted func() bool
	// MayCommit reports whether a leader may commit an entry by counting replicas: only if the entry is from the
	// current term (§5.4.2). Earlier entries are then committed indirectly.
	MayCommit func(entry, current Term) bool

	// MayRead reports whether a leader may serve reads: its last committed entry must be from the current term (§8).
	MayRead func(committed, current Term) bool
	// ReadConfirmed reports whether a quorum has confirmed leadership for a read (thesis §6.4). Its arguments are the
	// heartbeat round that the read waits for, and the newest round that a quorum has acknowledged.
	ReadConfirmed func(round, confirmed uint64) bool
	// LeaseHolds reports whether the leader's read lease is valid at now. The lease starts when a heartbeat that a
	// quorum acknowledged was sent, and lasts an election timeout minus the drift in ppm (thesis §6.4.1).
	LeaseHolds func(sent, now, timeout time.Duration, drift int64) bool
	// TransferEndsLease reports whether a leadership transfer voids the read lease. It must, because the target
	// campaigns before the lease expires (thesis §6.4.1).
	TransferEndsLease func() bool

	// MayChange reports whether a membership change may start: the previous change must be committed (thesis §4.1),
	// and so must an entry of the leader's term (raft-dev, July 2015).
	MayChange func(newestCommitted bool, committed, current Term) bool
	// ConfigurationCounts reports whether the membership change at the given log index is in force. A change must
	// take effect as soon as it is appended, even before it commits (thesis §4.1).
	ConfigurationCounts func(index, commit Index) bool
	// RemovalWaits reports whether voters that are being replaced keep their vote until their successors are promoted
	// (§6). False injects a bug.
	RemovalWaits func() bool
	// MustStepDown reports whether a leader steps down once a membership change commits. It must do so if it is no
	// longer a voter (thesis §4.2.2).
	MustStepDown func(voter bool) bool

	// SnapshotIsRedundant reports whether a follower keeps its log instead of installing a snapshot. It must if the
	// log contains the snapshot's last entry (Figure 13, InstallSnapshot 6).
	SnapshotIsRedundant func(hasLastEntry bool) bool
	// InstallKeepsLog reports whether a follower keeps its log when it installs a snapshot, given the last index of
	// each. True injects a bug: the snapshot must replace the whole log (Figure 13, InstallSnapshot 7).
	InstallKeepsLog func(last, snapshot Index) bool
	// SnapshotMembers chooses the configuration to store in a snapshot: the one at the snapshot's last index, not the
	// newest in the log (thesis §5.1).
	SnapshotMembers func(atSnapshot, newest Configuration) Configuration
}

// UpToDate reports whether a candidate's log is at least as up to date as one's own, given the
// positions of their last entries: the later term wins, then the longer log (§5.4.1).
func UpToDate(candidate, own Position) bool {
	return cmp.Or(cmp.Compare(candidate.Term, own.Term), cmp.Compare(candidate.Index, own.Index)) >= 0
}

// StandardRules returns the safety conditions as the Raft paper and thesis state them, without injected bugs.
func StandardRules() Rules {
	return Rules{
		UpToDate:             UpToDate,
		MayGrantVote:         func(vote, candidate ID) bool { return vote == 0 || vote == candidate },
		ForgetsVote:          func(received, current Term) bool { return received > current },
		WritesVoteSeparately: func() bool { return false },
		MayVote:              func(bool) bool { return true },
		VoteCounts:           func(reply, current Term, counted bool) bool { return reply == current && !counted },
		MayCampaign:          func(voter, lost bool) bool { return voter && !lost },
		IsQuorum:             func(votes, voters int) bool { return votes > voters/2 },
		SendAfter:            func(contents, termVote uint64) uint64 { return max(contents, termVote) },

		RepliesToStaleTerm: func() bool { return true },
		LeaderMatch:        func(durable, _ Index) Index { return durable },
		FollowerAppends:    func(ID) bool { return false },
		TruncatesOnNewTerm: func() bool { return false },

		PrevMatches:          func(existing, prev Term) bool { return existing == prev },
		MustTruncate:         func(existing, incoming Term) bool { return existing != incoming },
		ConflictRemovesTail:  func() bool { return true },
		TruncatesAfterAppend: func(int) bool { return false },
		AckIndex:             func(_, verified, _ Index) Index { return verified },
		CommitBound:          func(leaderCommit, _, lastNew, _ Index) Index { return min(leaderCommit, lastNew) },
		Replicated:           func(quorum, _ Index) Index { return quorum },
		KeepsCommitted:       func() bool { return true },
		MayCommit:            func(entry, current Term) bool { return entry == current },

		MayRead:           func(committed, current Term) bool { return committed == current },
		ReadConfirmed:     func(round, confirmed uint64) bool { return round <= confirmed },
		LeaseHolds:        leaseHolds,
		TransferEndsLease: func() bool { return true },

		MayChange:           func(newest bool, committed, current Term) bool { return newest && committed == current },
		ConfigurationCounts: func(Index, Index) bool { return true },
		RemovalWaits:        func() bool { return true },
		MustStepDown:        func(voter bool) bool { return !voter },

		SnapshotIsRedundant: func(holds bool) bool { return holds },
		InstallKeepsLog:     func(Index, Index) bool { return false },
		SnapshotMembers:     func(atSnapshot, _ Configuration) Configuration { return atSnapshot },
	}
}

// leaseHolds reports whether a leader's read lease is still valid. It lasts for electionTimeout from leaseStart, minus
// an allowance for clock drift of driftPPM parts per million.
func leaseHolds(leaseStart, now, electionTimeout time.Duration, driftPPM int64) bool {
	allowance := (electionTimeout/million + 1) * time.Duration(driftPPM) // rounded up
	return now < leaseStart+electionTimeout-allowance
}

// allSet reports whether every function field of r is non-nil.
func (r *Rules) allSet() bool {
	election := r.UpToDate != nil && r.MayGrantVote != nil && r.ForgetsVote != nil && r.WritesVoteSeparately != nil &&
		r.MayVote != nil && r.VoteCounts != nil && r.MayCampaign != nil && r.IsQuorum != nil && r.SendAfter != nil
	replication := r.RepliesToStaleTerm != nil && r.LeaderMatch != nil && r.FollowerAppends != nil &&
		r.TruncatesOnNewTerm != nil && r.PrevMatches != nil && r.MustTruncate != nil && r.ConflictRemovesTail != nil &&
		r.TruncatesAfterAppend != nil && r.AckIndex != nil && r.CommitBound != nil
	commits := r.Replicated != nil && r.KeepsCommitted != nil && r.MayCommit != nil
	reads := r.MayRead != nil && r.ReadConfirmed != nil && r.LeaseHolds != nil && r.TransferEndsLease != nil
	membership := r.MayChange != nil && r.ConfigurationCounts != nil && r.RemovalWaits != nil && r.MustStepDown != nil
	snapshots := r.SnapshotIsRedundant != nil && r.InstallKeepsLog != nil && r.SnapshotMembers != nil

	return election && replication && commits && reads && membership && snapshots
}
