package fuzz

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// search holds the counters and output that the parallel jobs of one castaway fuzz process share.
type search struct {
	flags    *fuzzFlags
	dir      *campaignDir
	out      *terminal.Printer
	stderr   io.Writer
	progress *cli.Progress
	started  time.Time
	// spentBefore is the part of --for that earlier processes have used.
	spentBefore time.Duration
	// interrupted reports whether fuzzing was stopped by a signal, rather than by the --for time limit.
	interrupted func() bool

	mu        sync.Mutex
	runs      int               // simulations finished by all jobs in this process
	simulated unit.Time         // total simulated time of the finished simulations
	found     int               // simulations that violated a correctness property
	reported  []reportedFinding // violations that were minimized and printed
	// castawayBug is set if a run exposed a defect in castaway itself: a panic, or two checkers that disagree. The
	// command then fails, even if it was expected to find a violation.
	castawayBug bool
}

// reportedFinding describes a property violation and its shrunk scenario in the output of castaway fuzz --json.
type reportedFinding struct {
	Property string `json:"property"`
	Detail   string `json:"detail"`
	Run      int    `json:"run"`
	Shard    int    `json:"shard"`
	Shards   int    `json:"shards"`
	Lines    int    `json:"lines"`
	Scenario string `json:"scenario"`
	// File is the path at which the minimized failing scenario was saved. It is empty unless --out is set.
	File string `json:"file,omitempty"`

	Evidence []trace.Table `json:"evidence,omitempty"`

	// link is the result of linkOf for the shrunk scenario.
	link string
}

const (
	// maxShrunk is the number of failing runs that a fuzzing shard minimizes for each violated property.
	maxShrunk = 3
	// maxSaved is the number of failing runs that a fuzzing shard saves for each violated property.
	maxSaved = 20
)

// run runs each campaign shard in its own goroutine, until --seeds runs are done or ctx is canceled. An error in any
// shard calls cancel.
func (s *search) run(ctx context.Context, cancel func(), campaigns []*campaign.Campaign) error {
	shares := splitRuns(runsOfShard(s.flags.plan), campaigns)
	errs := make([]error, len(campaigns))
	var wait sync.WaitGroup
	for i := range campaigns {
		wait.Go(func() {
			if errs[i] = s.runJob(ctx, cancel, campaigns[i], shares[i]); errs[i] != nil {
				cancel()
			}
		})
	}
	wait.Wait()
	return errors.Join(errs...)
}

// runsOfShard returns this process's share of --seeds, or 0 for no limit. No shard is empty, as in a seedtest.Suite.
func runsOfShard(p seedtest.Plan) int {
	if p.Count == 0 {
		return 0
	}
	return 1 + max(p.Count-p.Shard-1, 0)/max(p.Shards, 1)
}

// splitRuns divides totalRuns among the campaigns and returns each campaign's share. If totalRuns is 0, each share is
// -1 (unlimited). Campaigns with fewer past runs are served first, so that resuming does not change the distribution.
func splitRuns(totalRuns int, campaigns []*campaign.Campaign) []int {
	if totalRuns == 0 {
		return slices.Repeat([]int{-1}, len(campaigns))
	}

	shares := make([]int, len(campaigns))
	for range totalRuns {
		fewestRuns := 0
		for i := range campaigns {
			if campaigns[i].Runs+shares[i] < campaigns[fewestRuns].Runs+shares[fewestRuns] {
				fewestRuns = i
			}
		}
		shares[fewestRuns]++
	}
	return shares
}

