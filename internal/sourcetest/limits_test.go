package sourcetest

import (
	"go/ast"
	"go/scanner"
	"go/token"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	// maxPackageTokens applies to every package, without its tests. Comments and line breaks are no tokens.
	maxPackageTokens  = 36_000
	maxWebFolderFiles = 30
	maxTopFolders     = 16
	maxReadmeLines    = 130
	maxMakeTargets    = 15
	// maxColumns applies to Go files other than tests. A tab counts as four columns.
	maxColumns = 120
)

// countTokens skips commas and semicolons, because their number depends on where the lines break.
func countTokens(source string) (n int) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for {
		switch _, kind, _ := s.Scan(); kind {
		case token.EOF:
			return n
		case token.SEMICOLON, token.COMMA:
		default:
			n++
		}
	}
}

func TestLayoutAndCommentsCostNothing(t *testing.T) {
	for _, source := range []string{"x := f(a, b); y++", "// why\nx := f(\n\ta,\n\tb,\n)\n\ny++ /* why */\n"} {
		if n := countTokens(source); n != 9 {
			t.Errorf("%q has %d tokens, want 9", source, n)
		}
	}
}

func TestPackageSizes(t *testing.T) {
	fset := token.NewFileSet()
	for _, p := range readPackages(t, fset) {
		tokens := 0
		for _, f := range p.files {
			tokens += countTokens(read(t, fset.File(f.Pos()).Name()))
		}

		if tokens > maxPackageTokens {
			t.Errorf("%s has %d tokens; the limit is %d: simplify it", p.dir, tokens, maxPackageTokens)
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
		check("files in "+dir, n, maxWebFolderFiles)
	}
}

func TestLineLength(t *testing.T) {
	const frozen = "internal/raftsim/link/dictionary.go" // existing links depend on its bytes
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
