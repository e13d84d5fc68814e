package grade

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/text"
)

// Limits on what is read for one student.
const (
	// maxSubmissionBytes limits the text of a file or a table row.
	maxSubmissionBytes = 1 << 20
	// maxFileBytes leaves room for UTF-16, and for the images in a mail.
	maxFileBytes       = 16 << 20
	maxSubmissionFiles = 20
)

// collectClass finds the students in paths, which are tables, one directory, or a file or folder for each student.
func collectClass(paths []string, flags columnFlags) (*class, error) {
	c := &class{byKey: map[string]*student{}}
	isDirectory := false
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return nil, cli.FileError(path, err)
		}
		if isWorkbook(path) {
			return nil, fmt.Errorf(`%s: a workbook isn't text: save it as "CSV UTF-8" and pass that file`, path)
		}
		isDirectory = info.IsDir() && len(paths) == 1
	}

	var err error
	if !isDirectory {
		if c.isFromTable, err = areTables(paths, flags); err != nil {
			return nil, err
		}
	}

	switch {
	case c.isFromTable:
		for _, path := range paths {
			if err := c.addTable(path, flags, len(paths) > 1); err != nil {
				return nil, cli.FileError(path, err)
			}
		}
	case flags.id != "":
		return nil, errors.New("--id-column is for tables: without one, the IDs are the names of the files")
	case len(flags.answers) > 0:
		return nil, errors.New("--answer-column is for tables: without one, all of a student's files are graded")
	case isDirectory:
		err = c.addDirectory(paths[0])
	default:
		err = cmp.Or(c.addFiles(paths), checkDistinctIDs(paths))
	}
	return c, err
}

func hasExtension(path string, extensions ...string) bool {
	return slices.Contains(extensions, strings.ToLower(filepath.Ext(path)))
}

func isWorkbook(path string) bool { return hasExtension(path, ".xlsx", ".xls", ".ods", ".numbers") }

// areTables reports whether paths are tables of students. A single file that isn't text is an error, because it's more
// likely to be the whole class's archive than one student's work.
func areTables(paths []string, flags columnFlags) (bool, error) {
	isOtherFile := func(path string) bool { return !hasExtension(path, ".csv", ".tsv") }
	if len(paths) > 1 {
		return !slices.ContainsFunc(paths, isOtherFile), nil
	}
	if !isOtherFile(paths[0]) || flags.id != "" || len(flags.answers) > 0 {
		return true, nil
	}

	documents := readFile(paths[0])
	if len(documents) == 1 && documents[0].err != nil {
		return false, documents[0].err
	}
	if !slices.ContainsFunc(documents, isTable) {
		return false, nil
	}
	if len(documents) > 1 || isMarkup(documents[0].source) {
		return false, fmt.Errorf("%s: this looks like a table of students: export it as CSV", paths[0])
	}
	return true, nil
}

// checkDistinctIDs returns an error if paths in different directories give the same ID, and so might be two students.
func checkDistinctIDs(paths []string) error {
	seen := map[string]string{}
	for i, id := range fileIDs(paths) {
		path := filepath.Clean(paths[i])
		if isNamedByPlatform(path) {
			continue
		}

		if other, ok := seen[idKey(id)]; ok && filepath.Dir(other) != filepath.Dir(path) {
			return fmt.Errorf("%s and %s both give the ID %q: name each file or folder after its student, "+
				"or pass the directory that contains the students' folders", other, path, id)
		}
		seen[idKey(id)] = path
	}
	return nil
}

func (c *class) addDirectory(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return cli.FileError(dir, err)
	}

	var paths []string
	for _, e := range entries {
		if !isClutter(e.Name()) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	if len(paths) == 0 {
		return fmt.Errorf("%s: the directory contains no submissions", dir)
	}
	return c.addFiles(paths)
}

// isClutter reports whether a file is hidden, or was added by an operating system or by Gradescope.
func isClutter(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") ||
		slices.Contains([]string{"__MACOSX", "desktop.ini", "Thumbs.db", "submission_metadata.yml"}, name)
}

