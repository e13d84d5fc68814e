//go:build !js

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, "the engine runs only as WebAssembly: build it with make engine, or try it with make play")
	os.Exit(2)
}
