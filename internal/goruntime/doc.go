// Package goruntime holds what Castaway knows about Go beyond its compatibility promise: the text of stack dumps,
// panics and race reports, private fields of the packages testing and context, and each go:linkname. None of these has
// a supported replacement. Only tools/slim, which rewrites the linker's output, knows more.
//
// A new version of Go may change any of them. So a dump is read completely or not at all, and callers must treat
// [ErrUnreadable] as a lack of detail, never as evidence. versions.txt lists the supported versions; with any
// other, the tests that depend on those details are skipped.
//
// # Stalls
//
// In a testing/synctest bubble, virtual time passes only while every goroutine is durably blocked: on a channel of the
// bubble, a timer, a sync.Cond or a sync.WaitGroup. A goroutine that waits for a mutex, for I/O or for a channel from
// outside stops the clock. If what it waits for takes virtual time, as a response does, the bubble is stuck although
// the program is correct. A goroutine that never blocks stops the clock too. A [Watchdog] notices from outside the
// bubble that nothing progresses, and [Diagnose] tells these cases apart.
//
// # Durable mutexes
//
// Go can't count a wait for a mutex as durable, because it does not know the holder. If that is a goroutine outside the
// bubble, time would jump while it works. [DurableMutexFiles] is a build overlay that tells the two cases apart: it
// puts a queue before each sync.Mutex and sync.RWMutex, and so before each sync.Once.
//
//	goroutines in the bubble ──> queue (durable) ──┐
//	                                               ├──> Go's mutex (stops the clock)
//	other goroutines ──────────────────────────────┘
//
// A goroutine keeps its place in the queue until it unlocks. So those of the bubble wait for each other only in the
// queue, and for an outsider only at the mutex. The queue is first come, first served. Go's own order depends on how
// long a goroutine has waited in real time, so a seed would not repeat. For the same reason, the overlay keeps the
// runtime from shuffling simultaneous timers and, under the race detector, goroutines. It also lets [SeedBubbles]
// decide the runtime's other random choices.
//
// Only one bubble may run at a time. If a mutex that was locked inside is unlocked from outside while another goroutine
// is in the queue, the runtime ends the process, as it does for a channel.
//
// The many libraries that hold a mutex during a request can stop the clock, and running their tests in real time would
// take minutes and wouldn't be reproducible. So etcdtest rebuilds a test with this overlay, but only if a mutex stops
// the clock or the user asks for it.
//
// The rebuild is slow the first time, since nearly every package depends on sync and has to be compiled again. If
// testing/synctest ever supports mutexes, we should remove this workaround.
//
// Treating every wait for a mutex as idle would be simpler, but time would jump while a goroutine outside the bubble
// holds one, and correct programs would miss their deadlines. Rewriting the source, as rafttest does, can't reach
// dependencies, because Go refuses overlays in the module cache.
package goruntime
