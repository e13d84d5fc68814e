package lease

import (
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Rules holds the lessor's safety-critical logic, such as the test for expiry, as replaceable functions. Production
// uses StandardRules. A simulation replaces a function to inject a bug.
type Rules struct {
	// Expired reports whether a lease has expired: only once the leader's clock has reached deadline.
	Expired func(deadline, now time.Duration) bool
	// MayRenew reports whether a lease can still be renewed. It can't after its deadline, because its revocation may
	// already have been proposed.
	MayRenew func(deadline, now time.Duration) bool
	// RenewalDeadline returns when a lease that is granted or renewed at now expires: a full ttl later.
	RenewalDeadline func(now time.Duration, ttl kv.TTL) time.Duration
	// PromotionDeadline returns the deadline that a new leader gives a lease: now + gracePeriod + ttl. The grace
	// period makes up for the election, during which clients could not renew.
	PromotionDeadline func(now, gracePeriod time.Duration, ttl kv.TTL) time.Duration
}

// expired is the default Rules.Expired: a lease expires once the leader's clock reaches its deadline.
func expired(deadline, now time.Duration) bool { return now >= deadline }

// mayRenew is the default Rules.MayRenew: a lease can be renewed only before its deadline.
func mayRenew(deadline, now time.Duration) bool { return now < deadline }

// renewalDeadline returns the expiry time of a lease that has just been granted or renewed: now + ttl.
func renewalDeadline(now time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(now, ttl.Duration())
}

// promotionDeadline returns the deadline that a new leader gives a lease: now + gracePeriod + ttl.
func promotionDeadline(now, gracePeriod time.Duration, ttl kv.TTL) time.Duration {
	return saturatingAdd(saturatingAdd(now, gracePeriod), ttl.Duration())
}

// StandardRules returns etcd's lease expiry and renewal logic, without injected bugs.
func StandardRules() Rules { return Rules{expired, mayRenew, renewalDeadline, promotionDeadline} }
