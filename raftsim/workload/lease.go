package workload

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Lease imitates a service that registers itself. The client attaches a key to a lease and keeps the lease alive,
// occasionally querying its TTL. It then either revokes the lease or lets it expire and reads the key again.
type Lease struct {
	// Prefix, followed by the client's name, is the key under which the client registers.
	Prefix string
	// TTL is the time to live of the client's lease, in seconds.
	TTL kv.TTL
	// Lifetime is how long the client keeps each registration's lease alive.
	Lifetime unit.Range
	// Expire is the probability that the client lets the lease expire instead of revoking it.
	Expire unit.PerMillion
	// Rounds is the number of registrations after which the client is finished; 0 means
	// unlimited.
	Rounds int

	session session
	// registeredLease is the lease attached to the client's key, or 0 while the client is not registered.
	// deregisterAt is when the client will stop keeping that lease alive.
	registeredLease kv.LeaseID
	deregisterAt    unit.Time
	// awaitingExpiry reports whether the client is waiting for the lease to expire.
	awaitingExpiry bool
	// rounds counts how many times the client has registered its key.
	rounds int
}

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (l *Lease) Next(t *raftsim.Turn) (kv.Request, bool) {
	l.handleResult(t)
	switch {
	case l.awaitingExpiry:
		return l.readAfterExpiry(t), true
	case l.registeredLease == 0 && l.Rounds > 0 && l.rounds >= l.Rounds:
		return nil, false
	case l.registeredLease != 0 && t.Now >= l.deregisterAt:
		return l.deregister(t), true
	}

	if request := l.session.grantOrKeepAlive(t, l.TTL); request != nil {
		return request, true
	}
	if l.registeredLease == 0 {
		return kv.PutRequest{Key: l.key(t), Value: t.Name, Lease: l.session.id}, true
	}

	// While registered, query the TTL on one turn in three. Otherwise wait, but not so long as to miss a keep-alive.
	if t.Choose(3) == 2 {
		return kv.LeaseTimeToLiveRequest{ID: l.session.id, Keys: true}, true
	}
	t.Pause = min(l.deregisterAt-t.Now, ttlDuration(l.TTL)/4)
	return nil, true
}

// key returns the key under which the client registers: Prefix followed by the client's name.
func (l *Lease) key(t *raftsim.Turn) string { return l.Prefix + t.Name }

// handleResult updates the client's lease and registration from t.Last, the result of its previous request.
func (l *Lease) handleResult(t *raftsim.Turn) {
	if l.awaitingExpiry {
		return // the lease expires without further requests
	}

	l.session.handleResult(t.Last)
	if t.Last != nil {
		switch response := t.Last.Response.(type) {
		case kv.PutResponse:
			if l.session.granted {
				l.registeredLease = l.session.id
				l.deregisterAt = t.Now + t.Duration(l.Lifetime)
				l.rounds++
			}
		case kv.LeaseTimeToLiveResponse:
			// A negative TTL means that the lease no longer exists.
			if response.TTL < 0 && response.ID == l.session.id {
				l.session.reset()
			}
		}
	}

	l.session.resetIfExpired(t.Now)
	if !l.session.granted {
		l.registeredLease = 0
	}
}

// deregister ends the service registration. It returns a request that revokes the lease or, with probability Expire,
// returns nil and pauses the client until the lease has expired.
func (l *Lease) deregister(t *raftsim.Turn) kv.Request {
	l.registeredLease = 0
	if t.Happens(l.Expire) {
		l.awaitingExpiry = true
		// The store can keep the lease beyond validUntil, so wait for another TTL.
		t.Pause = max(0, l.session.validUntil-t.Now) + ttlDuration(l.TTL)
		return nil
	}
	return l.session.revoke()
}

// readAfterExpiry runs after the client has waited for its lease to expire. It forgets the lease, and returns a read
// of the key that was attached to it, which should be gone.
func (l *Lease) readAfterExpiry(t *raftsim.Turn) kv.Request {
	l.awaitingExpiry = false
	l.session.reset()
	return kv.Get(l.key(t))
}

// Clone implements raftsim.Workload.
func (l *Lease) Clone() raftsim.Workload { return new(*l) }

// Validate returns an error that names the first invalid field.
func (l *Lease) Validate() error {
	return cmp.Or(
		validate.NotEmpty("prefix", l.Prefix),
		checkTTL(l.TTL),
		validate.Field("lifetime", l.Lifetime.Validate()),
		validate.Probability("expire", l.Expire),
		validate.NotNegative("rounds", l.Rounds),
	)
}

// String reports the client's lease, and whether the client believes that its key is registered.
func (l *Lease) String() string {
	state := "not registered"
	switch {
	case l.awaitingExpiry:
		state = "waits for it to expire"
	case l.registeredLease != 0:
		state = "registered"
	}
	return fmt.Sprintf("lease: %v, %s", &l.session, state)
}
