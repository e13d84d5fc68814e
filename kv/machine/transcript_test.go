package machine_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

// Each file in testdata is a transcript: commands start with "> " and are followed by their output.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts: %v", err)
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got, err := new(script).run(string(want))
			if err != nil {
				t.Fatal(err)
			}
			golden.Check(t, file, got)
		})
	}
}
