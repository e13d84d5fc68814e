package markdown

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"
	"github.com/yuin/goldmark/util"
)

// Style is the inline formatting of a Span.
type Style struct {
	Bold bool `json:"bold,omitempty"`
	Code bool `json:"code,omitempty"`
	// URL is the destination, if the span is a link.
	URL string `json:"url,omitempty"`
}

// Span is a run of text with uniform formatting.
type Span struct {
	Text string `json:"text"`
	Style
}

// Text is the formatted content of a heading, paragraph or list item. Line breaks are replaced by spaces.
type Text []Span

// String returns the text without formatting.
func (t Text) String() (plain string) {
	for _, span := range t {
		plain += span.Text
	}
	return plain
}

// add returns t with s appended. It extends the last span if that span has the same style.
func (t Text) add(s string, style Style) Text {
	if last := len(t) - 1; last >= 0 && t[last].Style == style {
		t[last].Text += s
		return t
	}
	return append(t, Span{s, style})
}

// BlockKind is the type of a Block. Its value is the name of the HTML element.
type BlockKind string

// The Markdown block elements that are supported.
const (
	Paragraph    BlockKind = "p"
	BulletList   BlockKind = "ul"
	NumberedList BlockKind = "ol"
)

// Block is a Markdown paragraph or list. Items holds the list's items, or the paragraph's text as its only element.
type Block struct {
	Kind  BlockKind `json:"kind"`
	Items []Text    `json:"items"`
}

// Section is a heading and the blocks below it.
type Section struct {
	Title  string  `json:"title"`
	Blocks []Block `json:"blocks"`
	// Moves are the shortest win in the section's level.
	Moves []string `json:"-"`
	// Changes, Topics and Cards are the lines "with", "draw" and "card" of a Raft lesson.
	Changes, Topics []string          `json:"-"`
	Cards           map[string]string `json:"-"`
	// Features, Wishes, Hint and Improves are the lines "level", "wish", "hint" and "improves" of a level.
	Features, Wishes []string `json:"-"`
	Hint             string   `json:"-"`
	Improves         bool     `json:"-"`
	// FirstPrompt, WaitPrompt and PointsAt are the lines "first-prompt", "wait-prompt" and "point" of a level.
	FirstPrompt, WaitPrompt string   `json:"-"`
	PointsAt                []string `json:"-"`

	// line is the line number of the heading.
	line int
	// comment holds the inner lines of the section's HTML comments, without the lines with <!-- and -->.
	comment []string
}

// unsupported is the error message for Markdown syntax that the playground can't render.
const unsupported = "only paragraphs, lists, links, bold words and `code` are supported"

// converter translates goldmark's syntax tree of a source file, and keeps the first error.
type converter struct {
	source []byte
	// line is the line number of the top-level block being converted, for error messages.
	line int
	err  error
}

// fail records reason as the error at the current line, unless there already is an error.
func (c *converter) fail(reason string) {
	if c.err == nil {
		c.err = fmt.Errorf("%d: %s", c.line, reason)
	}
}

// parseSections splits a document at its headings. The first section has the title (#), the others a subtitle (##).
func parseSections(source []byte) ([]Section, error) {
	const wantTitle = `expected the title in the first line, and only there, such as "# Two leaders at once?"`
	first := goldmark.DefaultParser().Parse(text.NewReader(source)).FirstChild()
	if h, ok := first.(*ast.Heading); !ok || h.Level != 1 {
		return nil, fmt.Errorf("1: %s", wantTitle)
	}

	c := &converter{source: source}
	var sections []Section
	for n := first; n != nil && c.err == nil; n = n.NextSibling() {
		c.line = 1 + bytes.Count(source[:max(0, n.Pos())], []byte("\n"))
		switch h, ok := n.(*ast.Heading); {
		case !ok || h.Level > 2:
			c.addBlock(&sections[len(sections)-1], n)
		case h.Level == 1 && n != first:
			c.fail(wantTitle)
		case !h.HasChildren():
			c.fail("the title is empty")
		default:
			sections = append(sections, Section{Title: c.appendInlines(nil, h, Style{}).String(), line: c.line})
		}
	}

	for _, s := range sections {
		if len(s.Blocks) == 0 {
			c.line = s.line
			c.fail("there is no text below this title")
		}
	}
	return sections, c.err
}

// addBlock converts n, a Markdown paragraph, list or HTML comment, and appends it to s. Other nodes are errors.
func (c *converter) addBlock(s *Section, n ast.Node) {
	switch n := n.(type) {
	case *ast.Paragraph:
		content := c.appendInlines(nil, n, Style{})
		if strings.HasPrefix(content.String(), "|") { // a table, which CommonMark reads as a paragraph
			c.fail(unsupported)
		}
		s.Blocks = append(s.Blocks, Block{Paragraph, []Text{content}})
	case *ast.List:
		list := Block{Kind: BulletList}
		if n.IsOrdered() {
			list.Kind = NumberedList
		}
		for item := n.FirstChild(); item != nil; item = item.NextSibling() {
			if item.ChildCount() != 1 || !item.FirstChild().HasChildren() {
				c.fail("each list item must be a single paragraph")
				return
			}
			list.Items = append(list.Items, c.appendInlines(nil, item.FirstChild(), Style{}))
		}
		s.Blocks = append(s.Blocks, list)
	case *ast.HTMLBlock:
		if n.HTMLBlockType != ast.HTMLBlockType2 { // type 2 is a comment
			c.fail(unsupported)
		}
		// Skip the first line, which has the <!--.
		for i := 1; i < n.Lines().Len(); i++ {
			line := n.Lines().At(i)
			s.comment = append(s.comment, string(bytes.TrimSpace(line.Value(c.source))))
		}
	default:
		c.fail(unsupported)
	}
}

// appendInlines appends the children of a node to t. style is the formatting that they inherit.
func (c *converter) appendInlines(t Text, parent ast.Node, style Style) Text {
	for n := parent.FirstChild(); n != nil; n = n.NextSibling() {
		inner := style
		switch n := n.(type) {
		case *ast.Text:
			t = t.add(c.decodeText(n), style)
		case *ast.AutoLink:
			inner.URL = string(n.URL(c.source))
			t = t.add(string(n.Label(c.source)), inner)
		case *ast.Link:
			inner.URL = string(n.Destination)
		case *ast.CodeSpan:
			inner.Code = true
		case *ast.Emphasis:
			// Level 2 is bold, and level 1 is italic.
			if n.Level != 2 {
				c.fail(unsupported)
			}
			inner.Bold = true
		default:
			c.fail(unsupported)
		}
		t = c.appendInlines(t, n, inner)
	}
	return t
}

// decodeText resolves the escapes and entities in a text node, and turns a line break into a space.
func (c *converter) decodeText(n *ast.Text) string {
	value := n.Value(c.source)
	if !n.IsRaw() {
		value = util.UnescapePunctuations(util.ResolveEntityNames(util.ResolveNumericReferences(value)))
	}
	if n.SoftLineBreak() || n.HardLineBreak() {
		return string(value) + " "
	}
	return string(value)
}
