package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// typeDecl is a named type of the package.
type typeDecl struct {
	name string
	doc  string
	expr ast.Expr
	// values are the constants of a string type, in the order of the source.
	values []enumValue
}

// enumValue is one constant of a string type.
type enumValue struct {
	doc  string
	text string
}

// goPackage contains the declared types of a Go package.
type goPackage struct {
	types map[string]*typeDecl
}

// load parses the Go files in dir, except tests.
func load(dir string) (*goPackage, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	paths = slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") })
	if len(paths) == 0 {
		return nil, fmt.Errorf("no Go files in %s", dir)
	}
	var files []*ast.File
	set := token.NewFileSet()
	for _, path := range paths {
		file, err := parser.ParseFile(set, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return collectTypes(files)
}

// collectTypes finds the types first and then their constants, because a constant can precede its
// type.
func collectTypes(files []*ast.File) (*goPackage, error) {
	p := &goPackage{types: map[string]*typeDecl{}}
	for _, decl := range genDecls(files, token.TYPE) {
		for _, spec := range decl.Specs {
			p.addType(decl, spec.(*ast.TypeSpec))
		}
	}
	for _, decl := range genDecls(files, token.CONST) {
		for _, spec := range decl.Specs {
			if err := p.addValue(spec.(*ast.ValueSpec)); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

func genDecls(files []*ast.File, kind token.Token) []*ast.GenDecl {
	var found []*ast.GenDecl
	for _, file := range files {
		for _, decl := range file.Decls {
			if g, ok := decl.(*ast.GenDecl); ok && g.Tok == kind {
				found = append(found, g)
			}
		}
	}
	return found
}

func (p *goPackage) addType(decl *ast.GenDecl, spec *ast.TypeSpec) {
	doc := spec.Doc
	if doc == nil && len(decl.Specs) == 1 {
		doc = decl.Doc
	}
	p.types[spec.Name.Name] = &typeDecl{name: spec.Name.Name, doc: doc.Text(), expr: spec.Type}
}

// addValue adds a constant with an explicit type and a string literal as its value. Other
// constants do not describe the types.
func (p *goPackage) addValue(spec *ast.ValueSpec) error {
	named, ok := spec.Type.(*ast.Ident)
	if !ok || p.types[named.Name] == nil {
		return nil
	}
	for _, expr := range spec.Values {
		literal, ok := expr.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			continue
		}
		text, err := strconv.Unquote(literal.Value)
		if err != nil {
			return fmt.Errorf("constant %s: %w", spec.Names[0].Name, err)
		}
		d := p.types[named.Name]
		d.values = append(d.values, enumValue{doc: spec.Doc.Text(), text: text})
	}
	return nil
}
