// Package protocol defines the messages between the playground's UI (TypeScript) and its engine (Go, compiled to
// WebAssembly). The UI sends a [Command], and the engine responds with a [Frame], both as JSON. tools/tsgen generates
// the TypeScript types from this package, so that both sides are type-checked against one definition.
//
// A frame contains everything that the UI draws, which keeps all logic of Raft and of the store out of TypeScript. At
// 60 frames per second, most of that repeats, so the large parts are sent only when they change:
//
//   - Scenario, Saved and Tracks are absent if they are unchanged. Small changes to Tracks are sent as TracksPatch.
//   - [DeltaEncoder] replaces Trace and each member's Log by a patch against the previous frame. For example, the step
//     from entries [1 2 3] to [2 3 4] is sent as "remove position 0, append entry 4".
//
// "Unchanged" is thus an absent field or an empty patch, and "empty" is [] without a patch. A nil slice means the same
// as an empty one: [Marshal] never writes null. web/src/engine/merge.ts reassembles complete frames.
package protocol
