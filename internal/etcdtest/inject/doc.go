// Package inject injects a seed's random faults into a simulated cluster that serves real clients.
//
// Faults at random times and places rarely reach the code that handles them: a session of 60 seconds outlasts all of
// them, and a watcher is never away just when the store is compacted. So each fault is aimed at what the clients are
// doing (simserver.Activity). An outage lasts longer than a lease that a client holds, the response to a write is
// dropped when there is one, and a compaction happens while a watcher is disconnected.
//
// Faults come one at a time, with pauses in which programs can recover. Fault number n has a random source of its own,
// derived from the seed and n, and a fault that is skipped still takes its time. So skipping some faults leaves the
// others as they were, as far as the clients still do the same. Shrinking relies on that.
//
// A [Session] is one run of such a cluster, for etcdtest, castaway cluster and castaway/test alike. It also follows the
// faults that a test chooses itself, so that a run without them is not reported as tested.
package inject
