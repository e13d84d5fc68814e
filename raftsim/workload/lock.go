package workload

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/property"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Lock repeatedly acquires a lock and writes to a resource while holding it. The lock is a key that a client creates if
// it doesn't exist, attached to a lease that the holder keeps alive:
//
//	grant ─► acquire ─┬─ taken: again later, the lease kept alive
//	                  └─ held ─► work ─► write ─► work ─► write … ─► release
//
// A client stops believing that it holds the lock when its own clock says that the lease might have expired, or when it
// learns that the lease or the lock is gone. It checks this before working but not afterward, so if it's paused in
// between, it will write even though another client might hold the lock by then.
//
// Without Fenced, that write is a plain put. With Fenced, the store rejects it, because the write is a transaction that
// checks the fencing token (the create revision of the lock's key).
type Lock struct {
	// Key is the lock's key, and Resource the key that the lock protects. Each value written to Resource starts with
	// the writer's fencing token.
	Key, Resource string
	Fenced        bool
	// TTL is the time to live of the lock's lease, in seconds.
	TTL kv.TTL
	// Work is how long the lock holder waits before each write, to simulate a critical section.
	Work unit.Range
	// Writes is how many times the client writes to the protected key per lock acquisition; 0 means 1.
	Writes int
	// Rounds is how many times the client acquires the lock before it stops; 0 means unlimited.
	Rounds int

	session session
	step    lockPhase
	// token is the fencing token of the lock that the client believes it holds, or 0 if it holds none.
	token kv.Revision
	// written counts the client's writes since it last acquired the lock.
	written int
	// workDoneAt is when the simulated critical section ends, and the lock holder sends its next write.
	workDoneAt unit.Time
	// rounds counts the lock acquisitions, and totalWrites the writes to Resource across all of them.
	rounds, totalWrites int
}

// lockPhase is the phase of a Lock client. It identifies the request whose response the client is waiting for.
type lockPhase uint8

const (
	lockLease lockPhase = iota
	lockAcquire
	lockWrite
	lockRelease
)

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (l *Lock) Next(t *raftsim.Turn) (kv.Request, bool) {
	l.handleResult(t)
	// The fencing token is 0 while the client does not hold the lock.
	if l.token == 0 && l.Rounds > 0 && l.rounds >= l.Rounds {
		l.step = lockRelease
		return l.session.close()
	}

	request := l.session.grantOrKeepAlive(t, l.TTL)
	l.step = lockLease
	switch {
	case request != nil:
		return request, true
	case l.token == 0:
		l.step = lockAcquire
		return createOrGet(l.Key, t.Name, l.session.id), true
	case l.written < max(1, l.Writes):
		return l.work(t), true
	default:
		return l.release(t), true
	}
}

// handleResult updates the client's lease and lock ownership from t.Last, the result of its previous request.
func (l *Lock) handleResult(t *raftsim.Turn) {
	l.session.handleResult(t.Last)
	if t.Last != nil {
		response, ok := t.Last.Response.(kv.TxnResponse)
		switch {
		case ok && l.step == lockAcquire:
			if token := l.session.ownToken(response); token != 0 {
				l.markHeld(t, token)
			}
		case ok && l.step == lockWrite && !response.Succeeded:
			// A fenced write fails only if the lock was lost.
			l.markNotHeld(t)
		}
	}

	l.session.resetIfExpired(t.Now)
	if !l.session.granted {
		l.markNotHeld(t)
	}
}

// markHeld records that the client holds the lock with the given fencing token, and reports that to the simulator
// through t.Claim.
func (l *Lock) markHeld(t *raftsim.Turn, token kv.Revision) {
	l.token = token
	l.written = 0
	l.workDoneAt = 0
	l.rounds++
	t.Claim = trace.Claim{Key: l.Key, Token: token}
}

// markNotHeld records that the client no longer believes that it holds the lock, and clears t.Claim.
func (l *Lock) markNotHeld(t *raftsim.Turn) {
	l.token = 0
	t.Claim = trace.Claim{}
}

// work simulates a critical section by setting t.Pause, and returns the write to l.Resource that ends it. If the
// section outlasts a third of the lease's TTL, work pauses only that long and returns nil, to leave time for a
// keep-alive.
func (l *Lock) work(t *raftsim.Turn) kv.Request {
	// workDoneAt is nonzero if the section began in an earlier turn.
	if l.workDoneAt == 0 {
		l.workDoneAt = t.Now + t.Duration(l.Work)
	}
	t.Pause = max(0, l.workDoneAt-t.Now)
	if maxPause := ttlDuration(l.TTL) / 3; t.Pause > maxPause {
		t.Pause = maxPause
		return nil
	}

	l.step = lockWrite
	l.workDoneAt = 0
	l.written++
	l.totalWrites++

	put := kv.PutRequest{Key: l.Resource, Value: fmt.Sprintf("%d %s.%d", l.token, t.Name, l.totalWrites)}
	if !l.Fenced {
		return put
	}
	return ifCreatedAt(l.Key, l.token, put)
}

