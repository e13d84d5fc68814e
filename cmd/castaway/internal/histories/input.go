package histories

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// fileChecker reads and checks one history file.
type fileChecker struct {
	flags    *checkFlags
	format   history.Format
	initial  model.Initial
	name     string
	ctx      context.Context
	progress *cli.Progress
	// data gets the JSON of --json, and out the text for people.
	data *cli.Output
	out  *terminal.Printer
	// verdict is the result of checkFile.
	verdict  fileResult
	deadline time.Time
}

// checkFile checks the history in the file or directory c.name, or in stdin if the name is "-", and reports the
// verdict.
func (c *fileChecker) checkFile(stdin io.Reader) error {
	if c.flags.timeout > 0 {
		c.deadline = time.Now().Add(c.flags.timeout)
	}

	file, err := c.readFile(stdin)
	if !c.hasTimeLeft() {
		// The zero Result is Undecided.
		v := linearize.Verdict{Reason: "the time limit was reached while reading the history: use a longer --timeout"}
		e := linearize.NewExplanation(v, linearize.Contradiction{}, nil)
		c.reportVerdict(&findings{file: &history.File{}, verdict: v, explanation: e})
		return nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return cli.SuggestExamples(historyError(c.name, err), c.name, ExampleNames())
	}
	if err != nil {
		return historyError(c.name, err)
	}
	if file.Format == history.EtcdReport {
		if err := rejectPartialReport(c.name); err != nil {
			return err
		}
	}

	f, err := c.checkHistory(file)
	if err != nil {
		return historyError(c.name, err)
	}
	c.reportVerdict(f)
	return nil
}

// readFile reads the history c.name. A file is read only while time is left.
func (c *fileChecker) readFile(stdin io.Reader) (history.File, error) {
	// The size is only for the progress bar. -1 means unknown.
	in := stdin
	size := int64(-1)
	if c.name != "-" {
		file, err := openHistory(c.name)
		if err != nil {
			return history.File{}, err
		}
		defer file.Close() //nolint:errcheck // read-only

		info, err := file.Stat()
		switch {
		case err == nil && info.IsDir():
			return history.ReadReport(textFS{os.DirFS(c.name)})
		case err == nil && info.Size() > maxHistoryBytes:
			return history.File{}, errTooLarge
		case err == nil && info.Mode().IsRegular():
			size = info.Size()
		}
		in = file
	}

	options := history.Options{
		Format: c.format, Command: etcdctl.ParseRequest, Date: parseDate,
		Independent: c.flags.independent,
		IgnoreTimes: c.flags.order == linesOrder, IgnoreLines: c.flags.order == timesOrder,
	}
	return history.Read(newTextReader(timedReader{c.progress.Reader(in, size), c.hasTimeLeft}), options)
}

// openHistory opens the file or directory with the given name or, if there is none, the example with that name.
func openHistory(name string) (fs.File, error) {
	file, err := os.Open(name)
	if !errors.Is(err, fs.ErrNotExist) {
		return file, err
	}

	// A user who types "stale" for their own stale.edn must get an error, and not the verdict on the example "stale".
	hasOwnFile := len(cli.Glob(".", name+".*")) > 0
	if i := slices.Index(ExampleNames(), name); i >= 0 && !hasOwnFile {
		return examples.Histories.Open(exampleFiles()[i])
	}
	return nil, err
}

// exampleFiles returns the paths of the example histories in examples.Histories.
func exampleFiles() []string {
	paths, _ := fs.Glob(examples.Histories, "histories/*") // the pattern is valid
	return paths
}

// ExampleNames returns the names of the example histories, which are those of exampleFiles without the extension.
func ExampleNames() []string {
	return lists.Map(exampleFiles(), func(file string) string {
		return strings.TrimSuffix(path.Base(file), path.Ext(file))
	})
}

// timedReader is a reader that fails once no time is left.
type timedReader struct {
	in          io.Reader
	hasTimeLeft func() bool
}

func (r timedReader) Read(p []byte) (int, error) {
	if !r.hasTimeLeft() {
		return 0, os.ErrDeadlineExceeded
	}
	return r.in.Read(p)
}

// rejectPartialReport returns an error if filePath is a single client's file from a report of etcd's robustness tests.
// Without the other clients' writes, that client's reads would look like violations.
func rejectPartialReport(filePath string) error {
	report := filepath.Dir(filepath.Dir(filePath))
	parts := cli.Glob(report, "client-*/operations.json")
	if len(parts) > 1 && slices.Contains(parts, filepath.Clean(filePath)) {
		return fmt.Errorf("%s: this file contains only one of %d clients: "+
			"use the directory %s, which contains the whole history", filePath, len(parts), report)
	}
	return nil
}

// hasTimeLeft reports whether checking may continue. It is false after cancellation or once --timeout expires.
func (c *fileChecker) hasTimeLeft() bool {
	return c.ctx.Err() == nil && (c.deadline.IsZero() || time.Now().Before(c.deadline))
}

// options returns checker options that enforce --steps and --timeout, and update the progress bar.
func (c *fileChecker) options(file *history.File) linearize.Options {
	clientNames := map[int]string{}
	for i := range file.Entries {
		clientNames[file.Entries[i].Client] = file.Entries[i].Name
	}

	return linearize.Options{
		Steps:        c.flags.steps,
		SeparateKeys: c.flags.separateKeys,
		WatchEvents:  file.WatchEvents,
		ClientName:   func(client int) string { return clientNames[client] },
		Poll: func(steps int64) bool {
			c.progress.ShowSteps(steps)
			return c.hasTimeLeft()
		},
	}
}

// historyError prefixes err, an error in a history file, with fileName and, if known, the line number.
func historyError(fileName string, err error) error {
	if problem, ok := errors.AsType[*history.Error](err); ok {
		if problem.File != "" {
			fileName = filepath.Join(fileName, problem.File)
		}
		err = &scenario.Error{Line: problem.Line, Text: problem.Text}
	}
	return cli.FileError(fileName, err)
}
