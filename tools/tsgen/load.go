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

// typeDecl is a Go type declaration that may be translated to TypeScript.
type typeDecl struct {
	name string
	doc  string
	expr ast.Expr
	// values lists the string constants of this type, in source order. They become a TypeScript union.
	values []enumValue
}

// enumValue is a constant of a named Go string type, which becomes one member of a TypeScript union.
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

// collectTypes returns the types declared in files, each with its string constants.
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

// genDecls returns the top-level declarations in files that have the given kind, such as token.TYPE.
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

// addType records the type that spec declares within decl, together with its doc comment.
func (p *goPackage) addType(decl *ast.GenDecl, spec *ast.TypeSpec) {
	doc := spec.Doc
	if doc == nil && len(decl.Specs) == 1 {
		doc = decl.Doc
	}
	p.types[spec.Name.Name] = &typeDecl{name: spec.Name.Name, doc: doc.Text(), expr: spec.Type}
}

// addValue records the string constants in spec as enum values of their declared type. It ignores untyped constants
// and values that are not string literals.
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
