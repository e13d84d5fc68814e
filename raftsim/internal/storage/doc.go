// Package storage lays out a simulated member's files on a disk, which knows nothing of Raft.
//
// The log is a sequence of segment files under [LogDir]. Each Base record starts a new segment, so trimming the log
// only removes whole files. Snapshots are files under [SnapshotDir]. Names contain fixed-width numbers, such as
// log/000000000000002a, so that they sort from oldest to newest.
//
// Like the disk, a [Storage] has no clock: the simulation decides when a running member's syncs begin and end.
package storage
