package raft_test

import (
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// Restore returns a descriptive error for an invalid configuration or invalid records.
func TestRestoreRejects(t *testing.T) {
	entry := func(i raft.Index, term raft.Term) raft.Record {
		return &raft.Append{Entries: []raft.Entry{{Index: i, Term: term}}}
	}
	vote := func(term raft.Term) raft.Record { return raft.TermVote{Term: term} }
	for _, test := range []struct {
		name   string
		config func(*raft.Config)
		voters []raft.ID
		tail   []raft.Record
		want   string
	}{
		{name: "nobody", config: func(c *raft.Config) { c.ID = 0 }, want: "Config.ID"},
		{name: "no timeout", config: func(c *raft.Config) { c.MinElectionTimeout = 0 }, want: "MinElectionTimeout"},
		{name: "slow heartbeat", config: func(c *raft.Config) { c.HeartbeatInterval = c.MinElectionTimeout }, want: "HeartbeatInterval"},
		{name: "empty messages", config: func(c *raft.Config) { c.MaxEntries = 0 }, want: "bounds"},
		{name: "no rules", config: func(c *raft.Config) { c.Rules = raft.Rules{} }, want: "StandardRules"},
		{name: "one rule missing", config: func(c *raft.Config) { c.Rules.MayRead = nil }, want: "StandardRules"},
		{name: "no voters", voters: []raft.ID{}, want: "voter"},
		{name: "voters out of order", voters: []raft.ID{2, 1}, want: "ascending"},
		{name: "a voter twice", voters: []raft.ID{1, 2, 2}, want: "ascending"},
		{name: "voter 0", voters: []raft.ID{0, 1}, want: "ascending"},
		{name: "term goes back", tail: []raft.Record{vote(2), vote(1)}, want: "record 2 after the base: term 1 after term 2"},
		{name: "gap", tail: []raft.Record{vote(1), entry(2, 1)}, want: "record 2 after the base: entry 2@1 after 0@0"},
		{name: "entry of a later term", tail: []raft.Record{vote(1), entry(1, 2)}, want: "entry 1@2"},
		{name: "entry terms go back", tail: []raft.Record{vote(2), entry(1, 2), entry(2, 1)}, want: "entry 2@1 after 1@2"},
		{name: "truncation ahead", tail: []raft.Record{vote(1), raft.Truncate{Last: raft.Position{Term: 1, Index: 1}}}, want: "truncation"},
		{name: "base in the tail", tail: []raft.Record{raft.Base{}}, want: "unexpected raft.Base"},
	} {
		t.Run(test.name, func(t *testing.T) {
			config := testConfig(raft.PaperOptions())
			config.ID = 1
			if test.config != nil {
				test.config(&config)
			}

			voters := []raft.ID{1, 2, 3}
			if test.voters != nil {
				voters = test.voters
			}

			_, err := raft.Restore(config, raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: voters}}}, test.tail, 1)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want an error with %q", err, test.want)
			}
		})
	}
}

// TestObserverNeverCampaigns: a member that is not a voter waits for a leader
// forever, and follows the one that comes.
func TestObserverNeverCampaigns(t *testing.T) {
	config := testConfig(raft.EtcdOptions())
	config.ID = 9
	n, err := raft.Restore(config, raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2}}}}, nil, 1)
	if err != nil {
		t.Fatal(err)
	}

	now := n.Step(0, raft.Wake{}).Wake
	for range 10 {
		out := n.Step(now, raft.Wake{})
		if len(out.Sends) > 0 || n.Role() != raft.Follower || out.Wake <= now {
			t.Fatalf("at %d: %+v", now, out)
		}
		now = out.Wake
	}

	n.Step(now, raft.Receive{From: 1, Message: &raft.AppendEntries{Term: 1}})
	if n.Leader() != 1 {
		t.Errorf("follows %d", n.Leader())
	}
}

// TestUnknownInputPanics: an input of no known kind is our own bug.
func TestUnknownInputPanics(t *testing.T) {
	c := newCluster(1, 1, testConfig(raft.PaperOptions()))
	if err := c.start(c.members[0]); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	c.members[0].node.Step(0, nil)
}

// By default, members have different election timeouts between one and two seconds.
func TestDefaultTimeouts(t *testing.T) {
	const second = 1000 * time.Millisecond
	base := raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: firstIDs(5)}}}
	timeouts := map[time.Duration]raft.ID{}
	for _, id := range firstIDs(5) {
		n, err := raft.Restore(raft.DefaultConfig(id), base, nil, 1)
		if err != nil {
			t.Fatal(err)
		}
		wake := n.Step(0, raft.Wake{}).Wake
		if wake < second || wake >= 2*second || timeouts[wake] != 0 {
			t.Errorf("S%d times out after %d ns; others: %v", id, wake, timeouts)
		}
		timeouts[wake] = id
	}
}

// Of several losses, the one that reached furthest counts, until an empty record says that the member has recovered.
func TestRestoreLoss(t *testing.T) {
	near, far := raft.Position{Term: 1, Index: 3}, raft.Position{Term: 1, Index: 5}
	for _, x := range []struct{ first, second, want raft.Position }{{near, far, far}, {far, near, far}, {first: far}} {
		config := testConfig(raft.PaperOptions())
		config.ID = 1
		base := raft.Base{Term: 1}
		base.Snapshot.Members.Voters = []raft.ID{1, 2, 3}
		n, err := raft.Restore(config, base, []raft.Record{raft.Loss{Last: x.first}, raft.Loss{Last: x.second}}, 1)
		if err != nil || n.State().Lost != x.want {
			t.Errorf("%+v: %v, or another position is lost", x, err)
		}
	}
}
