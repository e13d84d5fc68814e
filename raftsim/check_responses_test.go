package raftsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
)

// runBursts lets many clients send the same request to a follower at once, three times, and settles.
func runBursts(t *testing.T, c Config, clients int, timeout Time, request kv.Request) *World {
	t.Helper()
	c.Schedule = []Scheduled{{0, TimeOut{2}}, {3*Second + 1, Settle{600 * Second}}}
	for i := range clients {
		name := fmt.Sprint("c", i)
		c.Clients = append(c.Clients, Client{Name: name, Manual: true, Timeout: timeout})
		for at := Second; at <= 3*Second; at += Second {
			c.Schedule = append(c.Schedule, Scheduled{at, Invoke{Client: name, Member: 1, Request: request}})
		}
	}
	w, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(60 * Second)
	return w
}

// deafCore ignores one kind of message.
type deafCore struct {
	*raft.Node
	kind MessageKind
}

func (c deafCore) Step(now time.Duration, in raft.Input) *raft.Output {
	if r, ok := in.(raft.Receive); ok && KindOf(r.Message) == c.kind {
		in = raft.Wake{}
	}
	return c.Node.Step(now, in)
}

func TestResponsivenessFindsDroppedRequests(t *testing.T) {
	for kind, request := range map[MessageKind]kv.Request{
		KindForwardProposal: kv.PutRequest{Key: "k"},
		KindReadIndexReply:  kv.LeaseKeepAliveRequest{ID: 1},
	} {
		c := Default(3)
		c.Core = func(c raft.Config, base raft.Base, tail []raft.Record, i raft.Incarnation) (replica.Core, error) {
			n, err := raft.Restore(c, base, tail, i)
			return deafCore{n, kind}, err
		}
		if v := runBursts(t, c, 1, Second, request).Violation(); v == nil || v.Property != "Responsiveness" {
			t.Errorf("without %v: %v", kind, v)
		}
	}
}

// Impatient clients and a long backlog are no violation.
func TestResponsivenessAcceptsSlowClusters(t *testing.T) {
	c := Default(3)
	c.Batch, c.Snapshots.Every = 1, 0
	c.Network.Latency.Range = Range{100 * Millisecond, 100 * Millisecond}
	c.Timing.Election = Range{300 * Millisecond, 400 * Millisecond}
	w := runBursts(t, c, 1000, Millisecond, kv.PutRequest{Key: "k"})
	last := w.Op(w.OpOfEffect(w.Effects() - 1))
	if waited := last.Effect.At - last.Called; waited < maxResponseRounds*c.responseRound() {
		t.Errorf("a backlog of %v is too short for this test", waited)
	}
	if v := w.Violation(); v != nil {
		t.Error(v)
	}
}

// A keep-alive between the expiry of a lease and its revocation waits, and then finds no lease.
func TestKeepAliveOfExpiredLease(t *testing.T) {
	for _, member := range []Target{1, 2} {
		c := Default(3)
		c.Disk.Sync = Range{45 * Millisecond, 45 * Millisecond}
		c.Clients = []Client{{Name: "A", Manual: true, Timeout: 140 * Millisecond}}
		c.Schedule = []Scheduled{{0, TimeOut{1}}}
		w, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		w.Run(Second)
		if _, err := w.Ask("A", 1, kv.LeaseGrantRequest{ID: 7, TTL: 1}); err != nil {
			t.Fatal(err)
		}
		w.Run(Second)
		response, err := w.Ask("A", member, kv.LeaseKeepAliveRequest{ID: 7})
		if err != nil || response.(kv.LeaseKeepAliveResponse).TTL != 0 {
			t.Errorf("at %v: %v, %v", member, response, err)
		}
	}
}
