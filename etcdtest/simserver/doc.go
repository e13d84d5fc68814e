// Package simserver lets real clients use a simulated cluster: a raftsim.World that advances in step with the clock.
//
// This package is not a supported API, and may change in any release.
//
// Each [Member] is a backend.Backend, which server/api can serve with [Member.Authenticator]. Requests become
// actions in the world's schedule, so [Cluster.WriteScenario] can write a file that repeats the run without the
// clients.
//
// The simulator is deterministic, but the goroutines of clients are not: two requests that are sent at the same time
// may arrive in either order. In a bubble of testing/synctest, however, time advances only when all goroutines are
// blocked. So one nanosecond later, all requests of an instant have arrived. The cluster waits that long, sorts them
// by member, client and content, and only then passes them to the world.
//
// # Long runs
//
// A run can last for days, so nothing may stay in memory for each request. [Cluster.Check] has therefore done most of
// its work before it is called: a check.Incremental follows the run a few events behind. After that, the world's
// records move to one spool, from which it can still read them, and its executed actions to another, as the lines of a
// scenario. A spool becomes a temporary file beyond 4 MiB. It grows with all requests, responses and watch events.
//
// # The verdict of a long run
//
// When a response contradicts the log, the verdict depends on the size of the run's record. Up to 4 MiB, the ordinary
// checkers examine the whole history and decide. Beyond that, the contradiction itself is reported as a bug, since the
// log is the order in which the members executed the requests.
//
// Because a long run has no other checker to fall back on, check.Incremental must never give up for lack of data. It
// keeps everything back to the oldest request in flight and rebuilds older revisions from the log. Running
// kvcheck.Check at the end instead would require the whole record in memory, would miss problems with watches and
// stale reads, and might not reach a verdict.
package simserver
