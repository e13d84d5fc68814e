package raft_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
)

// clusterAfter returns the cluster after the commands of a transcript.
func clusterAfter(t *testing.T, commands ...string) *cluster {
	t.Helper()
	var s script
	if _, err := s.run("> " + strings.Join(commands, "\n> ")); err != nil {
		t.Fatal(err)
	}
	return s.c
}

// bulkAppend returns a message of a bulk transfer, in term 2, with one entry after prev.
func bulkAppend(prev raft.Position, term raft.Term, data string) raft.Receive {
	e := raft.Entry{Term: term, Index: prev.Index + 1, Data: data}
	m := &raft.AppendEntries{Term: 2, Prev: prev, Entries: []raft.Entry{e}, Bulk: true}
	return raft.Receive{From: 1, Message: m}
}

// The link may have slowed down while it was idle, so a transfer starts with small messages again.
func TestThroughputIsForgottenWhenIdle(t *testing.T) {
	batch := "propose S1" + strings.Repeat(" "+strings.Repeat("x", 900), 3)
	for idle, want := range map[string]int{"wait 1": 3, "wait 21": 1} {
		c := clusterAfter(t, "cluster 2 etcd", "elect S1", batch, "wait 1", "settle", idle, batch)
		if got := len(c.inflight[0].message.(*raft.AppendEntries).Entries); got != want {
			t.Errorf("after %q, the first message has %d entries, want %d", idle, got, want)
		}
	}
}

// On a slow link, the heartbeats carry the entries, instead of adding their own headers.
func TestHeartbeatCarriesEntriesBeyondWindow(t *testing.T) {
	batch := "propose S1" + strings.Repeat(" "+strings.Repeat("x", 992), 12)
	c := clusterAfter(t, "cluster 2 etcd window 64", "elect S1", batch, "timeout S1")
	last := c.inflight[len(c.inflight)-1].message.(*raft.AppendEntries)
	if len(c.inflight) != 9 || last.Entries == nil {
		t.Errorf("%d messages are in flight, and the last is %s", len(c.inflight), describe(last))
	}
}

// Entries from the reorder buffer pass the same consistency check as others (§5.3).
func TestBufferedEntriesMustMatch(t *testing.T) {
	for prevTerm, want := range map[raft.Term]raft.Index{1: 2, 2: 3} {
		follower := clusterWithLeader(t).members[1].node
		follower.Step(0, bulkAppend(raft.Position{Term: prevTerm, Index: 2}, prevTerm, "b"))
		out := follower.Step(0, bulkAppend(raft.Position{Term: 1, Index: 1}, 2, "a"))
		if last := follower.Last(); last.Index != want || out.Violation != nil {
			t.Errorf("with Prev.Term %d, the log ends at %v, want %d; %v", prevTerm, last, want, out.Violation)
		}
	}
}

func TestReorderBufferIsBoundedInBytes(t *testing.T) {
	follower := clusterAfter(t, "cluster 2 etcd bytes 8", "elect S1").members[1].node
	for i, want := range []bool{true, true, false} {
		out := follower.Step(0, bulkAppend(raft.Position{Term: 2, Index: raft.Index(5 + i)}, 2, "four"))
		if reply := out.Sends[0].Message.(*raft.AppendEntriesReply); reply.Buffered != want {
			t.Errorf("message %d gets the reply %s", i, describe(reply))
		}
	}
}

func TestChunksOfRedundantSnapshotAreFreed(t *testing.T) {
	follower := clusterWithLeader(t).members[1].node
	last := raft.Position{Term: 2, Index: 2}
	snapshot := raft.Snapshot{Last: last, Members: follower.Members(), Size: 2}
	chunk := &raft.InstallSnapshot{Term: 2, Snapshot: snapshot, Offset: 1, Length: 1, Data: "x"}
	follower.Step(0, raft.Receive{From: 1, Message: chunk})
	before := follower.NumEarlyChunks()

	follower.Step(0, bulkAppend(raft.Position{Term: 1, Index: 1}, 2, "a"))
	follower.Step(0, raft.Receive{From: 1, Message: &raft.AppendEntries{Term: 2, Prev: last, Commit: 2}})
	if after := follower.NumEarlyChunks(); before != 1 || after != 0 {
		t.Errorf("%d chunks are buffered during the transfer, and %d afterwards", before, after)
	}
}
