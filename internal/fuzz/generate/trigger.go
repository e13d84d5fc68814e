package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// These triggers match the events right after which a fault is most likely to expose a bug.
var (
	startsElection = roleChange(func(e *trace.Event) bool { return e.Role == raft.Candidate })
	isElected      = roleChange(func(e *trace.Event) bool { return e.Role == raft.Leader })
	stepsDown      = roleChange(func(e *trace.Event) bool { return e.Before == raft.Leader && e.Role != raft.Leader })
	// learnsTerm fires when a member has learned of a higher term, but has not persisted it yet.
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

	// commitsConfig fires at the current leader when a membership change is committed.
	commitsConfig = trigger{trace.MembersChanged, func(a *adversary, _ *trace.Event) (member, peer raft.ID, ok bool) {
		return a.w.Leader(), 0, true
	}}
	// sendsNewVoter fires when a leader sends a newly added member the configuration that makes that member a voter.
	sendsNewVoter = trigger{trace.MessageSent, func(a *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		m, ok := e.Message.(*raft.AppendEntries)
		return e.Member, e.Peer, ok && e.Cause == trace.NoCause && e.Peer > a.initialMembers && makesVoter(m, e.Peer)
	}}
	// changesLease fires when a member applies a lease grant, renewal or revocation.
	changesLease = trigger{trace.EntryApplied, func(_ *adversary, e *trace.Event) (member, peer raft.ID, ok bool) {
		switch e.Request.(type) {
		case kv.LeaseGrantRequest, kv.LeaseKeepAliveRequest, kv.LeaseRevokeRequest:
			return e.Member, 0, true
		}
		return 0, 0, false
	}}
)

// triggers lists the simulator events, such as a granted vote, at which a random fault sequence can inject faults.
var triggers = []trigger{
	startsElection, isElected, isElected, stepsDown, learnsTerm, requestsVote, receivesVoteRequest, grantsVote,
	sendsEntries, receivesEntries, sendsHeartbeat, acceptsEntries, rejectsEntries, sendsConfig, receivesConfig,
	sendsNewVoter, sendsSnapshot, receivesSnapshot, acksSnapshot, sendsTimeoutNow, receivesAppend,
	requestsReadIndex, repliesToReadIndex, forwardsProposal, writesDisk, syncsDisk, savesSnapshot, installsSnapshot,
	memberStarts, memberCrashes, receivesRequest, completesRequest, appliesEntry, deliversWatch, claimsLock,
	commitsConfig, changesLease,
}

// messageTriggers lists the triggers that fire when a message is sent, in time to drop, delay or duplicate the
// message.
var messageTriggers = []trigger{
	requestsVote, grantsVote, sendsEntries, sendsHeartbeat, acceptsEntries, rejectsEntries, sendsConfig, sendsSnapshot,
	acksSnapshot, sendsTimeoutNow, requestsReadIndex, repliesToReadIndex, forwardsProposal,
}

// hasEntries reports whether m carries log entries, unlike a heartbeat.
func hasEntries(m *raft.AppendEntries) bool { return len(m.Entries) > 0 }

// makesVoter reports whether m contains a configuration entry in which member id is a voter.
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

// hasConfig reports whether m contains a configuration change entry.
func hasConfig(m *raft.AppendEntries) bool {
	return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.ConfigChange })
}
