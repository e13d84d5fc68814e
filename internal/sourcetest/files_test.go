package sourcetest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

// buildOutput lists the folders that make creates. They may be missing, or change while a test runs.
var buildOutput = []string{
	"bin", "web/dist", "web/dist-gzip", "web/dist-single", "web/engine", "web/node_modules", "web/shots",
	"wasm/npm/dist", "wasm/npm/modules", "wasm/npm/node_modules",
}

// repositoryFiles returns the paths of all source files, relative to the root.
func repositoryFiles(t *testing.T) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case !d.IsDir():
			names = append(names, name)
		case d.Name()[0] == '.' || d.Name() == "testdata" || slices.Contains(buildOutput, name):
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(names, "internal/sourcetest/doc.go") {
		t.Fatalf("the %d files under %s don't include this package", len(names), root)
	}
	return names
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func parse(t *testing.T, fset *token.FileSet, name, source string) *ast.File {
	t.Helper()
	f, err := parser.ParseFile(fset, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// pkg is a parsed package without its tests.
type pkg struct {
	dir   string // relative to the root
	files []*ast.File
}

func (p pkg) path() string { return module + "/" + p.dir }

// readPackages parses every package in the repository.
func readPackages(t *testing.T, fset *token.FileSet) (all []pkg) {
	t.Helper()
	byDir := map[string][]*ast.File{}
	for _, name := range repositoryFiles(t) {
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
			continue
		}
		f := parse(t, fset, name, read(t, name))
		byDir[path.Dir(name)] = append(byDir[path.Dir(name)], f)
	}

	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		all = append(all, pkg{dir, byDir[dir]})
	}
	return all
}

// readModule parses the packages of the published module.
func readModule(t *testing.T, fset *token.FileSet) []pkg {
	t.Helper()
	return slices.DeleteFunc(readPackages(t, fset), func(p pkg) bool { return within(p.dir+"/", "tools/compat/") })
}

// makeTargets returns the documented targets of a makefile.
func makeTargets(t *testing.T, name string) (targets []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?m)^([\w-]+):.* ## `).FindAllStringSubmatch(read(t, name), -1) {
		targets = append(targets, m[1])
	}
	return targets
}
