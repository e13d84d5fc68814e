// Package machine implements the state machine that a cluster replicates: the key-value store with its leases and
// watchers. To have a simulated cluster replicate your own state machine, implement [StateMachine].
//
// If you just want an in-memory store with etcd's semantics, call [github.com/castaway-kv/castaway/server.Open] without
// a directory. A bare [Machine] leaves lease management to you: you have to choose lease IDs, call [Machine.Promote]
// once, and apply the requests from [Machine.DueProposals] as time passes.
//
// All requests go through one method, [Machine.Apply]:
//
//	request ─► Apply ─┬─ alarms, quota: admit? ───────────────► error
//	                  ├─ store  (package mvcc) ─┬─ response ──► client
//	                  └─ leases (package lease) │
//	                         ▲                  │ events
//	                         └──────────────────┴─► watchers (package watch)
//
// Applying the same requests in the same order produces the same state on every member, regardless of their clocks,
// which you can verify with [Machine.Hash]. The current time is passed in as an argument and only matters to the
// leader. When a lease expires or the store fills up, the leader proposes a revocation or an alarm
// ([Machine.DueProposals]).
//
// Requests that change the replicated state must come from the log, in the same order on each member. Read-only
// requests (see [kv.ReadOnly]) can bypass the log, as can keep-alives, which only change a deadline tracked by the
// leader. Only the leader can serve [kv.LeaseKeepAliveRequest] and [kv.LeaseTimeToLiveRequest].
//
// The package doesn't read the clock, start goroutines, or do I/O. A Machine and its parts aren't safe for concurrent
// use.
package machine
