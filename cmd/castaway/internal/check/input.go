package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// fileChecker reads and checks one history file.
type fileChecker struct {
	flags    *checkFlags
	format   history.Format
	initial  model.Initial
	name     string
	out      *cli.Output
	ctx      context.Context
	progress *cli.Progress
	// multipleFiles is set if several files are checked. Each verdict then begins with the file's name.
	multipleFiles bool

	model string // name of the sequential model, such as a register, that the history is checked against
	// guessReason tells the user why the model was inferred from the operations. It is "" if a model was specified.
	guessReason string

	reader   *history.Reader
	entries  []history.Entry
	deadline time.Time
	// clientNames maps the numbers of the clients that have been read so far to their names in the file.
	clientNames map[int]string
}

// checkFile checks the history in the file or directory c.name, or in stdin if the name is "-", and reports the
// verdict.
func (c *fileChecker) checkFile(stdin io.Reader) error {
	if c.flags.timeout > 0 {
		c.deadline = time.Now().Add(c.flags.timeout)
	}

	// The size is only for the progress bar. -1 means unknown.
	in, size := stdin, int64(-1)
	if c.name != "-" {
		file, err := os.Open(c.name)
		if err != nil {
			return cli.FileError(c.name, err)
		}
		defer file.Close() //nolint:errcheck // read-only

		info, err := file.Stat()
		switch {
		case err == nil && info.IsDir():
			return c.checkEtcdReport()
		case err == nil && info.Mode().IsRegular():
			size = info.Size()
		}
		in = file
	}

	var err error
	options := history.Options{Format: c.format, Command: etcdctl.ParseRequest, Independent: c.flags.independent}
	c.reader, err = history.NewReader(c.progress.Reader(in, size), options)
	if err != nil {
		return historyError(c.name, err)
	}
	if c.reader.Format() == history.EtcdReport {
		if err := rejectPartialReport(c.name); err != nil {
			return err
		}
	}
	return c.readAndCheck()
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

// checkEtcdReport reads and checks a report directory of etcd's robustness tests.
func (c *fileChecker) checkEtcdReport() (err error) {
	if c.reader, err = history.OpenReport(os.DirFS(c.name)); err != nil {
		return historyError(c.name, err)
	}
	defer c.reader.Close() //nolint:errcheck // read-only
	return c.readAndCheck()
}

// readAndCheck reads the history from c.reader and checks it.
func (c *fileChecker) readAndCheck() error {
	for e, err := range c.reader.All() {
		switch {
		case err != nil:
			return historyError(c.name, err)
		// Look at the clock only once in 4096 operations.
		case len(c.entries)%4096 == 4095 && !c.hasTimeLeft():
			return c.reportTimeout("while reading the history")
		}
		c.entries = append(c.entries, *e)
		c.clientNames[e.Client] = e.Name
	}

	if !c.hasTimeLeft() {
		return c.reportTimeout("before checking began")
	}
	return c.checkEntries()
}

// reportTimeout reports an undecided verdict because --timeout has expired. phaseText tells the user how far the check
// got, such as "before checking began".
func (c *fileChecker) reportTimeout(phaseText string) error {
	// The zero Result is Undecided.
	v := linearize.Verdict{Reason: "the time limit was reached " + phaseText + ": use a longer --timeout"}
	return c.reportVerdict(v, &reportData{Explanation: linearize.NewExplanation(v, linearize.Contradiction{}, nil)})
}

// hasTimeLeft reports whether checking may continue. It is false after cancellation or once --timeout expires.
func (c *fileChecker) hasTimeLeft() bool {
	return c.ctx.Err() == nil && (c.deadline.IsZero() || time.Now().Before(c.deadline))
}

// options returns checker options that enforce --steps and --timeout, and update the progress bar.
func (c *fileChecker) options() linearize.Options {
	return linearize.Options{
		Steps:       c.flags.steps,
		WatchEvents: c.reader.WatchEvents(),
		ClientName:  func(client int) string { return c.clientNames[client] },
		Poll: func(steps int64) bool {
			c.progress.ShowSteps(steps)
			return c.hasTimeLeft()
		},
	}
}

// givenModel returns the name of the model from --model, or else from the history file, or "" if neither has one.
func (c *fileChecker) givenModel() string { return cmp.Or(c.flags.model, c.reader.Model()) }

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
