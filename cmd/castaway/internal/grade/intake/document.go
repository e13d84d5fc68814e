package intake

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"github.com/castaway-kv/castaway/internal/text"
)

// Document is the text of a file, a cell, or one part of a mail.
type Document struct {
	// Name is for error messages.
	Name string
	// Text has no markup, even if the student handed in HTML.
	Text  string
	Links []Link

	// source is the text as it was handed in.
	source string
	// place is the document's file, as [Submission.Places] names it.
	place string
}

// htmlPattern recognizes the HTML in which mail programs and learning platforms store what a student typed.
var htmlPattern = LazyRegexp(`(?i)</(a|body|div|html|li|p|pre|span|td)>|<br\s*/?>`)

func newDocument(name, source string) Document {
	d := Document{Name: name, Text: source, Links: findLinks(source), source: source}
	if htmlPattern().MatchString(source) {
		d.Text = stripHTML(source)
	}
	return d
}

// isPage reports whether all of d is HTML, as opposed to some cells of a table.
func (d Document) isPage() bool { return strings.HasPrefix(strings.TrimSpace(d.source), "<") }

// stripHTML returns the text that a browser would show, with one line for each paragraph and a tab before each cell.
func stripHTML(source string) string {
	var shown strings.Builder
	isHidden := false
	for tokens := html.NewTokenizer(strings.NewReader(source)); ; {
		kind := tokens.Next()
		if kind == html.ErrorToken {
			return strings.ReplaceAll(shown.String(), "\u00a0", " ") // editors indent with &nbsp;
		}
		if kind == html.TextToken {
			if !isHidden {
				shown.Write(tokens.Text())
			}
			continue
		}

		switch name, _ := tokens.TagName(); string(name) {
		case "br", "div", "li", "p", "pre", "tr":
			shown.WriteByte('\n')
		case "td", "th":
			if kind == html.StartTagToken {
				shown.WriteByte('\t')
			}
		case "h1", "script", "style", "title": // Canvas puts the assignment's name in a heading
			isHidden = kind == html.StartTagToken
		}
	}
}

// decodeFile returns the documents in a file's data: its text or, if it's a mail, its bodies and attachments. An error
// can come with the parts that could be read.
func decodeFile(name string, data []byte) ([]Document, error) {
	r := fileReader{name: name}
	m, err := mail.ReadMessage(bytes.NewReader(data))
	if err != nil || m.Header.Get("Content-Type")+m.Header.Get("Content-Transfer-Encoding") == "" {
		r.readText(name, bytes.NewReader(data))
	} else if err := r.readPart(textproto.MIMEHeader(m.Header), m.Body); err != nil {
		r.err = fmt.Errorf("the mail can't be read: %w", err)
	}
	return r.documents, r.err
}

// fileReader collects the documents in a text file or a MIME message.
type fileReader struct {
	name      string
	documents []Document
	// err is about a part that isn't text, which doesn't keep us from reading the others.
	err   error
	parts int
}

func (r *fileReader) readText(name string, body io.Reader) {
	source, err := text.Read(body, MaxSubmissionBytes)
	if err != nil {
		r.err = err
		return
	}
	r.documents = append(r.documents, newDocument(name, source))
}

// maxMailParts limits the parts of a mail, and thereby their nesting.
const maxMailParts = 50

func (r *fileReader) readPart(header textproto.MIMEHeader, body io.Reader) error {
	if r.parts++; r.parts > maxMailParts {
		return fmt.Errorf("it has more than %d parts", maxMailParts)
	}

	switch strings.ToLower(header.Get("Content-Transfer-Encoding")) {
	case "quoted-printable":
		body = quotedprintable.NewReader(body)
	case "base64":
		body = base64.NewDecoder(base64.StdEncoding, body)
	}

	kind, params, _ := mime.ParseMediaType(header.Get("Content-Type")) // without a valid type, a part is plain text
	switch {
	case strings.HasPrefix(kind, "multipart/"):
		return r.readParts(multipart.NewReader(body, params["boundary"]))
	case kind == "message/rfc822":
		forwarded, err := mail.ReadMessage(body)
		if err != nil {
			return err
		}
		return r.readPart(textproto.MIMEHeader(forwarded.Header), forwarded.Body)
	case strings.HasPrefix(kind, "image/") || strings.HasSuffix(kind, "-signature"):
		return nil // logos and signatures would send every wrong answer to review
	}

	// Unlike a file, a mail declares its encoding, so there's nothing to guess.
	if label := params["charset"]; label != "" {
		var err error
		if body, err = charset.NewReaderLabel(label, body); err != nil {
			return err
		}
	}
	r.readText(cmp.Or(params["name"], r.name), body)
	return nil
}

func (r *fileReader) readParts(parts *multipart.Reader) error {
	for {
		p, err := parts.NextRawPart()
		if err == io.EOF { // not errors.Is, because a wrapped EOF means that the mail was cut off
			return nil
		}
		if err != nil {
			return err
		}
		if err := r.readPart(p.Header, p); err != nil {
			return err
		}
	}
}
