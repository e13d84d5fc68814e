package intake

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/text"
)

// Limits on what is read for one student.
const (
	// MaxSubmissionBytes limits the text of a file or a table row.
	MaxSubmissionBytes = 1 << 20
	// maxFileBytes leaves room for UTF-16, and for the images in a mail.
	maxFileBytes       = 16 << 20
	maxSubmissionFiles = 20
)

// addFiles reads the file at root, or the files below it. It follows no symbolic links.
func (s *Submission) addFiles(root string) {
	visited := 0
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		isSkipped := err == nil && path != root && isClutter(e.Name())
		switch {
		case isSkipped && e.IsDir():
			return fs.SkipDir
		case isSkipped || err != nil:
			return err
		}

		if visited++; visited > maxSubmissionFiles {
			return fmt.Errorf("it has more than %d files and directories", maxSubmissionFiles)
		}
		if !e.IsDir() {
			place, _ := filepath.Rel(filepath.Dir(root), path) // path is below root
			s.addFile(path, place)
		}
		return nil
	})
	if err != nil {
		s.Doubt = cli.FileError(filepath.Base(root), err).Error()
	}
}

func (s *Submission) addFile(path, place string) {
	documents, err := readFile(path)
	if err != nil {
		s.Unreadable = cli.FileError(filepath.Base(path), err)
	}
	if errors.Is(err, errTable) {
		return
	}

	for _, d := range documents {
		d.place = place
		s.Documents = append(s.Documents, d)
	}
	if slices.ContainsFunc(documents, Document.hasAnswer) {
		s.Places = append(s.Places, place)
	}
}

var errTable = errors.New("this looks like a table of students: grade it by itself, as a CSV file")

// readFile returns the documents in a regular file, even if it also returns an error for the rest of the file. It
// doesn't open pipes or devices, which could block.
func readFile(path string) ([]Document, error) {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > maxFileBytes:
		return nil, &text.SizeError{MaxBytes: maxFileBytes}
	}

	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	documents, err := decodeFile(filepath.Base(path), data)
	if slices.ContainsFunc(documents, Document.isTable) {
		err = errTable
	}
	return documents, err
}
