package raft_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// clusterWithLeader returns a cluster of three whose first member leads.
func clusterWithLeader(t *testing.T) *cluster {
	t.Helper()
	var s script
	if _, err := s.run("> cluster 3 etcd\n> elect S1\n"); err != nil || s.c.leader() != s.c.members[0] {
		t.Fatal("no leader", err)
	}
	return s.c
}

// Replies from unknown members change no vote count, progress or round.
func TestRepliesFromUnknownMembersAreIgnored(t *testing.T) {
	c := clusterWithLeader(t)
	leader := c.members[0].node
	candidate := c.members[1].node.Clone()
	candidate.Step(300*time.Millisecond, raft.Wake{})
	for _, test := range []struct {
		name    string
		node    *raft.Node
		message raft.Message
	}{
		{"pre-vote", candidate, &raft.RequestPreVoteReply{Term: candidate.Term() + 1, Granted: true}},
		{"acknowledgement", leader, &raft.AppendEntriesReply{Term: 1, Success: true, Match: 1, Round: 1}},
		{"refusal", leader, &raft.AppendEntriesReply{Term: 1, Prev: 1, Conflict: raft.Position{Index: 1}}},
		{"reply to a read", leader, &raft.ReadIndexReply{Term: 1, Index: 1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			before := test.node.State()
			for _, stranger := range []raft.ID{0, 7, 8, 9} {
				if out := test.node.Step(0, raft.Receive{From: stranger, Message: test.message}); len(out.Sends)+len(out.Writes) > 0 {
					t.Errorf("replied to %d: %+v", stranger, out)
				}
			}
			if after := test.node.State(); !reflect.DeepEqual(after, before) {
				t.Errorf("changed from\n%v to\n%v", before, after)
			}
		})
	}
}

// Requests from members outside the configuration still get replies (thesis §4.1).
func TestRequestsFromUnknownMembersAreServed(t *testing.T) {
	c := clusterWithLeader(t)
	follower := c.members[1].node
	out := follower.Step(300*time.Millisecond, raft.Receive{From: 9, Message: &raft.AppendEntries{Term: 2}})
	if follower.Leader() != 9 || len(out.Sends) != 1 {
		t.Errorf("follows %d, replies %+v", follower.Leader(), out.Sends)
	}
}

// Reporting a write that has not been issued has no effect: a later vote still waits for its record.
func TestWrittenIgnoresUnissuedWrites(t *testing.T) {
	c := clusterWithLeader(t)
	voter := c.members[1].node
	voter.Step(0, raft.Written{Number: 1000})
	request := &raft.RequestVote{Term: 9, Last: raft.Position{Term: 1, Index: 1}}
	out := voter.Step(300*time.Millisecond, raft.Receive{From: 3, Message: request})
	for _, s := range out.Sends {
		if s.After == 0 {
			t.Errorf("%s leaves before it is on disk", describe(s.Message))
		}
	}
	if len(out.Sends) == 0 {
		t.Error("no reply")
	}
}

// If the clock goes backwards, the member keeps using the latest time that it has seen.
func TestClockNeverGoesBack(t *testing.T) {
	c := clusterWithLeader(t)
	m := c.members[0]
	late := m.clock + 90*time.Millisecond
	wake := m.node.Step(late, raft.Wake{}).Wake
	if out := m.node.Step(0, raft.Wake{}); out.Wake != wake || len(out.Sends) > 0 {
		t.Errorf("at an earlier time: wake at %d instead of %d, sends %+v", out.Wake, wake, out.Sends)
	}
	out := m.node.Step(0, raft.Receive{From: 2, Message: &raft.AppendEntries{Term: 2}})
	if out.Wake < late+100*time.Millisecond {
		t.Errorf("the election timeout counts from an earlier time: %d", out.Wake)
	}
}

// A member's term can increase without an election. It still grants no vote while the previous leader's lease may
// rely on it.
func TestLeaseBindsVotesOfLaterTerms(t *testing.T) {
	config := testConfig(leaseOptions(0b11111))
	config.ID = 3
	base := raft.Base{Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1, 2, 3}}}}
	n, err := raft.Restore(config, base, nil, 1)
	if err != nil {
		t.Fatal(err)
	}

	at := func(ms time.Duration, from raft.ID, m raft.Message) *raft.Output {
		return n.Step(ms*time.Millisecond, raft.Receive{From: from, Message: m})
	}
	voted := func(out *raft.Output) bool {
		reply, ok := out.Sends[0].Message.(*raft.RequestVoteReply)
		return ok && reply.Granted
	}

	at(50, 1, &raft.AppendEntries{Term: 1})
	at(60, 2, &raft.RequestPreVoteReply{Term: 5})
	if n.Term() != 5 {
		t.Fatalf("term %d", n.Term())
	}

	request := &raft.RequestVote{Term: 5}
	if voted(at(149, 2, request)) {
		t.Error("votes while the lease may hold")
	}
	if !voted(at(150, 2, request)) {
		t.Error("gives no vote after the lease")
	}
}

