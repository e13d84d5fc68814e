package workload

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Lease registers a service, as is common with etcd: with a key that is attached to a lease,
// and exists as long as the lease is kept alive. Sometimes the client requests the remaining
// time. At the end of the registration, the client revokes the lease, or lets it expire and
// checks that the key is gone.
type Lease struct {
	// Prefix of the keys, which is followed by the client's name.
	Prefix string
	// TTL of the lease.
	TTL kv.TTL
	// Lifetime is the duration of a registration.
	Lifetime unit.Range
	// Expire is the probability that the client lets the lease expire instead of revoking it.
	Expire unit.PerMillion
	// Rounds is the number of registrations after which the client is finished; 0 means
	// unlimited.
	Rounds int

	session session
	// registered is the lease of the client's key, or 0. end is the end of the registration.
	registered kv.LeaseID
	end        unit.Time
	// awaitingExpiry reports whether the client is waiting for the lease to expire.
	awaitingExpiry bool
	// rounds counts the registrations.
	rounds int
}

// Next implements Workload.
func (l *Lease) Next(t *raftsim.Turn) (kv.Request, bool) {
	l.handleResult(t)
	switch {
	case l.awaitingExpiry:
		return l.readAfterExpiry(t), true
	case l.registered == 0 && l.Rounds > 0 && l.rounds >= l.Rounds:
		return nil, false
	case l.registered != 0 && t.Now >= l.end:
		return l.finish(t), true
	}
	if request := l.session.request(t, l.TTL); request != nil {
		return request, true
	}
	if l.registered == 0 {
		return kv.PutRequest{Key: l.key(t), Value: t.Name, Lease: l.session.id}, true
	}
	if t.Choose(3) == 2 {
		return kv.LeaseTimeToLiveRequest{ID: l.session.id, Keys: true}, true
	}
	t.Pause = min(l.end-t.Now, ttlDuration(l.TTL)/4)
	return nil, true
}

func (l *Lease) key(t *raftsim.Turn) string { return l.Prefix + t.Name }

// handleResult processes the result of the last request.
func (l *Lease) handleResult(t *raftsim.Turn) {
	if l.awaitingExpiry {
		return // the lease expires without further requests
	}
	l.session.handleResult(t.Last)
	if t.Last != nil {
		switch response := t.Last.Response.(type) {
		case kv.PutResponse:
			if l.session.granted {
				l.registered, l.end = l.session.id, t.Now+t.Duration(l.Lifetime)
				l.rounds++
			}
		case kv.LeaseTimeToLiveResponse:
			if response.TTL < 0 && response.ID == l.session.id {
				l.session.reset()
			}
		}
	}
	if l.session.resetIfExpired(t.Now); !l.session.granted {
		l.registered = 0
	}
}

// finish ends a registration.
func (l *Lease) finish(t *raftsim.Turn) kv.Request {
	l.registered = 0
	if t.Happens(l.Expire) {
		l.awaitingExpiry = true
		t.Pause = max(0, l.session.validUntil-t.Now) + ttlDuration(l.TTL)
		return nil
	}
	return l.session.revoke()
}

// readAfterExpiry checks the key after the lease has expired. Then the next registration can start.
func (l *Lease) readAfterExpiry(t *raftsim.Turn) kv.Request {
	l.awaitingExpiry = false
	l.session.reset()
	return kv.RangeRequest{Span: kv.Span{Key: l.key(t)}}
}

// Clone implements Workload.
func (l *Lease) Clone() raftsim.Workload {
	clone := *l
	return &clone
}

// Validate returns an error that names the first invalid field.
func (l *Lease) Validate() error {
	return cmp.Or(
		notEmpty("prefix", l.Prefix), validTTL(l.TTL), validRange("lifetime", l.Lifetime),
		validProbability("expire", l.Expire), notNegative("rounds", l.Rounds),
	)
}

// String describes the client's state as the client sees it.
func (l *Lease) String() string {
	state := "not registered"
	switch {
	case l.awaitingExpiry:
		state = "waits for it to expire"
	case l.registered != 0:
		state = "registered"
	}
	return fmt.Sprintf("lease: %v, %s", &l.session, state)
}
