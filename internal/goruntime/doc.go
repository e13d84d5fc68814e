// Package goruntime holds what Castaway knows about Go beyond its compatibility promise: the text of stack dumps,
// panics and race reports, private fields of package testing, and each go:linkname. None of these has a supported
// replacement. Only tools/slim, which rewrites the linker's output, knows more.
//
// A new version of Go may change any of them. So a dump is read completely or not at all, and callers must treat
// [ErrUnreadable] as a lack of detail, never as evidence. versions.txt lists the versions that CI tests; with any
// other, the tests that depend on those details are skipped.
//
// # Stalls
//
// In a testing/synctest bubble, virtual time passes only while every goroutine is durably blocked: on a channel of the
// bubble, a timer, a sync.Cond or a sync.WaitGroup. A goroutine that waits for a mutex, for I/O or for a channel from
// outside stops the clock. If what it waits for takes virtual time, as a response does, the bubble is stuck although
// the program is correct. A goroutine that never blocks stops the clock too. A [Watchdog] notices from outside the
// bubble that nothing progresses, and [Diagnose] tells these cases apart.
package goruntime
