package intake

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
)

// Options holds the flags with which the teacher settles what the input leaves open.
type Options struct {
	// IDColumn and AnswerColumns are headings, or numbers that count from 1.
	IDColumn      string
	AnswerColumns []string
	// Folders is "students", "sections", or "" if the teacher hasn't said.
	Folders string
}

func (o Options) namesColumns() bool { return o.IDColumn != "" || len(o.AnswerColumns) > 0 }

// Collect finds the students in paths, which are tables, one directory, or a file or folder for each student.
func Collect(paths []string, o Options) (*Class, error) {
	if !slices.Contains([]string{"", "students", "sections"}, o.Folders) {
		return nil, fmt.Errorf("--folders must be students or sections, not %q", o.Folders)
	}

	hasDirectory := false
	for _, path := range paths {
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return nil, cli.FileError(path, err)
		case len(paths) == 1 && !info.IsDir() && hasExtension(path, ".xlsx .xls .ods .numbers .json .zip .gz .tgz"):
			return nil, fmt.Errorf(`%s: this format can't be read: save a table as "CSV UTF-8", `+
				"or unpack an archive and pass the directory", path)
		}
		hasDirectory = hasDirectory || info.IsDir()
	}

	c := &Class{options: o, byID: map[string][]*Student{}}
	isOtherFile := func(path string) bool { return !hasExtension(path, tableExtensions) }
	switch {
	case hasDirectory && o.namesColumns():
		return nil, errors.New("--id-column and --answer-column are for tables, not for directories")
	case hasDirectory && len(paths) == 1:
		return c, c.addDirectory(paths[0])
	case o.namesColumns() || !slices.ContainsFunc(paths, isOtherFile):
		return c, c.addTables(paths)
	case len(paths) == 1:
		return c, c.addOnlyFile(paths[0])
	}
	c.addFiles(paths, "", o.Folders)
	return c, nil
}

const tableExtensions = ".csv .tsv"

// hasExtension reports whether path ends in one of the extensions, which are separated by spaces.
func hasExtension(path, extensions string) bool {
	return slices.Contains(strings.Fields(extensions), strings.ToLower(filepath.Ext(path)))
}

// addOnlyFile adds a table or one student. A file that is neither is an error, because it might be the whole class.
func (c *Class) addOnlyFile(path string) error {
	documents, err := readFile(path)
	switch {
	case errors.Is(err, errTable) && len(documents) == 1 && !documents[0].isPage():
		return c.addTables([]string{path})
	case err != nil:
		return cli.FileError(path, err)
	}
	c.addFiles([]string{path}, "", "")
	return nil
}
