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

const (
	campaign1 = `txn create(e/100000001)=0 → put e/100000001 ann --lease=100000001 else get e/100000001`
	observe   = "get --prefix e/ --limit=1 --order=ASCEND --sort-by=CREATE"
	proclaim1 = "txn create(e/100000001)=7 → put e/100000001 ann.1 --lease=100000001"
	proclaim3 = "txn create(e/100000001)=7 → put e/100000001 ann.3 --lease=100000001"
	proclaim2 = "txn create(e/100000001)=7 → put e/100000001 ann.2 --lease=100000001"
)

func anElection() *Election {
	return &Election{Prefix: "e/", TTL: 9, Term: unit.Range{Min: 5 * unit.Second, Max: 5 * unit.Second}, Pause: unit.Range{Min: unit.Second, Max: unit.Second}, Terms: 1}
}

func oldest(revision kv.Revision) kv.Response {
	return kv.RangeResponse{Header: at(revision), KVs: []kv.KeyValue{{Key: "e/x", CreateRevision: revision}}, Count: 1}
}

func TestElectionConversation(t *testing.T) {
	k := talkTo(t, anElection()).says(grantFirst).hears(0, granted(firstID, 9), nil).says(campaign1)
	// The response is lost, but the retry finds the candidate's own key.
	k.hears(unit.Second, nil, nil).says(campaign1)
	k.hears(unit.Second, no(8, kv.KeyValue{Key: "e/100000001", CreateRevision: 7, Lease: firstID}), nil).says(observe).claims(0)
	k.hears(2*unit.Second, oldest(5), nil).says(observe).claims(0)
	k.hears(2*unit.Second, nil, errRefused).says(observe)
	k.hears(3*unit.Second, oldest(7), nil).says(proclaim1).claims(7)
	k.hears(3*unit.Second, nil, nil).says(proclaim2)
	k.hears(4*unit.Second, yes(12), nil).says(keepFirst).hears(5*unit.Second, alive(9), nil).claims(7)
	k.says(proclaim3).hears(8*unit.Second, yes(13), nil).says(keepFirst).hears(8*unit.Second, alive(9), nil)
	k.rewind()
	k.says("txn create(e/100000001)=7 → del e/100000001").claims(0)
	k.hears(9*unit.Second, yes(13), nil).says("lease revoke 100000001").hears(9*unit.Second, kv.LeaseRevokeResponse{}, nil).says("done")
}

// A leader whose key is gone stops leading. A candidate does not wait for newer ones.
func TestElectionLost(t *testing.T) {
	k := talkTo(t, anElection()).says(grantFirst).hears(0, granted(firstID, 9), nil).says(campaign1)
	k.hears(unit.Second, yes(7), nil).says(observe).hears(unit.Second, oldest(8), nil).says(campaign1)
	k.hears(unit.Second, yes(7), nil).says(observe).hears(unit.Second, kv.RangeResponse{}, nil).says(campaign1)
	k.hears(unit.Second, yes(7), nil).says(observe).hears(unit.Second, oldest(7), nil).says(proclaim1).claims(7)
	k.hears(2*unit.Second, kv.TxnResponse{Header: at(20)}, nil).claims(7).says("lease revoke 100000001").claims(0)

	k = talkTo(t, anElection()).says(grantFirst).hears(0, granted(firstID, 9), nil).says(campaign1)
	k.hears(unit.Second, yes(7), nil).says(observe).hears(unit.Second, oldest(7), nil).says(proclaim1).claims(7)
	k.hears(9*unit.Second, yes(8), nil).says("done").claims(0)
}

// All candidates become leader at some time, each with its own token. Two clients believe that
// they lead at the same time only if one was paused.
func TestElectionsOnFakeCluster(t *testing.T) {
	overlapping, led := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		var all []raftsim.Workload
		for range 3 {
			all = append(all, &Election{Prefix: "e/", TTL: 2, Term: unit.Range{Min: 0, Max: 5 * unit.Second}, Pause: unit.Range{Min: 0, Max: unit.Second}, Terms: 2})
		}
		s := newFakeCluster(t, all...)
		s.run()
		overlapping += s.overlaps
		led += s.holdings
	})
	if !testing.Short() && (overlapping == 0 || led < 550) {
		t.Errorf("%d terms, %d overlap", led, overlapping)
	}
}
