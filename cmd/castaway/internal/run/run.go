package run

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/runpage"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// printer writes the output of castaway run, as text or JSON, while the simulation executes.
type printer interface {
	begin(*scenario.Scenario)
	event(*trace.Event)
	// end prints the run's verdict. It returns the first write error that occurred while printing the run.
	end(*scenario.Result) error
}

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		newRunCommand(), newLinkCommand(), newOpenCommand(), newDiffCommand(), newFmtCommand(), newGradeCommand(),
		newExercisesCommand(), newScenarioTopic(),
	}
}

func newRunCommand() *cobra.Command {
	var flags experimentFlags
	var reportPath string
	var asJSON, clones bool
	cmd := &cobra.Command{
		Use:   "run FILE",
		Short: "Run a scenario and check its history",
		Long: `Simulate a cluster, and check that it behaves correctly. FILE is a scenario: a
text file that describes the cluster, its clients and its faults. See castaway
help scenario. If FILE is "-", the command reads the standard input.

The output lists elections, faults and responses, and the result of each
"expect" line. The verdict says whether the responses were linearizable, which
means that a single server could have given them. The hash at the end identifies
the run.

A seed is a number that determines all random choices of a run. With --seeds or
--for, the command runs many seeds, and prints those that failed. It also prints
statistics, such as the time without a leader, measured from the scenario's
first "mark" on. A value with ">" is a lower bound, because some runs ended too
early. Ctrl-C prints the results so far.

Guide to many runs: docs/test/experiments.md

Exit status: 0 if all expectations and the verdict hold, 1 if not, 2 for invalid
input.`,
		Example: `  castaway run examples/cas-counter.scenario

  # Try another seed, and draw the run.
  castaway run examples/cas-counter.scenario --seed 7 --report run.html

  # Compare election timeouts over 100 seeds.
  castaway run examples/timeouts.scenario --seeds 100 --measure no-leader`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			plan, err := flags.parsePlan(cmd)
			if err != nil {
				return err
			}
			s, err := cli.ReadLongScenario(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			if plan != nil {
				return flags.runExperiment(cmd, s, args[0], *plan)
			}
			if s, err = flags.selectRun(s, args[0]); err != nil {
				return err
			}

			out := cli.Buffered(cmd.OutOrStdout())
			var r printer = &textPrinter{out: out}
			if asJSON {
				r = newJSONPrinter(out)
			}
			return execute(s, &runOutput{
				printer: r, out: out, name: args[0], reportPath: reportPath, clones: clones, measure: flags.measure,
			})
		},
	}
	cmd.Flags().StringVar(&reportPath, "report", "", "also write a report with diagrams to this HTML `file`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print all events and the history as JSON lines")
	cmd.Flags().BoolVar(&clones, "clones", false,
		"test the simulator itself: check that a copy of the simulation continues in the same way")
	flags.register(cmd)
	return cmd
}

// runOutput holds the destinations of a run's output: the printed trace, and optionally an HTML report.
type runOutput struct {
	printer
	out        *cli.Output
	name       string // display name of the scenario, usually its file name
	reportPath string // output file for the HTML report, or "" for none
	clones     bool   // whether to check fuzz.ClonesAreIndependent
	measure    string // the name of an experiment.Measure to print, or ""
	// observers are called after every step of the simulator.
	observers []func(*raftsim.World)
}

// execute simulates s, prints its events and verdict through r, and writes the HTML report if requested. It returns
// cli.ErrCheckFailed if a check or an expectation fails.
func execute(s *scenario.Scenario, r *runOutput) error {
	r.begin(s)
	recorder, marker := runpage.New(), link.NewMarker(s)
	if r.reportPath != "" {
		r.observers = append(r.observers, recorder.Observe, marker.Observe)
	}
	meter := experiment.NewMeter(s)
	r.observers = append(r.observers, meter.AfterStep)

	options := scenario.Options{Observe: r.event}
	options.AfterStep = func(w *raftsim.World) {
		for _, observe := range r.observers {
			observe(w)
		}
	}

	result, err := fuzz.RunScenario(s, options)
	if err != nil {
		return err
	}

	if i := slices.Index(experiment.MeasureNames[:], r.measure); i >= 0 {
		_, err = fmt.Fprintf(r.out, "%s: %s\n", r.measure, experiment.Measure(i).Format(meter.Values(result.World)[i]))
	}
	if err := errors.Join(err, r.end(result), r.out.Flush()); err != nil {
		return cli.Failure(err)
	}
	if r.reportPath != "" {
		if err := r.writeReport(recorder, marker.Marks, s, result); err != nil {
			return cli.Failure(err)
		}
	}

	if r.clones {
		if detail, at := fuzz.CheckClones(s.Config(), s.Length()); detail != "" {
			return cli.Failure(fmt.Errorf("%s is violated at %v: %s", fuzz.ClonesAreIndependent, at, detail))
		}
	}
	if !result.OK() {
		return cli.ErrCheckFailed
	}
	return nil
}

// writeReport writes the HTML report of the finished run to r.reportPath. marks holds hashes of the trace at
// intermediate times. The report's playground link includes them, so that a replay can detect divergence.
func (r *runOutput) writeReport(
	recorder *runpage.Recorder, marks []link.Mark, s *scenario.Scenario, result *scenario.Result,
) error {
	about := runpage.Page{Title: filepath.Base(cli.DisplayName(r.name)), Engine: cli.Version()}
	const maxLinkLength = 4000 // a longer link would clutter the report
	again := &link.Link{Scenario: s, Engine: cli.Version(), Marks: marks}
	if text := again.String(); len(text) <= maxLinkLength {
		about.RerunCommands = append(about.RerunCommands, "castaway open '"+text+"'")
	}

	var html bytes.Buffer
	if err := recorder.HTML(&html, about, s, result); err != nil {
		return err
	}
	return cli.WriteFile(r.reportPath, html.Bytes(), 0o666)
}