// runJob executes up to maxRuns runs of c (unlimited if negative), reports violations, and saves c periodically and on
// return. It calls cancel once the injected bug is found.
func (s *search) runJob(ctx context.Context, cancel func(), c *campaign.Campaign, maxRuns int) (err error) {
	defer func() { err = errors.Join(err, s.save(c, err == nil && !s.interrupted())) }()
	// However short the time is, the first run finishes. Otherwise a pass might have tested nothing.
	c.Stop = func() bool { return errors.Is(ctx.Err(), context.Canceled) || (ctx.Err() != nil && c.Runs > 0) }
	c.OnUndecided = func(f *campaign.Finding) error { return s.reportUndecided(c, f) }

	saved := time.Now()
	for made := 0; made != maxRuns && !c.Stop(); made++ {
		before := c.Simulated
		kept := len(c.Corpus)
		found, err := c.Step()
		if errors.Is(err, fuzz.ErrStopped) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("run %d of shard %d/%d: %w", c.Runs+1, c.Shard.I, c.Shard.N, err)
		}
		s.countRun(c.Simulated - before)

		if found != nil && s.acceptFinding(c, found) {
			if c.Bug == "" || found.Outcome.IsCastawayBug() {
				cli.MarkFailed(ctx)
			}
			if err := s.reportFinding(c, found); err != nil {
				return err
			}
			if c.Bug != "" && !found.Outcome.IsCastawayBug() {
				cancel()
			}
		}

		switch {
		case time.Since(saved) > s.flags.saveEvery:
			saved = time.Now()
			err = s.save(c, false)
		case s.dir != nil && len(c.Corpus) != kept:
			err = s.dir.saveCorpus(c) // save new entries now, so that little is left to write after an interrupt
		}
		if err != nil {
			return cli.Failure(err)
		}
	}
	return nil
}

// hasLimit reports whether the search is meant to end by itself, rather than by a signal.
func (s *search) hasLimit() bool { return s.flags.plan.Budget > 0 || s.flags.plan.Count > 0 }

// save persists shard c in the --out directory, if there is one.
func (s *search) save(c *campaign.Campaign, isFinished bool) error {
	if s.dir == nil {
		return nil
	}

	c.Version = cli.Version()
	c.Jobs = s.flags.jobs
	c.Spent = 0
	if s.hasLimit() && !isFinished {
		c.Spent = int64(s.spentBefore + time.Since(s.started))
	}
	if err := s.dir.save(c); err != nil {
		return cli.Failure(fmt.Errorf("%w: earlier findings are saved; "+
			"free some space and repeat the command to resume", err))
	}
	return nil
}

// countRun adds a finished run, with the given simulated duration, to the totals on the status line.
func (s *search) countRun(simulated unit.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.runs++
	s.simulated += simulated
	if s.runs%16 == 0 {
		s.progress.ShowStatus(s.status())
	}
}

// status returns the fuzzer's progress line: runs, throughput, simulated time and failures.
func (s *search) status() string {
	seconds := time.Since(s.started).Seconds()
	return fmt.Sprintf("%d runs, %.0f/s, %v simulated, %d failed",
		s.runs, float64(s.runs)/seconds, time.Duration(s.simulated).Round(time.Second), s.found)
}

// acceptFinding counts the failing run f and reports whether it should be saved and shown. Only the first maxSaved
// failures per property are accepted. If a bug was injected, failures with another cause are ignored, unless the run
// panicked or the checkers disagreed.
func (s *search) acceptFinding(c *campaign.Campaign, f *campaign.Finding) bool {
	if b, ok := bugs.Find(f.Case.Bug); ok && !f.Outcome.IsCastawayBug() && !f.IsCausedBy(&b) {
		return false
	}

	if c.Reported == nil {
		c.Reported = map[string]int{}
	}
	c.Reported[f.Outcome.Property]++

	s.mu.Lock()
	defer s.mu.Unlock()
	s.found++
	s.castawayBug = s.castawayBug || f.Outcome.IsCastawayBug()
	return c.Reported[f.Outcome.Property] <= maxSaved
}

