// Package lease grants, renews and expires the leases of the key-value store, as etcd does. A key that is attached to a
// lease is deleted when the lease expires, unless a client renews the lease in time.
//
// Most programs send a [kv.LeaseGrantRequest] instead of importing this package, which is a part of
// [github.com/castaway-kv/castaway/kv/machine].
//
// A [Lessor] holds two kinds of state:
//
//	replicated through the log                   local to the leader
//
//	lease 7   TTL 10 s   keys a, b               expires at 14.2 s
//	lease 9   TTL 60 s   key  c                  expires at 61.0 s
//
// Members' clocks differ, so a cluster's replicated state has no times. The leader decides by its own clock that a
// lease has expired, and proposes a revocation. A new leader knows neither the old one's clock nor its renewals,
// which are not in the log. It resets every lease to its full TTL, so a lease can outlive its TTL, but never expires
// early. All of this works like etcd's lessor, with time as an argument.
//
// A single node has only one wall clock, so it can give a lease a deadline on that, which survives a restart. Such a
// lease expires at its deadline, or once it has run for its TTL without a renewal, whichever comes first. The node logs
// the times of the grant and the renewals (see [Terms]), and calls [Lessor.Resume] and [Lessor.SetWallClock].
//
// A Lessor must be used by one goroutine at a time. The cost of Clone does not depend on the number of leases.
package lease
