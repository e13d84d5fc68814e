package raft

import (
	"cmp"
	"time"
)

// Rules are the safety decisions of the protocol. Each implements one sentence of the paper or
// the thesis. A simulation can replace a rule to show why it is needed.
type Rules struct {
	// UpToDate: §5.4.1, the log with the later last term, then the longer one.
	UpToDate func(candidate, own Position) bool
	// MayGrantVote: §5.2, one vote per term, first come, first served.
	MayGrantVote func(vote, candidate ID) bool
	// ForgetsVote: Figure 2, votedFor is the vote in the current term. It is cleared when the
	// term increases, not when a candidate steps down within a term.
	ForgetsVote func(received, current Term) bool
	// WritesVoteSeparately: Figure 2, currentTerm and votedFor are written to disk together. It returns
	// true to write the vote before the term.
	WritesVoteSeparately func() bool
	// MayVote: thesis §4.1 and §4.2.1, a member handles vote requests even if it is not a
	// voter by its own log, because the entry that made it one may be missing.
	MayVote func(voter bool) bool
	// VoteCounts: §5.2, a vote counts only in the term in which it was given, and only once for
	// each voter.
	VoteCounts func(reply, current Term, counted bool) bool
	// MayCampaign: thesis §4.2.1 and §4.2.2, only a voter, or a member whose removal may be
	// undone, starts an election. A member that has lost entries does not.
	MayCampaign func(voter, lost bool) bool
	// IsQuorum: §5.2, a majority is more than half of all voters, reachable or not.
	IsQuorum func(votes, voters int) bool
	// SendAfter: Figure 2, state is durable before a message about it is sent. It returns the write
	// to wait for, given the writes with the message's contents and with the current term and
	// vote.
	SendAfter func(contents, termVote uint64) uint64

	// RepliesToStaleTerm: §5.1, a request from an earlier term is rejected with the current term. Otherwise a leader
	// without followers would never learn it.
	RepliesToStaleTerm func() bool
	// LeaderMatch: thesis §10.2.1, a leader counts its own copy of an entry only when it is on
	// disk.
	LeaderMatch func(durable, last Index) Index
	// FollowerAppends: Figure 2, Leaders, only the leader appends clients' commands. A deposed
	// leader that does not know its successor yet must not.
	FollowerAppends func(leader ID) bool
	// TruncatesOnNewTerm: §5.3, a higher term alone removes nothing from the log.
	TruncatesOnNewTerm func() bool

	// MustTruncate: Figure 2, AppendEntries 3, an entry conflicts with a new one at the same
	// index if their terms differ. Nothing else removes entries.
	MustTruncate func(existing, incoming Term) bool
	// ConflictRemovesTail: Figure 2, AppendEntries 3, a conflicting entry is removed together
	// with all entries after it.
	ConflictRemovesTail func() bool
	// TruncatesAfterAppend: Figure 2, AppendEntries, entries after those in the message stay as they are.
	TruncatesAfterAppend func(entries int) bool
	// AckIndex: §5.3, a follower acknowledges only the entries that this message has
	// verified, not its whole log.
	AckIndex func(verified, last Index) Index
	// CommitBound: Figure 2, AppendEntries 5, a follower commits no entry after the last one
	// that this message has verified.
	CommitBound func(leaderCommit, lastNew Index) Index
	// MayCommit: §5.4.2, a leader commits only entries of its own term by counting replicas.
	// Earlier entries are then committed indirectly, by the Log Matching Property.
	MayCommit func(entry, current Term) bool

	// MayRead: §8, a leader knows what is committed only after it has committed an entry of its
	// own term.
	MayRead func(committed, current Term) bool
	// ReadConfirmed: thesis §6.4, a read waits until a majority has acknowledged a round that
	// started after the read.
	ReadConfirmed func(round, confirmed uint64) bool
	// LeaseHolds: thesis §6.4.1, once a majority has acknowledged a heartbeat, no other member can be elected for an
	// election timeout after it was sent, minus the possible clock drift.
	LeaseHolds func(sent, now, timeout time.Duration, drift int64) bool
	// TransferEndsLease: thesis §6.4.1, the target of a leadership transfer starts an election
	// before the lease expires.
	TransferEndsLease func() bool

	// MayChange: thesis §4.1, a membership change must wait for the previous one, and for the
	// leader to commit an entry of its own term (raft-dev, July 2015).
	MayChange func(newestCommitted bool, committed, current Term) bool
	// ConfigurationCounts: thesis §4.1, a configuration is in force as soon as its entry is in
	// the log.
	ConfigurationCounts func(index, commit Index) bool
	// RemovalWaits: §6, members are replaced in a single step. Voters that are to leave keep
	// their vote until their successors have one.
	RemovalWaits func() bool
	// MustStepDown: thesis §4.2.2, a leader that is no longer a voter steps down once that is
	// committed.
	MustStepDown func(voter bool) bool

	// SnapshotIsRedundant: Figure 13, InstallSnapshot 6, if the log contains the snapshot's
	// last entry, the entries after it are kept.
	SnapshotIsRedundant func(holds bool) bool
	// InstallKeepsLog: Figure 13, InstallSnapshot 7, otherwise the snapshot replaces the whole
	// log, including entries after it.
	InstallKeepsLog func(last, snapshot Index) bool
	// SnapshotMembers: thesis §5.1, a snapshot contains the configuration at its last index,
	// not the newest one in the log.
	SnapshotMembers func(atSnapshot, newest Configuration) Configuration
}

