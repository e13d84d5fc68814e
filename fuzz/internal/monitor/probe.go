package monitor

import (
	"reflect"
	"slices"

	"github.com/castaway-kv/castaway/raft"
)

// No member of a simulation sends malformed input, and none uses all inputs of the Raft node. So from time to time, the
// monitor tries them on a clone of the node, in whatever state the run has reached.

// probeInterval is the average number of steps between two probes.
const probeInterval = 200

// choose returns a number in [0, n) that depends only on the member's steps so far.
func (m *monitor) choose(n int) int {
	m.rng.Word(uint64(m.now))
	return int(m.rng.Sum() % uint64(n))
}

// pick returns one of the options, as choose does.
func (m *monitor) pick[T any](options ...T) T { return options[m.choose(len(options))] }

// probe sometimes runs one of the checks on a clone.
func (m *monitor) probe() {
	interval := probeInterval
	switch m.message.(type) {
	case *raft.InstallSnapshot, *raft.InstallSnapshotReply: // they are rare
		interval /= 10
	}
	if m.violation != nil || m.choose(interval) > 0 {
		return
	}

	switch m.choose(8) {
	case 0:
		m.probeCheckpoint()
	case 1:
		m.probeBatch()
	default:
		m.probeMalformed()
	}
}

// probeMalformed checks that the node ignores a damaged copy of its last input.
func (m *monitor) probeMalformed() {
	in := m.damagedInput()
	reason := raft.Malformed
	if in == nil {
		return
	}
	if r, ok := in.(raft.Receive); ok && r.From == stranger {
		reason = raft.UnknownSender
	}

	n := m.Clone()
	before := n.State()
	out := n.Step(m.now, in)
	hasEffects := len(out.Sends)+len(out.Writes)+len(out.Chunks) > 0
	if out.Ignored != reason || hasEffects || !reflect.DeepEqual(n.State(), before) {
		m.fail(messages, "would not ignore the input %+v (%v)", in, reason)
	}
}

// stranger is a member of no cluster.
const stranger = raft.ID(1 << 20)

// damagedInput returns an invalid variant of the last input, or nil if there is none.
func (m *monitor) damagedInput() raft.Input {
	a := &m.after
	if in, ok := m.in.(raft.Propose); ok {
		in.Request.Incarnation++
		return in
	}
	if m.message == nil || m.message.MessageTerm() != a.Term {
		return nil
	}

	receive := func(x raft.Message) raft.Input { return raft.Receive{From: m.from, Message: x} }
	// No message can come from member 0, or from the recipient itself.
	if m.choose(4) == 0 {
		return raft.Receive{From: m.pick(0, a.ID), Message: m.message}
	}

	accepted := a.Role == raft.Leader && m.out.Ignored == raft.NotIgnored && m.lead.follower(m.from) != nil
	switch x := m.message.(type) {
	case *raft.AppendEntries:
		return receive(m.damagedAppend(*x))
	case *raft.InstallSnapshot:
		return receive(m.damagedChunk(*x))
	case *raft.AppendEntriesReply:
		if accepted && m.choose(2) == 0 {
			return raft.Receive{From: stranger, Message: x}
		} else if accepted {
			y := *x
			y.Match = a.Last.Index + 1
			return receive(&y)
		}
	case *raft.InstallSnapshotReply:
		if accepted {
			y := *x
			y.Match = a.Last.Index + 1
			return receive(&y)
		}
	case *raft.ForwardProposal:
		y := *x
		y.Request.Member++
		return receive(&y)
	}
	return nil
}

// damagedAppend returns x with another entry, which is invalid.
func (m *monitor) damagedAppend(x raft.AppendEntries) raft.Message {
	last := x.Prev
	if n := len(x.Entries); n > 0 {
		last = x.Entries[n-1].Position()
	}
	x.Entries = append(slices.Clone(x.Entries), m.invalidEntry(last, x.Term))
	return &x
}

// invalidEntry returns an entry that can't follow last in the log of a member in that term.
func (m *monitor) invalidEntry(last raft.Position, term raft.Term) raft.Entry {
	e := raft.Entry{Term: term, Index: last.Index + 1}
	switch kind := m.choose(4); {
	case kind == 0:
		e.Index++
	case kind == 1 && last.Term > 0:
		e.Term = last.Term - 1
	case kind == 2:
		e.Kind = raft.ConfigChange
		e.Data = m.invalidConfiguration()
	default:
		e.Term++
	}
	return e
}

