package sourcetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// knowsInternals lists the packages that may depend on Go beyond its compatibility promise.
var knowsInternals = []string{"internal/goruntime", "tools/slim"}

// runtimeText matches string literals with a private function of Go, or with text that only its runtime prints.
var runtimeText = regexp.MustCompile(`^.(runtime|testing|reflect)\.[a-z]|^.(\^|\\n)?goroutine (.$|[(\\])|` +
	`^.(runnable|IO wait|chan send|chan receive|sync\.\w+\.\w*).$|\(durable\)|synctest bubble .$|bubble goroutine|DATA RACE`)

// usesOfInternals returns the places at which f depends on internals of Go.
func usesOfInternals(f *ast.File) (found []ast.Node) {
	for _, group := range f.Comments {
		for _, comment := range group.List {
			if strings.HasPrefix(comment.Text, "//go:linkname") {
				found = append(found, comment)
			}
		}
	}

	importsTesting := slices.ContainsFunc(f.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == `"testing"` })
	for node := range ast.Preorder(f) {
		switch n := node.(type) {
		case *ast.BasicLit:
			if runtimeText.MatchString(n.Value) {
				found = append(found, n)
			}
		case *ast.SelectorExpr:
			dumps := slices.Contains([]string{"runtime.Stack", "goruntime.Dump", "pprof.Lookup"}, types.ExprString(n))
			opensField := slices.Contains([]string{"FieldByName", "UnsafeAddr", "UnsafePointer"}, n.Sel.Name)
			if dumps || (importsTesting && opensField) {
				found = append(found, n)
			}
		}
	}
	return found
}

func TestInternalsOfGoStayInOnePackage(t *testing.T) {
	fset := token.NewFileSet()
	for _, p := range readModule(t, fset) {
		if slices.Contains(knowsInternals, p.dir) {
			continue
		}
		for _, f := range p.files {
			for _, node := range usesOfInternals(f) {
				t.Errorf("%s: a new version of Go may break this: use a supported API, or move it to internal/goruntime",
					fset.Position(node.Pos()))
			}
		}
	}
}

func TestUsesOfInternalsAreFound(t *testing.T) {
	for source, want := range map[string]int{
		"//go:linkname f runtime.f\nfunc f()":                        1,
		"var n = runtime.Stack(nil, true)":                           1,
		`var a, b, c = "testing.tRunner", "IO wait", "sync.Mutex."`:  3,
		"var a, b = `^goroutine (\\d+)`, `WARNING: DATA RACE`":       2,
		`import "testing"; var f = v.FieldByName("tests")`:           1,
		`var f = v.FieldByName("Term")`:                              0,
		`var a, b = "goroutine schedules", "waits for a sync.Mutex"`: 0,
	} {
		f := parse(t, token.NewFileSet(), "p.go", "package p\n"+source)
		if got := len(usesOfInternals(f)); got != want {
			t.Errorf("%s: found %d uses, want %d", source, got, want)
		}
	}
}
