package sourcetest

import (
	"fmt"
	"slices"
	"strings"
)

const module = "github.com/castaway-kv/castaway"

// layers lists the top-level folders, the highest first. A package imports packages of its own layer and of those
// below. docs/internals/architecture.md shows the same order.
var layers = []string{
	"tools", "cmd", "wasm", "web", "teach", "etcdtest", "rafttest", "fuzz", "report", "server",
	"raftsim", "linearize", "replica", "raft", "kv", "examples", "internal",
}

// pureLayers lists the layers whose packages must be pure.
var pureLayers = []string{"fuzz", "report", "raftsim", "linearize", "replica", "raft", "kv", "internal"}

// impure lists the exceptions within pureLayers. No pure package may import them.
var impure = []string{
	"fuzz/simtest",
	"internal/certs",
	"internal/testutil/certtest",
	"internal/cputime",
	"internal/testutil/depth",
	"internal/testutil/draw",
	"internal/testutil/golden",
	"internal/goruntime",
	"internal/testutil/overlaytest",
	"internal/seedtest",
	"internal/seedtest/gotest",
	"kv/naive",
	"kv/requesttest",
	"linearize/crosscheck/picture",
	"linearize/internal/kvtest",
	"raftsim/internal/simtestutil",
}

// isPure reports whether a package of this module, given by its import path, must be pure.
func isPure(path string) bool {
	return slices.Contains(pureLayers, layerOf(path)) && !slices.Contains(impure, strings.TrimPrefix(path, module+"/"))
}

// sees restricts the imports of a layer to some of the packages below it. A
// specification that shared code with the store would share its bugs. The layer
// internal is always allowed.
var sees = map[string][]string{
	"linearize": {module + "/kv", module + "/kv/naive"}, // the latter only in test helpers, because it is listed as impure
}

// alone lists the packages that import nothing of this module but internal packages,
// so that each can be read and tested by itself.
var alone = []string{"raftsim/disk"}

// pureImports lists what pure packages may import from outside this module. A
// package belongs here if its results depend only on its arguments, and if it does
// I/O only with a Reader, Writer or file system that it receives.
var pureImports = []string{
	"bufio", "bytes", "cmp", "compress/flate", "container/heap", "container/list",
	"embed", "encoding/base64", "encoding/binary", "encoding/hex", "encoding/json",
	"errors", "fmt", "hash", "hash/crc32", "hash/crc64", "hash/fnv", "io", "io/fs", "iter", "maps", "math", "math/big", "math/bits", "slices",
	"regexp", "sort", "strconv", "strings", "time", "unicode", "unicode/utf16", "unicode/utf8",
	"github.com/google/btree",
}

// layerImports lists additional imports of single layers.
var layerImports = map[string][]string{
	// The checks compare values of many types, and the statistics name actions by their types.
	"fuzz": {"reflect"},
	// Clones that share memory may be used in different goroutines. A counter decides only
	// what is copied. The package text decodes users' files, and say formats values of named types.
	"internal": {
		"reflect", "sync/atomic",
		"golang.org/x/text/encoding", "golang.org/x/text/encoding/unicode", "golang.org/x/text/transform",
	},
	// Porcupine searches in its own goroutine, which must yield in wasm. source.ident
	// allows only runtime.Gosched. The readers of histories look for fields that they haven't used.
	"linearize": {"github.com/anishathalye/porcupine", "runtime", "reflect"},
}

// layerOf returns the layer of a package path or directory inside the module.
func layerOf(path string) string {
	layer, _, _ := strings.Cut(strings.TrimPrefix(path, module+"/"), "/")
	return layer
}

// refusedByLayer returns why a package must not import another one of this module,
// or "" if it may.
func refusedByLayer(from, to string) string {
	a, b := layerOf(from), layerOf(to)
	above, below := slices.Index(layers, a), slices.Index(layers, b)
	switch {
	case above < 0:
		return fmt.Sprintf("%s is not a known layer: add it to layers", a)
	case below < 0:
		return fmt.Sprintf("%s is not a known layer: add it to layers", b)
	case slices.Contains(alone, strings.TrimPrefix(from, module+"/")) && b != "internal":
		return "it stands alone: pass in what it needs as a value or a function"
	case a == b, b == "internal":
		return ""
	case above > below:
		return fmt.Sprintf("%s is above %s: move the shared code into a layer below both", b, a)
	}
	if only, ok := sees[a]; ok && !slices.Contains(only, to) {
		return fmt.Sprintf("%s may import only %s", a, strings.Join(only, ", "))
	}
	return ""
}

// within reports whether path is the package p or, if p ends in a slash, below it.
func within(path, p string) bool {
	return path == p || (strings.HasSuffix(p, "/") && strings.HasPrefix(path, p))
}

// refusedAsImpure returns why a pure package must not import another one, or "" if
// it may.
func refusedAsImpure(layer, path string) string {
	switch {
	case within(path, module+"/"):
		if !isPure(path) {
			return "it is not pure: a pure package imports only pure packages"
		}
	case !slices.Contains(pureImports, path) && !slices.Contains(layerImports[layer], path):
		return "it is not on the list of pure imports: pass the result in as an argument or, if the package is pure, add it to pureImports"
	}
	return ""
}
