// Package markup writes HTML and SVG in which text from a run or from a file can never become markup.
package markup

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// Writer collects HTML. Only the constant formats can contain markup. All arguments are
// escaped.
type Writer struct {
	text strings.Builder
}

// Printf appends formatted HTML. format must be a trusted constant; args are HTML-escaped, except for writers.
func (w *Writer) Printf(format string, args ...any) {
	for i, a := range args {
		switch a := a.(type) {
		case int, int64, uint64:
		case *Writer:
			args[i] = a.String()
		case string:
			args[i] = Escape(a)
		default:
			args[i] = Escape(fmt.Sprint(a))
		}
	}
	fmt.Fprintf(&w.text, format, args...)
}

// Style appends a style element with sheet, which must be a trusted constant because it is not escaped.
func (w *Writer) Style(sheet string) { w.text.WriteString("<style>" + sheet + "</style>\n") }

// JSON embeds data as JSON in a non-executable script element with the given id, for other programs to read.
func (w *Writer) JSON(id string, data any) error {
	text, err := json.Marshal(data) // escapes <, > and &
	if err != nil {
		return err
	}
	w.Printf(`<script type="application/json" id="%s">`, id)
	w.text.Write(text)
	w.text.WriteString("</script>\n")
	return nil
}

// Append appends the output of another writer.
func (w *Writer) Append(inner *Writer) { w.text.WriteString(inner.text.String()) }

// String returns the markup written so far.
func (w *Writer) String() string { return w.text.String() }

// WriteTo writes the markup to out.
func (w *Writer) WriteTo(out io.Writer) (int64, error) {
	n, err := io.WriteString(out, w.text.String())
	return int64(n), err
}

// escapes replaces the characters that are special in HTML text and attributes with character references.
var escapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&#34;", "'", "&#39;")

// Escape escapes text for HTML, including attributes. It replaces characters that are not
// allowed in a document by the replacement character.
func Escape(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case r < ' ' && r != '\n' && r != '\t', r == 0xFFFE, r == 0xFFFF, r >= 0x7F && r <= 0x9F:
			return '\uFFFD'
		case r >= 0x202A && r <= 0x202E, r >= 0x2066 && r <= 0x2069: // they change the direction of the following text
			return '\uFFFD'
		}
		return r
	}, strings.ToValidUTF8(s, "\uFFFD"))
	return escapes.Replace(s)
}

// Clip truncates s to n characters, and appends an ellipsis if anything was cut.
func Clip(s string, n int) string {
	k := 0
	for i := range s {
		if k++; k > n {
			return s[:i] + "…"
		}
	}
	return s
}
