package workload

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

const (
	campaign1 = `txn create(e/100000001)=0 → put e/100000001 ann --lease=100000001 else get e/100000001`
	observe   = "get --prefix e/ --limit=1 --order=ASCEND --sort-by=CREATE"
	proclaim1 = "txn create(e/100000001)=7 → put e/100000001 ann.1 --lease=100000001"
	proclaim3 = "txn create(e/100000001)=7 → put e/100000001 ann.3 --lease=100000001"
	proclaim2 = "txn create(e/100000001)=7 → put e/100000001 ann.2 --lease=100000001"
)

func newTestElection() *Election {
	return &Election{Prefix: "e/", TTL: 9, Term: unit.Range{Min: 5 * unit.Second, Max: 5 * unit.Second}, Pause: unit.Range{Min: unit.Second, Max: unit.Second}, Terms: 1}
}

func oldest(revision kv.Revision) kv.Response {
	return kv.RangeResponse{Header: header(revision), KVs: []kv.KeyValue{{Key: "e/x", CreateRevision: revision}}, Count: 1}
}

func TestElectionRequests(t *testing.T) {
	k := newDriver(t, newTestElection()).expectRequest(grantFirst).respond(0, granted(firstID, 9), nil).expectRequest(campaign1)
	// The response is lost, but the retry finds the candidate's own key.
	k.respond(unit.Second, nil, nil).expectRequest(campaign1)
	k.respond(unit.Second, txnFailed(8, kv.KeyValue{Key: "e/100000001", CreateRevision: 7, Lease: firstID}), nil).expectRequest(observe).expectToken(0)
	k.respond(2*unit.Second, oldest(5), nil).expectRequest(observe).expectToken(0)
	k.respond(2*unit.Second, nil, errRefused).expectRequest(observe)
	k.respond(3*unit.Second, oldest(7), nil).expectRequest(proclaim1).expectToken(7)
	k.respond(3*unit.Second, nil, nil).expectRequest(proclaim2)
	k.respond(4*unit.Second, txnSucceeded(12), nil).expectRequest(keepFirst).respond(5*unit.Second, keptAlive(9), nil).expectToken(7)
	k.expectRequest(proclaim3).respond(8*unit.Second, txnSucceeded(13), nil).expectRequest(keepFirst).respond(8*unit.Second, keptAlive(9), nil)

	k.rewind()
	k.expectRequest("txn create(e/100000001)=7 → del e/100000001").expectToken(0)
	k.respond(9*unit.Second, txnSucceeded(13), nil).expectRequest("lease revoke 100000001").respond(9*unit.Second, kv.LeaseRevokeResponse{}, nil).expectRequest("done")
}

// A leader whose key is gone stops leading. A candidate does not wait for newer ones.
func TestElectionLost(t *testing.T) {
	k := newDriver(t, newTestElection()).expectRequest(grantFirst).respond(0, granted(firstID, 9), nil).expectRequest(campaign1)
	k.respond(unit.Second, txnSucceeded(7), nil).expectRequest(observe).respond(unit.Second, oldest(8), nil).expectRequest(campaign1)
	k.respond(unit.Second, txnSucceeded(7), nil).expectRequest(observe).respond(unit.Second, kv.RangeResponse{}, nil).expectRequest(campaign1)
	k.respond(unit.Second, txnSucceeded(7), nil).expectRequest(observe).respond(unit.Second, oldest(7), nil).expectRequest(proclaim1).expectToken(7)
	k.respond(2*unit.Second, kv.TxnResponse{Header: header(20)}, nil).expectToken(7).expectRequest("lease revoke 100000001").expectToken(0)

	k = newDriver(t, newTestElection()).expectRequest(grantFirst).respond(0, granted(firstID, 9), nil).expectRequest(campaign1)
	k.respond(unit.Second, txnSucceeded(7), nil).expectRequest(observe).respond(unit.Second, oldest(7), nil).expectRequest(proclaim1).expectToken(7)
	k.respond(9*unit.Second, txnSucceeded(8), nil).expectRequest("done").expectToken(0)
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
