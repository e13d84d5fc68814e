package sourcetest

import (
	"fmt"
	"go/ast"
	"go/token"
	"testing"
)

// size measures a package without its tests. exported counts top-level names.
type size struct{ lines, files, exported int }

var defaultLimit = size{lines: 3200, files: 30, exported: 150}

// limits lists the exceptions to defaultLimit. Never raise a limit: split or simplify the package.
var limits = map[string]size{
	"cmd/castaway":     {5400, 46, 150},
	"fuzz":             {4600, 39, 150},
	"linearize":        {9200, 45, 200},
	"raft":             {4500, 30, 200},
	"raftsim":          {12100, 83, 500},
	"raftsim/scenario": {6100, 47, 150},
	"rafttest":         {3600, 32, 150},
}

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
	for _, p := range readModule(t, fset) {
		limit, ok := limits[p.dir]
		if !ok {
			limit = defaultLimit
		}
		s := measure(fset, p.files)
		t.Logf("%s: %v", p.dir, s)
		if s.exceeds(limit) {
			t.Errorf("%s has %v; its limit is %v: split or simplify it", p.dir, s, limit)
		}
	}
}
