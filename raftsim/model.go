package raftsim

import (
	"errors"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

// This file implements the fault model of docs/reference/faults.md. A member may lose acknowledged data
// if its disk proves the loss, because the member then takes precautions. No member can detect
// a loss without a trace. Such a loss is allowed only if the other members can tolerate it.
// Otherwise the simulation repairs the disk and reports that, unless the run permits faults
// beyond the model.

// promise is the state that a member has promised to remember, by its messages to others.
type promise struct {
	// any reports whether any part of the log was ever durable.
	any bool
	// term is the highest term in which the member has sent a binding message. vote is its vote
	// in that term, or 0.
	term raft.Term
	vote raft.ID
	// previousVoteTerm is the last term before term in which the member has voted, or 0.
	previousVoteTerm raft.Term
	// index is the last durable index of the log, digest the digest of the log up to it.
	index  raft.Index
	digest uint64
}

// note records what a message promises.
func (p *promise) note(self raft.ID, s *replica.Envelope) {
	voted := raft.ID(0)
	switch m := s.Message.(type) {
	case *raft.RequestPreVote, *raft.RequestPreVoteReply:
		return // pre-votes promise nothing
	case *raft.RequestVote:
		voted = self
	case *raft.RequestVoteReply:
		if m.Granted {
			voted = s.To
		}
	}
	p.advance(s.Message.MessageTerm(), voted)
}

// advance records that the member has acted in a term, and its vote unless that is 0.
func (p *promise) advance(term raft.Term, voted raft.ID) {
	if term > p.term {
		if p.vote != 0 {
			p.previousVoteTerm = p.term
		}
		p.term, p.vote = term, 0
	}
	if voted != 0 {
		p.vote = voted
	}
}

// open starts a member from its disk. If the member has lost promised state without detecting
// it, and the cluster can't tolerate that, open repairs the disk.
func (w *World) open(h *host) (*replica.Replica, replica.OpenReport, error) {
	r, opening, err := w.openAsIs(h)
	if err != nil || w.leftBehind(h) || !w.hasForgotten(h, r) || w.isAware(h, r, &opening) {
		return r, opening, err
	}
	if w.mayForget(h, r) {
		h.storage.disk.Accept()
		w.emit(trace.Event{Kind: trace.DataLossUndetected, Member: h.id, Term: h.promised.term, Index: h.promised.index})
		s := r.Node().State()
		h.promised = promise{any: true, term: s.Term, vote: s.Vote, previousVoteTerm: h.promised.previousVoteTerm}
		return r, opening, nil
	}
	if w.allowBeyondModel(h, "it forgot what it had promised, and could not know it") {
		h.storage.disk.Accept()
		h.promised = promise{any: true}
		return r, opening, nil
	}
	w.emit(trace.Event{Kind: trace.FaultSkipped, Member: h.id, Cause: trace.CauseBeyondModel})
	h.storage.repair()
	return w.openAsIs(h)
}

// isAware reports whether a member with a loss knows its full extent: its term, its vote and
// the length of its log. Damage in several places can prove a loss and hide its extent.
func (w *World) isAware(h *host, r *replica.Replica, opening *replica.OpenReport) bool {
	if opening.Loss == nil && opening.SnapshotErr == nil {
		return w.isProvable(h) // a replaced rule can hide a loss that the disk proves
	}
	p, s := &h.promised, r.Node().State()
	known := max(opening.Lost.Index, s.Lost.Index, r.Node().Last().Index)
	return s.Term >= p.term && (s.Term > p.term || p.vote == 0 || s.Vote == p.vote) && known >= p.index
}

func (w *World) openAsIs(h *host) (*replica.Replica, replica.OpenReport, error) {
	found, err := h.storage.found()
	if err != nil {
		return nil, replica.OpenReport{}, err
	}
	return replica.Open(w.replicaConfig(h), found)
}

// isProvable reports whether a member's disk proves a loss to a member with the standard rules.
func (w *World) isProvable(h *host) bool {
	found, err := h.storage.found()
	if err != nil {
		return true
	}
	log, err := wal.Recover(found.Log, wal.StandardRules())
	return err != nil || log.Loss != nil
}

// isDead reports whether a member can never start again.
func isDead(err error) bool {
	var noBase *wal.NoBaseError
	return errors.Is(err, replica.ErrWiped) || errors.As(err, &noBase)
}

// hasForgotten reports whether a starting member lacks state that it has promised.
func (w *World) hasForgotten(h *host, r *replica.Replica) bool {
	p, s := &h.promised, r.Node().State()
	return s.Term < p.term || s.Term == p.term && p.vote != 0 && s.Vote != p.vote || w.hasLostEntries(h, r) || h.isRepeated(r)
}

// isRepeated reports whether a starting member has the number of an earlier incarnation. The others
// could then take its messages and requests for old ones.
func (h *host) isRepeated(r *replica.Replica) bool { return r.Node().State().Incarnation <= h.started }

// hasLostEntries reports whether the log of a starting member differs from what it has
// promised.
func (w *World) hasLostEntries(h *host, r *replica.Replica) bool {
	p := &h.promised
	return p.index > 0 && w.digestOf(r.Node(), p.index) != p.digest
}

// mayForget reports whether the cluster can tolerate that a member has lost promised state: all
// guarantees must hold without this member. The check is stricter than necessary, because it
// includes promises that no longer matter.
func (w *World) mayForget(h *host, r *replica.Replica) bool {
	p, s := &h.promised, r.Node().State()
	previousVote := s.Term < p.previousVoteTerm || s.Term > 0 && s.Term == p.previousVoteTerm && s.Vote == 0
	if h.isRepeated(r) || previousVote {
		return false
	}
	term := s.Term < p.term
	vote := p.vote != 0 && (term || s.Vote != p.vote)
	if w.hasLostEntries(h, r) && !w.hasQuorumWithout(h, func(x *host) bool {
		return x.promised.index >= p.index && w.digest(x.id, p.index) == p.digest
	}) {
		return false
	}
	if term && !w.hasQuorumWithout(h, func(x *host) bool { return x.promised.term >= p.term }) {
		return false
	}
	return !vote || w.voteIsMoot(h)
}

// voteIsMoot reports whether it is harmless if a member votes again in the term of its promise,
// because its candidate has given up or was elected by others.
func (w *World) voteIsMoot(h *host) bool {
	p := &h.promised
	if p.vote == h.id {
		return false // it could win the term again, with the votes for the log that it had then
	}
	if slices.Contains(w.checks.leaders, termLeader{p.term, p.vote}) {
		return w.hasQuorumWithout(h, func(x *host) bool { return x.promised.term == p.term && x.promised.vote == p.vote })
	}
	candidate := w.host(p.vote)
	return candidate.replica == nil || candidate.term != p.term || candidate.role != raft.Candidate
}

// hasQuorumWithout reports whether the members for which holds returns true, except h, are a
// quorum in the committed configuration and in every configuration that some member uses.
func (w *World) hasQuorumWithout(h *host, holds func(*host) bool) bool {
	var list []raft.ID
	for i := range w.hosts {
		if x := &w.hosts[i]; x != h && holds(x) {
			list = append(list, x.id)
		}
	}
	if !isQuorum(list, w.checks.members) {
		return false
	}
	for i := range w.hosts {
		if n := w.hosts[i].node(); n != nil && !w.leftBehind(&w.hosts[i]) && !isQuorum(list, n.Members()) {
			return false
		}
	}
	return true
}

// isQuorum reports whether list contains a majority of the voters; in a joint configuration, of
// both sets.
func isQuorum(list []raft.ID, c raft.Configuration) bool {
	return isMajority(list, c.Voters) && (!c.Joint() || isMajority(list, c.Outgoing))
}

func isMajority(list, voters []raft.ID) bool {
	n := 0
	for _, id := range voters {
		for _, x := range list {
			if x == id {
				n++
			}
		}
	}
	return n > len(voters)/2
}

// allowBeyondModel reports whether the run permits a fault beyond the fault model. If so, the
// fault excuses all later violations.
func (w *World) allowBeyondModel(h *host, what string) bool {
	if !w.config.BeyondModel {
		return false
	}
	if w.excuse == "" {
		w.excuse = fmt.Sprintf("%s: %s", raft.Name(h.id), what)
	}
	w.emit(trace.Event{Kind: trace.BeyondModel, Member: h.id})
	return true
}
