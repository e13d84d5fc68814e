package sourcetest

import (
	"go/doc"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// documentedPackages returns the packages in one row of the table in the index of the reference.
func documentedPackages(t *testing.T, row string) (dirs []string) {
	t.Helper()
	_, cell, found := strings.Cut(read(t, "docs/README.md"), "\n| "+row)
	if !found {
		t.Fatalf("docs/README.md has no row %q", row)
	}

	cell, _, _ = strings.Cut(cell, "\n")
	dirs = parsePage([]byte(cell)).codeSpans
	if len(dirs) == 0 {
		t.Fatalf("docs/README.md has no package in the row %q", row)
	}
	return dirs
}

func TestGuidesImportOnlyStablePackages(t *testing.T) {
	stable := documentedPackages(t, "used in guides")
	importPath := regexp.MustCompile(`"` + module + `/([\w/]+)"`)
	imports := 0
	for _, name := range repositoryFiles(t) {
		if path.Ext(name) != ".md" {
			continue
		}
		for _, match := range importPath.FindAllStringSubmatch(read(t, name), -1) {
			imports++
			if !slices.Contains(stable, match[1]) {
				t.Errorf("%s imports %s, which docs/README.md does not list as used in guides", name, match[1])
			}
		}
	}
	if imports == 0 {
		t.Error("no guide imports a package")
	}
}

// Each package that guides use has an example, and go test runs all of its examples. An example that needs a
// *testing.T has no output to compare, so a test with the same name must call it.
func TestPackagesInGuidesHaveExamples(t *testing.T) {
	files := repositoryFiles(t)
	for _, dir := range documentedPackages(t, "used in guides") {
		var examples []*doc.Example
		var sources strings.Builder
		for _, name := range files {
			if strings.HasPrefix(name, dir+"/example") && strings.HasSuffix(name, "_test.go") {
				source := read(t, name)
				sources.WriteString(source)
				examples = append(examples, doc.Examples(parse(t, token.NewFileSet(), name, source))...)
			}
		}

		if len(examples) == 0 && dir != "rafttest/shim" { // only generated code imports the shim
			t.Errorf("%s has no example: add one to example_test.go", dir)
		}
		for _, example := range examples {
			name := "Example" + example.Name
			if example.Output == "" && !strings.Contains(sources.String(), "\t"+name+"()\n") {
				t.Errorf("%s: %s never runs: add an Output comment, or call it from Test%[2]s", dir, name)
			}
		}
	}
}

// The API of a stable package mentions only types of stable packages.
func TestPublicAPI(t *testing.T) {
	needed := documentedPackages(t, "used in guides")
	stable := append(documentedPackages(t, "types in their API"), needed...)
	imports := exports(t, token.NewFileSet(), stable...)

	for i := 0; i < len(needed); i++ {
		p, err := imports.Import(module + "/" + needed[i])
		if err != nil {
			t.Fatal(err)
		}

		for _, declaration := range exportedDeclarations(p) {
			types.TypeString(declaration.Type(), func(mentioned *types.Package) string {
				switch dir, isOurs := strings.CutPrefix(mentioned.Path(), module+"/"); {
				case isOurs && !slices.Contains(stable, dir):
					t.Errorf("%s: %s has a type of %s, which is not stable", needed[i], declaration.Name(), dir)
				case isOurs && !slices.Contains(needed, dir):
					needed = append(needed, dir)
				}
				return ""
			})
		}
	}

	for _, dir := range stable {
		if !slices.Contains(needed, dir) {
			t.Errorf("no stable API has a type of %s: remove it from docs/README.md", dir)
		}
	}
}

// Whoever finds a package with go doc learns at once whether it is supported.
func TestUnsupportedPackagesSaySo(t *testing.T) {
	stable := append(documentedPackages(t, "types in their API"), documentedPackages(t, "used in guides")...)
	packageClause := regexp.MustCompile(`(?m)^package (\w+)`)
	notImportable := regexp.MustCompile(`\b(internal|testdata|tools)\b`)
	warns := map[string]bool{}
	for _, name := range repositoryFiles(t) {
		dir := path.Dir(name)
		if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") || notImportable.MatchString(dir) {
			continue
		}

		source := read(t, name)
		if pkg := packageClause.FindStringSubmatch(source)[1]; pkg != "main" {
			warns[dir] = warns[dir] || strings.Contains(source, "// "+unsupportedWarning+"\n")
		}
	}

	for dir, hasWarning := range warns {
		if isStable := slices.Contains(stable, dir); hasWarning == isStable {
			t.Errorf("%s: either list it in docs/README.md, or put %q after its comment's first paragraph",
				dir, unsupportedWarning)
		}
	}
}

const unsupportedWarning = "This package is not a supported API, and may change in any release."

// exportedDeclarations returns the exported functions, variables, types, methods and fields of p.
func exportedDeclarations(p *types.Package) (list []types.Object) {
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if _, isConstant := object.(*types.Const); isConstant || !object.Exported() {
			continue
		}

		list = append(list, object)
		if name, isType := object.(*types.TypeName); !isType || name.IsAlias() {
			continue
		}

		for method := range object.Type().(*types.Named).Methods() {
			list = append(list, method)
		}
		if s, isStruct := object.Type().Underlying().(*types.Struct); isStruct {
			for field := range s.Fields() {
				list = append(list, field)
			}
		} else {
			list = append(list, types.NewVar(token.NoPos, p, name, object.Type().Underlying()))
		}
	}
	return slices.DeleteFunc(list, func(o types.Object) bool { return !o.Exported() })
}
