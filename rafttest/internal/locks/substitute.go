package locks

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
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
	if imports[shim] != "" { // the go command lists a file for its package, and again for the test
		return nil
	}

	e := editor{source: source, file: file}
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			x, ok := n.X.(*ast.Ident)
			if ok && x.Obj == nil && slices.Contains(substitutes[imports[x.Name]], n.Sel.Name) { // variables have Obj
				e.replace(x.Pos(), x.End(), shim)
				e.replace(file.FileEnd, file.FileEnd, fmt.Sprintf("\nvar _ %s.%s", x.Name, anyType[imports[x.Name]]))
			}
		case *ast.ForStmt:
			e.watchLoop(n)
		case *ast.FuncDecl:
			e.hookLabrpc(n)
		}
	}

	if len(e.edits) == 0 {
		return nil
	}
	e.replace(file.Name.End(), file.Name.End(), fmt.Sprintf("; import %s %q", shim, ownModule+"/rafttest/shim"))
	return e.apply()
}

// shim is the name under which package shim is imported.
const shim = "castawayShim"

// anyType has a type of each package in substitutes, to keep its import in use.
var anyType = map[string]string{"sync": "Locker", "time": "Duration", "context": "Context"}

// editor collects changes to a file, which must not overlap.
type editor struct {
	source []byte
	file   *ast.File
	edits  []edit
}

type edit struct {
	from, to token.Pos
	text     string
}

func (e *editor) text(from, to token.Pos) string {
	return string(e.source[from-e.file.FileStart : to-e.file.FileStart])
}

// replace keeps the number of lines.
func (e *editor) replace(from, to token.Pos, text string) {
	e.edits = append(e.edits, edit{from, to, strings.Repeat("\n", strings.Count(e.text(from, to), "\n")) + text})
}

func (e *editor) apply() (result []byte) {
	slices.SortStableFunc(e.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	copied := e.file.FileStart
	for _, x := range e.edits {
		result = append(result, e.text(copied, x.from)+x.text...)
		copied = x.to
	}
	return append(result, e.text(copied, e.file.FileEnd)...)
}

// watchLoop adds a [Loop] to a for statement that has at most a condition.
func (e *editor) watchLoop(loop *ast.ForStmt) {
	// The course's linearizability checker computes for long, and accepts any history once its time is up.
	isChecker := e.file.Name.Name == "porcupine" || e.file.Name.Name == "linearizability"
	if loop.Init != nil || loop.Post != nil || isChecker {
		return
	}

	const begin, end = "for castawayLoop := (" + shim + ".Loop{}); ", "; castawayLoop.Next() "
	if loop.Cond == nil {
		e.replace(loop.For, loop.Body.Lbrace, begin+end)
		return
	}
	e.replace(loop.For, loop.Cond.Pos(), begin)
	e.replace(loop.Cond.End(), loop.Body.Lbrace, end)
}

// hookLabrpc makes f call package shim first, if it is one of the functions of the course's labrpc that we observe.
func (e *editor) hookLabrpc(f *ast.FuncDecl) {
	if f.Body == nil || !bytes.Contains(e.source, []byte("svcMeth")) {
		return
	}

	name, fields := f.Name.Name, f.Type.Params.List
	if f.Recv != nil && len(f.Recv.List) == 1 {
		name = e.text(f.Recv.List[0].Type.Pos(), f.Recv.List[0].Type.End()) + "." + name
		fields = slices.Concat(f.Recv.List, fields)
	}
	var parameters []any
	for _, field := range fields {
		for _, ident := range field.Names {
			parameters = append(parameters, ident.Name)
		}
	}

	if name == "*ClientEnd.Call" && len(parameters) == 4 {
		e.replace(f.Body.Lbrace, f.Body.Lbrace+1, fmt.Sprintf("{ %[2]s = "+shim+".WithCaller(%[2]s);", parameters...))
	}
}
