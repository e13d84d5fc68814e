// Package server runs a durable key-value store with etcd's semantics inside a Go program, without gRPC. [Open] starts
// a [Node], and [Node.Do] executes the requests of package [kv]. For etcd's client and its network API, use
// [github.com/castaway-kv/castaway/server/embed]. The [guide] covers both.
//
// # Design
//
// A Node is a cluster of one: the replica that the simulator drives, on real files and a real clock.
//
//	clients, timer ─► mutex ─► one step of the replica ─► responses, watch responses
//	                             │  ▲
//	                     records │  │ Synced
//	                             ▼  │
//	                   one goroutine appends and syncs
//
// Callers step the replica themselves, one at a time. A step does bounded work and no I/O: long reads finish on the
// caller's goroutine after it has released the mutex, and snapshots are written by a goroutine of their own. Requests
// wait outside the replica while too many are in it.
//
// Everything that arrives during a sync shares the next one (group commit). The node stops at the first error of the
// log, because the state of the disk is then unknown. A restart recovers from the data on disk.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/serve/embed.md
package server
