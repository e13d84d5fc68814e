//go:build js && wasm

// Command wasm is the playground's engine. It exports one function to JavaScript, castaway(command), which takes a
// protocol.Command and returns a protocol.Frame, both as JSON.
package main

import (
	"encoding/json"
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/session"
)

// main exposes the playground's engine to JavaScript as the global function castaway, and then blocks forever.
func main() {
	startGCPacer()
	s := session.New()
	var delta protocol.DeltaEncoder
	js.Global().Set("castaway", js.FuncOf(func(_ js.Value, args []js.Value) any {
		frame := handleCall(s, args)
		delta.Encode(&frame)
		return string(protocol.Marshal(&frame))
	}))
	select {} // run until the UI terminates the worker
}

// handleCall serves one call from JavaScript: it executes the JSON command in args[0], and returns the new UI state.
func handleCall(s *session.Session, args []js.Value) protocol.Frame {
	if len(args) != 1 || args[0].Type() != js.TypeString {
		return protocol.Frame{Problem: &protocol.Problem{Text: "castaway takes one command as a JSON string"}}
	}
	var c protocol.Command
	if err := json.Unmarshal([]byte(args[0].String()), &c); err != nil {
		return protocol.Frame{Problem: &protocol.Problem{Text: "invalid command: " + err.Error()}}
	}
	return s.DoAndRecover(c)
}
