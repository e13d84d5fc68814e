// Package core holds all the rules of a durable single node, without any I/O. Like a member of a cluster, a [Core]
// takes inputs and returns effects. It has no locks or timers, and gets the time and random numbers from its [Config],
// so the same inputs always have the same results. Its hosts only move things: package standalone with goroutines, and
// the npm package's module with direct calls from JavaScript.
// [Verify], [PlanRepair], and [Restore] work on the directory of a stopped node, through the same disk as its jobs.
//
// This package is not a supported API, and may change in any release.
//
//	Submit ─┬─ a read ──────────────────────────────────────────────┐
//	        └─ a write ─► waits for space ─► log ─► NextJob         ▼
//	                                                  │ Job.Run   machine ─► Drain: replies and watch events
//	                                                Finish ─────────┘
//
// A write is applied only after its job has made it durable, so a read never sees more than a restart would. All writes
// that are in the log when the host asks for a job share one record and one sync. A single node needs no election and
// no quorum, so there is no Raft here, but the files are those of a cluster with one member.
//
// Work of several steps, such as a snapshot, is written as a task: a coroutine that waits for conditions and for jobs.
//
// # Why the node bypasses Raft
//
// server/core drives the state machine and the log's writer directly. Going through replica would add a fifth to a half
// to the time of batched calls in a browser, and 73 kB to the download. The core still writes the records with which a
// lone member would elect itself, so its files are a valid Raft log, and it shares replica's code for entries and
// recovery.
//
// The core's longer jobs, such as a snapshot or an import, are coroutines instead of explicit states. They read like
// blocking code, but only run inside the core's inputs, so they need no locks and tests can replay any interleaving.
package core
