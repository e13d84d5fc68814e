package sourcetest

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// size measures a package without its tests. exported counts top-level names.
type size struct{ lines, files, exported int }

var defaultLimit = size{lines: 3200, files: 30, exported: 150}

// limits lists the exceptions to defaultLimit. Never raise a limit: split or simplify the package.
var limits = map[string]size{
	"cmd/castaway":     {150, 30, 0},
	"raft":             {4500, 30, 150},
	"raftsim":          {5500, 30, 150},
	"raftsim/scenario": {4600, 30, 150},
}

const (
	maxTopFolders  = 16
	maxReadmeLines = 130
	maxMakeTargets = 15
	// maxColumns applies to Go files other than tests. A tab counts as four columns.
	maxColumns = 120
)

func measure(fset *token.FileSet, files []*ast.File) size {
	s := size{files: len(files)}
	for _, f := range files {
		s.lines += fset.File(f.Pos()).LineCount()
		for _, name := range topLevelNames(f) {
			if name.IsExported() {
				s.exported++
			}
		}
	}
	return s
}

func topLevelNames(f *ast.File) []*ast.Ident {
	var names []*ast.Ident
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			if n.Recv == nil {
				names = append(names, n.Name)
			}
		case *ast.TypeSpec:
			names = append(names, n.Name)
		case *ast.ValueSpec:
			names = append(names, n.Names...)
		}
		return false
	})
	return names
}

func (s size) exceeds(limit size) bool {
	return s.lines > limit.lines || s.files > limit.files || s.exported > limit.exported
}

func (s size) String() string {
	return fmt.Sprintf("%d lines, %d files and %d exported names", s.lines, s.files, s.exported)
}

func TestPackageSizes(t *testing.T) {
	fset := token.NewFileSet()
	for _, p := range readPackages(t, fset) {
		limit, ok := limits[p.dir]
		if !ok {
			limit = defaultLimit
		}
		s := measure(fset, p.files)
		if testing.Verbose() {
			t.Logf("%s: %v", p.dir, s)
		}
		if s.exceeds(limit) {
			t.Errorf("%s has %v; its limit is %v: split or simplify it", p.dir, s, limit)
		}
	}
}

func TestRepositoryLimits(t *testing.T) {
	topFolders, webFolders := map[string]bool{}, map[string]int{}
	for _, name := range repositoryFiles(t) {
		if top, _, ok := strings.Cut(name, "/"); ok {
			topFolders[top] = true
		}
		if strings.HasPrefix(name, "web/src/") {
			webFolders[path.Dir(name)]++
		}
	}
	check := func(what string, n, limit int) {
		if n > limit {
			t.Errorf("there are %d %s; the limit is %d", n, what, limit)
		}
	}
	check("top-level folders", len(topFolders), maxTopFolders)
	check("lines in README.md", strings.Count(read(t, "README.md"), "\n"), maxReadmeLines)
	check("targets in the Makefile", len(makeTargets(t, "Makefile")), maxMakeTargets)
	for dir, n := range webFolders {
		check("files in "+dir, n, defaultLimit.files)
	}
}

func TestLineLength(t *testing.T) {
	const frozen = "raftsim/scenario/link/dictionary.go" // existing links depend on its bytes
	fset := token.NewFileSet()
	for _, p := range readPackages(t, fset) {
		for _, f := range p.files {
			name := fset.File(f.Pos()).Name()
			if ast.IsGenerated(f) || name == frozen {
				continue
			}
			for i, line := range strings.Split(read(t, name), "\n") {
				if n := utf8.RuneCountInString(line) + 3*strings.Count(line, "\t"); n > maxColumns {
					t.Errorf("%s:%d has %d columns; the limit is %d", name, i+1, n, maxColumns)
				}
			}
		}
	}
}

func TestPublicPackagesHaveTestsAndExamples(t *testing.T) {
	tests := map[string]string{}
	for _, name := range repositoryFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			tests[path.Dir(name)] += read(t, name)
		}
	}
	for _, p := range readModule(t, token.NewFileSet()) {
		// Package web only embeds the built playground.
		if p.files[0].Name.Name == "main" || strings.Contains(p.path(), "/internal/") || p.dir == "web" {
			continue
		}
		for _, kind := range []string{"Test", "Example"} {
			if !strings.Contains(tests[p.dir], "\nfunc "+kind) {
				t.Errorf("%s is public, but has no %s function", p.dir, kind)
			}
		}
	}
}

// standardTerms maps words that must not appear in identifiers to their replacements.
var standardTerms = map[string]string{
	"judge": "check", "story": "trace", "tell": "describe", "told": "describe", "dice": "rng", "chance": "random",
	"stamp": "logical time", "life": "incarnation", "harsh": "stress", "calm": "fault-free", "mend": "repair",
}

func TestStandardTerms(t *testing.T) {
	word := regexp.MustCompile(`[A-Za-z][a-z]*`)
	fset := token.NewFileSet()
	for _, p := range readPackages(t, fset) {
		for _, f := range p.files {
			for node := range ast.Preorder(f) {
				name, ok := node.(*ast.Ident)
				if !ok {
					continue
				}
				for _, w := range word.FindAllString(name.Name, -1) {
					if better := standardTerms[strings.ToLower(w)]; better != "" {
						t.Errorf("%s: in %s, write %q instead of %q", fset.Position(name.Pos()), name, better, w)
					}
				}
			}
		}
	}
}
