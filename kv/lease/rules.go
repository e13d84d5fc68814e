package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Rules are the decisions on which the safety of leases depends. A simulation replaces one to inject a bug.
type Rules struct {
	// Expired reports whether a lease has expired: only once the leader's clock has reached deadline.
	Expired func(deadline, now time.Duration) bool
	// MayRenew reports whether a lease can still be renewed. It can't after its deadline, because its revocation may
	// already have been proposed.
	MayRenew func(deadline, now time.Duration) bool
	// RenewalDeadline returns when a lease that is granted or renewed at now expires: a full ttl later.
	RenewalDeadline func(now time.Duration, ttl kv.TTL) time.Duration
	// PromotionDeadline returns the deadline that a new leader gives a lease: a full ttl from now, plus extend to
	// make up for the election, during which clients could not renew.
	PromotionDeadline func(now, extend time.Duration, ttl kv.TTL) time.Duration
}

func expired(deadline, now time.Duration) bool { return now >= deadline }

func mayRenew(deadline, now time.Duration) bool { return now < deadline }

func renewalDeadline(now time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(now, ttlDuration(ttl))
}

// promotionDeadline returns the deadline that a new leader gives a lease: now + extend + ttl.
func promotionDeadline(now, extend time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(saturatingAdd(now, extend), ttlDuration(ttl))
}

// StandardRules returns etcd's rules.
func StandardRules() Rules { return Rules{expired, mayRenew, renewalDeadline, promotionDeadline} }
