// Command record writes the page of each question to DIR/NAME.json. It runs as WebAssembly under Node because the
// lab's shells depend on that to know when they're idle, and because the build has already compiled the engine for it.
//
// Usage: record DIR
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/wasm/internal/lab/questionpage"
	"github.com/castaway-kv/castaway/wasm/internal/lab/simshell"
)

func main() {
	for name, text := range examples.Questions() {
		if err := write(filepath.Join(os.Args[1], name+".json"), text); err != nil {
			fmt.Fprintf(os.Stderr, "examples/questions/%s.scenario: %v\n", name, err)
			os.Exit(1)
		}
	}
}

func write(path, text string) error {
	page, err := questionpage.Record(text, simshell.AwaitIdle)
	if err != nil {
		return err
	}
	data, err := json.Marshal(page)
	if err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o644)
}
