// Package testinput tells the cache of go test about the files that a test's child processes read.
//
// go test reuses a result if the test program is the same, and so are the files that this program itself has opened.
// For a folder that it has opened, go test compares the name, size and modification time of each entry.
package testinput

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Trees makes the result of the test depend on all files in dirs and their subfolders.
func Trees(t testing.TB, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		if err := filepath.WalkDir(dir, func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			t.Fatal(err)
		}
	}
}

// Packages makes the result of the test depend on the source of the packages that match the patterns, and of those in
// this module that they import. Importing them is not enough, because the linker drops unused code.
func Packages(t testing.TB, patterns ...string) {
	t.Helper()
	dependOnPackages(t, nil, patterns)
}

// WasmPackages is Packages for a program that is built for the browser, where it may have other imports.
func WasmPackages(t testing.TB, patterns ...string) {
	t.Helper()
	dependOnPackages(t, []string{"GOOS=js", "GOARCH=wasm"}, patterns)
}

// sourcePaths is a format for go list. It prints a line for each path from which a package of this module is built.
const sourcePaths = `{{if and .Module .Module.Main}}{{println .Module.GoMod}}{{println .Dir}}` +
	`{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`

func dependOnPackages(t testing.TB, env, patterns []string) {
	t.Helper()
	args := append([]string{"list", "-buildvcs=false", "-deps", "-f", sourcePaths}, patterns...)
	list := exec.CommandContext(t.Context(), "go", args...)
	list.Env, list.Stderr = append(os.Environ(), env...), t.Output()
	paths, err := list.Output()
	if err != nil || len(paths) == 0 {
		t.Fatalf("go list finds no source for %q: %v", patterns, err)
	}

	for path := range strings.Lines(string(paths)) {
		file, err := os.Open(strings.TrimSuffix(path, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		_ = file.Close() // nothing was written
	}
}
