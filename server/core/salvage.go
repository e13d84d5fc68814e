package core

import (
	"cmp"
	"maps"
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// salvage applies the writes that follow a gap in a store's files.
//
// The log holds requests and not their results, and a request may have failed. So a write only counts if it must have
// succeeded whatever the gap contained: it has no comparison, reads no past revision, copies nothing from its key, and
// uses no lease that might have ended or gained other keys. Writes that alarms or permissions would have denied for
// another reason aren't logged at all.
type salvage struct {
	state *machine.Machine
	// certainLeases are the ordinary leases that were granted since the last gap, and that no skipped request has
	// named. An implicit one is only certain for its own write, because it may have ended with one that was skipped.
	certainLeases map[kv.LeaseID]bool
	// skippedKeys has the keys whose last write was skipped, and skippedAuth the changes of users and roles that were.
	skippedKeys map[kv.Span]bool
	skippedAuth []kv.AuthRequest
}

// applySnapshot applies the changes from a damaged snapshot, all of which were committed.
func (s *salvage) applySnapshot(changes []kv.Request) {
	s.noteGap()

	// The changes of a transaction arrive one at a time, so an implicit lease mustn't end between two of them.
	leases := s.state.Leases()
	original := leases.Clone()
	for id := range original.All() {
		leases.SetTerms(id, original.Terms(id).RenewedAt, false)
	}

	for _, change := range changes {
		_, err := s.state.Apply(0, change)
		s.noteOutcome(change, err == nil)
	}

	for id := range original.All() {
		terms := original.Terms(id)
		s.certainLeases[id] = !terms.IsImplicit
		leases.SetTerms(id, terms.RenewedAt, terms.IsImplicit)
		leases.EndIfUnused(id)
	}
}

// applyLog applies the entries that follow the position last, among which there may be gaps.
func (s *salvage) applyLog(entries []raft.Entry, last raft.Position) error {
	for _, e := range entries {
		if e.Index <= last.Index || e.Term < last.Term { // a lower term is from another directory
			continue
		}
		if e.Index > last.Index+1 {
			s.noteGap()
		}

		last = e.Position()
		if e.Kind != raft.Normal {
			continue
		}
		in, err := replica.DecodeEntry(e.Data)
		if err != nil { // as in Replay
			return ErrUnknownVersion
		}
		s.applyRequest(in)
	}
	return nil
}

func (s *salvage) noteGap() {
	clear(s.certainLeases)
	disarmAlarms(s.state) // or one whose end is lost would deny all later writes
}

func (s *salvage) applyRequest(in replica.Request) {
	request := in.Request
	timed, isTimed := request.(kv.TimedRequest)
	if isTimed {
		request = timed.Request
	}

	dependsOnLost := slices.ContainsFunc(kv.Flatten(request), func(op kv.Request) bool {
		switch op := op.(type) {
		case kv.TxnRequest:
			return len(op.Compare) > 0
		case kv.RangeRequest:
			return op.Revision != 0
		case kv.AuthRequest:
			return s.givesDoubtfulAccess(op, in.Ticket)
		case kv.PutRequest:
			isItsGrant := func(grant kv.LeaseGrantRequest) bool { return grant.ID == op.Lease }
			isCertain := op.Lease == 0 || s.certainLeases[op.Lease] || slices.ContainsFunc(timed.Leases, isItsGrant)
			return op.IgnoreValue || op.IgnoreLease || !isCertain
		}
		return false
	})

	caller, isChecked := in.Caller, in.Ticket >= checkedTicket
	if isChecked && caller.Credential == auth.JWT { // it was valid, but seems to be from the future after a lost change
		caller.Credential = auth.Certificate
	}
	mayBeDenied := !isChecked && new(s.state.Auth()).Enabled() && caller.User != auth.Root &&
		caller.Credential != auth.Internal

	isApplied := false
	if !dependsOnLost && !mayBeDenied {
		_, err := replica.Execute(s.state, 0, caller, in.Request, nil)
		isApplied = err == nil
	}
	s.noteOutcome(request, isApplied)
}

// givesDoubtfulAccess reports whether a change may have been refused, or may benefit somebody else than it was meant
// for. Once any earlier change is missing, a name can still belong to a user or a role that has been deleted.
func (s *salvage) givesDoubtfulAccess(change kv.AuthRequest, ticket uint64) bool {
	switch change.Action {
	case kv.UserAdd:
		return ticket < checkedTicket
	case kv.UserChangePassword, kv.UserGrantRole, kv.RoleGrantPermission:
		return ticket != ticketOf(change, s.state)
	default:
		return false
	}
}

// noteOutcome keeps track of what a request has done, or would have done.
func (s *salvage) noteOutcome(request kv.Request, isApplied bool) {
	for _, op := range kv.Flatten(request) {
		switch op := op.(type) {
		case kv.PutRequest:
			s.noteKeys(kv.Span{Key: op.Key}, isApplied)
			if !isApplied {
				delete(s.certainLeases, op.Lease)
			}
		case kv.DeleteRangeRequest:
			s.noteKeys(op.Span, isApplied)
		case kv.LeaseGrantRequest:
			s.certainLeases[op.ID] = isApplied
		case kv.LeaseRevokeRequest:
			delete(s.certainLeases, op.ID)
		case kv.AuthRequest:
			if !isApplied {
				s.skippedAuth = append(s.skippedAuth, op)
			}
		}
	}
}

func (s *salvage) noteKeys(span kv.Span, isApplied bool) {
	if isApplied {
		delete(s.skippedKeys, span)
	} else {
		s.skippedKeys[span] = true
	}
}

func (s *salvage) sortedSkippedKeys() []kv.Span {
	return slices.SortedFunc(maps.Keys(s.skippedKeys), func(a, b kv.Span) int {
		return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.End, b.End))
	})
}
