package replica

import "github.com/castaway-kv/castaway/raft"

// Rules are the decisions on which the guarantees to clients depend. A simulation can replace a
// rule to show why it is needed.
type Rules struct {
	// MayServe: a linearizable read is served once the state machine has applied everything
	// that was committed when the leader confirmed the read (thesis §6.4, step 4).
	MayServe func(index, applied raft.Index) bool
	// IsRefused: a proposal from an earlier term than that of an applied entry will never be
	// applied, unless the log already contains it. Only then may the client learn that it
	// failed.
	IsRefused func(proposed, applied raft.Term) bool
	// MayExpire: leases expire by the clock of the member that leads the current term and has
	// applied all earlier entries. No other member may propose it.
	MayExpire func(leads bool, primary, current raft.Term) bool
	// KeepAliveWaits: a keep-alive is acknowledged only after a majority has confirmed, in a round
	// that started after the request, that this member still leads.
	KeepAliveWaits func() bool
	// ReadIncarnation: the ID of a read contains the incarnation of the member, so that a late
	// reply to an earlier incarnation can't complete it.
	ReadIncarnation func(incarnation raft.Incarnation) raft.Incarnation
	// MayStart: a member that was started before and has an empty disk has lost its votes and
	// its log. It must not take part under its old ID.
	MayStart func(empty, started bool) bool
	// HasState: a member counts entries as applied only if its state includes them. An
	// unreadable snapshot contains no state.
	HasState func(err error) bool
	// TermFirst: an entry is written only after the term in which it was appended.
	TermFirst func() bool
}

// StandardRules returns the correct rules.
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

func (r *Rules) allSet() bool {
	return r.MayServe != nil && r.IsRefused != nil && r.MayExpire != nil && r.KeepAliveWaits != nil &&
		r.ReadIncarnation != nil && r.MayStart != nil && r.HasState != nil && r.TermFirst != nil
}
