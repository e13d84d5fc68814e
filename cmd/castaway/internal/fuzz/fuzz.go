package fuzz

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// fuzzFlags holds the flags of castaway fuzz.
type fuzzFlags struct {
	profile, bug, out, report       string
	saveEvery                       time.Duration
	jobs, maxShrinkRuns, crossCheck int
	json, quiet, verbose            bool
	// plan is the result of planFlags and the environment. Its first seed is that of the campaign, and its count is the
	// number of runs of this process.
	planFlags seedtest.Settings
	plan      seedtest.Plan
}

// maxJobs bounds --jobs, because each job keeps a corpus in memory.
const maxJobs = 1024

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{newFuzzCommand(), newBugsCommand()}
}

func newFuzzCommand() *cobra.Command {
	var flags fuzzFlags
	cmd := &cobra.Command{
		Use:   "fuzz",
		Short: "Search for bugs in Castaway's own Raft and store",
		Long: `Search for bugs in Castaway's own Raft and store. To test a program that uses
etcd, see castaway cluster or the Go package etcdtest. For your own state
machine or Raft, see the Go packages fuzz/simtest and rafttest.

The fuzzer simulates clusters with random clients and faults, checking
properties such as "a term has at most one leader". When a run violates one, the
fuzzer shrinks it by removing everything the failure doesn't need, and prints
the result as a short scenario. With --bug, the search passes if it finds that
bug, and fails if it doesn't.

With --out, the search is saved so that the same command can resume it. Open
campaign.html in that directory to see what was found and which faults and
events were covered. Failing and undecided runs are in found/, along with a
shrunk run and a report for the first violation of each property.

The variables CASTAWAY_SEEDS, CASTAWAY_FIRST_SEED, CASTAWAY_SHARD, and
CASTAWAY_FOR set defaults for the matching flags.

Guide: docs/test/fuzz.md`,
		Example: `  # Watch the fuzzer find a known bug.
  castaway fuzz --bug quorum-miscounted --for 1m

  # Search for ten minutes and save the results.
  castaway fuzz --for 10m --out campaign`,
		Annotations: cli.FlagGroups(`Common flags: for seeds bug profile out help

Seeds and machines: first-seed seed jobs shard

Output: report json quiet verbose

Tuning: shrink-runs cross-check save-every`),
		Args: cli.ArgCount(0, 0),
		RunE: flags.run,
	}

	f := cmd.Flags()
	f.StringVar(&flags.profile, "profile", "everything",
		"`name` of the set of faults and clients to use: "+profileNames)
	f.StringVar(&flags.bug, "bug", "",
		"inject this `bug` and stop when it is found: a name from castaway bugs, or a "+
			"changed rule such as 'rule quorum votes >= 2'")
	f.StringVar(&flags.planFlags.Budget, "for", "", "stop after this `time`, such as 10m (default: when interrupted)")
	f.StringVar(&flags.planFlags.Count, "seeds", "", "stop after this `number` of runs")
	f.IntVar(&flags.jobs, "jobs", runtime.GOMAXPROCS(0), "`number` of parallel runs")
	f.StringVar(&flags.out, "out", "", "save the findings and the state of the search in this `directory`")
	f.StringVar(&flags.report, "report", "", "write an HTML report to this `file` (default: "+reportFile+" in --out)")
	f.DurationVar(&flags.saveEvery, "save-every", 10*time.Second, "with --out, save the state at this `interval`")
	f.StringVar(&flags.planFlags.Shard, "shard", "",
		"run only part `i/n` of the search, to share it among n machines (0/4 is the first of four)")
	f.StringVar(&flags.planFlags.First, "first-seed", "",
		"generate all runs from this `seed`: a number, or \"random\" for new runs each time (default 0)")
	f.StringVar(&flags.planFlags.First, "seed", "", "generate all runs from this `seed` (same as --first-seed)")
	f.IntVar(&flags.maxShrinkRuns, "shrink-runs", 20_000, "shrink each failure for at most this `number` of runs")
	f.IntVar(&flags.crossCheck, "cross-check", campaign.DefaultCrossCheckEvery,
		"also check every `n`-th run with porcupine, an independent checker; 0 turns that off")
	f.BoolVar(&flags.json, "json", false, "print only the summary, as JSON with all findings")
	f.BoolVar(&flags.quiet, "quiet", false, "don't show progress")
	f.BoolVarP(&flags.verbose, "verbose", "v", false, "also print the search's speed and coverage")
	cmd.MarkFlagsMutuallyExclusive("seed", "first-seed")
	cmd.AddCommand(newFuzzMergeCommand(), newFuzzShrinkCommand(), newFuzzScoreCommand())
	return cmd
}