func (c *class) addFiles(paths []string) error {
	ids := fileIDs(paths)
	doubts := sectionDoubts(paths, ids)
	for i, path := range paths {
		read := func() ([]document, error) { return readSubmission(path) }
		c.add(ids[i], part{place: filepath.Base(path), doubt: doubts[i], read: read})
	}
	return c.checkSections()
}

// knownExtensions are removed from a file's name to get the ID. Any other ending may belong to it, as in ben@uni.edu.
var knownExtensions = strings.Fields(`.answer .csv .doc .docx .eml .htm .html .jpeg .jpg .link .md .msg .ods .odt
	.pdf .png .rtf .scenario .tsv .txt .url .webloc .xlsx .zip`)

// Learning platforms give each of a student's files or folders its own name.
var (
	moodleName     = lazyRegexp(`^(.+_[0-9]+)_assignsubmission_`)
	blackboardName = lazyRegexp(`^(.+?)_attempt_[0-9]{4}(-[0-9]{2}){5}`)
)

// isNamedByPlatform reports whether a learning platform has already identified the student whose work is at path.
func isNamedByPlatform(path string) bool {
	name := filepath.Base(path)
	return moodleName().MatchString(name) || blackboardName().MatchString(name)
}

// fileIDs returns the student's ID for each path.
func fileIDs(paths []string) []string {
	ids := make([]string, len(paths))
	var titled []int
	for i, path := range paths {
		ids[i] = filepath.Base(path)
		if m := moodleName().FindStringSubmatch(ids[i]); m != nil {
			ids[i] = m[1]
		} else if m := blackboardName().FindStringSubmatch(ids[i]); m != nil {
			ids[i] = m[1]
			titled = append(titled, i)
		} else if info, err := os.Lstat(path); err == nil && !info.IsDir() && hasExtension(path, knownExtensions...) {
			ids[i] = strings.TrimSuffix(ids[i], filepath.Ext(path))
		}
	}

	// Blackboard writes TITLE_USERNAME, and both can contain underscores. The title is the part that all names share.
	for len(titled) > 0 {
		title, _, _ := strings.Cut(ids[titled[0]], "_")
		if slices.ContainsFunc(titled, func(i int) bool { return !strings.HasPrefix(ids[i], title+"_") }) {
			break
		}
		for _, i := range titled {
			ids[i] = ids[i][len(title)+1:]
		}
	}
	return ids
}

// walkSubmission visits root and whatever is below it, except for clutter. It follows no symbolic links, which could
// lead to another student's work.
func walkSubmission(root string, visit func(path string, e fs.DirEntry) error) error {
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case path == root || !isClutter(e.Name()):
			return visit(path, e)
		case e.IsDir():
			return fs.SkipDir
		}
		return nil
	})
}

// readSubmission reads the file at root, or the files below it. Its only error is for a table of students, which would
// otherwise count as one student.
func readSubmission(root string) (documents []document, tableErr error) {
	visited := 0
	err := walkSubmission(root, func(path string, e fs.DirEntry) error {
		if visited++; visited > maxSubmissionFiles {
			return fmt.Errorf("it has more than %d files and directories", maxSubmissionFiles)
		}
		if e.IsDir() {
			return nil
		}

		found := readFile(path)
		if slices.ContainsFunc(found, isTable) {
			problem := errors.New("this looks like a table of students: grade it by itself, or move it elsewhere")
			if path == root {
				tableErr = cli.FileError(path, problem)
			}
			found = []document{unreadable(e.Name(), problem)}
		}
		documents = append(documents, found...)
		return nil
	})
	if err != nil {
		documents = []document{unreadable(filepath.Base(root), err)}
	}
	return documents, tableErr
}

// readFile returns the documents in a regular file. It doesn't open pipes or devices, which could block.
func readFile(path string) []document {
	name := filepath.Base(path)
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return []document{unreadable(name, errors.New("not a regular file"))}
	}

	file, err := os.Open(path)
	if err != nil {
		return []document{unreadable(name, err)}
	}
	defer file.Close() //nolint:errcheck // read-only

	data, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if len(data) > maxFileBytes {
		err = &text.SizeError{MaxBytes: maxFileBytes}
	}
	if err != nil {
		return []document{unreadable(name, err)}
	}
	return decodeFile(name, data)
}
