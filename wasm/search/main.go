//go:build js && wasm

// Command search is the playground's fuzzer. It is separate from the lab's engine, because most visitors never need it.
// It exports one function to JavaScript, castaway(command), which takes a protocol.SearchCommand and returns a
// protocol.SearchState, both as JSON.
package main

import (
	"encoding/json"
	"runtime/debug"
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/search"
)

func main() {
	// A run allocates much and keeps little, so it would otherwise spend most of its time collecting a tiny heap.
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(256 << 20)

	var engine search.Engine
	js.Global().Set("castaway", js.FuncOf(func(_ js.Value, args []js.Value) any {
		state := protocol.SearchState{Problem: "castaway takes one command as a JSON string"}
		var c protocol.SearchCommand
		if len(args) == 1 && json.Unmarshal([]byte(args[0].String()), &c) == nil {
			state = engine.Do(c)
		}
		return string(protocol.Marshal(&state))
	}))
	select {} // run until the page terminates the worker
}
