package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// module is the import path prefix of this repository's packages.
const module = "github.com/castaway-kv/castaway/"

// ruleReader extracts the Go source of rules: the functions in Config.Rules, such as Raft.SendAfter, that an injected
// bug can replace. The playground shows the buggy and the correct source side by side.
type ruleReader struct {
	root     fs.FS
	packages map[string]*sourcePackage
}

// sourcePackage indexes the functions, struct types and imports of a parsed Go package by name.
type sourcePackage struct {
	files     *token.FileSet
	functions map[string]*ast.FuncDecl
	structs   map[string]*ast.StructType
	// imports maps the name of each imported Castaway package to its directory in the repository.
	imports map[string]string
}

// load parses the non-test Go files in the repository directory dir, and caches the result.
func (s *ruleReader) load(dir string) (*sourcePackage, error) {
	if p := s.packages[dir]; p != nil {
		return p, nil
	}
	p := &sourcePackage{
		files:     token.NewFileSet(),
		functions: map[string]*ast.FuncDecl{},
		structs:   map[string]*ast.StructType{},
		imports:   map[string]string{},
	}
	names, err := fs.Glob(s.root, dir+"/*.go")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := fs.ReadFile(s.root, name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(p.files, name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		p.add(file)
	}
	s.packages[dir] = p
	return p, nil
}

// add indexes the functions, struct types and Castaway imports of file.
func (p *sourcePackage) add(file *ast.File) {
	for _, i := range file.Imports {
		if name, err := strconv.Unquote(i.Path.Value); err == nil && strings.HasPrefix(name, module) {
			p.imports[path.Base(name)] = strings.TrimPrefix(name, module)
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv == nil {
				p.functions[n.Name.Name] = n
			}
		case *ast.TypeSpec:
			if fields, ok := n.Type.(*ast.StructType); ok {
				p.structs[n.Name.Name] = fields
			}
		}
		return true
	})
}

// standardExpr returns the Go source of the expression that the correct version of rule returns. rule is the path of a
// function field in raftsim.StandardRules, such as "Raft.SendAfter".
func (s *ruleReader) standardExpr(rule string) (string, error) {
	p, err := s.load("raftsim")
	if err != nil {
		return "", err
	}
	rules := soleReturnExpr(p.functions["StandardRules"].Body)
	for field := range strings.SplitSeq(rule, ".") {
		if call, ok := rules.(*ast.CallExpr); ok { // follow a call such as raft.StandardRules() into its package
			function := call.Fun.(*ast.SelectorExpr)
			if p, err = s.load(p.imports[function.X.(*ast.Ident).Name]); err != nil {
				return "", err
			}
			rules = soleReturnExpr(p.functions[function.Sel.Name].Body)
		}
		if rules = p.field(rules, field); rules == nil {
			return "", fmt.Errorf("there is no rule %s in StandardRules", rule)
		}
	}
	return p.returnedExpr(rules)
}

// buggyExpr returns the Go source of the expression that rule, such as "Raft.SendAfter", returns when the named bug is
// injected.
func (s *ruleReader) buggyExpr(bug, rule string) (string, error) {
	p, err := s.load("raftsim/bugs")
	if err != nil {
		return "", err
	}
	var injected ast.Expr
	for _, function := range p.functions {
		ast.Inspect(function, func(n ast.Node) bool {
			literal, ok := n.(*ast.CompositeLit)
			if !ok || p.format(p.field(literal, "Name")) != strconv.Quote(bug) {
				return true
			}
			ast.Inspect(p.field(literal, "apply"), func(n ast.Node) bool {
				if a, ok := n.(*ast.AssignStmt); ok && p.format(a.Lhs[0]) == "c.Rules."+rule {
					injected = a.Rhs[0]
				}
				return true
			})
			return false
		})
	}
	if injected == nil {
		return "", fmt.Errorf("the bug %s does not replace %s", bug, rule)
	}
	return p.returnedExpr(injected)
}

// field returns the expression that structLit assigns to fieldName, or nil if there is none.
func (p *sourcePackage) field(structLit ast.Expr, fieldName string) ast.Expr {
	literal, ok := structLit.(*ast.CompositeLit)
	if !ok {
		return nil
	}
	fields := p.structs[p.format(literal.Type)]
	for i, element := range literal.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			if p.format(pair.Key) == fieldName {
				return pair.Value
			}
		} else if fields != nil && len(fields.Fields.List[i].Names) == 1 &&
			fields.Fields.List[i].Names[0].Name == fieldName {
			return element
		}
	}
	return nil
}

// returnedExpr returns the source of x, given a function literal or name whose body is just "return x". Any other body
// is an error.
func (p *sourcePackage) returnedExpr(function ast.Expr) (string, error) {
	var body *ast.BlockStmt
	switch f := function.(type) {
	case *ast.FuncLit:
		body = f.Body
	case *ast.Ident:
		if declared := p.functions[f.Name]; declared != nil {
			body = declared.Body
		}
	}
	if result := soleReturnExpr(body); result != nil {
		return p.format(result), nil
	}
	return "", fmt.Errorf("%s does more than return an expression", p.format(function))
}

// soleReturnExpr returns x if the body is just "return x", and otherwise nil.
func soleReturnExpr(body *ast.BlockStmt) ast.Expr {
	if body == nil || len(body.List) != 1 {
		return nil
	}
	if r, ok := body.List[0].(*ast.ReturnStmt); ok && len(r.Results) == 1 {
		return r.Results[0]
	}
	return nil
}

// format returns the source of an expression, "" for nil.
func (p *sourcePackage) format(e ast.Expr) string {
	if e == nil {
		return ""
	}
	var out bytes.Buffer
	if err := printer.Fprint(&out, p.files, e); err != nil {
		panic(err) // an expression that came from the parser can always be printed
	}
	return out.String()
}
