package raft_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

// TestTranscripts runs the transcripts in testdata and compares their output. A transcript violates a property if and
// only if it replaces a rule.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts: %v", err)
	}

	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}

			got, verdict := runTranscript(t, string(want), false)
			replacesRule := strings.Contains(string(want), " rule ")
			if replacesRule != (verdict != "") {
				t.Errorf("a rule is replaced: %v, but the verdict is %q", replacesRule, verdict)
			}
			if _, verdict := runTranscript(t, string(want), true); verdict != "" {
				t.Errorf("violated with the standard rules too: %s", verdict)
			}
			golden.Check(t, file, got)
		})
	}
}

// runTranscript runs a transcript. If standardRules is set, replaced rules are ignored.
func runTranscript(t *testing.T, text string, standardRules bool) (transcript, verdict string) {
	s := script{standardRules: standardRules}
	transcript, err := s.run(text)
	if err != nil && !standardRules {
		t.Fatal(err)
	}
	return transcript, s.c.checker.verdict
}
