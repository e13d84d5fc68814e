// Package server runs a member on this machine: the replica that the simulator drives, on real files and a real
// clock. A Node is a cluster of one.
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
package server
