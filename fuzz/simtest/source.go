package simtest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// source is the text of a scenario in a Go test.
type source struct {
	text string
	// call is where the test passes the text to Scenario.
	call position
}

// parse returns the scenario's variants, or a message that locates its first mistake.
func (s *source) parse() (variants []scenario.Variant, problem string) {
	variants, err := s.parseAt(1)
	if err == nil {
		return variants, ""
	}

	start, isInFile := s.locate()
	if isInFile {
		_, err = s.parseAt(start.line) // a message can mention another line
	}
	mistake, ok := errors.AsType[*scenario.Error](err)
	switch {
	case !ok:
		return nil, fmt.Sprintf("%v: %v", s.call, err)
	case isInFile:
		return nil, fmt.Sprintf("%v: %s", position{start.file, max(start.line, mistake.Line)}, mistake.Text)
	}

	lines := strings.Split(s.text, "\n")
	line := min(mistake.Line, len(lines))
	return nil, fmt.Sprintf("%v: line %d of the scenario: %s\n%s",
		s.call, line, mistake.Text, indent(escape.Line(strings.TrimSpace(lines[line-1]))))
}

// parseAt parses the text as if it began at line first of a file. The line of an error refers to that file.
func (s *source) parseAt(first int) ([]scenario.Variant, error) {
	// The parser needs the version in line 1, so the user's own version line moves there.
	version := "castaway 1"
	lines := strings.Split(s.text, "\n")
	start := slices.IndexFunc(lines, func(line string) bool {
		code, _, _ := strings.Cut(line, "#")
		return strings.TrimSpace(code) != ""
	})
	if start >= 0 && strings.Fields(lines[start])[0] == "castaway" {
		version, lines[start] = lines[start], ""
	}

	// Unless the first line is empty, there is no room for the version above line 1.
	padding := max(1, first-1)
	if first == 1 && strings.TrimSpace(lines[0]) == "" {
		padding = 0
		lines[0] = ""
	}
	sc, err := scenario.Parse(version + strings.Repeat("\n", padding) + strings.Join(lines, "\n"))
	var variants []scenario.Variant
	if err == nil {
		variants, err = sc.Variants()
	}

	if mistake, ok := errors.AsType[*scenario.Error](err); ok && mistake.Line <= 1 {
		mistake.Line = first + max(0, start)
	} else if ok {
		mistake.Line += first - 1 - padding
	}
	return variants, err
}

// locate returns where the text begins as a raw string in the caller's package. It returns false if there is no such
// string, as for a text that was built at run time.
func (s *source) locate() (position, bool) {
	if s.text == "" {
		return position{}, false
	}

	dir := filepath.Dir(s.call.file)
	if !filepath.IsAbs(dir) { // because of -trimpath
		dir = "."
	}
	names := []string{filepath.Base(s.call.file)}
	entries, _ := os.ReadDir(dir) // the test may run without its source
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".go" {
			names = append(names, entry.Name())
		}
	}

	for _, name := range names {
		data, _ := os.ReadFile(filepath.Join(dir, name))
		code := strings.ReplaceAll(string(data), "\r", "") // as the compiler does in a raw string
		parts := strings.Split(code, "`"+s.text+"`")

		// Of several copies, take the first that doesn't precede the call, or else the last.
		at := position{name, 1}
		for i, before := range parts[:len(parts)-1] {
			at.line += strings.Count(before, "\n")
			if at.line >= s.call.line || i == len(parts)-2 {
				return at, true
			}
			at.line += strings.Count(s.text, "\n")
		}
	}
	return position{}, false
}

// find returns the position of a statement, or that of the call if the statement isn't in a Go file.
func (s *source) find(statement string) position {
	i := slices.IndexFunc(strings.Split(s.text, "\n"), func(line string) bool {
		code, _, _ := strings.Cut(line, "#")
		return strings.Join(strings.Fields(code), " ") == statement
	})
	if start, ok := s.locate(); ok && i >= 0 {
		return position{start.file, start.line + i}
	}
	return s.call
}
