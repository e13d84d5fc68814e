package check

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// Properties lists the names of all properties that can be violated, and no others.
func TestProperties(t *testing.T) {
	call := regexp.MustCompile(`(?:newViolation|newViolationAt|violate)\((?:\d+, )?property\.(\w+)`)
	var named []string
	for _, pattern := range []string{"../*.go", "../internal/*/*.go", "../../raft/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}

		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range call.FindAllStringSubmatch(string(text), -1) {
				named = append(named, match[1])
			}
		}
	}

	listed := Properties()
	slices.Sort(named)
	slices.Sort(listed)
	if named = slices.Compact(named); !slices.Equal(named, listed) {
		t.Errorf("named in the source are\n%v\nlisted\n%v", named, listed)
	}
}