// profileNames lists the names of the fuzzing profiles, the predefined sets of fault types and workloads.
var profileNames = strings.Join(lists.Map(generate.Profiles, func(p generate.Profile) string { return p.Name }), ", ")

// run implements castaway fuzz: it runs one campaign shard per --jobs in parallel, and prints a summary.
func (f *fuzzFlags) run(cmd *cobra.Command, _ []string) error {
	cli.CollectRarely()
	seedFlag := "first-seed"
	if cmd.Flags().Changed("seed") {
		seedFlag = "seed"
	}
	plan, err := f.planFlags.FromFlags("--", seedFlag).OrEnvironment(os.Getenv).Parse(0, 0)
	if err != nil {
		return err
	}
	f.plan = plan

	campaigns, dir, err := openCampaigns(cmd.ErrOrStderr(), f)
	if err != nil {
		return err
	}
	if dir != nil {
		defer dir.unlock()
	}
	if plan.IsRandom {
		cmd.PrintErrln("the random seed of the campaign is", plan.First)
	}

	// A search that was stopped early continues with the rest of its time.
	spent := time.Duration(campaigns[0].Spent)
	if spent >= plan.Budget {
		spent = 0
	}

	cli.SetGracefulShutdown(true)
	ctx, cancel := context.WithCancel(cmd.Context())
	defer cancel()
	if plan.Budget > 0 {
		ctx, cancel = context.WithTimeout(ctx, plan.Budget-spent)
		defer cancel()
	}

	s := &search{
		flags: f, dir: dir, out: terminal.ForResult(cmd, f.json), stderr: cmd.ErrOrStderr(),
		progress: cli.NewProgress(cmd.ErrOrStderr(), f.quiet), started: time.Now(), spentBefore: spent,
	}
	s.interrupted = func() bool { return cmd.Context().Err() != nil }
	err = s.run(ctx, cancel, campaigns)
	s.progress.Clear()
	if err != nil {
		return err
	}

	// A signal is the normal end of a search without a limit. With a limit, the exit status must show the signal, or a
	// scheduler that has evicted this shard would take it for finished.
	var interruption error
	if s.hasLimit() {
		interruption = context.Cause(cmd.Context())
	}
	return s.finish(ctx, campaigns, cmd.OutOrStdout(), interruption)
}

// validate returns an error that names the first invalid flag.
func (f *fuzzFlags) validate() error {
	if _, ok := generate.FindProfile(f.profile); !ok {
		return fmt.Errorf("--profile: there is no profile %q: use one of %s", f.profile, profileNames)
	}
	if f.bug != "" {
		_, err := findBug(f.bug)
		if rule.IsStatement(f.bug) {
			err = bugs.InstallRules(new(raftsim.Config), f.bug)
		}
		if err != nil {
			return fmt.Errorf("--bug: %w", err)
		}
	}

	switch {
	case f.jobs < 1 || f.jobs > maxJobs:
		return fmt.Errorf("--jobs: expected a number from 1 to %d, found %d", maxJobs, f.jobs)
	case f.maxShrinkRuns < 1:
		return fmt.Errorf("--shrink-runs: expected a positive number of runs, found %d", f.maxShrinkRuns)
	case f.crossCheck < 0:
		return fmt.Errorf("--cross-check: expected a positive number, or 0 to disable it, found %d", f.crossCheck)
	case f.saveEvery <= 0:
		return fmt.Errorf("--save-every: expected a time such as 10s, found %v", f.saveEvery)
	}
	return nil
}