// reportFinding saves the failing run f, minimizes it and prints the result. It saves first, so that nothing is lost
// if minimizing is interrupted.
func (s *search) reportFinding(c *campaign.Campaign, f *campaign.Finding) error {
	if s.dir != nil {
		if _, err := s.dir.saveFinding(&f.Case, f.Outcome.Property+wholeSuffix); err != nil {
			return s.printUnsaved(f, f.Case.String(), err)
		}
	}
	if c.Reported[f.Outcome.Property] > maxShrunk {
		return nil
	}

	x := shrink.New(&f.Case, f.Outcome)
	x.RequireBug = c.Bug != "" && !f.Outcome.IsCastawayBug()
	x.Stop = func() bool { return x.Runs >= s.flags.maxShrinkRuns || s.interrupted() }
	x.Run()
	t := reportedFinding{
		Property: f.Outcome.Property, Detail: x.Outcome.Detail, Run: f.Run, Shard: c.Shard.I, Shards: c.Shard.N,
		Lines: x.Lines(), link: linkOf(&x.Best),
	}
	t.Scenario, t.Evidence = formatFinding(&x.Best)

	if s.dir != nil {
		name, err := s.dir.saveFinding(&x.Best, f.Outcome.Property)
		if err == nil {
			err = saveReport(s.dir.write, &x.Best, &x.Outcome, name)
		}
		if err != nil {
			return s.printUnsaved(f, t.Scenario, err)
		}
		t.File = name + ".scenario"
	}
	return s.printFinding(&t, x.Runs)
}

// reportUndecided warns that the checker gave up on the run f and, with --out, saves the run so that it can be checked
// with a larger budget.
func (s *search) reportUndecided(c *campaign.Campaign, f *campaign.Finding) error {
	if c.Undecided > maxSaved || c.Bug != "" {
		return nil
	}

	next := "use --out to save such runs"
	if s.dir != nil {
		name, err := s.dir.saveFinding(&f.Case, undecidedLabel)
		if err != nil {
			return cli.Failure(err)
		}
		next = "castaway run " + syntax.ShellQuote(name+".scenario") + " has a larger budget"
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.progress.Clear()
	_, err := fmt.Fprintf(s.stderr, "run %d of shard %d/%d is undecided: %s; %s\n",
		f.Run, c.Shard.I, c.Shard.N, f.Outcome.Detail, next)
	return cli.Failure(err)
}

// printFinding adds a shrunk finding to the summary, and prints it unless --json is set. shrinkRuns is the number of
// runs spent on shrinking.
func (s *search) printFinding(f *reportedFinding, shrinkRuns int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reported = append(s.reported, *f)
	if s.flags.json {
		return nil
	}

	heading := fmt.Sprintf("Run %d violates %s. Shrunk to %s", f.Run, f.Property, english.Count(f.Lines, "line"))
	if f.File != "" {
		heading += " and saved as " + f.File
	}
	if s.flags.verbose {
		heading += fmt.Sprintf(" (shard %d/%d, %s to shrink)", f.Shard, f.Shards, english.Count(shrinkRuns, "run"))
	}
	if err := s.printScenario(heading+":", f.Scenario); err != nil {
		return cli.Failure(fmt.Errorf("can't write the output: %w", err))
	}

	if len(s.reported) > 1 { // the steps for the first finding follow the result
		s.out.Break()
		s.out.Suggest(f.steps()...)
	}
	return s.out.Flush()
}

// printUnsaved prints the scenario of the failing run f, which would otherwise be lost because saving it failed. It
// returns an error that wraps saveErr.
func (s *search) printUnsaved(f *campaign.Finding, scenario string, saveErr error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	heading := fmt.Sprintf("Run %d violates %s, but its scenario can't be saved:", f.Run, f.Outcome.Property)
	_ = s.printScenario(heading, scenario) // saveErr matters more
	return cli.Failure(fmt.Errorf("%w: keep the printed scenario, which violates %s; "+
		"free some space and repeat the command to resume", saveErr, f.Outcome.Property))
}

// printScenario prints the scenario of a finding at once. If that fails, it tries the standard error, so that the
// finding is not lost. The caller must hold s.mu.
func (s *search) printScenario(heading, scenario string) error {
	s.progress.Clear()
	s.out.Heading(heading)
	s.out.Break()
	s.out.Verbatim(scenario)

	err := s.out.Flush()
	if err != nil {
		fmt.Fprintf(s.stderr, "%s\n\n%s\n", heading, scenario) //nolint:errcheck // the first error says enough
	}
	return err
}