// UpToDate reports whether a candidate's log is at least as up to date as one's own, given the
// positions of their last entries: the later term wins, then the longer log (§5.4.1).
func UpToDate(candidate, own Position) bool {
	return cmp.Or(cmp.Compare(candidate.Term, own.Term), cmp.Compare(candidate.Index, own.Index)) >= 0
}

// StandardRules returns the rules of the paper and the thesis.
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

		MustTruncate:         func(existing, incoming Term) bool { return existing != incoming },
		ConflictRemovesTail:  func() bool { return true },
		TruncatesAfterAppend: func(int) bool { return false },
		AckIndex:             func(verified, _ Index) Index { return verified },
		CommitBound:          func(leaderCommit, lastNew Index) Index { return min(leaderCommit, lastNew) },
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

func leaseHolds(sent, now, timeout time.Duration, drift int64) bool {
	return now < sent+timeout-(timeout/million+1)*time.Duration(drift)
}

// allSet reports whether all rules are set.
func (r *Rules) allSet() bool {
	return r.electionRulesSet() && r.logRulesSet() &&
		r.MayRead != nil && r.ReadConfirmed != nil && r.LeaseHolds != nil && r.TransferEndsLease != nil &&
		r.MayChange != nil && r.ConfigurationCounts != nil && r.RemovalWaits != nil && r.MustStepDown != nil &&
		r.SnapshotIsRedundant != nil && r.InstallKeepsLog != nil && r.SnapshotMembers != nil
}

func (r *Rules) electionRulesSet() bool {
	return r.UpToDate != nil && r.MayGrantVote != nil && r.ForgetsVote != nil && r.WritesVoteSeparately != nil &&
		r.MayVote != nil && r.VoteCounts != nil && r.MayCampaign != nil && r.IsQuorum != nil && r.SendAfter != nil
}

func (r *Rules) logRulesSet() bool {
	return r.RepliesToStaleTerm != nil && r.LeaderMatch != nil && r.FollowerAppends != nil &&
		r.TruncatesOnNewTerm != nil && r.MustTruncate != nil && r.ConflictRemovesTail != nil &&
		r.TruncatesAfterAppend != nil && r.AckIndex != nil && r.CommitBound != nil && r.MayCommit != nil
}
