package main

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write what the commands print into the documents")

// testedDocuments are the documents whose commands are run.
var testedDocuments = []string{"README.md", "docs/test/histories.md"}

// TestReadme runs what the documents show: each line of a console block that
// begins with "$ " is a command, and what follows is all that it prints.
// TestMain has put castaway on the PATH.
func TestReadme(t *testing.T) {
	for _, file := range testedDocuments {
		t.Run(file, func(t *testing.T) { runConsoleBlocks(t, file) })
	}
}

func runConsoleBlocks(t *testing.T, file string) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)))
	if err != nil {
		t.Fatal(err)
	}
	commands, now := 0, string(text)
	for _, block := range strings.Split(string(text), "```console\n")[1:] {
		block, _, _ = strings.Cut(block, "```")
		for _, step := range strings.Split("\n"+block, "\n$ ")[1:] {
			command, want, _ := strings.Cut(step, "\n")
			shell := exec.CommandContext(t.Context(), "sh", "-c", command)
			shell.Dir = root
			got, err := shell.CombinedOutput()
			if err != nil {
				t.Errorf("$ %s\n%v", command, err)
			}
			printed := strings.TrimRight(string(got), "\n")
			if want = strings.TrimRight(want, "\n"); printed != want && !*update {
				t.Errorf("$ %s\nprints\n%s\nand the document says\n%s\nIf that is right: go test ./cmd/castaway -run TestReadme -update", command, got, want)
			}
			now = strings.Replace(now, "$ "+command+"\n"+want, "$ "+command+"\n"+printed, 1)
			commands++
		}
	}
	if *update && now != string(text) {
		if err := os.WriteFile(filepath.Join(root, filepath.FromSlash(file)), []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if commands == 0 {
		t.Error("it shows no command")
	}
}
