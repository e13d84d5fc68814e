package histories

import (
	"errors"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/linearize/history"
)

// textReader decodes a file, and reports a wrong encoding like any other mistake in a history.
type textReader struct{ decoded *io.LimitedReader }

// maxHistoryBytes allows for about 40 million operations, which would take 80 GB of memory to check.
const maxHistoryBytes int64 = 8 << 30

var errTooLarge = errors.New("larger than the limit of 8 GiB: split the history by key")

func newTextReader(in io.Reader) textReader {
	return textReader{&io.LimitedReader{R: text.NewReader(in), N: maxHistoryBytes + 1}}
}

func (r textReader) Read(p []byte) (int, error) {
	n, err := r.decoded.Read(p)
	if r.decoded.N == 0 {
		return n, errTooLarge
	}
	if problem, ok := errors.AsType[*text.EncodingError](err); ok {
		err = &history.Error{Line: problem.Line, Text: problem.Text}
	}
	return n, err
}

// textFS decodes the files of a report.
type textFS struct{ fs.FS }

func (t textFS) Open(name string) (fs.File, error) {
	file, err := t.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return textFile{file, newTextReader(file)}, nil
}

// ReadDir implements fs.ReadDirFS, because a textFile can't list a directory.
func (t textFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(t.FS, name) }

type textFile struct {
	fs.File
	text textReader
}

func (f textFile) Read(p []byte) (int, error) { return f.text.Read(p) }

// parseDate implements history.Options.Date for RFC 3339. Like loggers, it allows a space for the T, and a zone that
// lacks its colon or, meaning UTC, is missing.
func parseDate(date string) (seconds int64, nanoseconds int, ok bool) {
	date = strings.ToUpper(date)
	layout := "2006-01-02T15:04:05"
	if i := strings.IndexAny(date[min(len(date), len(layout)):], "Z+-"); i >= 0 && date[len(date)-len(":00")] == ':' {
		layout += "Z07:00"
	} else if i >= 0 {
		layout += "Z0700"
	}
	t, err := time.Parse(layout, strings.Replace(date, " ", "T", 1))
	return t.Unix(), t.Nanosecond(), err == nil
}