// If a snapshot transfer spans two terms, the final reply carries no round or time from the first, which the same
// leader could mistake for those of the second.
func TestOldRoundsConfirmNothing(t *testing.T) {
	c := clusterWithLeader(t)
	n := c.members[2].node
	s := raft.Snapshot{Last: raft.Position{Term: 1, Index: 9}, Members: raft.Configuration{Voters: []raft.ID{1, 2, 3}}, Size: 1}
	chunk := &raft.InstallSnapshot{Term: 1, Snapshot: s, Length: 1, Data: "x", Round: 7, Sent: 70}
	n.Step(0, raft.Receive{From: 1, Message: chunk})
	n.Step(0, raft.Receive{From: 1, Message: &raft.AppendEntries{Term: 2}})
	out := n.Step(0, raft.SnapshotReceived{Snapshot: s, OK: true})
	reply := out.Sends[len(out.Sends)-1].Message.(*raft.InstallSnapshotReply)
	if reply.Term != 2 || reply.Match != 9 || reply.Round != 0 || reply.Sent != 0 {
		t.Errorf("replies %+v", reply)
	}
}

// A member recovers from a loss even if it crashed between writing the last missing entry and recording the recovery.
func TestLossRecoverySurvivesCrash(t *testing.T) {
	config := testConfig(raft.EtcdOptions())
	config.ID = 1
	base := raft.Base{Term: 1, Snapshot: raft.Snapshot{Members: raft.Configuration{Voters: []raft.ID{1}}}}
	tail := []raft.Record{
		raft.Loss{Last: raft.Position{Term: 1, Index: 1}},
		&raft.Append{Entries: []raft.Entry{{Term: 1, Index: 1}}},
	}
	n, err := raft.Restore(config, base, tail, 2)
	if err != nil {
		t.Fatal(err)
	}

	out := n.Step(0, raft.Wake{})
	if n.State().Lost != (raft.Position{}) || len(out.Writes) != 1 || out.Writes[0].Record != (raft.Loss{}) {
		t.Errorf("lost up to %v, writes %v", n.State().Lost, out.Writes)
	}
}

// TestEmptyInputs: an input without any field set does no harm, whatever the member's role.
func TestEmptyInputs(t *testing.T) {
	for _, in := range []raft.Input{
		raft.Receive{},
		raft.Receive{From: 1},
		raft.Propose{},
		raft.ProposeBatch{},
		raft.ProposeBatch{Proposals: make([]raft.Propose, 2)},
		raft.Read{},
		raft.Change{},
		raft.Transfer{},
		raft.Written{},
		raft.SnapshotTaken{},
		raft.SnapshotUnreadable{},
		raft.SnapshotReceived{},
		raft.SnapshotReceived{OK: true},
	} {
		for _, m := range clusterWithLeader(t).members {
			before := m.node.Last()
			out := m.node.Step(m.clock, in)
			if out.Violation != nil || len(out.Writes) > 0 || m.node.Last() != before {
				t.Errorf("S%d, %T%+v: writes %v, %v", m.id, in, in, out.Writes, out.Violation)
			}
			for _, s := range out.Sends {
				if s.To == 0 {
					t.Errorf("S%d, %T%+v: sends %s to nobody", m.id, in, in, describe(s.Message))
				}
			}
		}
	}
}

// TestForeignProposal: a proposal whose response would get lost is ignored, and the output says so.
func TestForeignProposal(t *testing.T) {
	for _, m := range clusterWithLeader(t).members {
		for _, id := range []raft.RequestID{{}, {Member: 9, Incarnation: 1, Sequence: 1}, {Member: m.id, Incarnation: 7, Sequence: 1}} {
			p := raft.Propose{Request: id, Data: "x"}
			for _, in := range []raft.Input{p, raft.ProposeBatch{Proposals: []raft.Propose{p}}} {
				if out := m.node.Step(m.clock, in); out.Ignored != raft.Malformed || len(out.Sends)+len(out.Writes) > 0 {
					t.Errorf("S%d, %T of %v: ignored: %v, %+v", m.id, in, id, out.Ignored, out)
				}
			}
		}
	}
}

func TestReceiveWithoutMessage(t *testing.T) {
	node := clusterWithLeader(t).members[1].node
	if out := node.Step(0, raft.Receive{From: 1}); out.Ignored != raft.Malformed || len(out.Sends) > 0 {
		t.Errorf("ignored: %v, sends %v", out.Ignored, out.Sends)
	}
}
