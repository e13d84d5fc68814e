package raft_test

import (
	"reflect"
	"testing"

	"github.com/castaway-kv/castaway/raft"
)

// These tests cover input that no correct member or driver produces, and that simulations therefore never reach.

type ids = []raft.ID

var threeVoters = raft.Configuration{Voters: ids{1, 2, 3}}

// restore starts S1 of three members with the default configuration, after change.
func restore(change func(*raft.Config, *raft.Base), tail ...raft.Record) (*raft.Node, error) {
	config := raft.DefaultConfig(1)
	base := raft.Base{Snapshot: raft.Snapshot{Members: threeVoters}}
	change(&config, &base)
	return raft.Restore(config, base, tail, 1)
}

func TestEveryRuleIsRequired(t *testing.T) {
	for i := range reflect.TypeFor[raft.Rules]().NumField() {
		_, err := restore(func(c *raft.Config, _ *raft.Base) { reflect.ValueOf(&c.Rules).Elem().Field(i).SetZero() })
		if err == nil {
			t.Errorf("%s may be nil", reflect.TypeFor[raft.Rules]().Field(i).Name)
		}
	}
}

// Each number is accepted at its bound, and refused just beyond it.
func TestBoundsOfConfig(t *testing.T) {
	for _, x := range []struct {
		field          string
		valid, invalid int64
	}{
		{"MaxEntries", 1, 0},
		{"MaxMessageBytes", 1, 0},
		{"MaxInflight", 1, 0},
		{"MaxInflightBytes", 1, 0},
		{"MaxUncommittedBytes", 1, 0},
		{"MaxChunk", 1, 0},
		{"KeepEntries", 0, -1},
		{"MaxKeepEntries", 0, -1},
		{"ClockDrift", 0, -1},
		{"ClockDrift", 999_999, 1_000_000},
		{"HeartbeatInterval", 1, 0},
		{"HeartbeatInterval", 999_999_999, 1_000_000_000},
	} {
		for _, value := range []int64{x.valid, x.invalid} {
			_, err := restore(func(c *raft.Config, _ *raft.Base) {
				reflect.ValueOf(c).Elem().FieldByName(x.field).SetInt(value)
			})
			if (err == nil) != (value == x.valid) {
				t.Errorf("%s %d: the error is %v", x.field, value, err)
			}
		}
	}

	for _, options := range []raft.Options{{LeaseRead: true, CheckQuorum: true}, {LeaseRead: true, Stickiness: true}} {
		if _, err := restore(func(c *raft.Config, _ *raft.Base) { c.Options = options }); err == nil {
			t.Errorf("%+v is accepted", options)
		}
	}
}

func TestBoundsOfRecords(t *testing.T) {
	const limit = 1 << 62
	badChange := &raft.Append{Entries: []raft.Entry{{Term: 1, Index: 1, Kind: raft.ConfigChange, Data: "x"}}}
	for i, x := range []struct {
		term    raft.Term
		last    raft.Position
		entries []raft.Entry
		tail    []raft.Record
		valid   bool
	}{
		{term: limit, last: raft.Position{Term: limit, Index: limit}, valid: true},
		{term: limit + 1},
		{term: 1, last: raft.Position{Term: 2, Index: 1}},
		{term: 1, last: raft.Position{Term: 1, Index: limit + 1}},
		{tail: []raft.Record{raft.TermVote{Term: limit}}, valid: true},
		{tail: []raft.Record{raft.TermVote{Term: limit + 1}}},
		{term: 1, entries: []raft.Entry{{Term: 1, Index: 2}}},
		{term: 1, tail: []raft.Record{badChange}},
	} {
		_, err := restore(func(_ *raft.Config, b *raft.Base) {
			b.Term = x.term
			b.Snapshot.Last = x.last
			b.Entries = x.entries
		}, x.tail...)
		if (err == nil) != x.valid {
			t.Errorf("case %d: the error is %v", i, err)
		}
	}
}

