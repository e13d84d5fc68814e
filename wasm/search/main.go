//go:build js && wasm

// Command search is the playground's fuzzer. It is separate from the lab's engine, because most visitors never need it.
// It exports one function to JavaScript, castaway(command), which takes a protocol.SearchCommand and returns a
// protocol.SearchState, both as JSON. For {"experiment": manyruns.Command}, it returns a manyruns.Response.
package main

import (
	"encoding/json"
	"runtime/debug"
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/manyruns"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/search"
)

// command adds experiments to the protocol, whose package must not import them: the lab's engine would grow.
type command struct {
	protocol.SearchCommand
	Experiment *manyruns.Command `json:"experiment"`
}

func main() {
	// A run allocates much and keeps little, so it would otherwise spend most of its time collecting a tiny heap.
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(256 << 20)

	var engine search.Engine
	var experiments manyruns.Engine
	js.Global().Set("castaway", js.FuncOf(func(_ js.Value, args []js.Value) any {
		var c command
		if len(args) != 1 || json.Unmarshal([]byte(args[0].String()), &c) != nil {
			const usage = "castaway takes one command as a JSON string"
			return string(protocol.Marshal(&protocol.SearchState{Problem: usage}))
		}
		if c.Experiment == nil {
			return string(protocol.Marshal(new(engine.Do(c.SearchCommand))))
		}

		response, err := json.Marshal(experiments.Do(c.Experiment))
		if err != nil {
			panic(err)
		}
		return string(response)
	}))
	select {} // run until the page terminates the worker
}
