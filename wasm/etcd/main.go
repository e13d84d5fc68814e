//go:build js && wasm

// Command etcd is the module behind the npm entry castaway/test. It connects an etcdhost.Host to its global object:
// it sets begin(id, command), write(id, bytes or null) and cancel(id), and calls onData(id, bytes) and
// onEnd(id, result). Commands and results are JSON.
package main

import (
	"runtime/debug"
	"syscall/js"

	"github.com/castaway-kv/castaway/wasm/internal/npm/etcdhost"
)

func main() {
	global := js.Global()
	uint8Array := global.Get("Uint8Array")
	host := etcdhost.New(func(id int, data []byte) {
		bytes := uint8Array.New(len(data))
		js.CopyBytesToJS(bytes, data)
		global.Call("onData", id, bytes)
	}, func(id int, result []byte) {
		global.Call("onEnd", id, string(result))
	})

	export := func(name string, f func(id int, args []js.Value)) {
		global.Set(name, js.FuncOf(func(_ js.Value, args []js.Value) any {
			f(args[0].Int(), args[1:])
			return nil
		}))
	}
	export("begin", func(id int, args []js.Value) { host.Begin(id, []byte(args[0].String())) })
	export("cancel", func(id int, _ []js.Value) { host.Cancel(id) })
	export("write", func(id int, args []js.Value) {
		var data []byte
		if !args[0].IsNull() {
			data = make([]byte, args[0].Length())
			js.CopyBytesToGo(data, args[0])
		}
		host.Write(id, data)
	})

	// Most instances live for one short test, and would otherwise spend much of it collecting a small heap.
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(512 << 20)
	select {} // run until JavaScript drops the instance
}
