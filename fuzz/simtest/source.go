package simtest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// source is the text of a scenario in a Go test.
type source struct {
	// call is where the test passes the text to Scenario.
	call position
	// file is the Go file that contains the text, or "" if there is none, as for a text that was built at run time.
	file string
	// parsed has the same line numbers as file.
	parsed *scenario.Scenario
}

// versionLine matches a text that begins with a version line, and captures the lines above it and that line.
var versionLine = regexp.MustCompile(`^((?:\s|#.*\n)*)(castaway\b.*)`)

// parse returns the variants of text. Its error begins with the position of the first mistake.
func (s *source) parse(text string) (variants []scenario.Variant, err error) {
	start := s.locate(text)
	s.file = start.file

	// The parser needs the version in line 1, so the user's own version line moves there.
	version, versionAt := "castaway 1", start.line
	if m := versionLine.FindStringSubmatch(text); m != nil {
		version, versionAt = m[2], start.line+strings.Count(m[1], "\n")
		text = m[1] + text[len(m[0]):]
	}
	if !strings.HasPrefix(text, "\n") { // line 1 is taken
		start.line = max(start.line, 2)
	}
	text = version + strings.Repeat("\n", start.line-1) + text

	if s.parsed, err = scenario.Parse(text); err == nil {
		variants, err = s.parsed.Variants()
	}
	mistake, ok := errors.AsType[*scenario.Error](err)
	switch {
	case !ok:
		return variants, err
	case s.file != "":
		return nil, fmt.Errorf("%v: %s", position{s.file, max(versionAt, mistake.Line)}, mistake.Text)
	}
	return nil, fmt.Errorf("%v: %s", s.call, formatMistake(mistake, text))
}

// formatMistake quotes the line of text that has the mistake, for when its number would mean nothing to the user.
func formatMistake(mistake *scenario.Error, text string) string {
	line := strings.Split(text, "\n")[mistake.Line-1]
	return mistake.Text + "\n" + indent(escape.Line(strings.TrimSpace(line)))
}

// locate returns where text begins as a raw string in the caller's package, or line 1 without a file.
func (s *source) locate(text string) position {
	dir := filepath.Dir(s.call.file)
	if !filepath.IsAbs(dir) { // because of -trimpath
		dir = "."
	}
	names, _ := fs.Glob(os.DirFS(dir), "*.go") // the test may run without its source

	for _, name := range slices.Insert(names, 0, filepath.Base(s.call.file)) {
		data, _ := os.ReadFile(filepath.Join(dir, name))
		code := strings.ReplaceAll(string(data), "\r", "") // as the compiler does in a raw string
		parts := strings.Split(code, "`"+text+"`")

		// Of several copies, take the first that doesn't precede the call, or else the last.
		at := position{name, 1}
		for i, before := range parts[:len(parts)-1] {
			at.line += strings.Count(before, "\n")
			if text != "" && (at.line >= s.call.line || i == len(parts)-2) {
				return at
			}
			at.line += strings.Count(text, "\n")
		}
	}
	return position{line: 1}
}

// find returns the position of a statement in canonical form, or that of the call if the statement isn't in a Go file.
func (s *source) find(statement string) position {
	for i, st := range slices.Collect(s.parsed.Statements()) {
		if s.file != "" && st.Text() == statement {
			return position{s.file, i + 1}
		}
	}
	return s.call
}
