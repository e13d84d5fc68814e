package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Rules are the decisions on which the safety of leases depends. A simulated run can
// replace one to show its purpose.
type Rules struct {
	// Expired: a lease expires only when the leader's clock has reached its deadline.
	Expired func(deadline, now time.Duration) bool
	// MayRenew: an expired lease is not renewed, even if its revocation has not been
	// applied yet. Otherwise it would be renewed and then revoked.
	MayRenew func(deadline, now time.Duration) bool
	// RenewalDeadline: after a grant or a renewal, a lease has its full time to live.
	RenewalDeadline func(now time.Duration, ttl kv.TTL) time.Duration
	// PromotionDeadline: a new leader gives every lease its full time to live, plus extend for the
	// time without a leader, when it could not be renewed.
	PromotionDeadline func(now, extend time.Duration, ttl kv.TTL) time.Duration
}

func expired(deadline, now time.Duration) bool { return now >= deadline }

func mayRenew(deadline, now time.Duration) bool { return now < deadline }

func renewalDeadline(now time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(now, ttlDuration(ttl))
}

func promotionDeadline(now, extend time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(saturatingAdd(now, extend), ttlDuration(ttl))
}

// StandardRules returns etcd's rules.
func StandardRules() Rules { return Rules{expired, mayRenew, renewalDeadline, promotionDeadline} }
