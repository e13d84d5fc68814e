// Package fuzz implements castaway fuzz and castaway bugs.
//
// It adds goroutines, time limits and file I/O to the deterministic packages campaign and shrink. Each of the --jobs
// goroutines runs one shard of the fuzzing campaign; the goroutines share only counters and the output. A failing run
// must never be lost: it is saved before it is minimized, and printed if it can't be saved.
package fuzz
