package goruntime

import (
	_ "embed" // for versions.txt
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// knownVersions has one toolchain of each supported release. Scripts read the file too.
//
//go:embed versions.txt
var knownVersions string

// Release is the release of Go that has built this program: "go1.27".
var Release = regexp.MustCompile(`go\d+\.\d+`).FindString(runtime.Version())

// IsKnown reports whether Castaway is tested with this release of Go. The variable CASTAWAY_TRY_GO makes every
// release count as known, so that make soak PART=next-go skips nothing.
func IsKnown() bool {
	return os.Getenv("CASTAWAY_TRY_GO") != "" || strings.Contains("\n"+knownVersions, "\n"+Release+".")
}

// SkipIfUnknown skips a test that depends on Go's internals, unless they are known for this release.
func SkipIfUnknown(t testing.TB) {
	t.Helper()
	if !IsKnown() {
		t.Skipf("it depends on internals of Go, and %s is not in internal/goruntime/versions.txt", Release)
	}
}
