package workload

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)
import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"pgregory.net/rapid"
)

// talk steps a workload by hand: it checks each request and supplies the response.
type talk struct {
	t        *testing.T
	workload raftsim.Workload
	turn     *raftsim.Turn
	last     kv.Request
}

func talkTo(t *testing.T, w raftsim.Workload) *talk {
	turn := raftsim.NewTurn(1)
	turn.Name = "ann"
	return &talk{t: t, workload: w, turn: turn}
}

// retryPause is the pause of a client without a request.
const retryPause = 10 * unit.Millisecond

// rewind makes the next choices the same as those of a first turn.
func (k *talk) rewind() {
	turn := raftsim.NewTurn(1)
	turn.Name, turn.Now, turn.Last, turn.Claim = k.turn.Name, k.turn.Now, k.turn.Last, k.turn.Claim
	k.turn = turn
}

// says checks the next request, as text. "" means none, and "done" the end.
func (k *talk) says(want string) *talk {
	k.t.Helper()
	k.turn.Pause = 0
	r, ok := k.workload.Next(k.turn)
	got := ""
	switch {
	case !ok:
		got = "done"
	case r != nil:
		got = r.String()
	}
	if got != want {
		k.t.Fatalf("at %d it sends %q, want %q", k.turn.Now, got, want)
	}
	k.last, k.turn.Last = r, nil
	return k
}

// hears gives the workload a response, an error or an unknown outcome, at a given time.
func (k *talk) hears(at unit.Time, response kv.Response, err error) *talk {
	k.turn.Last = &raftsim.LastResult{Request: k.last, Called: k.turn.Now + k.turn.Pause, Response: response, Err: err}
	k.turn.Now = at
	return k
}

func (k *talk) waits() *talk {
	k.turn.Now += max(k.turn.Pause, retryPause)
	return k
}

func (k *talk) claims(token kv.Revision) *talk {
	k.t.Helper()
	if k.turn.Claim.Token != token {
		k.t.Fatalf("at %d it claims %v, want token %d", k.turn.Now, k.turn.Claim, token)
	}
	return k
}

func at(r kv.Revision) kv.Header { return kv.Header{Revision: r} }

func yes(r kv.Revision) kv.Response {
	return kv.TxnResponse{Header: at(r), Succeeded: true, Responses: []kv.Response{kv.PutResponse{Header: at(r)}}}
}

func no(r kv.Revision, pairs ...kv.KeyValue) kv.Response {
	return kv.TxnResponse{Header: at(r), Responses: []kv.Response{kv.RangeResponse{Header: at(r), KVs: pairs, Count: int64(len(pairs))}}}
}

func granted(id kv.LeaseID, ttl kv.TTL) kv.Response { return kv.LeaseGrantResponse{ID: id, TTL: ttl} }

func alive(ttl kv.TTL) kv.Response { return kv.LeaseKeepAliveResponse{ID: firstID, TTL: ttl} }

const (
	grantFirst  = "lease grant 9 --id=100000001"
	grantSecond = "lease grant 9 --id=100000002"
	keepFirst   = "lease keep-alive --once 100000001"
	acquire1    = `txn create(lock)=0 → put lock ann --lease=100000001 else get lock`
	acquire2    = `txn create(lock)=0 → put lock ann --lease=100000002 else get lock`
	firstID     = kv.LeaseID(1<<32 + 1)
)

func aLock(fenced bool) *Lock {
	return &Lock{Key: "lock", Resource: "precious", Fenced: fenced, TTL: 9, Work: unit.Range{Min: unit.Second, Max: unit.Second}, Writes: 2, Rounds: 2}
}

func TestLockConversation(t *testing.T) {
	k := talkTo(t, aLock(true)).says(grantFirst)
	k.hears(unit.Second, granted(firstID, 9), nil).says(acquire1)
	// The lock is taken. Meanwhile the lease is kept alive.
	k.hears(2*unit.Second, no(7, kv.KeyValue{Key: "lock", CreateRevision: 5, Lease: 1}), nil).claims(0).says(acquire1)
	k.hears(4*unit.Second, no(7, kv.KeyValue{Key: "lock", CreateRevision: 5, Lease: 1}), nil).says(keepFirst)
	k.hears(5*unit.Second, alive(9), nil).says(acquire1)
	// The response is lost, but the next attempt finds that the client has the lock.
	k.hears(6*unit.Second, nil, nil).claims(0).says(acquire1)
	k.hears(6*unit.Second, no(8, kv.KeyValue{Key: "lock", CreateRevision: 8, Lease: firstID}), nil)
	k.says(`txn create(lock)=8 → put precious "8 ann.1"`).claims(8)
	if k.turn.Pause != unit.Second {
		t.Errorf("it works for %d", k.turn.Pause)
	}
	// A write without a response is not repeated.
	k.hears(7*unit.Second, nil, nil).says(`txn create(lock)=8 → put precious "8 ann.2"`).claims(8)
	k.hears(8*unit.Second, yes(10), nil).says(keepFirst)
	k.hears(9*unit.Second, alive(9), nil)
	k.rewind()
	k.says("txn create(lock)=8 → del lock").claims(0)
	k.hears(10*unit.Second, yes(11), nil).says(acquire1)
	k.hears(11*unit.Second, yes(12), nil).says(`txn create(lock)=12 → put precious "12 ann.3"`).claims(12)
	// The write was refused because of the fencing token.
	k.hears(12*unit.Second, kv.TxnResponse{Header: at(15)}, nil).says("lease revoke 100000001").claims(0)
	k.hears(13*unit.Second, nil, nil).says("done")
}

