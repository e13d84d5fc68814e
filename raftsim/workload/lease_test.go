package workload

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)
import (
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"pgregory.net/rapid"
)

func TestLeaseConversation(t *testing.T) {
	l := &Lease{Prefix: "s/", TTL: 8, Life: unit.Range{Min: 20 * unit.Second, Max: 20 * unit.Second}, Rounds: 2}
	k := talkTo(t, l).says("lease grant 8 --id=100000001").hears(0, granted(firstID, 8), nil)
	k.says("put s/ann ann --lease=100000001").hears(unit.Second, nil, nil).says("put s/ann ann --lease=100000001")
	k.hears(2*unit.Second, kv.PutResponse{}, nil)
	// It waits, requests the remaining time, and keeps the lease alive.
	asked := 0
	for k.turn.Now < 22*unit.Second {
		k.turn.Pause = 0
		r, _ := l.Next(k.turn)
		k.last = r
		switch r.(type) {
		case nil:
			k.turn.Last = nil
			k.waits()
		case kv.LeaseKeepAliveRequest:
			k.hears(k.turn.Now, alive(8), nil)
		case kv.LeaseTimeToLiveRequest:
			asked++
			k.hears(k.turn.Now, kv.LeaseTimeToLiveResponse{ID: firstID, TTL: 3}, nil)
		default:
			t.Fatalf("at %d it sends %v", k.turn.Now, r)
		}
	}
	if asked == 0 {
		t.Error("it never asks for the time that is left")
	}
	k.says("lease revoke 100000001").hears(23*unit.Second, kv.LeaseRevokeResponse{}, nil).says("lease grant 8 --id=100000002")
	// The next lease expires.
	l.Expire = unit.Always
	k.hears(23*unit.Second, granted(firstID+1, 8), nil).says("put s/ann ann --lease=100000002").hears(23*unit.Second, kv.PutResponse{}, nil)
	l.Next(k.turn)
	k.turn.Last, k.turn.Now = nil, 43*unit.Second
	l.session.until = 45 * unit.Second
	k.says("").waits()
	if k.turn.Now != 53*unit.Second {
		t.Errorf("it reads the key at %d", k.turn.Now)
	}
	k.says("get s/ann").hears(53*unit.Second, kv.RangeResponse{}, nil).says("done")
}

// The client notices that a lease is gone too early, and requests another one.
func TestLeaseGone(t *testing.T) {
	registered := func() *talk {
		k := talkTo(t, &Lease{Prefix: "s/", TTL: 9, Life: unit.Range{Min: 20 * unit.Second, Max: 20 * unit.Second}})
		return k.says(grantFirst).hears(0, granted(firstID, 9), nil).says("put s/ann ann --lease=100000001").hears(unit.Second, kv.PutResponse{}, nil)
	}
	k := registered()
	k.turn.Now = 5 * unit.Second
	k.says(keepFirst).hears(6*unit.Second, alive(0), nil).says(grantSecond)
	k = registered()
	k.last, k.turn.Last = kv.LeaseTimeToLiveRequest{ID: firstID}, nil
	k.hears(2*unit.Second, kv.LeaseTimeToLiveResponse{ID: firstID, TTL: -1}, nil).says(grantSecond)
	k = registered()
	k.turn.Now = 10 * unit.Second
	k.says(grantSecond)
}

// Leases are revoked or expire. A key whose lease has expired is gone.
func TestLeasesOnFakeCluster(t *testing.T) {
	revoked, expired := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		var all []raftsim.Workload
		for range 3 {
			all = append(all, &Lease{Prefix: "s/", TTL: 2, Life: unit.Range{Min: 0, Max: 5 * unit.Second}, Expire: unit.Always / 2, Rounds: 4})
		}
		s := newFakeCluster(t, all...)
		s.run()
		revoked += s.asked(func(op *raftsim.Op) bool { _, ok := op.Request.(kv.LeaseRevokeRequest); return ok })
		expired += s.asked(func(op *raftsim.Op) bool {
			found, ok := op.Response.(kv.RangeResponse)
			return ok && len(found.KVs) == 0
		})
	})
	if revoked == 0 || expired == 0 {
		t.Errorf("%d leases are revoked, %d expire", revoked, expired)
	}
}