// release returns a request that releases the lock: at random, it revokes the lease or deletes the lock's key.
func (l *Lock) release(t *raftsim.Turn) kv.Request {
	l.step = lockRelease
	token := l.token
	l.markNotHeld(t)
	return l.session.giveUp(t, l.Key, token)
}

// Clone implements raftsim.Workload.
func (l *Lock) Clone() raftsim.Workload { return new(*l) }

// Validate returns an error that names the first invalid field.
func (l *Lock) Validate() error {
	return cmp.Or(
		validate.NotEmpty("key", l.Key),
		validate.NotEmpty("resource", l.Resource),
		checkTTL(l.TTL),
		validate.Field("work", l.Work.Validate()),
		validate.NotNegative("writes", l.Writes),
		validate.NotNegative("rounds", l.Rounds),
	)
}

// String reports the client's lease, and whether the client believes that it holds the lock.
func (l *Lock) String() string {
	if l.token == 0 {
		return fmt.Sprintf("lock %s: %v, does not hold it", l.Key, &l.session)
	}
	return fmt.Sprintf("lock %s: %v, holds it with token %d", l.Key, &l.session, l.token)
}

// Fencing is the invariant that no earlier holder writes to the protected resource once another client has acquired
// the lock.
const Fencing linearize.PropertyName = property.Fencing

// Invariant returns the check that no former lock holder writes to the resource. If l.Fenced is unset, it returns the
// zero Invariant, which checks nothing.
func (l *Lock) Invariant() raftsim.Invariant {
	if !l.Fenced {
		return raftsim.Invariant{}
	}
	return l.Fencing()
}

// Fencing returns an invariant that flags writes to l.Resource with an outdated fencing token. Unlike Lock.Invariant,
// it ignores l.Fenced, so it can also show what goes wrong without fencing.
func (l *Lock) Fencing() raftsim.Invariant {
	newest := kv.Revision(0)
	return raftsim.Invariant{Name: Fencing, Observe: func(r kv.Request, response kv.Response) string {
		if l.isAcquisition(r, response) {
			newest = response.At()
		} else if token, ok := l.writtenToken(r, response); ok && token < newest {
			return fmt.Sprintf("writes to %s with token %d, although lock %q has since been acquired with token %d",
				l.Resource, token, l.Key, newest)
		}
		return ""
	}}
}

// StaleWrites returns, in log order, the history indexes of the writes that took effect with an outdated fencing
// token.
func (l *Lock) StaleWrites(w *raftsim.World) (stale []int) {
	fencing := l.Fencing()
	for _, a := range w.Record().AppliedLog() {
		// Op is negative for an entry that no client proposed.
		if a.Op < 0 {
			continue
		}
		op := w.Record().Op(a.Op)
		// A retried request can be in the log twice. Only the entry recorded as its effect counts.
		took := uint64(op.Effect.Index) == a.Index && op.Effect.Response != nil
		if took && fencing.Observe(op.Request, op.Effect.Response) != "" {
			stale = append(stale, a.Op)
		}
	}
	return stale
}

// HasFormerHolder reports whether the lock has been acquired more than once. Until then, no write can be stale.
func (l *Lock) HasFormerHolder(w *raftsim.World) bool {
	acquisitions := 0
	for i := range w.Record().NumOps() {
		if op := w.Record().Op(i); l.isAcquisition(op.Request, op.Effect.Response) {
			acquisitions++
		}
	}
	return acquisitions > 1
}

// isAcquisition reports whether a request has created the lock's key.
func (l *Lock) isAcquisition(r kv.Request, response kv.Response) bool {
	txn, ok := r.(kv.TxnRequest)
	if !ok || !succeeded(response) || len(txn.Success) != 1 {
		return false
	}
	put, ok := txn.Success[0].(kv.PutRequest)
	return ok && put.Key == l.Key
}

// writtenToken returns the fencing token that request r wrote to the lock-protected key l.Resource. The token is the
// first word of the value. It returns false if r is not such a write.
func (l *Lock) writtenToken(r kv.Request, response kv.Response) (kv.Revision, bool) {
	// A fenced write wraps its put in a transaction.
	if txn, ok := r.(kv.TxnRequest); ok && succeeded(response) && len(txn.Success) == 1 {
		r = txn.Success[0]
	}
	put, ok := r.(kv.PutRequest)
	if !ok || put.Key != l.Resource {
		return 0, false
	}

	word, _, _ := strings.Cut(put.Value, " ")
	token, err := strconv.ParseInt(word, 10, 64)
	return kv.Revision(token), err == nil
}

// succeeded reports whether a response belongs to a transaction whose comparisons were all
// true.
func succeeded(response kv.Response) bool {
	txn, ok := response.(kv.TxnResponse)
	return ok && txn.Succeeded
}
