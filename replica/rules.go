package replica

import "github.com/castaway-kv/castaway/raft"

// Rules holds the checks that client guarantees depend on, such as when a linearizable read may be served, as
// replaceable functions. Production uses StandardRules. A simulation replaces a function to inject a bug.
type Rules struct {
	// MayServe reports whether a linearizable read may be served: its read index must be applied (thesis §6.4, step
	// 4).
	MayServe func(index, applied raft.Index) bool
	// IsRefused reports whether a pending proposal can no longer commit, given its term and the term of an entry that
	// was just applied. The correct test is proposed < applied.
	IsRefused func(proposed, applied raft.Term) bool
	// MayExpire reports whether a member may revoke expired leases. The member must be the leader, and must have
	// taken over the lease timers in the current term (primary == current).
	MayExpire func(leads bool, primary, current raft.Term) bool
	// KeepAliveWaits reports whether a lease keep-alive waits for a quorum to confirm the leader, like a linearizable
	// read. False injects a bug: a deposed leader renews leases.
	KeepAliveWaits func() bool
	// ReadIncarnation returns the restart count to put in a read's request ID. It must be the member's current one,
	// so that a late reply from before a restart can't complete the read.
	ReadIncarnation func(incarnation raft.Incarnation) raft.Incarnation
	// MayStart reports whether a member may start. It must not if its disk is empty although it was started before,
	// because it has forgotten its votes and log.
	MayStart func(empty, started bool) bool
	// HasState reports whether a starting member treats the entries in its snapshot as applied. It may do so only if
	// err, the error from loading the snapshot, is nil.
	HasState func(err error) bool
	// TermFirst reports whether a new term is persisted before the entries of that term. False injects a bug: a crash
	// can leave entries whose term exceeds the persisted one.
	TermFirst func() bool
}

// StandardRules returns the replica's correct safety checks, without injected bugs.
func StandardRules() Rules {
	return Rules{
		MayServe:        func(index, applied raft.Index) bool { return index <= applied },
		IsRefused:       func(proposed, applied raft.Term) bool { return proposed < applied },
		MayExpire:       func(leads bool, primary, current raft.Term) bool { return leads && primary == current },
		KeepAliveWaits:  func() bool { return true },
		ReadIncarnation: func(incarnation raft.Incarnation) raft.Incarnation { return incarnation },
		MayStart:        func(empty, started bool) bool { return !empty || !started },
		HasState:        func(err error) bool { return err == nil },
		TermFirst:       func() bool { return true },
	}
}

// allSet reports whether every function field of r is non-nil.
func (r *Rules) allSet() bool {
	return r.MayServe != nil && r.IsRefused != nil && r.MayExpire != nil && r.KeepAliveWaits != nil &&
		r.ReadIncarnation != nil && r.MayStart != nil && r.HasState != nil && r.TermFirst != nil
}
