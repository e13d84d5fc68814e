package workload

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Mixed sends all kinds of requests: puts, gets, deletions, nested transactions, compactions
// and lease requests. It uses only a few keys, so that clients conflict.
type Mixed struct {
	// Keys is the number of distinct keys, from 1 to MaxMixedKeys. They are named Prefix+"0", Prefix+"1" and so on.
	Keys   int
	Prefix string
	// Serializable is the proportion of serializable gets among all gets.
	Serializable unit.PerMillion
	// Compact and Leases are the fractions of all requests that are compactions and lease operations, respectively.
	Compact, Leases unit.PerMillion
	// TTL is the time to live of the leases that the client requests, in seconds.
	TTL kv.TTL
	// Requests is the number of requests after which the client is finished; 0 means unlimited.
	Requests int

	sent int
	// maxRevision is the newest revision in any response so far.
	maxRevision kv.Revision
	// leases holds the IDs from the client's most recent grant requests, for use in later requests.
	leases []kv.LeaseID
}

// MaxMixedKeys is the upper limit of Mixed.Keys.
const MaxMixedKeys = 100

// maxMixedLeases is how many recent lease IDs a Mixed client keeps for use in later requests.
const maxMixedLeases = 3

// Next implements raftsim.Workload. It returns the next request, or false when the client is done.
func (m *Mixed) Next(t *raftsim.Turn) (kv.Request, bool) {
	if t.Last != nil && t.Last.Response != nil {
		m.maxRevision = max(m.maxRevision, t.Last.Response.At())
	}
	if m.Requests > 0 && m.sent == m.Requests {
		return nil, false
	}

	m.sent++
	switch {
	case t.Happens(m.Compact):
		return kv.CompactRequest{Revision: m.recentRevision(t)}, true
	case t.Happens(m.Leases):
		return m.leaseRequest(t), true
	}

	switch t.Choose(8) {
	case 0, 1, 2:
		return m.randomGet(t), true
	case 3, 4:
		return m.randomPut(t), true
	case 5:
		return kv.DeleteRangeRequest{Span: m.randomSpan(t), PrevKV: t.Choose(2) == 1}, true
	default:
		return m.randomTxn(t, 2), true
	}
}

// randomKey returns one of the workload's keys at random.
func (m *Mixed) randomKey(t *raftsim.Turn) string {
	return withNumber(m.Prefix, int(t.Choose(uint64(m.Keys))))
}

// randomSpan returns a random key range: a single key, the range between two keys, or the whole prefix.
func (m *Mixed) randomSpan(t *raftsim.Turn) kv.Span {
	switch t.Choose(4) {
	default:
		return kv.Span{Key: m.randomKey(t)}
	case 2:
		a, b := m.randomKey(t), m.randomKey(t)
		// End is exclusive, so append a zero byte to include the higher key.
		return kv.Span{Key: min(a, b), End: max(a, b) + "\x00"}
	case 3:
		return kv.Prefix(m.Prefix)
	}
}

// recentRevision returns a random one of the last ten store revisions up to the highest that the client has seen. The
// highest is the most likely.
func (m *Mixed) recentRevision(t *raftsim.Turn) kv.Revision {
	back := kv.Revision(t.Choose(2) * t.Choose(10))
	return max(1, m.maxRevision-back)
}

// uniqueValue returns a value that is unique to the client and its current request.
func (m *Mixed) uniqueValue(t *raftsim.Turn) string { return fmt.Sprintf("%s.%d", t.Name, m.sent) }

// randomGet returns a range request with random keys and options.
func (m *Mixed) randomGet(t *raftsim.Turn) kv.Request {
	r := kv.RangeRequest{Span: m.randomSpan(t), Serializable: t.Happens(m.Serializable)}
	switch t.Choose(6) {
	case 1:
		r.Revision = m.recentRevision(t)
	case 2:
		r.Limit = 1 + int64(t.Choose(3))
	case 3:
		// There are three sort orders and five sort targets.
		r.Order = kv.SortOrder(t.Choose(3))
		r.Target = kv.SortTarget(t.Choose(5))
	case 4:
		r.KeysOnly, r.CountOnly = t.Choose(2) == 0, t.Choose(2) == 1
	case 5:
		r.MinModRevision = m.recentRevision(t)
	}
	return r
}

