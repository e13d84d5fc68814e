package locks

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
)

// substitutes has the names that package shim replaces, by their standard package.
var substitutes = map[string][]string{
	"sync":    {"Mutex", "RWMutex"},
	"time":    {"Sleep", "After", "AfterFunc", "NewTimer", "Timer", "Tick", "NewTicker", "Ticker"},
	"context": {"WithTimeout", "WithDeadline", "WithTimeoutCause", "WithDeadlineCause"},
}

// substitute returns Go source that uses package shim, with the same line numbers. It returns nil if nothing changes,
// or if there is a syntax error, which the compiler reports better.
func substitute(source []byte) []byte {
	file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
	// The encoder of MIT's labs locks more often in the first run of a process, so pauses there would not repeat.
	if err != nil || file.Name.Name == "labgob" {
		return nil
	}
	imports := map[string]string{} // by the name in this file
	for _, i := range file.Imports {
		path, _ := strconv.Unquote(i.Path.Value)
		imports[cmp.Or(i.Name, ast.NewIdent(path)).Name] = path
	}

	var result, uses []byte
	copied := file.FileStart
	replace := func(from, to token.Pos, text string) {
		result = fmt.Appendf(result, "%s%s", source[copied-file.FileStart:from-file.FileStart], text)
		copied = to
	}

	const shim = "castawayShim"
	replace(file.Name.End(), file.Name.End(), fmt.Sprintf("; import %s %q", shim, ownModule+"/rafttest/shim"))
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			x, ok := n.X.(*ast.Ident)
			if ok && x.Obj == nil && slices.Contains(substitutes[imports[x.Name]], n.Sel.Name) { // variables have Obj
				replace(x.Pos(), x.End(), shim)
				uses = fmt.Appendf(uses, "\nvar _ %s.%s", x.Name, anyType[imports[x.Name]])
			}
		case *ast.FuncDecl:
			if file.Name.Name == "labrpc" && n.Name.Name == "Call" && hasParameter(n, "svcMeth") {
				replace(n.Body.Lbrace, n.Body.Lbrace+1, "{ svcMeth = "+shim+".WithCaller(svcMeth);")
			}
		}
	}

	if copied == file.Name.End() {
		return nil
	}
	replace(file.FileEnd, file.FileEnd, string(uses))
	return result
}

// anyType has a type of each package in substitutes, to keep its import in use.
var anyType = map[string]string{"sync": "Locker", "time": "Duration", "context": "Context"}

func hasParameter(f *ast.FuncDecl, name string) bool {
	isNamed := func(p *ast.Field) bool { return len(p.Names) > 0 && p.Names[0].Name == name }
	return slices.ContainsFunc(f.Type.Params.List, isNamed)
}
