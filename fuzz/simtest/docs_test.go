package simtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/depth"
)

// Each Go block in the guide is a complete file: in another module, it compiles and its tests pass.
func TestTestingPage(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}

	guide, err := os.ReadFile("../../docs/test/state-machines.md")
	if err != nil {
		t.Fatal(err)
	}

	files := map[string]string{}
	blocks := strings.Split(string(guide), "```go\n")[1:]
	for i, block := range blocks {
		code, _, _ := strings.Cut(block, "```")
		files[fmt.Sprintf("part%d/part_test.go", i)] = code
	}

	dir := t.TempDir()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	// Unlike a replace line, a workspace reuses the packages that were compiled for this test.
	cmd := exec.Command("sh", "-ec", `go mod init example.com/page; go work init . "$0"; go test -vet=off -v ./...`, root)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOWORK=")
	if !depth.Complete() {
		cmd.Env = append(cmd.Env, "CASTAWAY_SEEDS=10")
	}
	out, err := cmd.CombinedOutput()
	if passed := strings.Count(string(out), "\nok "); err != nil || passed != len(blocks) || len(blocks) < 3 {
		t.Errorf("%d of %d pass: %v\n%s", passed, len(blocks), err, out)
	}
}