// invalidConfiguration returns the encoding of the member's configuration with one mistake.
func (m *monitor) invalidConfiguration() string {
	c := m.after.Members
	voter := c.Voters[:1]
	other := []raft.ID{stranger}
	switch m.choose(8) {
	case 0:
		c.Voters = nil
	case 1:
		c.Voters = slices.Concat(voter, c.Voters)
	case 2:
		c.Learners = voter
		c.Promoting = nil
		c.Removing = nil
	case 3:
		c.Promoting = other
	case 4:
		c.Demoting = m.pick(voter, other)
	case 5:
		c.Promoting = nil
		c.Removing = voter
	case 6:
		c.Learners = other
		c.Promoting = other
		c.Removing = other
	default:
		return c.Encode() + "\x00"
	}
	return c.Encode()
}

// damagedChunk returns x with one field out of its range.
func (m *monitor) damagedChunk(x raft.InstallSnapshot) raft.Message {
	s := &x.Snapshot
	switch m.choose(6) {
	case 0:
		x.Data += "x"
	case 1:
		x.Offset = s.Size + 1
	case 2:
		x.Offset = s.Size - x.Length + 1
	case 3:
		s.Last.Index = m.pick[raft.Index](0, 1<<63)
	case 4:
		s.Last.Term = x.Term + 1
	default:
		s.Members.Voters = nil
	}
	return &x
}

// probeCheckpoint checks that a checkpoint restores the persistent state, and that an invalid record is refused.
func (m *monitor) probeCheckpoint() {
	a := &m.after
	base := m.Base()
	n, err := raft.Restore(m.config.Raft, base, nil, a.Incarnation+1)
	if err != nil {
		m.fail(durability, "could not restart from a checkpoint: %v", err)
		return
	}
	s := n.State()
	hasSameVote := s.Term == a.Term && s.Vote == a.Vote
	hasSameLog := s.Last == a.Last && s.Lost == a.Lost
	if !hasSameVote || !hasSameLog || !s.Members.Equal(a.Members) {
		m.fail(durability, "would restart from a checkpoint as %v with %v", s, s.Members)
	}

	invalid := m.pick[raft.Record](
		&raft.Append{Entries: []raft.Entry{m.invalidEntry(a.Last, a.Term)}},
		raft.TermVote{Term: a.Term - 1}, // in term 0, this is beyond the highest term
		raft.Truncate{Last: raft.Position{Term: a.Last.Term + 1, Index: a.Last.Index}},
	)
	if _, err := raft.Restore(m.config.Raft, base, []raft.Record{invalid}, a.Incarnation+1); err == nil {
		m.fail(durability, "would restart with the record %+v", invalid)
	}
}

// probeBatch checks that a batch of proposals has the same effect on the log, and the same refusals, as each alone.
func (m *monitor) probeBatch() {
	var batch raft.ProposeBatch
	var refused []raft.Refusal
	single, batched := m.Clone(), m.Clone()
	for i := range 1 + m.choose(4) {
		id := raft.RequestID{Member: m.ID(), Incarnation: m.after.Incarnation, Sequence: uint64(i)}
		// Sometimes make the proposal malformed, with the ID of another member.
		if m.choose(8) == 0 {
			id.Member++
		}
		p := raft.Propose{Request: id, Data: "proposal"}
		batch.Proposals = append(batch.Proposals, p)
		refused = append(refused, single.Step(m.now, p).Refused...)
	}

	out := batched.Step(m.now, batch)

	// The new entries must also reach the disk. Follow the end of the log on disk through the batch's writes. An Append
	// counts only if it starts right after that end, so a gap leaves writtenEnd short of the log in memory.
	writtenEnd := m.after.Last
	for _, w := range out.Writes {
		if r, ok := w.Record.(*raft.Append); ok && r.Entries[0].Index == writtenEnd.Index+1 {
			writtenEnd = r.Entries[len(r.Entries)-1].Position()
		}
	}

	hasSameRefusals := slices.Equal(out.Refused, refused)
	hasSameLog := slices.Equal(batched.Base().Entries, single.Base().Entries)
	writesAllEntries := writtenEnd == single.Last()
	if !hasSameRefusals || !hasSameLog || !writesAllEntries {
		m.fail(requests, "would treat a batch of %d proposals differently than each alone", len(batch.Proposals))
	}
}
