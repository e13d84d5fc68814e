// Command slim makes the engine's WebAssembly file smaller to download. It removes data that Go's
// runtime needs only to print stack traces or that a loop can recreate, merges the data segments, and shortens the
// code.
//
// The engine is most of what a visitor downloads, and this makes the compressed engine about a quarter smaller. The
// runtime's function lookup table is replaced with a loop that fills it in at startup, because the table would be a
// quarter of the bytes that a browser unpacks for the npm store.
//
// Slimming has two costs: it depends on Go's internals, and an engine that crashes reports only its panic message.
// Existing tools can't replace it, because the linker flags -s -w keep the stack trace tables, and wasm-opt sees them
// as data. TinyGo has a different runtime, so we'd have to keep comparing its runs with Go's.
//
// It relies on the function table, runtime.moduledata, the data segments, and the code that the compiler generates for
// calls, none of which Go keeps stable. With a Go release that isn't in internal/goruntime/versions.txt, slim prints a
// warning and copies the file unchanged, which still works but is larger.
//
// To support a new release, add it to that list. go test ./tools/slim then reports each offset or constant in
// pclntab.go and funcdata.go that differs from Go's source, and go test ./wasm compares the hashes of all examples on
// the slimmed engine. If slim becomes too much work, delete it and have the Makefile copy the file instead.
package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: slim IN OUT")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2], os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "slim:", err)
		os.Exit(1)
	}
}

// run reads the WebAssembly module at inPath and writes a smaller equivalent to outPath. If the module's layout is not
// recognized, it copies the file unchanged and logs a warning.
func run(inPath, outPath string, log io.Writer) error {
	module, err := os.ReadFile(inPath)
	if err != nil {
		return err
	}

	// Even if the tables look the same, the runtime of another release may need what slim removes.
	slim := module
	err = fmt.Errorf("%s is not supported yet", goruntime.Release)
	if goruntime.IsKnown() {
		slim, err = shrink(module)
	}
	if err != nil {
		slim = module
		_, _ = fmt.Fprintf(log, "slim: warning: leaving the engine unchanged, %.1f MB to download: %v "+
			"(see go doc ./tools/slim)\n",
			float64(gzipSize(module))/1e6, err)
	}
	return os.WriteFile(outPath, slim, 0o644)
}

// gzipSize returns the size of module in bytes after gzip compression.
func gzipSize(module []byte) int {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(module) // a bytes.Buffer never fails
	_ = w.Close()
	return b.Len()
}
