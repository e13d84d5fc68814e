//go:build js

// Command node is the store module of the npm package: a server.Node behind the messages of package nodewire. Its
// only argument is a JSON object of options. Its files are those of the host's `fs` object: Node's, or the package's
// adapter for OPFS. wasm/npm/src/engine.ts is the host.
//
// # The path of a request
//
// The host queues its calls, calls the export wake, and resumes Go. One goroutine then takes the whole batch and
// answers each read at once. It passes the writes to a second goroutine, which starts them in order. Since WebAssembly
// has one thread, the node's log usually gets its turn only after that, and syncs them all together. A third goroutine
// waits for the outcomes and sends the replies.
package main
