package run

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/scenario/link"
)

// submission is a simulation run that a student handed in for grading, or the error from reading that run.
type submission struct {
	id  string
	run *link.Link
	err error
}

// collectSubmissions reads all submissions. If paths is a single directory, each of its entries belongs to one
// student.
func collectSubmissions(paths []string) ([]submission, error) {
	if len(paths) == 1 {
		if entries, err := os.ReadDir(paths[0]); err == nil {
			dir := paths[0]
			paths = nil
			for _, e := range entries {
				paths = append(paths, filepath.Join(dir, e.Name()))
			}
		}
	}
	var list []submission
	for _, path := range paths {
		id := strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
		err := filepath.WalkDir(path, func(file string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
				list = append(list, readSubmissions(file, id)...)
			}
			return err
		})
		if err != nil {
			return nil, cli.FileError(path, err)
		}
	}
	return list, nil
}

// linkPattern matches a playground URL whose fragment (#s=…) encodes a scenario.
var linkPattern = regexp.MustCompile(`[^\s,;"']*#s=[^\s,;"'&]+`)

// readSubmissions reads a file that holds a scenario or playground links, and attributes them to studentID. If the
// file has several links, the text before each link on its line names the student instead.
func readSubmissions(file, studentID string) []submission {
	text, err := readText(file)
	if err != nil {
		return []submission{{id: studentID, err: cli.FileError(filepath.Base(file), err)}}
	}
	var list []submission
	if !strings.HasPrefix(text, "castaway ") {
		for line := range strings.Lines(text) {
			if at := linkPattern.FindStringIndex(line); at != nil {
				run, err := parseLink(line[at[0]:at[1]], nil)
				list = append(list, submission{cmp.Or(lastCell(line[:at[0]]), studentID), run, err})
			}
		}
	}
	switch len(list) {
	case 0:
		run, err := scenario.Parse(text)
		if err != nil {
			err = fmt.Errorf("expected a link or a scenario: %w", cli.FileError(filepath.Base(file), err))
		}
		return []submission{{studentID, &link.Link{Scenario: run}, err}}
	case 1:
		list[0].id = studentID // the text before a single link may be prose rather than an ID
	}
	return list
}

// readText returns at most scenario.MaxBytes+1 bytes of file, which is enough for the parser to detect an oversized
// file.
func readText(file string) (string, error) {
	in, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer in.Close() //nolint:errcheck // read-only
	text, err := io.ReadAll(io.LimitReader(in, scenario.MaxBytes+1))
	return string(text), err
}

// lastCell returns the last non-empty cell of a CSV or TSV line.
func lastCell(line string) string {
	cells := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(",;\t\"", r) })
	for _, cell := range slices.Backward(cells) {
		if cell = strings.TrimSpace(cell); cell != "" {
			return cell
		}
	}
	return ""
}
