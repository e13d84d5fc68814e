package etcdraft

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/raft"
)

// Each scenario violates a property if one of the adapter's safeguards is disabled, and none otherwise or with our
// core.
func TestSafeguardsAreNeeded(t *testing.T) {
	for _, x := range []struct {
		name     string
		options  Options
		property string
	}{
		{"send-before-sync", Options{SendBeforeSync: true}, "LeaderCompleteness"},
		{"read-before-commit", Options{ReadBeforeCommit: true}, fuzz.Linearizability},
		{"overlap-changes", Options{OverlapChanges: true, LeaderRemovesItself: true}, "Liveness"},
		{"leader-removes-itself", Options{LeaderRemovesItself: true}, "Liveness"},
		{"lease-reads", Options{LeaseReads: true}, fuzz.Linearizability},
	} {
		t.Run(x.name, func(t *testing.T) {
			text, err := os.ReadFile("testdata/" + x.name + ".scenario")
			if err != nil {
				t.Fatal(err)
			}
			c, err := fuzz.Parse(string(text))
			if err != nil {
				t.Fatal(err)
			}
			expectViolation(t, c, nil, "")
			expectViolation(t, c, Options{}.Core(), "")
			expectViolation(t, c, x.options.Core(), x.property)
		})
	}
}

func expectViolation(t *testing.T, c fuzz.Case, core *generate.Core, want string) {
	t.Helper()
	core.Apply(&c)
	if got, err := fuzz.Run(&c); err != nil || got.Property != want {
		t.Errorf("%+v, %v", got, err)
	}
}

// A new single voter defers the reads that learners forward, like its own, because nobody would send them again.
func TestForwardedReadBeforeCommit(t *testing.T) {
	members := raft.Configuration{Voters: []raft.ID{1}, Learners: []raft.ID{2}}
	config := raft.DefaultConfig(1)
	config.ElectionTimeout = func(raft.ID, raft.Term, int) time.Duration { return config.MinElectionTimeout }
	core, err := Options{}.Restore(config, raft.Base{Snapshot: raft.Snapshot{Members: members}}, nil, 1)
	if err != nil {
		t.Fatal(err)
	}

	var lastWrite raft.Written
	var readIndexes []raft.Index
	step := func(in raft.Input) {
		out := core.Step(0, in)
		for _, w := range out.Writes {
			lastWrite.Number = w.Number
		}
		for _, s := range out.Sends {
			if reply, ok := s.Message.(*raft.ReadIndexReply); ok {
				readIndexes = append(readIndexes, reply.Index)
			}
		}
	}

	step(raft.Campaign{})
	step(lastWrite) // the vote
	if core.Role() != raft.Leader || core.Commit() != 0 {
		t.Fatalf("a %v with commit index %d, want a leader with 0", core.Role(), core.Commit())
	}

	request := raft.RequestID{Member: 2, Incarnation: 1, Sequence: 1}
	step(raft.Receive{From: 2, Message: &raft.ReadIndex{Term: core.Term(), Request: request}})
	step(lastWrite) // the first entry
	if !slices.Equal(readIndexes, []raft.Index{1}) {
		t.Errorf("the learner got the read indexes %v, want [1]", readIndexes)
	}
}

// With more voters, the adapter must pass a forwarded read on to etcd's Raft, which defers it. Here, S2
// syncs the leader's first entry and forwards a read before a majority has that entry.
func TestForwardedReadWithFiveVoters(t *testing.T) {
	c, err := fuzz.Parse(`castaway 1
members 5
seed 1
rules paper forward noop
disk sync 1ms..20ms
at 10ms timeout S1
at 35ms client you@S2 get x
run 5s
`)
	if err != nil {
		t.Fatal(err)
	}
	expectViolation(t, c, Options{}.Core(), "")
}
