package sourcetest

import (
	"bytes"
	"fmt"
	"go/build"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// exports returns an importer that reads what the go command has compiled: the
// packages that the pure packages and the cases of this test import, and those in dirs.
func exports(t *testing.T, fset *token.FileSet, dirs ...string) types.Importer {
	t.Helper()
	args := []string{"list", "-e", "-export", "-deps", "-f", "{{.ImportPath}}\t{{.Export}}"}
	args = append(args, caseImports...)
	for _, layer := range pureLayers {
		args = append(args, "./"+layer+"/...")
	}

	for _, dir := range dirs {
		args = append(args, "./"+dir)
	}
	cmd := exec.Command("go", args...)
	cmd.Dir = root
	var errors bytes.Buffer
	cmd.Stderr = &errors
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &errors)
	}

	files := map[string]string{}
	for row := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSuffix(row, "\n"), "\t")
		files[path] = file
	}
	return importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) {
		if files[path] == "" {
			return nil, fmt.Errorf("package %s is not compiled: run go build ./... to see why", path)
		}
		return os.Open(files[path])
	})
}

func TestPurePackages(t *testing.T) {
	fset := token.NewFileSet()
	imports := exports(t, fset)
	var seen []string
	for _, p := range readModule(t, fset) {
		if !isPure(p.path()) {
			continue
		}
		seen = append(seen, layerOf(p.dir))
		for _, f := range p.files {
			if name := fset.Position(f.Pos()).Filename; onePlatform(t, name) {
				t.Errorf("%s: platform: a pure package has the same source on every platform: rename the file", name)
			}
		}

		findings, err := checkSource(layerOf(p.dir), fset, p.files, imports)
		if err != nil {
			t.Errorf("%s: %v", p.dir, err)
		}

		for _, f := range findings {
			t.Error(f)
		}
	}

	for _, layer := range pureLayers {
		if !slices.Contains(seen, layer) {
			t.Errorf("%s is listed as pure, but has no Go file: remove it from pureLayers", layer)
		}
	}
}

// onePlatform reports whether a file's name binds it to an operating system or an
// architecture.
func onePlatform(t *testing.T, name string) bool {
	t.Helper()
	nowhere := build.Context{GOOS: "nowhere", GOARCH: "none", Compiler: "gc"}
	nowhere.OpenFile = func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader("package p\n")), nil
	}
	ok, err := nowhere.MatchFile(filepath.Split(name))
	if err != nil {
		t.Fatal(err)
	}
	return !ok
}

// The architecture page lists the layers in the enforced order.
func TestArchitecturePage(t *testing.T) {
	page, err := os.ReadFile(root + "/docs/internals/architecture.md")
	if err != nil {
		t.Fatal(err)
	}

	var shown []string
	for row := range strings.Lines(strings.Split(string(page), "```")[1]) {
		if name, _, found := strings.Cut(strings.TrimLeft(row, " │"), "/"); found && slices.Contains(layers, name) {
			shown = append(shown, name)
		}
	}
	if !slices.Equal(shown, layers) {
		t.Errorf("docs/internals/architecture.md shows the layers %v; they are %v", shown, layers)
	}
}

func TestImports(t *testing.T) {
	fset := token.NewFileSet()
	for _, p := range readModule(t, fset) {
		for _, f := range p.files {
			for _, spec := range f.Imports {
				to, err := strconv.Unquote(spec.Path.Value)
				if err != nil {
					t.Fatal(err)
				}
				if !within(to, module+"/") {
					continue
				}
				if why := refusedByLayer(p.path(), to); why != "" {
					t.Errorf("%s: %s imports %s: %s", fset.Position(spec.Pos()), p.dir, to, why)
				}
			}
		}
	}
}
