package raftsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// runBursts lets many clients send the same request to a follower at once, three times, and settles.
func runBursts(t *testing.T, c Config, clients int, timeout unit.Time, request kv.Request) *World {
	t.Helper()
	c.Schedule = []action.Scheduled{{At: 0, Action: action.Timeout{Member: 2}}, {At: 3*unit.Second + 1, Action: action.Settle{Within: 600 * unit.Second}}}
	for i := range clients {
		name := fmt.Sprint("c", i)
		c.Clients = append(c.Clients, Client{Name: name, Manual: true, Timeout: timeout})
		for at := unit.Second; at <= 3*unit.Second; at += unit.Second {
			c.Schedule = append(c.Schedule, action.Scheduled{At: at, Action: action.Invoke{Client: name, Member: 1, Request: request}})
		}
	}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(60 * unit.Second)
	return w
}

// deafCore ignores one kind of message.
type deafCore struct {
	*raft.Node
	kind raft.MessageKind
}

func (c deafCore) Step(now time.Duration, in raft.Input) *raft.Output {
	if r, ok := in.(raft.Receive); ok && raft.KindOf(r.Message) == c.kind {
		in = raft.Wake{}
	}
	return c.Node.Step(now, in)
}

func TestResponsivenessFindsDroppedRequests(t *testing.T) {
	for kind, request := range map[raft.MessageKind]kv.Request{
		raft.KindForwardProposal: kv.PutRequest{Key: "k"},
		raft.KindReadIndexReply:  kv.LeaseKeepAliveRequest{ID: 1},
	} {
		c := DefaultConfig(3)
		c.Core = func(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
			n, err := raft.Restore(c, base, tail, i)
			return deafCore{n, kind}, err
		}
		if v := runBursts(t, c, 1, unit.Second, request).Violation(); v == nil || v.Property != "Responsiveness" {
			t.Errorf("without %v: %v", kind, v)
		}
	}
}

// Impatient clients and a long backlog are no violation.
func TestResponsivenessAcceptsSlowClusters(t *testing.T) {
	c := DefaultConfig(3)
	c.Batch, c.Snapshots.Every = 1, 0
	c.Network.Latency.Range = unit.Range{Min: 100 * unit.Millisecond, Max: 100 * unit.Millisecond}
	c.Timing.Election = unit.Range{Min: 300 * unit.Millisecond, Max: 400 * unit.Millisecond}
	w := runBursts(t, c, 1000, unit.Millisecond, kv.PutRequest{Key: "k"})
	last := w.Op(w.Record().OpOfEffect(w.Record().NumEffects() - 1))
	if waited := last.Effect.At - last.Called; waited < maxResponseRounds*c.responseRound() {
		t.Errorf("a backlog of %v is too short for this test", waited)
	}
	if v := w.Violation(); v != nil {
		t.Error(v)
	}
}

// A keep-alive between the expiry of a lease and its revocation waits, and then finds no lease.
func TestKeepAliveOfExpiredLease(t *testing.T) {
	for _, member := range []action.Target{1, 2} {
		c := DefaultConfig(3)
		c.Disk.Sync = unit.Range{Min: 45 * unit.Millisecond, Max: 45 * unit.Millisecond}
		c.Clients = []Client{{Name: "A", Manual: true, Timeout: 140 * unit.Millisecond}}
		c.Schedule = []action.Scheduled{{At: 0, Action: action.Timeout{Member: 1}}}
		w, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		w.Run(unit.Second)
		if _, err := w.Send("A", 1, kv.LeaseGrantRequest{ID: 7, TTL: 1}); err != nil {
			t.Fatal(err)
		}
		w.Run(unit.Second)
		response, err := w.Send("A", member, kv.LeaseKeepAliveRequest{ID: 7})
		if err != nil || response.(kv.LeaseKeepAliveResponse).TTL != 0 {
			t.Errorf("at %v: %v, %v", member, response, err)
		}
	}
}
