//go:build unix

package compat

import (
	"os"
	"strings"
	"testing"
)

// The guide's first steps with etcdctl print what it says.
func TestTutorial(t *testing.T) {
	text, err := os.ReadFile("../../docs/serve/serve.md")
	if err != nil {
		t.Fatal(err)
	}

	_, block, found := strings.Cut(string(text), "```console\n$ castaway serve &\n")
	if !found {
		t.Fatal("the guide has no such steps")
	}

	block, _, _ = strings.Cut(block, "```")

	client := etcdctl{buildEtcdctl(t), startCastaway(t).endpoint(), t.TempDir()}
	for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
		command, want, _ := strings.Cut(step, "\n")
		got := client.run(t, command)
		if strings.TrimSpace(got) != strings.TrimSpace(want) {
			t.Errorf("$ %s\nprints\n%s\nand the guide says\n%s", command, got, want)
		}
	}
}
