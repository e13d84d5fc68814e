package run

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// printer writes the output of castaway run, as text or JSON.
type printer interface {
	event(*trace.Event)
	// end prints the run's checks, and flushes the output. It returns the first write error as a cli.Failure.
	end(*outcome) error
}

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{
		newRunCommand(), newLinkCommand(), newOpenCommand(), newDiffCommand(), newFmtCommand(),
		newLogsCommand(), newScenarioTopic(), newExamplesTopic(),
	}
}

func newRunCommand() *cobra.Command {
	var flags experimentFlags
	var single singleRun
	cmd := &cobra.Command{
		Use:   "run SCENARIO",
		Short: "Simulate a cluster with faults and check its behavior",
		Long: `Simulate a cluster and check that it behaves correctly. A scenario describes the
cluster, its clients, and its faults.

` + cli.ScenarioHelp + `

The output shows the run's faults, leaders, and important requests, followed by
one line per check. One check is whether the responses were linearizable,
meaning that a single server could have given them. A "?" marks a check that
couldn't be made or a fault that didn't happen. The hash in the result
identifies the run. A result that the scenario expects counts as a pass.

A seed is a number that determines all of a run's random choices. With --seeds
or --for, the scenario runs with many seeds, and the output lists the ones that
failed. It also shows metrics, such as the time without a leader, measured from
the scenario's first "mark". A value with ">" is a lower bound because some runs
ended too early. Press Ctrl-C to see the results so far.

Guide to many runs: docs/test/experiments.md`,
		Example: `  castaway run cas-counter

  # See a known Raft bug violate a safety property.
  castaway run commit-old-term

  # Try another seed and draw the run.
  castaway run cas-counter --seed 7 --report run.html

  # Compare election timeouts over 100 seeds.
  castaway run timeouts --seeds 100`,
		Annotations: cli.FlagGroups(`Common flags: seed variant report json verbose help

Many runs: seeds for measure csv jobs first-seed shard

Testing Castaway itself: clones`),
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			plan, err := flags.parsePlan(cmd)
			if err != nil {
				return err
			}
			source, err := cli.FindLongScenario(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			if plan != nil {
				flags.isVerbose = single.isVerbose
				return flags.runExperiment(cmd, source, *plan)
			}

			if cli.SameFile(single.reportPath, source.Name) {
				return fmt.Errorf("--report: %s is the scenario itself, which the report would overwrite: "+
					"choose another name", single.reportPath)
			}
			s, err := flags.selection.Apply(source)
			if err != nil {
				return err
			}
			single.name = cli.DisplayName(source.Name)
			single.measure = flags.measure
			single.period = experiment.PeriodOf(source.Scenario)
			single.watch = watchSteps(s, flags.selection.Args(source.Name))
			return single.execute(cmd, s)
		},
	}
	single.register(cmd)
	cmd.Flags().BoolVar(&single.asJSON, "json", false, "print all events and the history as JSON lines")
	cmd.Flags().BoolVar(&single.checksClones, "clones", false,
		"test the simulator itself: check that copies of the simulation behave like the original")
	flags.register(cmd)
	return cmd
}

// watchSteps returns the commands that show the run of s, given the arguments that select it.
func watchSteps(s *scenario.Scenario, args []string) []terminal.Step {
	// A saved run of real clients may be larger or longer than an ordinary scenario. castaway run accepts that, but the
	// playground's lab does not, so suggest a report instead.
	const maxLabBytes = 1 << 20
	if len(s.String()) > maxLabBytes || s.Length() > unit.MaxDuration {
		return []terminal.Step{play.ReportStep("For a diagram", args)}
	}
	return play.Steps("To watch it", args)
}

// singleRun runs a scenario once, for castaway run or castaway open.
type singleRun struct {
	// name is what the result and the report call the scenario.
	name string
	// watch holds the commands that show the run.
	watch []terminal.Step
	// period is what --measure covers.
	period experiment.Period
	// replay compares the run with the hashes in a link. It is nil if the run is not from a link.
	replay *link.Replay

	// The remaining fields are flags.
	reportPath, measure             string
	isVerbose, asJSON, checksClones bool
}

// register adds the flags that castaway run and castaway open share.
func (r *singleRun) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&r.reportPath, "report", "", "also write a report with diagrams to this HTML `file`")
	cmd.Flags().BoolVarP(&r.isVerbose, "verbose", "v", false, "print every request and check, or every metric")
}

