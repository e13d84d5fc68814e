package sourcetest

import (
	"cmp"
	"fmt"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// page holds the references in a Markdown file, and the anchors that it defines.
type page struct {
	links     []link
	codeSpans []string
	anchors   []string
}

type link struct{ label, destination string }

func parsePage(source []byte) (p page) {
	label := func(n ast.Node) (s string) {
		_ = ast.Walk(n, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
			if t, ok := n.(*ast.Text); ok && entering {
				s += string(t.Value(source))
			}
			return ast.WalkContinue, nil
		})
		return s
	}

	markdown := goldmark.New(goldmark.WithParserOptions(parser.WithAutoHeadingID()))
	_ = ast.Walk(markdown.Parser().Parse(text.NewReader(source)), func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Link:
			p.links = append(p.links, link{label(n), string(n.Destination)})
		case *ast.Image:
			p.links = append(p.links, link{"", string(n.Destination)})
		case *ast.CodeSpan:
			p.codeSpans = append(p.codeSpans, label(n))
		case *ast.Heading:
			id, _ := n.AttributeString("id")
			p.anchors = append(p.anchors, fmt.Sprintf("%s", id))
		}
		return ast.WalkContinue, nil
	})
	return p
}

var (
	declarationLabel = regexp.MustCompile(`^(\w+)\.(\w{3,})$`)
	// repositoryPath matches code spans that name a file or folder. Upper-case letters are placeholders or Go names.
	repositoryPath = regexp.MustCompile(`^(docs|` + strings.Join(layers, "|") + `)/[a-z0-9_./*-]+$`)
)

// deadReferences returns the local links of a page whose file, anchor or Go declaration does not exist, and likewise
// the paths in its code spans.
func deadReferences(files fs.FS, name string, p page) (dead []string) {
	for _, l := range p.links {
		if !strings.Contains(l.destination, "://") && !resolves(files, name, l) {
			dead = append(dead, l.destination)
		}
	}

	for _, span := range p.codeSpans {
		built := slices.ContainsFunc(buildOutput, func(dir string) bool { return within(span+"/", dir+"/") })
		if built || !repositoryPath.MatchString(span) {
			continue
		}
		if matches, _ := fs.Glob(files, path.Clean(span)); matches == nil {
			dead = append(dead, span)
		}
	}
	return dead
}

func resolves(files fs.FS, from string, l link) bool {
	file, anchor, _ := strings.Cut(l.destination, "#")
	file = path.Join(path.Dir(from), cmp.Or(file, path.Base(from)))
	if _, err := fs.Stat(files, file); err != nil {
		return false
	}

	target, _ := fs.ReadFile(files, file) // empty for a folder
	if m := declarationLabel.FindStringSubmatch(l.label); m != nil && path.Ext(file) == ".go" {
		prefix := `(type|func) `
		if token.IsExported(m[1]) { // a type, not a package
			prefix = `func \(\w+ \*?` + m[1] + `\) `
		}
		return regexp.MustCompile(`\n` + prefix + m[2] + `\b`).Match(target)
	}
	return anchor == "" || slices.Contains(parsePage(target).anchors, anchor)
}

// indexPages are the pages that list others. Each page of the documentation is in one of them.
var indexPages = []string{
	"docs/README.md", "docs/reference/performance.md",
	"docs/internals/architecture.md",
}

func TestLinks(t *testing.T) {
	indexed := map[string]bool{indexPages[0]: true}
	for _, index := range indexPages {
		for _, l := range parsePage([]byte(read(t, index))).links {
			indexed[path.Join(path.Dir(index), l.destination)] = true
		}
	}

	for _, name := range repositoryFiles(t) {
		if path.Ext(name) != ".md" {
			continue
		}
		for _, reference := range deadReferences(os.DirFS(root), name, parsePage([]byte(read(t, name)))) {
			t.Errorf("%s: the reference to %s is dead", name, reference)
		}
		if strings.HasPrefix(name, "docs/") && !indexed[name] {
			t.Errorf("%s is listed in none of %q", name, indexPages)
		}
	}
}

func TestDeadLinksAreFound(t *testing.T) {
	files := fstest.MapFS{
		"docs/a.md": {Data: []byte("## The `run` command\n")},
		"kv/kv.go":  {Data: []byte("package kv\nfunc (s *Store) Put() {}\n")},
	}
	for source, want := range map[string]int{
		"[a](a.md) [b](#the-run-command) [c](../kv) [d](https://example.org) `[e](no.md)`": 0,
		"[`Store.Put`](../kv/kv.go) `kv/*.go` `web/dist` `kv/NAME.go`":                     0,
		"[a](b.md) ![b](b.png) [c](a.md#other) [`Store.Get`](../kv/kv.go) `kv/gone.go`":    5,
		"[`Other.Put`](../kv/kv.go) [a](gone.go:12)":                                       2,
	} {
		if dead := deadReferences(files, "docs/a.md", parsePage([]byte(source))); len(dead) != want {
			t.Errorf("%s: found %q, want %d dead references", source, dead, want)
		}
	}
}

// Documentation pages and make parts must exist wherever they are mentioned, including comments and messages.
func TestMentions(t *testing.T) {
	docPath := regexp.MustCompile(`docs/[\w/-]{2,}\.md`)
	makePart := regexp.MustCompile(`make\s(\w+)\sPART=([\w-]+)`)
	files := repositoryFiles(t)
	pages, parts := 0, 0
	for _, name := range files {
		source := read(t, name)
		for _, mention := range docPath.FindAllString(source, -1) {
			pages++
			if !slices.Contains(files, mention) {
				t.Errorf("%s mentions %s, which does not exist", name, mention)
			}
		}
		for _, m := range makePart.FindAllStringSubmatch(source, -1) {
			parts++
			if m[2] != "help" && !slices.Contains(makeTargets(t, "tools/make/"+m[1]+".mk"), m[1]+"-"+m[2]) {
				t.Errorf("%s mentions %q, which does not exist", name, m[0])
			}
		}
	}
	if pages == 0 || parts == 0 {
		t.Errorf("found %d mentions of pages and %d of make parts, want some of each", pages, parts)
	}
}
