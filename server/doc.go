// Package server runs a durable key-value store with etcd's semantics inside a Go program, without gRPC. [Open] starts
// a [Node], and [Node.Do] executes the requests defined in package [kv]. If you need etcd's client or network API, use
// [github.com/castaway-kv/castaway/server/embed] instead. The [guide] covers both.
//
// To compare and swap, send a transaction, or call [Node.Update] to have it retried until it succeeds:
//
//	node.Do(ctx, kv.TxnRequest{
//		Compare: []kv.Compare{{Key: "job/1", Target: kv.TargetValue, Value: "new"}},
//		Success: []kv.Request{kv.PutRequest{Key: "job/1", Value: "running"}},
//	})
//
// To follow changes, range over [Node.Watch], which yields events until it ends with an error:
//
//	for event, err := range node.Watch(ctx, watch.CreateRequest{Span: kv.Prefix("job/")}) { … }
//
// To make a key expire, attach it to a lease. The key is deleted unless a [kv.LeaseKeepAliveRequest] renews the lease
// in time:
//
//	granted, err := node.Do(ctx, kv.LeaseGrantRequest{TTL: 10})
//	node.Do(ctx, kv.PutRequest{Key: "worker/ann", Lease: granted.(kv.LeaseGrantResponse).ID})
//
// See the examples for complete programs. By default, a node discards old revisions as you write to it, which you can
// change with [Compaction].
//
// # Design
//
// A Node is a state machine without I/O, which the npm package runs too, with goroutines around it:
//
//	clients, timer ─► mutex ─► one input of the core ─► responses, watch responses
//	                             │  ▲
//	                        jobs │  │ results
//	                             ▼  │
//	           one goroutine for the log, and one for snapshots
//
// Callers take turns under a mutex. To keep the turns short, an input does a bounded amount of work. Long reads finish
// on the caller's goroutine after it has released the mutex. When the log has too many writes in progress, new ones
// wait outside it.
//
// All writes that arrive during a sync share the next one (group commit). If the node runs out of space, inodes, or
// file descriptors, it cuts the log back to its last synced record and refuses writes with kv.ErrNoSpace until they fit
// again. After a failed sync or any other error, it stops, since the state of the disk is then unknown. On restart, it
// recovers from the data on disk.
//
// The data directory is larger than the store because it holds three things at once: the last snapshot of the store, a
// log of later writes that grows to about the same size, and the next snapshot while it's being written.
//
// # Leases
//
// A lease ends at its deadline on the system clock, or once it has run for its full TTL without a renewal, whichever
// comes first. The deadline is logged with the grant and with each renewal, and backups preserve it. The grant decides
// whether a lease has one (see [Config.NoDeadlines]), so it doesn't matter which program opens the store later. A read
// never returns an expired key: it waits for the revocation, or fails with kv.ErrNoSpace if that can't be logged.
//
// # Damage
//
// [Open] returns a [DamagedError] if acknowledged data is missing. To detect this, every log record carries a checksum
// and notes how much of the log had been synced. The file synced.json does the same for the end of the log, lagging by
// at most a second. A torn final write (one that ends partway through a record or contains zeroed sectors) isn't
// considered damage and is removed.
//
// Open also checks the files against each other. It fails if synced.json or identity.json is missing, if synced.json is
// older than the log's newest volume, or if a snapshot is ahead of the log. It can tell when a file comes from another
// directory because synced.json also contains the cluster ID and the checksum of the last synced record. That checksum
// depends on every record since the log was created or repaired and, in a new log, on the node's identity.
//
// Data loss only goes unnoticed if the directory is empty or looks the way it did at an earlier moment. For example, if
// the log is truncated or zeroed after a crash, the last second of writes can be lost silently. Conversely, a torn
// write can look like damage on a file system that exposes old data in place of an unfinished write, such as ext4 with
// data=writeback.
//
// The node can only measure free disk space on Linux, macOS, and FreeBSD. Elsewhere, it can't keep room for deleting
// keys, so you should set [Limits.Quota] well below the size of the disk.
//
// # WebAssembly
//
// The package compiles with GOOS=js and GOOS=wasip1. Because neither has file locks, Open returns [ErrNoLock] there
// unless [Config.AllowUnlocked] is set. The host can keep other processes out by holding flock(2) on the file "lock" in
// the directory. It must also provide real randomness for lease IDs, which wazero only does with WithRandSource.
//
// [guide]: https://github.com/castaway-kv/castaway/blob/main/docs/serve/embed.md
package server
