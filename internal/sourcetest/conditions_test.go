package sourcetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"testing"
)

// hiddenStatements returns the statements in the header of an if or a switch whose result the condition does not use.
func hiddenStatements(f *ast.File) (hidden []ast.Stmt) {
	for node := range ast.Preorder(f) {
		statement, conditions := splitHeader(node)
		if statement != nil && !mentionsAny(conditions, assignedBy(statement)) {
			hidden = append(hidden, statement)
		}
	}
	return hidden
}

// splitHeader returns the statement in the header of an if or a switch, and whatever selects the branch.
func splitHeader(node ast.Node) (statement ast.Stmt, conditions []ast.Node) {
	switch n := node.(type) {
	case *ast.IfStmt:
		return n.Init, []ast.Node{n.Cond}
	case *ast.TypeSwitchStmt:
		return n.Init, []ast.Node{n.Assign}
	case *ast.SwitchStmt:
		if n.Tag != nil {
			return n.Init, []ast.Node{n.Tag}
		}
		for _, clause := range n.Body.List {
			for _, condition := range clause.(*ast.CaseClause).List {
				conditions = append(conditions, condition)
			}
		}
		return n.Init, conditions
	}
	return nil, nil
}

// assignedBy returns the source text of the variables that a statement assigns.
func assignedBy(statement ast.Stmt) (variables []string) {
	switch s := statement.(type) {
	case *ast.AssignStmt:
		for _, variable := range s.Lhs {
			variables = append(variables, types.ExprString(variable))
		}
	case *ast.IncDecStmt:
		variables = append(variables, types.ExprString(s.X))
	}
	return variables
}

func mentionsAny(conditions []ast.Node, variables []string) bool {
	fields := map[ast.Node]bool{} // the y of x.y is not the variable y
	for _, condition := range conditions {
		for node := range ast.Preorder(condition) {
			if selector, ok := node.(*ast.SelectorExpr); ok {
				fields[selector.Sel] = true
			}
			if e, ok := node.(ast.Expr); ok && !fields[e] && slices.Contains(variables, types.ExprString(e)) {
				return true
			}
		}
	}
	return false
}

// mixedConditions returns the operands of || that use && without parentheses.
func mixedConditions(f *ast.File) (mixed []ast.Expr) {
	for node := range ast.Preorder(f) {
		or, ok := node.(*ast.BinaryExpr)
		if !ok || or.Op != token.LOR {
			continue
		}
		for _, operand := range []ast.Expr{or.X, or.Y} {
			if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
				mixed = append(mixed, and)
			}
		}
	}
	return mixed
}

func TestConditionsAreReadable(t *testing.T) {
	fset := token.NewFileSet()
	for _, name := range repositoryFiles(t) {
		if path.Ext(name) != ".go" {
			continue
		}

		f := parse(t, fset, name, read(t, name))
		for _, statement := range hiddenStatements(f) {
			t.Errorf("%s: the condition does not use the result of this statement: give it a line of its own",
				fset.Position(statement.Pos()))
		}
		for _, operand := range mixedConditions(f) {
			t.Errorf("%s: && meets ||: name this part, or put it in parentheses", fset.Position(operand.Pos()))
		}
	}
}

func TestMixedConditionsAreFound(t *testing.T) {
	for condition, want := range map[string]int{
		"a || (b && c)": 0, "(a || b) && c": 0, "a || b && c": 1, "!f(a && b || c || d && e)": 2,
	} {
		f := parse(t, token.NewFileSet(), "p.go", "package p; var x = "+condition)
		if got := len(mixedConditions(f)); got != want {
			t.Errorf("%s: found %d mixed conditions, want %d", condition, got, want)
		}
	}
}

func TestHiddenStatementsAreFound(t *testing.T) {
	for body, want := range map[string]int{
		"if err := f(); err != nil {}":        0,
		"if v, ok := m[k]; ok {}":             0,
		"if s.n++; s.n > 3 {}":                0,
		"switch n := f(); { case n > 0: }":    0,
		"switch x := f(); x.(type) {}":        0,
		"if s.ticking = true; w == nil {}":    1,
		"if s.a = 1; s.b > 0 {}":              1,
		"if n := f(); s.n > 0 {}":             1,
		"if s.flush(); s.done {}":             1,
		"if a {} else if n++; b {}":           1,
		"switch n := f(); kind { case one: }": 1,
		"switch n++; x.(type) {}":             1,
	} {
		f := parse(t, token.NewFileSet(), "p.go", "package p; func f() {"+body+"}")
		if got := len(hiddenStatements(f)); got != want {
			t.Errorf("%s: found %d hidden statements, want %d", body, got, want)
		}
	}
}
