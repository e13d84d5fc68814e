package testinput

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// go test learns the inputs of a test program from the log that -test.testlogfile names.
func TestInputsAreLogged(t *testing.T) {
	if os.Getenv("CASTAWAY_LOG_INPUTS") != "" {
		Trees(t, "../../docs")
		Packages(t, "../../examples")
		WasmPackages(t, "../../wasm")
		return
	}

	name := filepath.Join(t.TempDir(), "log")
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.testlogfile="+name)
	child.Env = append(os.Environ(), "CASTAWAY_LOG_INPUTS=1")
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	log, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{
		"/docs/internals": true, "/examples/calm.scenario": true, "/raft": true, "/go.mod": true, "/etcdtest": false,
	} {
		if got := strings.Contains(filepath.ToSlash(string(log)), path+"\n"); got != want {
			t.Errorf("%s is an input: %t, want %t", path, got, want)
		}
	}
}
