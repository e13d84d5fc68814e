// Package server runs a member on this machine: the replica that the simulator drives, on real files and a real
// clock. A Node is a cluster of one.
//
//	clients ─► queue ─► one goroutine steps the replica ─► responses, watch responses
//	                      │  ▲
//	              records │  │ Synced
//	                      ▼  │
//	            one goroutine appends and syncs
//
// Everything that arrives during a sync shares the next one (group commit). The node stops at the first disk error,
// because the state of the disk is then unknown. A restart recovers from the data on disk.
package server
