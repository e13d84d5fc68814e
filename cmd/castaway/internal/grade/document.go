package grade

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

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/text"
)

// document is the text of a file, a cell, or one part of a mail.
type document struct {
	name string
	// source is the text as it was handed in. text is the same without markup, if the source is HTML.
	source, text string
	// err is set, instead of the texts, if the document can't be read.
	err error
}

// htmlPattern recognizes the HTML in which mail programs and learning platforms store what a student typed.
var htmlPattern = lazyRegexp(`(?i)</(a|body|div|html|li|p|pre|span|td)>|<br\s*/?>`)

func newDocument(name, source string) document {
	d := document{name: name, source: source, text: source}
	if htmlPattern().MatchString(source) {
		d.text = stripHTML(source)
	}
	return d
}

func unreadable(name string, err error) document {
	return document{name: name, err: cli.FileError(name, err)}
}

// anyQuestion is what a run, a table of logs, or the solution to an exercise answers.
const anyQuestion = ""

// questions returns what d has something to grade for: the names of rules, or else anyQuestion.
func (d document) questions() (names []string) {
	for _, m := range statementPattern().FindAllStringSubmatch(d.text, -1) {
		names = append(names, strings.ToLower(m[1]))
	}
	for _, l := range findLinks(d.source) {
		for name := range strings.SplitSeq(anyRuleName, "|") {
			if l[0].has(name) {
				names = append(names, name)
			}
		}
	}

	hasTypedAnswer := scenarioPattern().MatchString(d.text) || answerFilePattern().MatchString(d.text)
	if len(names) == 0 && (hasTypedAnswer || containsAnswer(d.source)) {
		return []string{anyQuestion}
	}
	return names
}

func (d document) mightBeGraded() bool { return len(d.questions()) > 0 }

// stripHTML returns the text that a browser would show, with one line for each paragraph.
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
		case "h1", "script", "style", "title": // Canvas puts the assignment's name in a heading
			isHidden = kind == html.StartTagToken
		}
	}
}

// decodeFile returns the documents in a file's data: its text or, if it's a mail, its bodies and attachments.
func decodeFile(name string, data []byte) []document {
	m, err := mail.ReadMessage(bytes.NewReader(data))
	if err != nil || m.Header.Get("Content-Type")+m.Header.Get("Content-Transfer-Encoding") == "" {
		return []document{decodeText(name, bytes.NewReader(data))}
	}

	r := mailReader{name: name}
	if err := r.readPart(textproto.MIMEHeader(m.Header), m.Body); err != nil {
		r.documents = append(r.documents, unreadable(name, fmt.Errorf("the mail can't be read: %w", err)))
	}
	return r.documents
}

func decodeText(name string, r io.Reader) document {
	source, err := text.Read(r, maxSubmissionBytes)
	if err != nil {
		return unreadable(name, err)
	}
	return newDocument(name, source)
}

// mailReader collects the documents in a MIME message.
type mailReader struct {
	name      string
	documents []document
	parts     int
}

// maxMailParts limits the parts of a mail, and thereby their nesting.
const maxMailParts = 50

func (r *mailReader) readPart(header textproto.MIMEHeader, body io.Reader) error {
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
	r.documents = append(r.documents, decodeText(cmp.Or(params["name"], r.name), body))
	return nil
}

func (r *mailReader) readParts(parts *multipart.Reader) error {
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