// When the client learns in any way that its lease is gone, it gives up the lock and the lease.
func TestLockLosesItsLease(t *testing.T) {
	held := func() *talk {
		k := talkTo(t, aLock(false)).says(grantFirst).hears(unit.Second, granted(firstID, 9), nil).says(acquire1)
		return k.hears(2*unit.Second, yes(5), nil).says(`put precious "5 ann.1"`).claims(5)
	}
	held().hears(9*unit.Second, kv.PutResponse{}, nil).says(grantSecond).claims(0)
	k := held().hears(8*unit.Second, kv.PutResponse{}, nil).says(keepFirst).claims(5)
	k.hears(8*unit.Second, alive(0), nil).says(grantSecond).claims(0)
	// The keep-alive is retried after errors and timeouts, until the lease may have expired.
	k = held().hears(8*unit.Second, kv.PutResponse{}, nil).says(keepFirst)
	k.hears(8*unit.Second+1, nil, errRefused).says(keepFirst).claims(5)
	k.hears(8*unit.Second+2, nil, nil).says(keepFirst).claims(5)
	k.hears(9*unit.Second, nil, nil).says(grantSecond).claims(0)
	// A grant without a response is retried. The lease starts with the first request.
	k = talkTo(t, aLock(false)).says(grantFirst).hears(8*unit.Second, nil, nil).says(grantFirst)
	k.hears(8*unit.Second, nil, kv.ErrLeaseExists).says(keepFirst)
	k = talkTo(t, aLock(false)).says(grantFirst).hears(10*unit.Second, nil, nil).says(grantFirst)
	k.hears(10*unit.Second, nil, kv.ErrLeaseExists).says(grantSecond)
	// The lease is gone when it is first used.
	k = talkTo(t, aLock(false)).says(grantFirst).hears(unit.Second, granted(firstID, 9), nil).says(acquire1)
	k.hears(2*unit.Second, nil, kv.ErrLeaseNotFound).says(grantSecond).hears(3*unit.Second, granted(firstID+1, 9), nil).says(acquire2)
}

// A holder checks before its work that it has the lock, but not before it writes. It divides
// its work, so that the lease can be kept alive.
func TestLockWorksLong(t *testing.T) {
	l := aLock(false)
	l.Work = unit.Range{Min: 7 * unit.Second, Max: 7 * unit.Second}
	k := talkTo(t, l).says(grantFirst).hears(0, granted(firstID, 9), nil).says(acquire1)
	k.hears(0, yes(5), nil).says("").waits().says("").waits().says(keepFirst).hears(6*unit.Second, alive(9), nil)
	k.says(`put precious "5 ann.1"`)
	if k.turn.Now != 6*unit.Second || k.turn.Pause != unit.Second {
		t.Errorf("it writes %d after %d", k.turn.Pause, k.turn.Now)
	}
}

func lockers(fenced bool) []raftsim.Workload {
	var all []raftsim.Workload
	for range 3 {
		all = append(all, &Lock{Key: "lock", Resource: "precious", Fenced: fenced, TTL: 2, Work: unit.Range{Min: 0, Max: unit.Second}, Writes: 2, Rounds: 3})
	}
	return all
}

// With all kinds of faults, holders have different tokens, with fencing no client writes after
// it has lost the lock, and all clients finish. Clients can believe at the same time that they
// hold the lock, also with fencing.
func TestLocksOnFakeCluster(t *testing.T) {
	for _, fenced := range []bool{true, false} {
		t.Run(fmt.Sprint("fenced ", fenced), func(t *testing.T) {
			stale, overlapping, rejected := 0, 0, 0
			rapid.Check(t, func(t *rapid.T) {
				s := newFakeCluster(t, lockers(fenced)...)
				s.run()
				overlapping += s.overlaps
				stale += s.broken(lockers(fenced)[0].(*Lock).Fencing())
				rejected += s.asked(func(op *raftsim.Op) bool {
					r, ok := op.Request.(kv.TxnRequest)
					return ok && len(r.Failure) == 0 && r.Compare[0].Number != 0 && op.Response != nil && !succeeded(op.Response)
				})
			})
			if !testing.Short() && (fenced != (stale == 0)) {
				t.Errorf("%d stale writes", stale)
			}
			if overlapping == 0 || fenced && rejected == 0 {
				t.Errorf("%d holdings overlap, %d writes and releases are rejected", overlapping, rejected)
			}
		})
	}
}
