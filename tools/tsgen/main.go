// Command tsgen generates TypeScript types, with comments, from the Go source of package protocol, so that the
// playground's UI is type-checked against the engine's own types.
package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
)

//go:generate go run . -in ../../wasm/internal/protocol -out ../../web/src/engine/types.ts

func main() {
	in := flag.String("in", ".", "directory of the Go package")
	out := flag.String("out", "", "file to write; standard output when empty")
	flag.Parse()
	if err := run(*in, *out); err != nil {
		fmt.Fprintln(os.Stderr, "tsgen:", err)
		os.Exit(1)
	}
}

// run writes TypeScript types for the Go package in pkgDir to outPath, or to stdout if outPath is "".
func run(pkgDir, outPath string) error {
	pkg, err := load(pkgDir)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	if err := pkg.write(&text, "Command", "Frame"); err != nil {
		return err
	}
	if outPath == "" {
		_, err := os.Stdout.Write(text.Bytes())
		return err
	}
	return os.WriteFile(outPath, text.Bytes(), 0o644)
}
