package fuzz

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/internal/cputime"
	"github.com/castaway-kv/castaway/raftsim/bugs"
)

// scoreCommand implements castaway fuzz score, which measures how quickly the fuzzer finds each known bug.
type scoreCommand struct {
	starts, maxShrinkRuns int
	bug                   string
	// limit is the maximum CPU time for each attempt to find a bug.
	limit time.Duration
}

// newFuzzScoreCommand returns castaway fuzz score, which measures how quickly the fuzzer finds each known bug.
func newFuzzScoreCommand() *cobra.Command {
	var s scoreCommand
	cmd := &cobra.Command{
		Use:   "score",
		Short: "Measure how fast each known bug is found",
		Long: `Measure how well the fuzzer finds bugs, for example after you've changed it.
This command injects each known bug and searches for it several times, using one
core and every fault kind. A bug counts as found if a run fails with the bug and
passes without it. If the first three searches miss a bug, the rest are skipped.

The table shows how many searches found each bug and which property it violated
most often, along with the median number of runs, CPU seconds, and lines in the
shrunk scenario.`,
		Example: `  castaway fuzz score --bug quorum-miscounted --starts 3`,
		Args:    cli.ArgCount(0, 0),
		RunE:    s.run,
	}

	cmd.Flags().IntVar(&s.starts, "starts", 10, "`number` of searches for each bug")
	cmd.Flags().DurationVar(&s.limit, "for", time.Minute, "stop each search after this much CPU `time`")
	cmd.Flags().IntVar(&s.maxShrinkRuns, "shrink-runs", 3000,
		"shrink each failure for at most this `number` of runs; 0 turns shrinking off")
	cmd.Flags().StringVar(&s.bug, "bug", "", "search only for the bug with this `name`")
	return cmd
}

// bugScore records, over repeated fuzzer searches for one injected bug, how much work it took to find the bug and to
// minimize the failing scenario.
type bugScore struct {
	searches    int
	runs, lines []int
	// violations maps the name of a correctness property to the number of fuzzer searches that found it violated.
	violations    map[string]int
	seconds       []float64
	shrinkSeconds []float64
}

// run searches for each selected bug, and prints the results as a Markdown table with one row per bug.
func (s *scoreCommand) run(cmd *cobra.Command, _ []string) error {
	if s.bug != "" {
		if _, err := findBug(s.bug); err != nil {
			return fmt.Errorf("--bug: %w", err)
		}
	}
	if s.starts < 1 || s.limit <= 0 || s.maxShrinkRuns < 0 {
		return fmt.Errorf("--starts, --for, and --shrink-runs: expected positive numbers")
	}

	cli.CollectRarely()
	out := cmd.OutOrStdout()
	const header = "| bug | violates | found | runs | seconds | lines | seconds to shrink |\n" +
		"|---|---|---|---|---|---|---|\n"
	if _, err := fmt.Fprint(out, header); err != nil {
		return cli.Failure(err)
	}

	for _, b := range bugs.All() {
		if s.bug != "" && s.bug != b.Name {
			continue
		}
		result := bugScore{violations: map[string]int{}}
		for start := range s.starts {
			// Give up on a bug that the first three searches have missed.
			if result.searches == 3 && len(result.runs) == 0 {
				break
			}
			if err := s.searchOnce(cmd.Context(), &b, uint64(start), &result); err != nil {
				return err
			}
		}
		if err := result.print(out, &b); err != nil {
			return cli.Failure(err)
		}
	}
	return nil
}

// searchOnce fuzzes with bug b injected, starting from seed and an empty corpus, until b is found or s.limit expires.
// It adds the measurements to result.
func (s *scoreCommand) searchOnce(ctx context.Context, b *bugs.Bug, seed uint64, result *bugScore) error {
	result.searches++
	c := &campaign.Campaign{Profile: generate.Everything, Bug: b.Name, Seed: seed, Shard: campaign.Shard{N: 1}}

	began := cputime.Used()
	for cputime.Used()-began < s.limit {
		found, err := c.Step()
		if err != nil {
			return err
		}
		if found != nil && found.Outcome.IsCastawayBug() {
			cli.MarkFailed(ctx)
			return cli.Failure(fmt.Errorf("this run shows a bug in Castaway:\n%s", found.Case.Annotated()))
		}
		if found != nil && found.IsCausedBy(b) {
			result.runs = append(result.runs, c.Runs)
			result.seconds = append(result.seconds, (cputime.Used() - began).Seconds())
			result.violations[found.Outcome.Property]++
			s.shrink(found, result)
			return nil
		}
	}
	return nil
}

// shrink minimizes the failing run f, and adds the scenario's final line count and the CPU time used to result.
func (s *scoreCommand) shrink(f *campaign.Finding, result *bugScore) {
	if s.maxShrinkRuns == 0 {
		return
	}

	began := cputime.Used()
	x := shrink.New(&f.Case, f.Outcome)
	x.RequireBug = true
	x.Stop = func() bool { return x.Runs >= s.maxShrinkRuns }
	x.Run()

	result.lines = append(result.lines, x.Lines())
	result.shrinkSeconds = append(result.shrinkSeconds, (cputime.Used() - began).Seconds())
}

// print writes the Markdown table row for bug b to out.
func (r *bugScore) print(out io.Writer, b *bugs.Bug) error {
	_, err := fmt.Fprintf(out, "| %s | %s | %d of %d | %s %s\n",
		b.Name, cmp.Or(r.mostViolated(), b.Violates), len(r.runs), r.searches,
		formatMedians(r.runs, r.seconds), formatMedians(r.lines, r.shrinkSeconds))
	return err
}

// formatMedians returns two cells of the table, which are empty if nothing was measured.
func formatMedians(counts []int, seconds []float64) string {
	if len(counts) == 0 {
		return "| |"
	}
	return fmt.Sprintf("%d | %.1f |", median(counts), median(seconds))
}

// mostViolated returns the property that the searches violated most often, or "" if none found a violation.
func (r *bugScore) mostViolated() (top string) {
	for _, property := range slices.Sorted(maps.Keys(r.violations)) {
		if r.violations[property] > r.violations[top] {
			top = property
		}
	}
	return top
}

// median returns the median of list, or the lower of the two middle values if its length is even.
func median[T int | float64](list []T) T {
	list = slices.Sorted(slices.Values(list))
	return list[(len(list)-1)/2]
}
