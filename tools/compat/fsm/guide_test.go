package fsm

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// testWith runs TestSessions after replacing some text in sessions.go.
func testWith(t *testing.T, text, replacement string) string {
	dir := t.TempDir()
	original, _ := filepath.Abs("sessions.go")
	edited, overlay := filepath.Join(dir, "sessions.go"), filepath.Join(dir, "overlay.json")
	replacements, _ := json.Marshal(map[string]any{"Replace": map[string]string{original: edited}})
	_ = os.WriteFile(edited, []byte(strings.Replace(read(t, original), text, replacement, 1)), 0o600)
	_ = os.WriteFile(overlay, replacements, 0o600)

	output, _ := exec.Command("go", "test", "-vet=off", "-overlay", overlay, "-run", "^TestSessions$").CombinedOutput()
	return string(output)
}

func TestGuide(t *testing.T) {
	guide := read(t, "../../../docs/test/state-machines.md")
	_, test, _ := strings.Cut(read(t, "sessions_test.go"), "\n)\n\n")
	if !strings.Contains(guide, test) {
		t.Error("the guide lacks TestSessions")
	}

	output := testWith(t, "clear(s.Ends)", "")
	_, shown, _ := strings.Cut(guide, "```text\n")
	shown, _, _ = strings.Cut(shown, "```")
	for line := range strings.Lines(shown) {
		if !strings.Contains(output, strings.TrimSpace(line)) {
			t.Errorf("%q is not in\n%s", line, output)
		}
	}

	if output := testWith(t, "end.Before(c.Time)", "end.Before(time.Now())"); !strings.Contains(output, "the clock\n") {
		t.Errorf("with time.Now in Apply, the test prints\n%s", output)
	}
}
