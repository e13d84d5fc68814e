package simshell

import "syscall/js"

var doNothing = js.FuncOf(func(js.Value, []js.Value) any { return nil })

// AwaitIdle returns when all other goroutines are blocked. Go's runtime gives control back to JavaScript only then, so
// it suffices to have JavaScript call a Go function. Outside of wasm, synctest.Wait does the same.
func AwaitIdle() { doNothing.Invoke() }
