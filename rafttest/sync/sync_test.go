package sync_test

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/sync"
)

// A name that a new version of Go adds to package sync would make the rebuild fail for code that uses it.
func TestHasAllNames(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	names := func(path string) (list []string) {
		out, err := exec.Command("go", "doc", "-all", path).Output()
		if err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^(?:func |type |\t)[A-Z]\w+`).FindAllString(string(out), -1)
	}

	own := strings.Fields(strings.Join(names("."), " "))
	for _, declaration := range names("sync") {
		if _, name, ok := strings.Cut(declaration, " "); ok && !slices.Contains(own, name) {
			t.Errorf("%s is missing", declaration)
		}
	}
}

// Outside a simulation, the mutexes behave like the standard ones.
func TestOutsideSimulation(t *testing.T) {
	var mu sync.Mutex
	mu.Lock()
	if mu.TryLock() {
		t.Error("a held lock was taken")
	}
	mu.Unlock()
	if !mu.TryLock() {
		t.Error("a free lock was refused")
	}
}
