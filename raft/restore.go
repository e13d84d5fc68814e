package raft

import "github.com/castaway-kv/castaway/internal/say"

// Restore starts a member from the records on its disk: the last Base, and all records after it, oldest first. A new
// member needs a Base with the initial configuration. The incarnation must be higher than at every earlier start.
func Restore(config Config, base Base, tail []Record, incarnation Incarnation) (*Node, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}
	if config.ElectionTimeout == nil {
		config.ElectionTimeout = defaultElectionTimeout(config.MinElectionTimeout)
	}

	if err := base.Snapshot.Members.Validate(); err != nil {
		return nil, err
	}
	last := base.Snapshot.Last
	if last.Term > base.Term || base.Term > maxTerm || last.Index > maxIndex {
		return nil, say.Errorf("raft: the base of term %d has an impossible snapshot position %v: "+
			"it is damaged or not a Base", base.Term, last)
	}

	n := &Node{
		config:      config,
		incarnation: incarnation,
		term:        base.Term,
		vote:        base.Vote,
		lost:        base.Lost,
	}
	n.adoptSnapshot(base.Snapshot)
	n.log.reset(last)

	if err := n.replayAppend(base.Entries); err != nil {
		return nil, say.Errorf("raft: the base: %w", err)
	}
	for i, r := range tail {
		if err := n.replay(r); err != nil {
			return nil, say.Errorf("raft: record %d after the base: %w", i+1, err)
		}
	}

	n.log.durable = n.log.last.Index
	n.previous = n.invariantState()
	return n, nil
}

// replay applies the write-ahead log record r during Restore.
func (n *Node) replay(r Record) error {
	switch r := r.(type) {
	case TermVote:
		if r.Term < n.term || r.Term > maxTerm {
			return say.Errorf("term %d after term %d", r.Term, n.term)
		}
		n.term = r.Term
		n.vote = r.Vote
	case *Append:
		return n.replayAppend(r.Entries)
	case Truncate:
		if !n.log.contains(r.Last) {
			return say.Errorf("truncation to %v, which the log up to %v does not hold", r.Last, n.log.last)
		}
		n.log.truncate(r.Last.Index)
		n.truncateConfigurations(r.Last.Index)
	case Loss:
		// The furthest loss counts, until a zero position records the recovery.
		if !UpToDate(n.lost, r.Last) || r.Last == (Position{}) {
			n.lost = r.Last
		}
	default:
		return say.Errorf("unexpected %T", r)
	}
	return nil
}

// replayAppend validates the entries of a WAL record during Restore, and adds them to the in-memory log.
func (n *Node) replayAppend(entries []Entry) error {
	for i := range entries {
		e := &entries[i]
		if !e.canFollow(n.log.last, n.term) {
			return say.Errorf("entry %v after %v in term %d", e.Position(), n.log.last, n.term)
		}
		if err := e.validate(); err != nil {
			return say.Errorf("entry %v: %w", e.Position(), err)
		}
		n.log.add(*e)
	}

	n.trackConfigurations(entries)
	return nil
}

// Base returns a checkpoint record of all persistent state: term, vote, snapshot metadata and later entries.
func (n *Node) Base() Base {
	if n.log.base.Index > n.snapshot.Last.Index {
		panic("raft: a checkpoint would lack discarded entries")
	}
	return Base{
		TermVote: TermVote{n.term, n.vote}, Lost: n.lost, Snapshot: n.snapshot,
		Entries: n.log.between(n.snapshot.Last.Index, n.log.last.Index),
	}
}
