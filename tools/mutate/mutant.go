package main

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"strings"
)

// mutant is one change in the body of a function.
type mutant struct {
	// id is a hash of the change and its function. It does not depend on line numbers.
	id       string
	file     *sourceFile
	function *ast.FuncDecl
	// The source text of node is replaced.
	node        ast.Node
	replacement string
}

// layer returns the top-level folder to which m belongs.
func (m *mutant) layer() string {
	top, _, _ := strings.Cut(m.file.name, "/")
	return top
}

func (m *mutant) String() string {
	oneLine := func(s string) string { return fmt.Sprintf("%.90s", strings.Join(strings.Fields(s), " ")) }
	change := "drop " + oneLine(m.file.textOf(m.node))
	if m.replacement != "" {
		change = oneLine(m.file.textOf(m.node)) + "  →  " + oneLine(m.replacement)
	}
	line := m.file.fset.Position(m.node.Pos()).Line
	return fmt.Sprintf("%s %s:%d %s: %s", m.id, m.file.name, line, m.function.Name.Name, change)
}

// formatsText matches the functions whose results only people read.
var formatsText = regexp.MustCompile(`^(String|GoString|Error|[Ff]ormat.*|[Dd]escribe.*)$`)

// findMutants returns all mutants of a file. Some of them don't compile.
func findMutants(f *sourceFile) (all []*mutant) {
	seen := map[string]int{}
	for _, d := range f.syntax.Decls {
		function, ok := d.(*ast.FuncDecl)
		if !ok || function.Body == nil || formatsText.MatchString(function.Name.Name) {
			continue
		}
		ast.Inspect(function.Body, func(n ast.Node) bool {
			if n == nil || isNotBehavior(f, n) {
				return false
			}
			for _, replacement := range replacements(f, n) {
				key := strings.Join([]string{f.name, function.Name.Name, f.textOf(n), replacement}, "\n")
				// The count gives equal changes in one function different IDs.
				seen[key]++
				id := fmt.Sprintf("%.4x", sha256.Sum256(fmt.Append(nil, key, seen[key])))
				all = append(all, &mutant{id, f, function, n, replacement})
			}
			return true
		})
	}
	return all
}

// isNotBehavior reports whether n is a call that panics, formats a message or allocates.
func isNotBehavior(f *sourceFile, n ast.Node) bool {
	if s, ok := n.(*ast.ExprStmt); ok {
		n = s.X
	}
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	name := f.textOf(call.Fun)
	return name == "panic" || name == "make" || name == "errors.New" || strings.HasPrefix(name, "fmt.")
}

// swapped maps each operator or predeclared name to the one that is most easily written instead.
var swapped = map[string]string{
	"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==",
	"&&": "||", "||": "&&", "+": "-", "-": "+",
	"true": "false", "false": "true", "min": "max", "max": "min",
}

// replacements returns the texts that mutants have instead of n. An empty text drops a statement.
func replacements(f *sourceFile, n ast.Node) []string {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if op, ok := swapped[n.Op.String()]; ok {
			return []string{fmt.Sprintf("((%s) %s (%s))", f.textOf(n.X), op, f.textOf(n.Y))}
		}
	case *ast.UnaryExpr:
		if n.Op == token.NOT {
			return []string{f.textOf(n.X)}
		}
	case *ast.Ident:
		if other, ok := swapped[n.Name]; ok {
			return []string{other}
		}
	case *ast.CallExpr:
		return droppedClone(f, n)
	case *ast.AssignStmt:
		// Dropping a declaration would not compile.
		if n.Tok != token.DEFINE {
			return []string{""}
		}
	case *ast.IfStmt:
		if n.Else == nil && n.Init == nil {
			return []string{""}
		}
	case *ast.ExprStmt, *ast.IncDecStmt:
		return []string{""}
	}
	return nil
}

// droppedClone returns the value that call copies, or nothing if it is another call.
func droppedClone(f *sourceFile, call *ast.CallExpr) []string {
	s, ok := call.Fun.(*ast.SelectorExpr)
	switch {
	case !ok || (!strings.EqualFold(s.Sel.Name, "clone") && s.Sel.Name != "Clip"):
		return nil
	// The value is the argument in slices.Clone(x), and the receiver in x.Clone().
	case len(call.Args) == 1:
		return []string{f.textOf(call.Args[0])}
	}
	return []string{f.textOf(s.X)}
}
