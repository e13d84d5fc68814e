package sourcetest

import (
	"go/token"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// serverLibraries lists prefixes of the import paths that only a full server needs. Each library that etcdtest imports,
// even indirectly, is added to the go.mod of its users.
var serverLibraries = []string{
	"github.com/golang-jwt/", "github.com/coder/websocket", "github.com/prometheus/", "go.etcd.io/bbolt",
}

// librariesOf returns those of the libraries on which the package in dir depends.
func librariesOf(t *testing.T, dir string, libraries ...string) (found []string) {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "./"+dir)
	list.Dir = root
	output, err := list.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", list, err, output)
	}

	for _, library := range libraries {
		if strings.Contains(string(output), "\n"+library) {
			found = append(found, library)
		}
	}
	return found
}

func TestEtcdtestImportsNoServerLibraries(t *testing.T) {
	readModule(t, token.NewFileSet()) // Go's test cache does not notice the files that a child process reads
	for _, library := range librariesOf(t, "etcdtest", serverLibraries...) {
		t.Errorf("etcdtest depends on %s: use it only through server/extras or server/authconfig", library)
	}
}

func TestTestLibrariesImportNoDecoder(t *testing.T) {
	readModule(t, token.NewFileSet()) // Go's test cache does not notice the files that a child process reads
	for _, dir := range []string{"rafttest", "rafttest/grade", "fuzz/simtest"} {
		if librariesOf(t, dir, "golang.org/x/text") != nil {
			t.Errorf("%s would add golang.org/x/text to its users' go.mod: decode files where they are opened", dir)
		}
	}
}

func TestServerLibrariesAreFound(t *testing.T) {
	if found := librariesOf(t, "server/embed", serverLibraries...); !slices.Equal(found, serverLibraries) {
		t.Errorf("server/embed depends on %v, want %v", found, serverLibraries)
	}
}

// Only the command may use the libraries for color and wrapping, so that they reach neither an engine nor a user's build.
func TestOnlyTheCommandImportsTerminalLibraries(t *testing.T) {
	readModule(t, token.NewFileSet()) // Go's test cache does not notice the files that a child process reads
	list := exec.CommandContext(t.Context(), "go", "list", "-f", "{{.ImportPath}} {{.Imports}}", "./...")
	list.Dir = root
	output, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}

	var importers []string
	for line := range strings.Lines(string(output)) {
		if strings.Contains(line, "github.com/fatih/color") || strings.Contains(line, "go-wordwrap") {
			importers = append(importers, strings.Fields(line)[0])
		}
	}
	if len(importers) != 1 || !strings.HasSuffix(importers[0], "/cmd/castaway/internal/terminal") {
		t.Errorf("want only the package terminal, found %v", importers)
	}
}
