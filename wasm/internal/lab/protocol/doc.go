// Package protocol defines the messages between the playground's UI (TypeScript) and its engine (Go, compiled to
// WebAssembly). The UI sends a [Command], and the engine responds with a [Frame], both as JSON. tools/tsgen generates
// the TypeScript types from this package, so that both sides are type-checked against one definition.
//
// A frame contains everything that the UI draws, which keeps all logic of Raft and of the store out of TypeScript.
// Most of it repeats, so [DeltaEncoder] omits the fields that have not changed.
package protocol
