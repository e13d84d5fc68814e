// Command node is the store module of the npm package: a core.Core behind the messages of package nodewire. It is a
// library, built with GOOS=wasip1 and -buildmode=c-shared, and wasm/npm/src/engine.ts is its host.
//
// It runs only while the host calls one of its exports, and has neither files nor timers. Each export passes one input
// to the core, hands the replies to the host, and returns when it wants to be called next.
//
// # The path of a request
//
// A read is answered within the export call. A write is only queued there, and the host calls startJobs in a microtask,
// so that all writes of one turn share a commit. The commit is a file job, which is written as blocking code and runs
// on a coroutine. When it needs the disk, it passes a batch of operations to the host, and is suspended until the host
// calls resume with their results.
package main
