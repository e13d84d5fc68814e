// Package disk simulates one machine's disk, including its page cache, its stable storage (the medium), syncs that take
// time, and faults.
//
//	Append ──► cache, dirty ──BeginSync──► syncing ──EndSync──► medium
//
// A write changes the cache immediately, but it's guaranteed to survive a crash only once a sync that began after it
// has finished. A crash can keep any subset of the sectors that aren't synced yet. A [Disk] has no clock or random
// source, so the caller decides when a sync ends and which sectors a crash loses.
//
// Faults, such as lost syncs, flipped bits, and unreadable sectors, break these rules. The disk remembers what the
// medium should contain, so you can undo a fault with [Disk.Repair] or make it permanent with [Disk.Accept].
package disk
