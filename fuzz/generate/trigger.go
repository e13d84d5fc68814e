package generate

import (
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Triggers for critical moments.
var (
	startsElection = roleChange(func(e *trace.Event) bool { return e.Role == raft.Candidate })
	isElected      = roleChange(func(e *trace.Event) bool { return e.Role == raft.Leader })
	stepsDown      = roleChange(func(e *trace.Event) bool { return e.Before == raft.Leader && e.Role != raft.Leader })
	// learnsTerm: a member learns of a higher term and has not written it to disk yet.
	learnsTerm = trigger{trace.RoleChanged, func(a *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return e.Member, 0, e.Term > a.terms[e.Member] && e.Role == raft.Follower
	}}

	requestsVote        = sends[*raft.RequestVote](nil)
	receivesVoteRequest = receives[*raft.RequestVote](nil)
	grantsVote          = sends(func(m *raft.RequestVoteReply) bool { return m.Granted })
	sendsEntries        = sends(hasEntries)
	receivesEntries     = receives(hasEntries)
	sendsHeartbeat      = sends(func(m *raft.AppendEntries) bool { return len(m.Entries) == 0 })
	acceptsEntries      = sends(func(m *raft.AppendEntriesReply) bool { return m.Success })
	receivesAcceptance  = receives(func(m *raft.AppendEntriesReply) bool { return m.Success })
	receivesAppend      = receives[*raft.AppendEntries](nil)
	rejectsEntries      = sends(func(m *raft.AppendEntriesReply) bool { return !m.Success })
	sendsConfig         = sends(hasConfig)
	receivesConfig      = receives(hasConfig)
	sendsSnapshot       = sends[*raft.InstallSnapshot](nil)
	receivesSnapshot    = receives[*raft.InstallSnapshot](nil)
	acksSnapshot        = sends[*raft.InstallSnapshotReply](nil)
	receivesTimeoutNow  = receives[*raft.TimeoutNow](nil)
	sendsTimeoutNow     = sends[*raft.TimeoutNow](nil)
	requestsReadIndex   = sends[*raft.ReadIndex](nil)
	repliesToReadIndex  = sends[*raft.ReadIndexReply](nil)
	forwardsProposal    = sends[*raft.ForwardProposal](nil)

	writesDisk       = memberEvent(trace.DiskWritten)
	syncsDisk        = memberEvent(trace.DiskSynced)
	savesSnapshot    = memberEvent(trace.SnapshotSaved)
	installsSnapshot = memberEvent(trace.SnapshotInstalled)
	memberStarts     = memberEvent(trace.MemberStarted)
	memberCrashes    = memberEvent(trace.MemberCrashed)
	receivesRequest  = memberEvent(trace.OpArrived)
	completesRequest = memberEvent(trace.OpCompleted)
	appliesEntry     = memberEvent(trace.EntryApplied)
	claimsLock       = trigger{trace.LockClaimed, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		return 0, 0, true
	}}
	deliversWatch = memberEvent(trace.WatchDelivered)

	// commitsConfig: a membership change is committed.
	commitsConfig = trigger{trace.MembersChanged, func(a *adversary, _ *trace.Event) (member, peer raft.ID, ok bool) {
		return a.w.Leader(), 0, true
	}}
	// sendsNewVoter: a leader tells a member that was added later that it is now a voter.
	sendsNewVoter = trigger{trace.MessageSent, func(a *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(*raft.AppendEntries)
		return e.Member, e.Peer, ok && e.Cause == trace.NoCause && e.Peer > a.initialMembers && makesVoter(m, e.Peer)
	}}
	// changesLease: a lease is granted, renewed or revoked.
	changesLease = trigger{trace.EntryApplied, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		switch e.Request.(type) {
		case kv.LeaseGrantRequest, kv.LeaseKeepAliveRequest, kv.LeaseRevokeRequest:
			return e.Member, 0, true
		}
		return 0, 0, false
	}}
)

// triggers lists the triggers from which random sequences are built.
var triggers = []trigger{
	startsElection, isElected, isElected, stepsDown, learnsTerm, requestsVote, receivesVoteRequest, grantsVote,
	sendsEntries, receivesEntries, sendsHeartbeat, acceptsEntries, rejectsEntries, sendsConfig, receivesConfig,
	sendsNewVoter, sendsSnapshot, receivesSnapshot, acksSnapshot, sendsTimeoutNow, receivesAppend,
	requestsReadIndex, repliesToReadIndex, forwardsProposal, writesDisk, syncsDisk, savesSnapshot, installsSnapshot,
	memberStarts, memberCrashes, receivesRequest, completesRequest, appliesEntry, deliversWatch, claimsLock,
	commitsConfig, changesLease,
}

// messageTriggers lists the triggers for sending a message, which can then be dropped, delayed
// or duplicated.
var messageTriggers = []trigger{
	requestsVote, grantsVote, sendsEntries, sendsHeartbeat, acceptsEntries, rejectsEntries, sendsConfig, sendsSnapshot,
	acksSnapshot, sendsTimeoutNow, requestsReadIndex, repliesToReadIndex, forwardsProposal,
}

func hasEntries(m *raft.AppendEntries) bool { return len(m.Entries) > 0 }

// makesVoter reports whether a message carries a configuration in which id is a voter.
func makesVoter(m *raft.AppendEntries, id raft.ID) bool {
	for i := range m.Entries {
		if m.Entries[i].Kind != raft.ConfigChange {
			continue
		}
		if c, err := raft.DecodeConfiguration(m.Entries[i].Data); err == nil && c.IsVoter(id) {
			return true
		}
	}
	return false
}

// hasConfig reports whether a message carries a configuration.
func hasConfig(m *raft.AppendEntries) bool {
	for i := range m.Entries {
		if m.Entries[i].Kind == raft.ConfigChange {
			return true
		}
	}
	return false
}
