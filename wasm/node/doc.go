//go:build js

// Command node is the store module of the npm package: a server.Node behind the messages of package nodewire. Its
// only argument is a JSON object of options. Its files are those of the host's `fs` object: Node's, or the package's
// adapter for OPFS. wasm/npm/src/engine.ts is the host.
//
// # History and space
//
// The store compacts as it is written to. server.Compaction goes by the clock instead, but a page may be open only for
// seconds, and WebAssembly never returns the memory that it has used meanwhile.
//
// The live data and the last MinHistory revisions are required. Older history is optional, and is compacted
//
//   - to History revisions, when there are twice as many;
//   - to a quarter of the space that the required data leaves of the quota, when it takes half;
//   - when the node refuses a write for lack of space in the quota or on the disk. The session then disarms the alarm
//     and repeats the write. Later writes wait meanwhile, so their order is kept.
//
// The first two rules bound the memory. The last one guarantees that optional history never makes a write fail.
package main
