//go:build js && wasm

// Command tasks is the engine of the exercises, and of the lessons that need no cluster. It is separate from the
// simulator's, so that neither page downloads the other's code. It exports one function to JavaScript,
// castaway(command), which takes a tasks.Command and returns a tasks.Reply, both as JSON.
package main

import (
	"runtime/debug"
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/learn/tasks"
)

func main() {
	// A check allocates much and keeps little, so it would otherwise spend most of its time collecting a tiny heap.
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(256 << 20)

	var engine tasks.Engine
	js.Global().Set("castaway", js.FuncOf(func(_ js.Value, args []js.Value) any {
		command := ""
		if len(args) == 1 {
			command = args[0].String()
		}
		return string(engine.Call([]byte(command)))
	}))
	select {} // run until the page terminates the worker
}
