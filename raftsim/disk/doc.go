// Package disk simulates the disk of one machine: files in a page cache and on a medium, syncs that take time, and
// their faults.
//
//	Append ──► cache, dirty ──BeginSync──► syncing ──EndSync──► medium
//
// A write changes the cache at once. It is guaranteed to survive a crash only after a sync that began later has ended;
// of all other writes, a crash keeps any subset of sectors. A [Disk] has no clock and no random source: the caller
// decides when a sync ends and which sectors a crash loses.
//
// Faults violate these rules: lost syncs, flipped bits, unreadable sectors. The disk remembers what the medium should
// hold, so a fault can be undone with [Disk.Repair], or made permanent with [Disk.Accept].
package disk
