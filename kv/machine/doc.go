// Package machine is the state machine that a cluster replicates. It combines the store,
// the leases and the watchers of one member behind one method, Apply.
//
//	request ─► Apply ─┬─ alarms, quota: admit? ───────────────► error
//	                  ├─ store  (package mvcc) ─┬─ response ──► client
//	                  └─ leases (package lease) │
//	                         ▲                  │ events
//	                         └──────────────────┴─► watchers (package watch)
//
// The same requests in the same order give the same state on every member, regardless of their clocks. Hash compares
// states. Time is an argument and matters only to the leader. When a lease expires or the store is full, the leader
// proposes a revocation or an alarm (DueProposals).
//
// Requests that change the replicated state must come from the log, in the same order on each member. Others need no
// log: those for which kv.ReadOnly is true, and a keep-alive, which only changes a deadline that the leader keeps. Only
// the leader can serve kv.LeaseKeepAliveRequest and kv.LeaseTimeToLiveRequest.
//
// The package has no clock, goroutines or I/O. A Machine and its parts must be used by one goroutine at a time.
package machine
