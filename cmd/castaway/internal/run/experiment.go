package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// maxJobs bounds --jobs, because each job keeps a simulation in memory.
const maxJobs = 1024

// experimentFlags are the flags of castaway run that concern seeds, variants and measurements.
type experimentFlags struct {
	plan           seedtest.Settings
	selection      cli.Selection
	measure        string
	jobs           int
	csv, isVerbose bool
}

func (e *experimentFlags) register(cmd *cobra.Command) {
	e.selection.Register(cmd)
	f := cmd.Flags()
	f.StringVar(&e.plan.Count, "seeds", "", "run this `number` of seeds for each variant and print statistics")
	f.StringVar(&e.plan.Budget, "for", "", "keep starting new runs for this `time`, such as 1m, and print statistics")
	f.StringVar(&e.plan.First, "first-seed", "",
		"start --seeds or --for at this `seed`: a number, or \"random\" (default 1)")
	f.StringVar(&e.plan.Shard, "shard", "",
		"run only part `i/n` of the seeds, to share them among n machines (0/4 is the first of four)")
	f.IntVar(&e.jobs, "jobs", runtime.GOMAXPROCS(0), "`number` of runs to perform in parallel")
	f.StringVar(&e.measure, "measure", "",
		"print only this `metric`: "+english.Alternatives(experiment.MeasureNames[:]))
	f.BoolVar(&e.csv, "csv", false, "instead of tables, print a row of CSV for each run")
}

// parsePlan returns the seeds to run, or nil for a single run.
func (e *experimentFlags) parsePlan(cmd *cobra.Command) (*seedtest.Plan, error) {
	settings := e.plan.FromFlags("--", "first-seed")
	// The environment alone must not replace the seed of a saved failure.
	if e.plan != (seedtest.Settings{}) {
		settings = settings.OrEnvironment(os.Getenv)
	}

	hasManySeeds := settings.Count != "" || settings.Budget != ""
	misplaced := []string{"first-seed", "shard", "jobs", "csv"}
	reason := "needs --seeds or --for"
	if hasManySeeds {
		misplaced = []string{"report", "json", "clones"}
		reason = "needs a single run: select one with --seed alone"
	}
	switch i := slices.IndexFunc(misplaced, cmd.Flags().Changed); {
	case i >= 0:
		return nil, fmt.Errorf("--%s %s", misplaced[i], reason)
	case e.selection.Seed != "" && hasManySeeds:
		return nil, errors.New("--seed selects one run: use --first-seed with --seeds or --for")
	case e.measure != "" && (e.csv || cmd.Flags().Changed("json")):
		return nil, errors.New("--measure applies only to text: omit it with --csv or --json")
	case e.jobs < 1 || e.jobs > maxJobs:
		return nil, fmt.Errorf("--jobs: expected a number from 1 to %d, found %d", maxJobs, e.jobs)
	case e.measure != "" && !slices.Contains(experiment.MeasureNames[:], e.measure):
		return nil, syntax.UnknownWord("measure", e.measure, experiment.MeasureNames[:])
	case !hasManySeeds:
		return nil, nil
	}

	plan, err := settings.Parse(1, 1)
	return &plan, err
}

// series is a variant and its runs.
type series struct {
	cli.Variant
	period experiment.Period
	runs   []experiment.Run
}

// runExperiment implements castaway run --seeds.
func (e *experimentFlags) runExperiment(cmd *cobra.Command, source cli.Source, plan seedtest.Plan) error {
	variants, err := e.selection.Variants(source)
	if err != nil {
		return err
	}
	period := experiment.PeriodOf(source.Scenario)
	all := lists.Map(variants, func(v cli.Variant) *series { return &series{Variant: v, period: period} })

	cli.CollectRarely()
	wasGraceful := cli.SetGracefulShutdown(true)
	runSeeds(cmd.Context(), all, plan, e.jobs, cli.NewProgress(cmd.ErrOrStderr(), false))
	cli.SetGracefulShutdown(wasGraceful)

	out := terminal.ForResult(cmd, e.csv)
	interruption := context.Cause(cmd.Context())
	if len(all[0].runs) == 0 {
		return out.Conclude(cmp.Or(interruption, cli.ErrUndecided), "no run finished, so nothing was checked")
	}

	r := results{all: all, name: source.Name, measure: e.measure, showsAll: e.isVerbose}
	if !e.csv {
		r.printMeasures(out)
	} else if err := r.writeCSV(cli.Buffered(cmd.OutOrStdout())); err != nil {
		return cli.Failure(err)
	}
	r.printChecks(out)
	return r.conclude(out, interruption)
}

// runSeeds fills in the runs of all variants, in the order of their seeds. When ctx is canceled, it returns at once,
// with the seeds that have finished in every variant.
func runSeeds(ctx context.Context, all []*series, plan seedtest.Plan, jobs int, progress *cli.Progress) {
	suite := seedtest.NewSuite[*seedtest.Outcome](plan)
	finished := make(chan []experiment.Run, jobs)
	go func() {
		defer close(finished)
		suite.Run(jobs, func(seed uint64) {
			runs := lists.Map(all, func(v *series) experiment.Run {
				return experiment.Execute(v.Scenario, v.period, seed)
			})
			select {
			case finished <- runs:
			case <-ctx.Done():
			}
		})
	}()

	collect(ctx, all, finished, func(seeds, failures int) {
		status := english.Number(seeds)
		if plan.Count > 0 && plan.Shards <= 1 {
			status += " of " + english.Number(plan.Count)
		}
		progress.ShowStatus(status + " seeds, " + english.Count(failures, "failing run"))
	})
	suite.Stop()
	progress.Clear()

	for _, v := range all {
		slices.SortFunc(v.runs, func(a, b experiment.Run) int { return cmp.Compare(a.Seed, b.Seed) })
	}
}

// collect adds finished seeds to their variants, and reports the progress regularly.
func collect(ctx context.Context, all []*series, finished <-chan []experiment.Run, report func(seeds, failures int)) {
	ticks := time.Tick(200 * time.Millisecond)
	failures := 0
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			report(len(all[0].runs), failures)
		case runs, more := <-finished:
			if !more {
				return
			}
			for i, r := range runs {
				all[i].runs = append(all[i].runs, r)
				if hasFailed(r) {
					cli.MarkFailed(ctx)
					failures++
				}
			}
		}
	}
}
