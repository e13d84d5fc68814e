// Package fuzz implements castaway fuzz and castaway bugs.
//
// It adds goroutines, time limits and files to the pure packages campaign and shrink. Each job runs one shard, and
// shares only counters and the output with the others. A finding must never be lost: it is saved before it is
// shrunk, and printed if it can't be saved.
package fuzz