func TestInvalidConfigurations(t *testing.T) {
	for _, c := range []raft.Configuration{
		{Learners: ids{1}},
		{Voters: ids{1}, Learners: ids{3, 2}},
		{Voters: ids{1, 2}, Learners: ids{2}},
		{Voters: ids{1}, Outgoing: ids{2}, Learners: ids{2}},
		{Voters: ids{1}, Promoting: ids{2}},
		{Voters: ids{1}, Outgoing: ids{2}, Demoting: ids{3}},
		{Voters: ids{1}, Outgoing: ids{1, 2}, Demoting: ids{1}},
		{Voters: ids{1, 2}, Removing: ids{2}},
		{Voters: ids{1, 2}, Outgoing: ids{1}, Learners: ids{3}, Promoting: ids{3}, Removing: ids{2}},
		{Voters: ids{1}, Learners: ids{3}, Promoting: ids{3}, Removing: ids{2}},
	} {
		if _, err := raft.DecodeConfiguration(c.Encode()); err == nil || c.Validate() == nil {
			t.Errorf("%#v is accepted", c)
		}
	}

	data := threeVoters.Encode()
	for _, damaged := range []string{data[:len(data)-1], data + "\x00"} { // each configuration has only one encoding
		if _, err := raft.DecodeConfiguration(damaged); err == nil {
			t.Errorf("%q is accepted", damaged)
		}
	}
}

// A malformed message is ignored. It changes neither the log nor the commit index, and gets no reply.
func TestMalformedMessages(t *testing.T) {
	const limit = 1 << 62
	first := raft.Position{Term: 1, Index: 1}
	entry := func(e raft.Entry) raft.Message {
		return &raft.AppendEntries{Term: 1, Prev: first, Entries: []raft.Entry{e}}
	}

	chunk := func(change func(*raft.InstallSnapshot)) raft.Message {
		snapshot := raft.Snapshot{Last: raft.Position{Term: 1, Index: limit}, Members: threeVoters, Size: 2}
		m := &raft.InstallSnapshot{Term: 1, Snapshot: snapshot, Length: 2, Data: "ab"}
		change(m)
		return m
	}

	validChunk := chunk(func(*raft.InstallSnapshot) {})
	const leader, follower = 0, 1
	c := clusterWithLeader(t)
	for i, x := range []struct {
		to      int
		from    raft.ID
		message raft.Message
		valid   bool
	}{
		{follower, 1, entry(raft.Entry{Term: 1, Index: 2}), true},
		{follower, 0, entry(raft.Entry{Term: 1, Index: 2}), false},
		{follower, 2, entry(raft.Entry{Term: 1, Index: 2}), false},
		{leader, 2, entry(raft.Entry{Term: 1, Index: 2}), false},
		{follower, 1, entry(raft.Entry{Term: 1, Index: 3}), false},
		{follower, 1, entry(raft.Entry{Term: 0, Index: 2}), false},
		{follower, 1, entry(raft.Entry{Term: 2, Index: 2}), false},
		{follower, 1, entry(raft.Entry{Term: 1, Index: 2, Kind: raft.ConfigChange, Data: "x"}), false},
		{follower, 1, &raft.AppendEntries{Term: limit}, true},
		{follower, 1, &raft.AppendEntries{Term: limit + 1}, false},
		{follower, 1, validChunk, true},
		{leader, 2, validChunk, false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) {
			m.Offset = 2
			m.Length = 0
			m.Data = ""
		}), true},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Data = "a" }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Offset = 1 }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Offset = 3 }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Snapshot.Last.Index = 0 }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Snapshot.Last.Index++ }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Snapshot.Last.Term++ }), false},
		{follower, 1, chunk(func(m *raft.InstallSnapshot) { m.Snapshot.Members.Voters = nil }), false},
		{leader, 2, &raft.AppendEntriesReply{Term: 1, Success: true, Match: 2, Incarnation: 1}, false},
		{leader, 2, &raft.InstallSnapshotReply{Term: 1, Match: 2, Incarnation: 1}, false},
		{leader, 2, &raft.ForwardProposal{Term: 1, Leader: 1, Request: raft.RequestID{Member: 2}, Number: limit}, true},
		{leader, 2, &raft.ForwardProposal{Term: 1, Leader: 1, Request: raft.RequestID{Member: 2}, Number: limit + 1}, false},
		{leader, 2, &raft.ForwardProposal{Term: 1, Leader: 1, Request: raft.RequestID{Member: 3}}, false},
	} {
		n := c.members[x.to].node.Clone()
		before := n.State()
		out := n.Step(0, raft.Receive{From: x.from, Message: x.message})
		switch {
		case x.valid && (out.Ignored != raft.NotIgnored || len(out.Sends) == 0):
			t.Errorf("case %d is valid, but has the output %+v", i, out)
		case !x.valid && (out.Ignored != raft.Malformed || len(out.Sends) > 0 || !reflect.DeepEqual(n.State(), before)):
			t.Errorf("case %d is malformed, but has the output %+v and leads to %v", i, out, n.State())
		}
	}
}