// outcome is a finished run, with the notes of its scenario and those that flags have added.
type outcome struct {
	*scenario.Result
	notes []string
}

// execute simulates s, prints the run and its result, and writes the report if requested. It returns
// cli.ErrCheckFailed if the run fails.
func (r *singleRun) execute(cmd *cobra.Command, s *scenario.Scenario) error {
	out := terminal.ForResult(cmd, r.asJSON)
	var p printer
	switch {
	case r.asJSON:
		j := newJSONPrinter(cli.Buffered(cmd.OutOrStdout()))
		j.writeScenario(s)
		p = j
	case r.isVerbose:
		p = &verbosePrinter{out: out, captions: s.Captions()}
	default:
		p = newNarrative(out, s)
	}

	// If the simulation panics, the buffer may still hold the lines of -v that lead up to the panic.
	defer out.Flush() //nolint:errcheck // a run that ends normally has flushed already

	var observers []func(*raftsim.World)
	var report *runReport
	if r.reportPath != "" {
		report = newRunReport(s)
		observers = append(observers, report.observe)
	}

	// Lines that are printed during the run would garble a progress display.
	printsDuringRun := r.asJSON || r.isVerbose
	progress := cli.NewProgress(cmd.ErrOrStderr(), printsDuringRun)
	result, err := r.simulate(s, p, append(observers, showProgress(progress, s)))
	progress.Clear()
	if err != nil {
		return err
	}
	if result.Checks().Status() == check.Failed {
		cli.MarkFailed(cmd.Context())
	}
	if err := p.end(result); err != nil {
		return err
	}

	next := r.watch
	if report != nil {
		if err := report.write(r.reportPath, r.name, result.Result); err != nil {
			return cli.Failure(err)
		}
		next = []terminal.Step{{Purpose: "HTML report", Command: r.reportPath}}
	}
	return r.conclude(out, result, next)
}

// simulate runs s, and passes its events to p. The observers are called after every step of the simulator.
func (r *singleRun) simulate(s *scenario.Scenario, p printer, observers []func(*raftsim.World)) (*outcome, error) {
	meter := experiment.NewMeter(r.period)
	if r.measure != "" {
		observers = append(observers, meter.AfterStep)
	}
	if r.replay != nil {
		observers = append(observers, r.replay.Observe)
	}

	result, err := fuzz.RunScenario(s, scenario.Options{Observe: p.event, AfterStep: func(w *raftsim.World) {
		for _, observe := range observers {
			observe(w)
		}
	}})
	if err != nil {
		return nil, err
	}

	o := &outcome{Result: result, notes: result.Notes()}
	if i := slices.Index(experiment.MeasureNames[:], r.measure); i >= 0 {
		o.notes = append(o.notes, r.measure+": "+experiment.Measure(i).Format(meter.Values(result.World)[i]))
	}
	if r.replay != nil {
		o.AddCheck(checkReplay(r.replay))
	}
	if r.checksClones {
		o.AddCheck(checkClones(s))
	}
	return o, nil
}

// showProgress returns an observer that shows how far a long run has got.
func showProgress(progress *cli.Progress, s *scenario.Scenario) func(*raftsim.World) {
	const stepsPerUpdate = 1 << 14
	return func(w *raftsim.World) {
		if w.Steps()%stepsPerUpdate == 0 {
			progress.ShowStatus(fmt.Sprintf("simulated %v of %v", w.Now()-w.Now()%unit.Second, s.Length()))
		}
	}
}

// checkClones checks fuzz.ClonesAreIndependent.
func checkClones(s *scenario.Scenario) (linearize.PropertyResult, string) {
	detail, at := fuzz.CheckClones(s.Config(), s.Length())
	if detail != "" {
		return linearize.Violated, fmt.Sprintf("%s is violated at %v: %s", fuzz.ClonesAreIndependent, at, detail)
	}
	return linearize.Holds, "copies of the simulation continue like the original"
}

// conclude prints whether the run has passed, and returns the error for its exit status.
func (r *singleRun) conclude(out *terminal.Printer, o *outcome, next []terminal.Step) error {
	checks := o.Checks()
	status := [...]error{check.NoVerdict: cli.ErrUndecided, check.Failed: cli.ErrCheckFailed}[checks.Status()]

	text := r.name
	if reason := checks.Deciding().Conclusion(); reason != "" {
		text += ": " + terminal.ShortenValues(reason)
	}
	return out.Conclude(status, fmt.Sprintf("%s (seed %d, hash %s)", text, o.World.Config().Seed, o.Hash()), next...)
}
