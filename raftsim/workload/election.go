package workload

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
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
	// Prefix is the common prefix of the candidates' keys. Each candidate appends its lease ID.
	Prefix string
	// TTL is the time to live of the candidate's lease, in seconds.
	TTL kv.TTL
	// Term is how long an elected client leads before it resigns; it is unrelated to Raft terms. Pause is the delay
	// before each proclamation (an update of the leader's key).
	Term, Pause unit.Range
	// Terms is how many times the client leads before it stops; 0 means unlimited.
	Terms int

	session session
	step    electionStep
	// token is the create revision of this client's candidate key, or 0 if the client is not a candidate.
	token kv.Revision
	// isLeader is set while the client believes that it has won the election. It resigns at resignAt.
	isLeader bool
	resignAt unit.Time
	// termsWon counts the elections that the client has won, and proclamations its writes as leader.
	termsWon, proclamations int
}

// electionStep identifies the request that an Election client sent last, such as a campaign, to interpret its
// response.
type electionStep uint8

const (
	electionLease electionStep = iota
	electionCampaign
	electionObserve
	electionProclaim
	electionResign
)

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (e *Election) Next(t *raftsim.Turn) (kv.Request, bool) {
	e.handleResult(t)
	if !e.isLeader && e.Terms > 0 && e.termsWon >= e.Terms {
		e.step = electionResign
		e.token = 0
		return e.session.close()
	}

	request := e.session.grantOrKeepAlive(t, e.TTL)
	e.step = electionLease
	switch {
	case request != nil:
		return request, true
	case e.token == 0:
		// Without a token, the create revision of its key, the client is not a candidate yet.
		e.step = electionCampaign
		return createOrGet(e.key(), t.Name, e.session.id), true
	case !e.isLeader:
		e.step = electionObserve
		return e.observe(), true
	case t.Now < e.resignAt:
		return e.proclaim(t), true
	default:
		return e.resign(t), true
	}
}

// key returns this client's candidate key: Prefix followed by its lease ID.
func (e *Election) key() string { return e.Prefix + e.session.id.String() }

// handleResult updates the client's lease and candidacy from t.Last, the result of its previous request.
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

	e.session.resetIfExpired(t.Now)
	if !e.session.granted {
		e.dropCandidacy(t)
	}
}

// handleTxn processes the response to a campaign or proclaim transaction. A campaign yields the create revision of the
// client's candidate key. A failed proclaim ends the candidacy.
func (e *Election) handleTxn(t *raftsim.Turn, response kv.TxnResponse) {
	switch {
	case e.step == electionCampaign:
		e.token = e.session.ownToken(response)
	case e.step == electionProclaim && !response.Succeeded:
		e.dropCandidacy(t)
	}
}

// handleOldestKey processes a read of the oldest candidate key. If that key is the client's own, the client leads. If
// it is missing or newer, the client's key must have been deleted.
func (e *Election) handleOldestKey(t *raftsim.Turn, response kv.RangeResponse) {
	switch {
	case e.step != electionObserve || e.token == 0:
	case len(response.KVs) == 0 || response.KVs[0].CreateRevision > e.token:
		e.dropCandidacy(t)
	case response.KVs[0].CreateRevision == e.token:
		e.isLeader = true
		e.resignAt = t.Now + t.Duration(e.Term)
		e.termsWon++
		t.Claim = trace.Claim{Key: e.Prefix, Token: e.token}
	}
}

// dropCandidacy records that the client is no longer a candidate or the leader.
func (e *Election) dropCandidacy(t *raftsim.Turn) {
	e.token = 0
	e.isLeader = false
	t.Claim = trace.Claim{}
}

// observe returns the request that reads the oldest candidate key, whose owner is the leader.
func (e *Election) observe() kv.Request {
	return kv.RangeRequest{Span: kv.Prefix(e.Prefix), Target: kv.SortByCreate, Order: kv.SortAscend, Limit: 1}
}

// proclaim returns a transaction that updates the leader's key, provided that the key still exists. It delays the
// request by at most a third of the TTL, to leave time for keep-alives.
func (e *Election) proclaim(t *raftsim.Turn) kv.Request {
	t.Pause = min(t.Duration(e.Pause), ttlDuration(e.TTL)/3)
	e.step = electionProclaim
	e.proclamations++

	put := kv.PutRequest{Key: e.key(), Value: withNumber(t.Name+".", e.proclamations), Lease: e.session.id}
	return ifCreatedAt(put.Key, e.token, put)
}

// resign returns a request that gives up leadership: at random, it revokes the lease or deletes the candidate key.
func (e *Election) resign(t *raftsim.Turn) kv.Request {
	e.step = electionResign
	token := e.token
	e.dropCandidacy(t)
	return e.session.giveUp(t, e.key(), token)
}

// Clone implements raftsim.Workload.
func (e *Election) Clone() raftsim.Workload { return new(*e) }

// Validate returns an error that names the first invalid field.
func (e *Election) Validate() error {
	return cmp.Or(
		validate.NotEmpty("prefix", e.Prefix),
		checkTTL(e.TTL),
		validate.Field("term", e.Term.Validate()),
		validate.Field("pause", e.Pause.Validate()),
		validate.NotNegative("terms", e.Terms),
	)
}

// String reports the client's lease, and whether the client believes that it is a candidate or the leader.
func (e *Election) String() string {
	role := "no candidate"
	switch {
	case e.isLeader:
		role = fmt.Sprintf("leads with token %d", e.token)
	case e.token != 0:
		role = fmt.Sprintf("candidate since revision %d", e.token)
	}
	return fmt.Sprintf("election %s: %v, %s", e.Prefix, &e.session, role)
}