// openCampaigns creates or resumes one campaign shard per --jobs. It also returns the locked --out directory, or nil
// without that flag.
func openCampaigns(stderr io.Writer, flags *fuzzFlags) ([]*campaign.Campaign, *campaignDir, error) {
	if err := flags.validate(); err != nil {
		return nil, nil, err
	}
	profile, _ := generate.FindProfile(flags.profile)
	plan := flags.plan

	// Each job is a shard of its own, so --shard i/n selects --jobs consecutive shards.
	var list []*campaign.Campaign
	for i := range flags.jobs {
		list = append(list, &campaign.Campaign{
			Profile:         &profile,
			Bug:             flags.bug,
			Seed:            plan.First,
			Shard:           campaign.Shard{I: plan.Shard*flags.jobs + i, N: plan.Shards * flags.jobs},
			CrossCheckEvery: flags.crossCheck,
		})
	}
	if flags.out == "" {
		return list, nil, nil
	}

	dir, err := openDirectory(flags.out, stderr)
	if err == nil {
		err = dir.lock()
	}
	if err == nil {
		err = dir.resume(list)
	}
	return list, dir, err
}

// finish writes the report, and prints the summary and the result; see search.conclude. stdout gets the JSON of --json.
func (s *search) finish(ctx context.Context, campaigns []*campaign.Campaign, stdout io.Writer, signal error) error {
	var total campaign.Total
	for _, c := range campaigns {
		total.Add(new(c.Save()))
	}
	if s.dir != nil {
		s.dir.addOtherShards(&total, campaigns)
	}
	hasMissedBug := s.flags.bug != "" && s.found == 0 && signal == nil
	if total.HasRealViolation() || hasMissedBug {
		cli.MarkFailed(ctx)
	}

	report, reportErr := s.saveCampaignReport(&total)
	if s.flags.json {
		if err := s.writeJSON(stdout, &total, report); err != nil {
			return cli.Failure(fmt.Errorf("can't write the summary: %w", err))
		}
	}
	if s.flags.verbose {
		s.printDetails(&total)
	}

	// With --bug, finding that bug is the whole result, so the list of checks would only distract.
	foundInjectedBug := s.flags.bug != "" && s.found > 0 && !s.castawayBug
	if !foundInjectedBug && !s.flags.json {
		printChecks(s.out, &total)
	}

	if reportErr != nil {
		return errors.Join(s.out.Flush(), reportErr)
	}
	return s.conclude(&total, report, signal)
}

// saveCampaignReport writes the HTML report if the flags name a place for it, and returns the name of the written file.
func (s *search) saveCampaignReport(total *campaign.Total) (string, error) {
	name := s.flags.report
	if name == "" && s.dir != nil {
		name = filepath.Join(s.dir.path, reportFile)
	}
	if name == "" {
		return "", nil
	}

	r := campaignReport{total: total}
	for _, f := range s.reported {
		r.findings = append(r.findings, listedFinding{label: f.Property, shrunk: f.Scenario})
	}
	if err := r.save(name, s.flags.out); err != nil {
		return "", err
	}
	return name, nil
}

// jsonSummary is the output of castaway fuzz --json.
type jsonSummary struct {
	*campaign.Total
	// Invocation holds the results of this process alone, excluding earlier runs of a resumed campaign.
	Invocation invocationSummary `json:"this_call"`
	// Report is the path of the HTML report, if one was written.
	Report string `json:"report,omitempty"`
}

// invocationSummary is the part of the JSON summary that covers only this process, not earlier runs of a resumed
// campaign.
type invocationSummary struct {
	Runs       int               `json:"runs"`
	Simulated  int64             `json:"simulated_seconds"`
	Seconds    float64           `json:"seconds"`
	Violations int               `json:"violations"`
	Bug        string            `json:"bug,omitempty"`
	Found      []reportedFinding `json:"found"`
}

// writeJSON writes the statistics of all shards (total), those of this process alone, and the path of the report.
func (s *search) writeJSON(stdout io.Writer, total *campaign.Total, report string) error {
	this := invocationSummary{
		Runs:       s.runs,
		Simulated:  int64(s.simulated / unit.Second),
		Seconds:    time.Since(s.started).Seconds(),
		Violations: s.found,
		Bug:        s.flags.bug,
		Found:      append([]reportedFinding{}, s.reported...),
	}
	return json.NewEncoder(stdout).Encode(jsonSummary{total, this, report})
}
