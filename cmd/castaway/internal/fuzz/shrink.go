package fuzz

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/runpage"
)

// shrinkFlags holds the flags of castaway fuzz shrink.
type shrinkFlags struct {
	maxRuns int
	save    string
	quiet   bool
}

// newFuzzShrinkCommand returns castaway fuzz shrink, which minimizes a failing scenario.
func newFuzzShrinkCommand() *cobra.Command {
	var flags shrinkFlags
	cmd := &cobra.Command{
		Use:   "shrink SCENARIO",
		Short: "Shrink a scenario that violates a property",
		Long: `Make a failing scenario easier to understand. This command searches for the
smallest scenario that violates the same property and prints it with comments
explaining what happens. Press Ctrl-C to get the smallest one found so far.

` + cli.ScenarioHelp + `

Given NAME.scenario, it also writes NAME-shrunk.scenario and a report with
diagrams, NAME-shrunk.html. Given "-", it writes files only if you pass --save.`,
		Example: `  # Write small.scenario and small.html.
  castaway fuzz shrink commit-old-term --save small.scenario`,
		Args: cli.ArgCount(1, 1),
		RunE: flags.run,
	}
	f := cmd.Flags()
	f.IntVar(&flags.maxRuns, "shrink-runs", 20_000, "stop after this `number` of runs")
	f.StringVar(&flags.save, "save", "",
		"save the scenario to this `file`, and the report next to it; \"-\" writes no files")
	f.BoolVar(&flags.quiet, "quiet", false, "don't show progress")
	return cmd
}

// run implements castaway fuzz shrink: it minimizes the failing scenario that args names and prints the result.
func (f *shrinkFlags) run(cmd *cobra.Command, args []string) error {
	if f.maxRuns < 1 {
		return fmt.Errorf("--shrink-runs: expected a positive number of runs, found %d", f.maxRuns)
	}
	c, o, err := readFailingCase(args[0], cmd.InOrStdin())
	if err != nil {
		return err
	}

	cli.SetGracefulShutdown(true)
	name := f.outputBase(args[0])
	bar := cli.NewProgress(cmd.ErrOrStderr(), f.quiet)
	s := shrink.New(&c, o)
	s.RequireBug = c.Bug != "" && fuzz.PassesWithoutBug(&c)
	s.Stop = func() bool {
		bar.ShowStatus(fmt.Sprintf("%d lines after %d runs", s.Lines(), s.Runs))
		return s.Runs >= f.maxRuns || cmd.Context().Err() != nil
	}

	saved := time.Now()
	s.Progress = func(s *shrink.Shrinker) {
		if name != "" && time.Since(saved) > time.Second {
			saved = time.Now()
			// Saving the smallest scenario so far is best effort. The final write of this file reports any error.
			_ = cli.WriteFileAtomic(name+".scenario", []byte(s.Best.Annotated()))
		}
	}

	s.Run()
	bar.Clear()
	if err := writeShrunk(cmd, s, name); err != nil {
		return err
	}

	out := terminal.New(cmd.ErrOrStderr())
	out.Answer(fmt.Sprintf("Shrunk to %s that violate %s.", english.Count(s.Lines(), "line"), s.Outcome.Property))
	if name != "" {
		out.Suggest((&reportedFinding{Property: s.Outcome.Property, File: name + ".scenario"}).steps()...)
	}
	return out.Flush()
}

// outputBase returns the path, without extension, for the shrunk scenario and report of the input file. It returns ""
// if no files should be written.
func (f *shrinkFlags) outputBase(file string) string {
	switch {
	case f.save == "-" || (f.save == "" && file == "-"):
		return ""
	case f.save != "":
		return strings.TrimSuffix(f.save, ".scenario")
	}
	return strings.TrimSuffix(file, ".scenario") + "-shrunk"
}

// readFailingCase reads the scenario in file (stdin for "-") and runs it. It returns an error if the run violates no
// property.
func readFailingCase(file string, stdin io.Reader) (fuzz.Case, fuzz.Outcome, error) {
	s, err := cli.FindScenario(file, stdin)
	if err != nil {
		return fuzz.Case{}, fuzz.Outcome{}, err
	}
	c, err := fuzz.Parse(s.String())
	if err != nil {
		return c, fuzz.Outcome{}, cli.FileError(file, err)
	}

	// A scenario does not say which check has found it, so enable the optional ones.
	c.CrossCheck, c.Clones = true, true
	o, err := fuzz.Run(&c)
	if err != nil {
		return c, o, cli.FileError(file, err)
	}
	if o.Property == "" {
		return c, o, fmt.Errorf("%s: the scenario violates no property, so there is nothing to shrink: "+
			"inspect it with castaway run", cli.DisplayName(file))
	}
	return c, o, nil
}

// writeShrunk prints the smallest failing case that s has found. Unless basePath is "", it also writes the case to
// basePath.scenario and a report to basePath.html.
func writeShrunk(cmd *cobra.Command, s *shrink.Shrinker, basePath string) error {
	text, _ := formatFinding(&s.Best)
	_, failed := io.WriteString(cmd.OutOrStdout(), text)
	if failed != nil {
		failed = fmt.Errorf("can't write the output: %w", failed)
	}
	if basePath == "" {
		return cli.Failure(failed)
	}

	if err := cli.WriteFileAtomic(basePath+".scenario", []byte(text)); err != nil {
		return cli.Failure(errors.Join(failed, err))
	}
	return cli.Failure(errors.Join(failed, saveReport(cli.WriteFileAtomic, &s.Best, &s.Outcome, basePath)))
}

// formatFinding returns the annotated scenario of c, and the evidence of its violation, if any. The text ends with that
// evidence as comments, after an empty line.
func formatFinding(c *fuzz.Case) (text string, evidence []trace.Table) {
	text = c.Annotated()
	c.Replay(func(w *raftsim.World) {
		w.RunUntil(c.Length)
		evidence = w.Evidence()
	})
	if len(evidence) == 0 {
		return text, nil
	}
	return text + "\n" + trace.FormatTables(evidence, "# "), evidence
}

// saveReport reruns the failing case c, and calls writeFile to save name+".html", a page with diagrams of the run and
// of the violation described by o. It does nothing if the run panicked.
func saveReport(writeFile func(name string, data []byte) error, c *fuzz.Case, o *fuzz.Outcome, name string) error {
	if o.Property == fuzz.NoPanic {
		return nil
	}

	s, err := scenario.Parse(c.Annotated())
	if err != nil {
		return err
	}
	recorder := runpage.New()
	result, err := fuzz.RunScenario(s, scenario.Options{AfterStep: recorder.Observe})
	if err != nil {
		return err
	}

	title := filepath.Base(name)
	rerun := "castaway run "
	if c.Clones {
		rerun += "--clones "
	}
	about := runpage.Page{
		Title:         title,
		Engine:        cli.Version(),
		Violation:     &runpage.Violation{Property: o.Property, Detail: o.Detail, Excuse: o.Excuse},
		RerunCommands: []string{rerun + syntax.ShellQuote(title+".scenario")},
	}

	var html bytes.Buffer
	if err := recorder.HTML(&html, about, s, result); err != nil {
		return err
	}
	return writeFile(name+".html", html.Bytes())
}
