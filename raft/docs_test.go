package raft_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Every name in code font in README.md exists, and every transcript is mentioned there.
func TestDocumentationIsCurrent(t *testing.T) {
	text, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}

	known := declaredNames(t)
	transcripts, err := filepath.Glob("testdata/*.txt")
	if err != nil {
		t.Fatal(err)
	}

	for _, transcript := range transcripts {
		known[filepath.Base(transcript)] = true
		if !strings.Contains(string(text), "`"+filepath.Base(transcript)+"`") {
			t.Errorf("README.md does not mention %s", transcript)
		}
	}

	named := regexp.MustCompile("`[^`]+`").FindAllString(string(text), -1)
	if len(named) < 100 {
		t.Errorf("only %d names found", len(named))
	}

	for _, name := range named {
		if name = strings.Trim(name, "`"); !known[name] {
			t.Errorf("README.md names %s, which does not exist", name)
		}
	}
}

// declaredNames returns this package's files, and its declarations: functions and types
// by name, methods and fields as Type.Name. Rules are known by their own names, too.
func declaredNames(t *testing.T) map[string]bool {
	known := map[string]bool{"raft": true, "raft/testdata": true}
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range files {
		known[name] = true
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			declare(known, d)
		}
	}
	return known
}

func declare(known map[string]bool, d ast.Decl) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		known[receiver(d)+d.Name.Name] = true
	case *ast.GenDecl:
		for _, s := range d.Specs {
			switch s := s.(type) {
			case *ast.TypeSpec:
				known[s.Name.Name] = true
				fields(known, s)
			case *ast.ValueSpec:
				for _, n := range s.Names {
					known[n.Name] = true
				}
			}
		}
	}
}

// receiver is "Type." for a method, empty for a function.
func receiver(d *ast.FuncDecl) string {
	if d.Recv == nil {
		return ""
	}
	kind := d.Recv.List[0].Type
	if star, ok := kind.(*ast.StarExpr); ok {
		kind = star.X
	}
	if generic, ok := kind.(*ast.IndexExpr); ok {
		kind = generic.X
	}
	return kind.(*ast.Ident).Name + "."
}

func fields(known map[string]bool, s *ast.TypeSpec) {
	if st, ok := s.Type.(*ast.StructType); ok {
		for _, f := range st.Fields.List {
			for _, n := range f.Names {
				known[s.Name.Name+"."+n.Name] = true
				if s.Name.Name == "Rules" {
					known[n.Name] = true
				}
			}
		}
	}
}
