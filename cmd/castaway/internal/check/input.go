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

// wholeMost is the maximum number of operations in memory. A longer history is judged while
// it is read.
var wholeMost = 100_000

// checking is the check of one file.
type checking struct {
	flags    *checkFlags
	format   history.Format
	initial  model.Initial
	name     string
	out      *cli.Output
	ctx      context.Context
	progress *cli.Progress
	// many: there are several files, so the output begins with the file's name.
	many bool

	// model, and the reason if it was guessed. pairs: keys were separated from values.
	model, guessed string
	pairs          bool

	reader  *history.Reader
	entries []history.Entry
	end     time.Time
}

// open reads and judges the file, or the standard input for "-".
func (c *checking) open(stdin io.Reader) error {
	in, size := stdin, int64(-1)
	if c.name != "-" {
		file, err := os.Open(c.name)
		if err != nil {
			return cli.FileError(c.name, err)
		}
		defer file.Close() //nolint:errcheck // it is only read
		info, err := file.Stat()
		switch {
		case err == nil && info.IsDir():
			return c.openReport()
		case err == nil && info.Mode().IsRegular():
			size = info.Size()
		}
		in = file
	}
	c.start()
	var err error
	options := history.Options{Format: c.format, Command: etcdctl.ParseRequest, Independent: c.flags.independent}
	c.reader, err = history.NewReader(c.progress.Reader(in, size), options)
	if err != nil {
		return inHistory(c.name, err)
	}
	if c.reader.Format() == history.EtcdReport {
		if err := oneOfMany(c.name); err != nil {
			return err
		}
	}
	return c.run()
}

// oneOfMany refuses a single file of a report. The writes of the other clients would be
// missing, so that reads of them would look like violations.
func oneOfMany(name string) error {
	report := filepath.Dir(filepath.Dir(name))
	parts, err := filepath.Glob(filepath.Join(report, "client-*", "operations.json"))
	if err == nil && len(parts) > 1 && slices.Contains(parts, filepath.Clean(name)) {
		return fmt.Errorf("%s: this file contains only one of %d clients: use the directory %s, which contains the whole history", name, len(parts), report)
	}
	return nil
}

// openReport reads and judges a report directory of etcd's robustness tests.
func (c *checking) openReport() (err error) {
	c.start()
	if c.reader, err = history.OpenReport(os.DirFS(c.name)); err != nil {
		return inHistory(c.name, err)
	}
	defer c.reader.Close() //nolint:errcheck // it is only read
	return c.run()
}

func (c *checking) start() {
	if c.flags.timeout > 0 {
		c.end = time.Now().Add(c.flags.timeout)
	}
}

// run reads and judges the history. A long one is judged while it is read.
func (c *checking) run() error {
	for e, err := range c.reader.All() {
		switch {
		case err != nil:
			return inHistory(c.name, err)
		case len(c.entries)%4096 == 4095 && !c.goOn():
			return c.verdict(linearize.Verdict{Reason: "the time limit was reached while reading the history: use a longer --timeout"}, nil)
		}
		c.entries = append(c.entries, *e)
		if len(c.entries) == wholeMost && c.flags.checker != porcupineChecker { // porcupine needs the whole history
			return c.stream()
		}
	}
	if !c.goOn() {
		return c.verdict(linearize.Verdict{Reason: "the time limit was reached before judging began: use a longer --timeout"}, nil)
	}
	return c.judge()
}

// goOn reports whether there is time left.
func (c *checking) goOn() bool {
	return c.ctx.Err() == nil && (c.end.IsZero() || time.Now().Before(c.end))
}

func (c *checking) options() linearize.Options {
	return linearize.Options{Steps: c.flags.steps, WatchEvents: c.reader.Watched(), Poll: func(steps int64) bool {
		c.progress.ShowSteps(steps)
		return c.goOn()
	}}
}

// modelName returns the model of --model, or the one that the history names, or one that
// fits it. In the last case, guessed is the reason.
func (c *checking) modelName() (name, guessed string, err error) {
	for _, name := range []string{c.flags.model, c.reader.Model()} {
		if name != "" {
			return name, "", nil
		}
	}
	return model.Guess(c.entries)
}

// inHistory adds the file's name to an error in a history.
func inHistory(name string, err error) error {
	var problem *history.Error
	if errors.As(err, &problem) {
		if problem.File != "" {
			name = filepath.Join(name, problem.File)
		}
		err = &scenario.Error{Line: problem.Line, Text: problem.Text}
	}
	return cli.FileError(name, err)
}
