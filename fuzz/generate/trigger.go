package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// These triggers match the events right after which a fault is most likely to expose a bug.
var (
	startsElection = becomes(raft.Candidate)
	isElected      = becomes(raft.Leader)
	stepsDown      = trigger{trace.RoleChanged, func(_ *adversary, e *trace.Event) bool {
		return e.Before == raft.Leader && e.Role != raft.Leader
	}}
	// learnsTerm fires when a member has learned of a higher term, but has not persisted it yet.
	learnsTerm = trigger{trace.RoleChanged, func(a *adversary, e *trace.Event) bool {
		return e.Term > a.terms[e.Member] && e.Role == raft.Follower
	}}

	requestsVote        = sends[*raft.RequestVote](nil)
	receivesVoteRequest = onDelivery(requestsVote)
	grantsVote          = sends(func(m *raft.RequestVoteReply) bool { return m.Granted })
	sendsEntries        = sends(func(m *raft.AppendEntries) bool { return len(m.Entries) > 0 })
	receivesEntries     = onDelivery(sendsEntries)
	sendsHeartbeat      = sends(func(m *raft.AppendEntries) bool { return len(m.Entries) == 0 })
	acceptsEntries      = sends(func(m *raft.AppendEntriesReply) bool { return m.Success })
	receivesAcceptance  = onDelivery(acceptsEntries)
	receivesAppend      = onDelivery(sends[*raft.AppendEntries](nil))
	rejectsEntries      = sends(func(m *raft.AppendEntriesReply) bool { return !m.Success })
	sendsConfig         = sends(hasConfig)
	receivesConfig      = onDelivery(sendsConfig)
	sendsSnapshot       = sends[*raft.InstallSnapshot](nil)
	receivesSnapshot    = onDelivery(sendsSnapshot)
	acksSnapshot        = sends[*raft.InstallSnapshotReply](nil)
	receivesTimeoutNow  = onDelivery(sendsTimeoutNow)
	sendsTimeoutNow     = sends[*raft.TimeoutNow](nil)
	requestsReadIndex   = sends[*raft.ReadIndex](nil)
	repliesToReadIndex  = sends[*raft.ReadIndexReply](nil)
	forwardsProposal    = sends[*raft.ForwardProposal](nil)

	writesDisk       = anyEvent(trace.DiskWritten)
	syncsDisk        = anyEvent(trace.DiskSynced)
	savesSnapshot    = anyEvent(trace.SnapshotSaved)
	installsSnapshot = anyEvent(trace.SnapshotInstalled)
	memberStarts     = anyEvent(trace.MemberStarted)
	memberCrashes    = anyEvent(trace.MemberCrashed)
	receivesRequest  = anyEvent(trace.OpArrived)
	completesRequest = anyEvent(trace.OpCompleted)
	appliesEntry     = anyEvent(trace.EntryApplied)
	claimsLock       = anyEvent(trace.LockClaimed)
	deliversWatch    = anyEvent(trace.WatchDelivered)

	// commitsConfig fires at the current leader when a membership change is committed.
	commitsConfig = anyEvent(trace.MembersChanged)
	// sendsNewVoter fires when a leader sends a newly added member the configuration that makes that member a voter.
	sendsNewVoter = trigger{trace.MessageSent, func(a *adversary, e *trace.Event) bool {
		m, ok := e.Message.(*raft.AppendEntries)
		return ok && e.Cause == trace.NoCause && e.Peer > a.initialMembers && makesVoter(m, e.Peer)
	}}
	// changesLease fires when a member applies a lease grant, renewal or revocation.
	changesLease = trigger{trace.EntryApplied, func(_ *adversary, e *trace.Event) bool {
		switch e.Request.(type) {
		case kv.LeaseGrantRequest, kv.LeaseKeepAliveRequest, kv.LeaseRevokeRequest:
			return true
		}
		return false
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

// makesVoter reports whether m contains a configuration entry in which member id is a voter.
func makesVoter(m *raft.AppendEntries, id raft.ID) bool {
	for _, e := range m.Entries {
		if e.Kind != raft.ConfigChange {
			continue
		}
		if c, err := raft.DecodeConfiguration(e.Data); err == nil && c.IsVoter(id) {
			return true
		}
	}
	return false
}

// hasConfig reports whether m contains a configuration change entry.
func hasConfig(m *raft.AppendEntries) bool {
	return slices.ContainsFunc(m.Entries, func(e raft.Entry) bool { return e.Kind == raft.ConfigChange })
}
