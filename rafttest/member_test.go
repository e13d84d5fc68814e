package rafttest_test

import (
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// boastingRaft is correct, except that State can report the wrong role.
type boastingRaft struct {
	*peers.Raft
	// campaign is the term of its last election, and led the last term in which it has sent entries.
	campaign, led int
	boasts        func(r *boastingRaft, term int) bool
}

func (r *boastingRaft) State() (term int, leader bool) {
	term, leader = r.Raft.State()
	return term, leader || r.boasts(r, term)
}

// boastingClient tells raft which requests it sends.
type boastingClient struct {
	peers.Client
	raft *boastingRaft
}

func (c boastingClient) Call(method string, args, reply any) error {
	switch request := args.(type) {
	case peers.RequestVoteArgs:
		c.raft.campaign = request.Term
	case peers.AppendEntriesArgs:
		c.raft.led = request.Term
	}
	return c.Client.Call(method, args, reply)
}

func TestStateInNewTerm(t *testing.T) {
	for name, boasts := range map[string]func(*boastingRaft, int) bool{
		"correct":        func(*boastingRaft, int) bool { return false },
		"candidate":      func(r *boastingRaft, term int) bool { return r.campaign == term },
		"deposed leader": func(r *boastingRaft, term int) bool { return r.led > 0 && r.campaign < term },
	} {
		start := func(n *rafttest.Node) rafttest.Raft {
			r := &boastingRaft{boasts: boasts}
			config := peers.Config{ID: n.ID(), Clients: make([]peers.Client, n.Members()), Save: n.Save, Apply: n.Apply}
			config.Saved, _ = n.Saved()
			for peer := range config.Clients {
				if peer != n.ID() {
					config.Clients[peer] = boastingClient{n.Client(peer), r}
				}
			}
			r.Raft = peers.New(config)
			return r
		}

		var f *trace.Finding
		for seed := uint64(0); f == nil && seed < 5; seed++ {
			f = rafttest.TraceOf(t, start, seed).Finding
		}
		isClaim := func(e *trace.Event) bool { return e.Kind == trace.ClaimedLeadership }
		if (f == nil) != (name == "correct") || (f != nil && !slices.ContainsFunc(f.Events, isClaim)) {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}
