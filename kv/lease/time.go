package lease

import (
	"math"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// Never is later than every reading of a clock.
const Never = time.Duration(math.MaxInt64)

// saturatingAdd returns now plus d, or Never on overflow.
func saturatingAdd(now, d time.Duration) time.Duration {
	if sum := now + d; d < 0 || sum >= now {
		return sum
	}
	return Never
}

// ttlDuration converts a time to live. It is at most kv.MaxTTL, so it does not overflow.
func ttlDuration(ttl kv.TTL) time.Duration { return time.Duration(ttl) * time.Second }

// MinTTL returns the shortest time to live for an election timeout: one and a half times
// as long, in whole seconds rounded up, so that a lease outlasts an election. These are
// etcd's values: 2 for one second, 8 for five.
func MinTTL(electionTimeout time.Duration) kv.TTL {
	return kv.TTL((electionTimeout*3/2 + time.Second - 1) / time.Second)
}
