//go:build js && wasm

// Command terminal runs the command lines of the Terminal page. The node is another module.
// It exports one function to JavaScript:
//
//	castaway(onMessage(json), toNode(id, bytes)) → { command(json), fromNode(id, bytes), reset(isOrderly) }
//
// command takes a terminal.Command, and onMessage gets each terminal.Message. toNode and fromNode carry the messages of
// package nodewire, and reset says that another node serves from now on. The callbacks may call these functions.
package main

import (
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/term/terminal"
)

// mailbox runs functions in order, outside of the call from JavaScript. That call must not block, and can come from
// within a callback, while Go holds a lock. It needs no lock of its own, because goroutines are not preempted here.
type mailbox struct {
	queue     []func()
	isRunning bool
}

// export returns a JavaScript function that queues the result of prepare.
func (m *mailbox) export(prepare func(args []js.Value) func()) js.Func {
	return js.FuncOf(func(_ js.Value, args []js.Value) any {
		m.queue = append(m.queue, prepare(args))
		if !m.isRunning {
			m.isRunning = true
			go m.drain()
		}
		return nil
	})
}

func (m *mailbox) drain() {
	for len(m.queue) > 0 {
		run := m.queue[0]
		m.queue = m.queue[1:]
		run()
	}
	m.queue = nil
	m.isRunning = false
}

func connect(_ js.Value, args []js.Value) any {
	onMessage, toNode := args[0], args[1]
	node := terminal.NewNode(func(id uint32, call []byte) {
		bytes := js.Global().Get("Uint8Array").New(len(call))
		js.CopyBytesToJS(bytes, call)
		toNode.Invoke(id, bytes)
	})
	engine := terminal.NewEngine(node, func(json []byte) { onMessage.Invoke(string(json)) })

	// A command can wait for the node's replies, so these have a mailbox of their own.
	var commands, replies mailbox
	return map[string]any{
		"command": commands.export(func(args []js.Value) func() {
			return func() { engine.Call([]byte(args[0].String())) }
		}),
		"fromNode": replies.export(func(args []js.Value) func() {
			reply := make([]byte, args[1].Length())
			js.CopyBytesToGo(reply, args[1])
			return func() { node.Receive(uint32(args[0].Int()), reply) }
		}),
		"reset": replies.export(func(args []js.Value) func() {
			return func() { node.Reset(args[0].Bool()) }
		}),
	}
}

func main() {
	js.Global().Set("castaway", js.FuncOf(connect))
	select {} // run until the page ends the worker
}
