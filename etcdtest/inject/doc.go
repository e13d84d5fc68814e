// Package inject injects a seed's random faults into a simulated cluster that serves real clients.
//
// This package is not a supported API, and may change in any release.
//
// Faults at random times and places rarely reach the code that handles them: a program's first write is over before the
// first fault, a session of 60 seconds outlasts all of them, and a watcher is never away just when the store is
// compacted. So faults follow the program's traffic, in streams that run side by side:
//
//   - Outages come one at a time, with pauses in which programs can recover. Each waits until it would meet a request,
//     a watch or a lease, and is aimed at those (simserver.Activity). In some seeds the first has begun when the
//     program connects, and in some one never heals, so no other follows.
//   - Each lease outage, and some of the others, are followed by a second one, at a call of the program's recovery.
//   - Each kind of fault that hits one call, such as a lost response, has a stream of its own. After a pause, it waits
//     for its call (simserver.Cluster.Hold). In some seeds the first does so from the start.
//
// Each fault has a number and a random source that depend only on the seed, the fault's stream and its position in that
// stream. A fault that is skipped still waits for its time or its call. So skipping some faults leaves the others
// unchanged, as long as the clients behave the same. Shrinking relies on that.
//
// A [Session] is one run of such a cluster, for etcdtest, castaway cluster and castaway/test alike. It also tracks the
// faults that a test chooses itself, so that a run in which they did not happen is not reported as tested.
package inject
