package failure

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"strings"
)

// sourceCache parses the files of the code under test on demand. Unreadable files are cached as nil.
type sourceCache struct {
	set   *token.FileSet
	files map[string]*ast.File
	lines map[string][]string
}

func newSourceCache() *sourceCache {
	return &sourceCache{token.NewFileSet(), map[string]*ast.File{}, map[string][]string{}}
}

// file returns the syntax tree of the named Go file, or nil if the file can't be read.
func (s *sourceCache) file(name string) *ast.File {
	if _, ok := s.files[name]; !ok {
		s.files[name] = nil
		if text, err := os.ReadFile(name); err == nil {
			s.files[name], _ = parser.ParseFile(s.set, name, text, parser.SkipObjectResolution)
			s.lines[name] = strings.Split(string(text), "\n")
		}
	}
	return s.files[name]
}

// lineText returns the text of stack frame f's source line, or "" if the source is unavailable.
func (s *sourceCache) lineText(f stackFrame) string {
	if s.file(f.File) == nil || f.Line < 1 || f.Line > len(s.lines[f.File]) {
		return ""
	}
	return s.lines[f.File][f.Line-1]
}

// line returns the line number of source position p.
func (s *sourceCache) line(p token.Pos) int { return s.set.Position(p).Line }

// containsLine reports whether a line lies within a syntax node.
func (s *sourceCache) containsLine(n ast.Node, line int) bool {
	return s.line(n.Pos()) <= line && line <= s.line(n.End())
}

// funcSource is the syntax of a function declaration or literal.
type funcSource struct {
	body *ast.BlockStmt
	// receiver and typ are the name and type of the enclosing method's receiver, such as rf and Raft.
	receiver, typ string
}

// enclosingFunc returns the function declaration or literal that contains stack frame f. The result's body is nil if
// the source is unavailable.
func (s *sourceCache) enclosingFunc(f stackFrame) (found funcSource) {
	file := s.file(f.File)
	if file == nil {
		return found
	}
	inLiteral := strings.Contains(f.Function, ".func")
	ast.Inspect(file, func(n ast.Node) bool {
		if n == nil || !s.containsLine(n, f.Line) {
			return false
		}
		switch n := n.(type) {
		case *ast.FuncDecl:
			found = newFuncSource(n)
		case *ast.FuncLit:
			if inLiteral && (s.line(n.Pos()) < f.Line || s.line(n.End()) == f.Line) {
				found.body = n.Body
			}
		}
		return true
	})
	return found
}

// newFuncSource extracts the body and the receiver of the function declaration d.
func newFuncSource(d *ast.FuncDecl) funcSource {
	f := funcSource{body: d.Body}
	if d.Recv != nil && len(d.Recv.List) == 1 {
		r := d.Recv.List[0]
		f.typ = strings.TrimPrefix(types.ExprString(r.Type), "*")
		if len(r.Names) == 1 {
			f.receiver = r.Names[0].Name
		}
	}
	return f
}
