package check

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/scenario/etcdctl"
)

// maxInMemoryOps is the maximum number of operations in memory. A longer history is checked while
// it is read.
var maxInMemoryOps = 100_000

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

	// model is the name of the model in use, and guessReason explains the choice if it was inferred. keyedValues
	// is set if the history's values are [key value] pairs.
	model, guessReason string
	keyedValues        bool

	reader   *history.Reader
	entries  []history.Entry
	deadline time.Time
}

// checkFile reads and checks the file, or the standard input for "-".
func (c *fileChecker) checkFile(stdin io.Reader) error {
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
	c.setDeadline()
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

// rejectPartialReport returns an error if name is one client's file in an etcd report. Without the other clients'
// writes, its reads would look like violations.
func rejectPartialReport(name string) error {
	report := filepath.Dir(filepath.Dir(name))
	parts, err := filepath.Glob(filepath.Join(report, "client-*", "operations.json"))
	if err == nil && len(parts) > 1 && slices.Contains(parts, filepath.Clean(name)) {
		return fmt.Errorf("%s: this file contains only one of %d clients: "+
			"use the directory %s, which contains the whole history", name, len(parts), report)
	}
	return nil
}

// checkEtcdReport reads and checks a report directory of etcd's robustness tests.
func (c *fileChecker) checkEtcdReport() (err error) {
	c.setDeadline()
	if c.reader, err = history.OpenReport(os.DirFS(c.name)); err != nil {
		return historyError(c.name, err)
	}
	defer c.reader.Close() //nolint:errcheck // read-only
	return c.readAndCheck()
}

func (c *fileChecker) setDeadline() {
	if c.flags.timeout > 0 {
		c.deadline = time.Now().Add(c.flags.timeout)
	}
}

// readAndCheck reads and checks the history. A long one is checked while it is read.
func (c *fileChecker) readAndCheck() error {
	for e, err := range c.reader.All() {
		switch {
		case err != nil:
			return historyError(c.name, err)
		case len(c.entries)%4096 == 4095 && !c.hasTimeLeft():
			return c.reportTimeout("while reading the history")
		}
		c.entries = append(c.entries, *e)
		// porcupine needs the whole history.
		if len(c.entries) == maxInMemoryOps && c.flags.checker != porcupineChecker {
			return c.checkStreaming()
		}
	}
	if !c.hasTimeLeft() {
		return c.reportTimeout("before checking began")
	}
	return c.checkInMemory()
}

// reportTimeout reports the verdict undecided because --timeout has expired.
func (c *fileChecker) reportTimeout(when string) error {
	reason := "the time limit was reached " + when + ": use a longer --timeout"
	return c.reportVerdict(linearize.Verdict{Reason: reason}, nil)
}

// hasTimeLeft reports whether the check is neither canceled nor past its deadline.
func (c *fileChecker) hasTimeLeft() bool {
	return c.ctx.Err() == nil && (c.deadline.IsZero() || time.Now().Before(c.deadline))
}

func (c *fileChecker) options() linearize.Options {
	return linearize.Options{Steps: c.flags.steps, WatchEvents: c.reader.WatchEvents(), Poll: func(steps int64) bool {
		c.progress.ShowSteps(steps)
		return c.hasTimeLeft()
	}}
}

// modelName returns the model of --model, or the one that the history names, or one that
// fits it. In the last case, guessed is the reason.
func (c *fileChecker) modelName() (name, guessed string, err error) {
	for _, name := range []string{c.flags.model, c.reader.Model()} {
		if name != "" {
			return name, "", nil
		}
	}
	return model.Guess(c.entries)
}

// historyError adds the file's name to an error in a history.
func historyError(name string, err error) error {
	var problem *history.Error
	if errors.As(err, &problem) {
		if problem.File != "" {
			name = filepath.Join(name, problem.File)
		}
		err = &scenario.Error{Line: problem.Line, Text: problem.Text}
	}
	return cli.FileError(name, err)
}