// randomPut returns a put with a random key and random options.
func (m *Mixed) randomPut(t *raftsim.Turn) kv.Request {
	r := kv.PutRequest{Key: m.randomKey(t), Value: m.uniqueValue(t), PrevKV: t.Choose(4) == 1}
	switch t.Choose(8) {
	case 1:
		r.IgnoreValue = true
		r.Value = ""
	case 2:
		r.IgnoreLease = true
	case 3:
		if len(m.leases) > 0 {
			r.Lease = m.randomLease(t)
		}
	}
	return r
}

// randomTxn returns a random transaction with at most depth levels of transactions nested in it.
func (m *Mixed) randomTxn(t *raftsim.Turn, depth int) kv.Request {
	var r kv.TxnRequest
	for range t.Choose(3) {
		r.Compare = append(r.Compare, m.randomCompare(t))
	}
	r.Success, r.Failure = m.branch(t, depth), m.branch(t, depth)
	return r
}

// randomCompare returns a random comparison for a transaction.
func (m *Mixed) randomCompare(t *raftsim.Turn) kv.Compare {
	c := kv.Compare{Key: m.randomKey(t), Target: kv.Target(t.Choose(4)), Operator: kv.Operator(t.Choose(4))}
	switch c.Target {
	case kv.TargetValue:
		c.Value = m.uniqueValue(t)
	case kv.TargetVersion:
		c.Number = int64(t.Choose(3))
	default:
		// Half of these compare with 0, the revision of a missing key.
		c.Number = int64(t.Choose(2)) * int64(m.recentRevision(t))
	}
	return c
}

// branch returns the operations of a transaction branch. At most one of them writes, because the store rejects a
// transaction that changes a key twice.
func (m *Mixed) branch(t *raftsim.Turn, depth int) (ops []kv.Request) {
	changes := false
	for range 1 + t.Choose(3) {
		var op kv.Request
		switch t.Choose(4) {
		case 0:
			op = m.randomGet(t)
		case 1:
			op = m.randomPut(t)
		case 2:
			op = kv.DeleteRangeRequest{Span: m.randomSpan(t)}
		default:
			op = m.randomGet(t)
			if depth > 0 {
				op = m.randomTxn(t, depth-1)
			}
		}

		if !kv.ReadOnly(op) && changes {
			continue
		}
		changes = changes || !kv.ReadOnly(op)
		ops = append(ops, op)
	}
	return ops
}

// randomLease returns a random element of m.leases, which must not be empty.
func (m *Mixed) randomLease(t *raftsim.Turn) kv.LeaseID {
	return m.leases[t.Choose(uint64(len(m.leases)))]
}

// leaseRequest returns a random lease operation, or a put that attaches a key to a lease.
func (m *Mixed) leaseRequest(t *raftsim.Turn) kv.Request {
	kind := t.Choose(6)
	if len(m.leases) == 0 || kind == 0 {
		id := kv.LeaseID(t.ID())
		// Keep the newest maxMixedLeases IDs, in a new slice because clones share the old one.
		m.leases = append(slices.Clone(lists.Last(m.leases, maxMixedLeases-1)), id)
		return kv.LeaseGrantRequest{ID: id, TTL: m.TTL}
	}

	id := m.randomLease(t)
	switch kind {
	case 1:
		return kv.LeaseRevokeRequest{ID: id}
	case 2:
		return kv.LeaseKeepAliveRequest{ID: id}
	case 3:
		return kv.LeaseTimeToLiveRequest{ID: id, Keys: true}
	case 4:
		return kv.LeaseListRequest{}
	default:
		return kv.PutRequest{Key: m.randomKey(t), Value: m.uniqueValue(t), Lease: id}
	}
}

// Clone implements raftsim.Workload. Clones can share the list of leases, because it is never modified
// in place.
func (m *Mixed) Clone() raftsim.Workload { return new(*m) }

// Validate returns an error that names the first invalid field.
func (m *Mixed) Validate() error {
	var ttlErr error
	if m.Leases > 0 {
		ttlErr = checkTTL(m.TTL)
	}

	return cmp.Or(
		validate.Between("keys", m.Keys, 1, MaxMixedKeys),
		ttlErr,
		validate.NotEmpty("prefix", m.Prefix),
		validate.Probability("serializable", m.Serializable),
		validate.Probability("compact", m.Compact),
		validate.Probability("leases", m.Leases),
		validate.NotNegative("requests", m.Requests),
	)
}

// String reports how many requests the client has sent.
func (m *Mixed) String() string { return fmt.Sprintf("mixed: %d requests made", m.sent) }
