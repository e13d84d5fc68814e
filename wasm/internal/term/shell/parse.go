package shell

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/castaway-kv/castaway/internal/lists"
)

// maxDepth bounds the depth of a syntax tree, and so the recursion when it is run.
const maxDepth = 100

// parse returns the statements of text, if this package can run them.
func parse(text string) ([]*syntax.Stmt, error) {
	file, err := parseBash(text)
	if err == nil {
		err = checkSupported(file)
	}
	if err == nil {
		return file.Stmts, nil
	}

	if m := placeholder.FindStringSubmatch(text); m != nil && !isIncomplete(err) {
		err = fmt.Errorf("%s is a placeholder: replace it, including the angle brackets", m[2])
	}
	return nil, err
}

// placeholder matches what tutorials write for a word that the reader has to fill in, such as <lease-id>. The first
// group is the character before it, which rules out the start of a here-document, as in <<EOF >file.
var placeholder = regexp.MustCompile(`(^|[^<])(<[^\s<>(][^\n<>]{0,40}>)`)

var (
	errTooDeep  = errors.New("the command is nested too deeply or has too many parts")
	errUnclosed = errors.New("unclosed here-document")
)

// isIncomplete reports whether more lines could fix an error from parseBash.
func isIncomplete(err error) bool { return syntax.IsIncomplete(err) || errors.Is(err, errUnclosed) }

// parseBash returns the syntax tree of text, which is shallow enough to walk recursively. Unlike bash, it requires
// every here-document to be closed, because the rest might still be typed.
func parseBash(text string) (*syntax.File, error) {
	file, err := syntax.NewParser().Parse(shallowReader{strings.NewReader(text + "\n")}, "")
	if err != nil {
		return nil, err
	}

	depth := 0
	syntax.Walk(file, func(node syntax.Node) bool {
		switch {
		case node == nil: // Walk is leaving a node that it was allowed to enter
			depth--
		case err != nil:
		case depth == maxDepth:
			err = errTooDeep
		default:
			depth++
			err = checkClosed(node, text)
		}
		return err == nil
	})
	return file, err
}

// checkClosed returns an error if node is a here-document whose closing word isn't on its own line of text.
func checkClosed(node syntax.Node, text string) error {
	r, isRedirect := node.(*syntax.Redirect)
	if !isRedirect || (r.Op != syntax.Hdoc && r.Op != syntax.DashHdoc) {
		return nil
	}
	if !r.ClosePos.IsValid() {
		return fmt.Errorf("%s: %w", r.Pos(), errUnclosed)
	}

	// The parser ends the document at ${name}EOF, whereas bash keeps reading.
	before := text[:min(int(r.ClosePos.Offset()), len(text))]
	if !strings.HasSuffix(strings.TrimRight(before, "\t"), "\n") {
		return fmt.Errorf("%s: this terminal can't read a here-document's closing word after an expansion", r.ClosePos)
	}
	return nil
}

// shallowReader fails if it is called from a deep stack. The parser's own limit on recursion is too high for
// WebAssembly, where a stack overflow can't be recovered from.
type shallowReader struct{ io.Reader }

func (r shallowReader) Read(p []byte) (int, error) {
	const maxFrames, chunkBytes = 300, 64
	var pc [1]uintptr
	// Callers finds a frame only beyond maxFrames. Short reads make the parser come here often.
	if runtime.Callers(maxFrames, pc[:]) > 0 {
		return 0, errTooDeep
	}
	return r.Reader.Read(lists.First(p, chunkBytes))
}
