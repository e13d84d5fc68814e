package workload

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Election takes part in leader elections. Each candidate creates its own key under a common
// prefix, attached to its lease. The candidate with the oldest key is the leader:
//
//	grant ─► campaign ─► observe ─┬─ another one is older: observe again
//	                              └─ lead ─► proclaim … ─► resign
//
// A leader's proclamation is the value of its key. It is written only if the key still exists
// with the same create revision.
type Election struct {
	// Prefix of the candidates' keys, which is followed by the ID of their lease.
	Prefix string
	// TTL of the lease.
	TTL kv.TTL
	// Term is how long a leader leads before it resigns. Pause is the time before each of its
	// proclamations.
	Term, Pause unit.Range
	// Terms is the number of terms after which the client is finished; 0 means unlimited.
	Terms int

	session session
	step    electionStep
	// token is the create revision of the candidate's key, or 0.
	token kv.Revision
	// leads reports whether the client believes that it is the leader. It resigns at resignAt.
	leads    bool
	resignAt unit.Time
	// terms counts the client's terms as leader, values its proclamations.
	terms, values int
}

// electionStep is the kind of the client's last request.
type electionStep uint8

const (
	electionLease electionStep = iota
	electionCampaign
	electionObserve
	electionProclaim
	electionResign
)

// Next implements Workload.
func (e *Election) Next(t *raftsim.Turn) (kv.Request, bool) {
	e.handleResult(t)
	if !e.leads && e.Terms > 0 && e.terms >= e.Terms {
		return e.shutDown()
	}
	request := e.session.request(t, e.TTL)
	e.step = electionLease
	switch {
	case request != nil:
		return request, true
	case e.token == 0:
		e.step = electionCampaign
		return createOrGet(e.key(), t.Name, e.session.id), true
	case !e.leads:
		e.step = electionObserve
		return e.observe(), true
	case t.Now < e.resignAt:
		return e.proclaim(t), true
	default:
		return e.resign(t), true
	}
}

// key returns the key of the candidate.
func (e *Election) key() string { return e.Prefix + e.session.id.String() }

// handleResult processes the result of the last request.
func (e *Election) handleResult(t *raftsim.Turn) {
	e.session.handleResult(t.Last)
	if t.Last != nil {
		switch response := t.Last.Response.(type) {
		case kv.TxnResponse:
			e.handleTxn(t, response)
		case kv.RangeResponse:
			e.handleOldestKey(t, response)
		}
	}
	if e.session.resetIfExpired(t.Now); !e.session.granted {
		e.dropCandidacy(t)
	}
}

func (e *Election) handleTxn(t *raftsim.Turn, response kv.TxnResponse) {
	switch {
	case e.step == electionCampaign && response.Succeeded:
		e.token = response.Revision
	case e.step == electionCampaign:
		if own, ok := singleKeyValue(response); ok && own.Lease == e.session.id {
			e.token = own.CreateRevision
		}
	case e.step == electionProclaim && !response.Succeeded:
		e.dropCandidacy(t)
	}
}

// handleOldestKey processes the read of the oldest key. If there is none, or if it is newer than the candidate's key,
// the candidate's key has been deleted.
func (e *Election) handleOldestKey(t *raftsim.Turn, response kv.RangeResponse) {
	switch {
	case e.step != electionObserve || e.token == 0:
	case len(response.KVs) == 0 || response.KVs[0].CreateRevision > e.token:
		e.dropCandidacy(t)
	case response.KVs[0].CreateRevision == e.token:
		e.leads, e.resignAt = true, t.Now+t.Duration(e.Term)
		e.terms++
		t.Claim = trace.Claim{Key: e.Prefix, Token: e.token}
	}
}

func (e *Election) dropCandidacy(t *raftsim.Turn) {
	e.token, e.leads = 0, false
	t.Claim = trace.Claim{}
}

// observe returns the request for the oldest key.
func (e *Election) observe() kv.Request {
	return kv.RangeRequest{Span: kv.Prefix(e.Prefix), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1}
}

// proclaim returns the next proclamation after a pause. It divides a long pause, so that the
// lease can be kept alive.
func (e *Election) proclaim(t *raftsim.Turn) kv.Request {
	t.Pause = min(t.Duration(e.Pause), ttlDuration(e.TTL)/3)
	e.step = electionProclaim
	e.values++
	return kv.TxnRequest{
		Compare: []kv.Compare{{Key: e.key(), Target: kv.TargetCreate, Number: int64(e.token)}},
		Success: []kv.Request{kv.PutRequest{
			Key: e.key(), Value: withNumber(t.Name+".", e.values), Lease: e.session.id,
		}},
	}
}

// resign gives up the leadership: it either revokes the lease or deletes the key.
func (e *Election) resign(t *raftsim.Turn) kv.Request {
	e.step = electionResign
	key, token := e.key(), e.token
	e.dropCandidacy(t)
	if t.Choose(2) == 0 {
		return e.session.revoke()
	}
	return deleteIfCreatedAt(key, token)
}

// shutDown revokes the lease, if there is one, and ends the client's work.
func (e *Election) shutDown() (kv.Request, bool) {
	e.step = electionResign
	e.token = 0
	if e.session.id != 0 {
		return e.session.revoke(), true
	}
	return nil, false
}

// Clone implements Workload.
func (e *Election) Clone() raftsim.Workload {
	clone := *e
	return &clone
}

// Validate returns an error that names the first invalid field.
func (e *Election) Validate() error {
	return cmp.Or(
		notEmpty("prefix", e.Prefix), validTTL(e.TTL),
		validRange("term", e.Term), validRange("pause", e.Pause), notNegative("terms", e.Terms),
	)
}

// String describes the client's state as the client sees it.
func (e *Election) String() string {
	role := "no candidate"
	switch {
	case e.leads:
		role = fmt.Sprintf("leads with token %d", e.token)
	case e.token != 0:
		role = fmt.Sprintf("candidate since revision %d", e.token)
	}
	return fmt.Sprintf("election %s: %v, %s", e.Prefix, &e.session, role)
}
