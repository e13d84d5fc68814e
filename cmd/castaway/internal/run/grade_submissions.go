package run

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
)

// Limits on what is read for one student, and for a table of all students.
const (
	maxSubmissionBytes = 1 << 20
	maxSubmissionFiles = 20
	maxTableBytes      = 64 << 20
)

// submission is what one student handed in. Its ID comes from the lecturer's side, never from what a student wrote, and
// it becomes exactly one row of the results.
type submission struct {
	id string
	// read returns the student's texts. They are read one student at a time, which bounds memory.
	read func() ([]submittedText, error)
}

// submittedText is the content of a file, or of a row in a table.
type submittedText struct{ name, text string }

// collectSubmissions returns one submission for each ID in paths, in the order of their first appearance.
func collectSubmissions(paths []string) (merged []submission, err error) {
	list, err := listSubmissions(paths)
	parts := map[string][]submission{}
	for _, s := range list {
		parts[s.id] = append(parts[s.id], s)
		// The closure runs later, when parts has all submissions with this ID.
		if len(parts[s.id]) == 1 {
			merged = append(merged, submission{s.id, func() ([]submittedText, error) { return readAll(parts[s.id]) }})
		}
	}
	return merged, err
}

// readAll returns the texts of one student's submissions. It returns an error only if none of them is readable.
func readAll(parts []submission) (texts []submittedText, err error) {
	for _, s := range parts {
		more, partErr := s.read()
		err = cmp.Or(err, partErr)
		if partErr == nil {
			texts = append(texts, more...)
		}
	}
	if len(texts) > 0 {
		return texts, nil
	}
	return nil, err
}

// listSubmissions returns a submission for each path. If the only path is a directory, it returns one for each of its
// entries instead, and if it is a table, one for each row.
func listSubmissions(paths []string) ([]submission, error) {
	if info, err := os.Stat(paths[0]); err == nil && len(paths) == 1 {
		switch ext := strings.ToLower(filepath.Ext(paths[0])); {
		case info.IsDir():
			return collectDirectory(paths[0])
		case ext == ".csv":
			return collectTable(paths[0])
		case ext == ".tsv":
			// Some programs quote its cells and some don't, so one student's text could swallow the next rows.
			return nil, fmt.Errorf("%s: TSV has no reliable quoting: export the table as CSV", paths[0])
		}
	}

	var list []submission
	for _, path := range paths {
		info, err := os.Lstat(path)
		if err != nil {
			return nil, cli.FileError(path, err)
		}
		list = append(list, submissionAt(path, info.IsDir()))
	}
	return list, nil
}

func collectDirectory(dir string) ([]submission, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, cli.FileError(dir, err)
	}

	var list []submission
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			list = append(list, submissionAt(filepath.Join(dir, e.Name()), e.IsDir()))
		}
	}
	return list, nil
}

// knownExtensions are removed from a file's name to get the ID. Any other ending may belong to it, as in ben@uni.edu.
var knownExtensions = strings.Fields(".answer .csv .docx .html .link .md .pdf .png .rtf .scenario .txt .url .zip")

// submissionAt returns the submission in a file or directory. The ID is its name.
func submissionAt(path string, isDir bool) submission {
	id := filepath.Base(path)
	if !isDir && slices.Contains(knownExtensions, strings.ToLower(filepath.Ext(id))) {
		id = strings.TrimSuffix(id, filepath.Ext(id))
	}
	return submission{id, func() ([]submittedText, error) { return readFiles(path) }}
}

// readFiles reads the file at root, or the files below it except hidden ones. It follows no symbolic links, which
// could lead to another student's work, and opens no pipes or devices, which could block. A file that can't be read,
// such as a large PDF, is an error only if there is no other.
func readFiles(root string) ([]submittedText, error) {
	var texts []submittedText
	var skipped error
	visited := 0
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		name := filepath.Base(path)
		switch {
		case err != nil:
			return cli.FileError(name, err)
		case path != root && strings.HasPrefix(name, "."):
			if e.IsDir() {
				return fs.SkipDir
			}
			return nil
		}

		if visited++; visited > maxSubmissionFiles {
			return fmt.Errorf("it has more than %d files and directories", maxSubmissionFiles)
		}
		if e.IsDir() {
			return nil
		}
		if !e.Type().IsRegular() {
			skipped = fmt.Errorf("%s: not a regular file", name)
		} else if text, err := readText(path, maxSubmissionBytes); err != nil {
			skipped = cli.FileError(name, err)
		} else {
			texts = append(texts, submittedText{name, text})
		}
		return nil
	})

	if err == nil && len(texts) == 0 {
		err = cmp.Or(skipped, errors.New("it contains no file"))
	}
	return texts, err
}

// readText returns the content of a file as UTF-8 without a byte order mark. Programs on Windows often write UTF-16.
func readText(path string, maxBytes int) (string, error) {
	in, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer in.Close() //nolint:errcheck // read-only

	data, err := io.ReadAll(io.LimitReader(in, int64(maxBytes)+1))
	if len(data) > maxBytes {
		return "", fmt.Errorf("the file is larger than %d MiB", maxBytes>>20)
	}

	// This is the byte order mark of little-endian UTF-16.
	if rest, ok := bytes.CutPrefix(data, []byte("\xff\xfe")); ok {
		units := make([]uint16, len(rest)/2)
		for i := range units {
			units[i] = binary.LittleEndian.Uint16(rest[2*i:])
		}
		return string(utf16.Decode(units)), err
	}
	return strings.TrimPrefix(string(data), "\ufeff"), err
}

// collectTable returns a submission for each row of a CSV file. The ID is in the column whose heading is "id".
// Without such a heading, it is in the first column.
func collectTable(path string) ([]submission, error) {
	text, err := readText(path, maxTableBytes)
	if err != nil {
		return nil, cli.FileError(path, err)
	}

	// Rows may differ in length. Spreadsheets separate cells with a comma or a semicolon, depending on the locale.
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord = -1
	firstLine, _, _ := strings.Cut(text, "\n")
	if i := strings.IndexAny(firstLine, ",;"); i >= 0 {
		reader.Comma = rune(firstLine[i])
	}
	rows, err := reader.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: export the table again, with quotes around its cells", path, err)
	}

	column := 0
	if len(rows) > 0 {
		isID := func(cell string) bool { return strings.EqualFold(strings.TrimSpace(cell), "id") }
		if i := slices.IndexFunc(rows[0], isID); i >= 0 {
			column = i
			rows = rows[1:]
		}
	}

	var list []submission
	for _, row := range rows {
		if column >= len(row) {
			continue
		}
		id := strings.TrimSpace(row[column])
		var texts []submittedText
		for _, cell := range slices.Delete(row, column, column+1) {
			texts = append(texts, submittedText{"the row", cell})
		}
		// If no cell is valid, the reason is about the first, and the longest is most likely the submission.
		slices.SortStableFunc(texts, func(a, b submittedText) int { return len(b.text) - len(a.text) })
		list = append(list, submission{id, func() ([]submittedText, error) { return texts, nil }})
	}
	return list, nil
}
