package fuzz

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"runtime/debug"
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

// scoring measures how well the search finds the bugs of the catalogue.
type scoring struct {
	starts, shrinks int
	bug             string
	// limit is the processor time for each start.
	limit time.Duration
}

func newFuzzScore() *cobra.Command {
	var s scoring
	cmd := &cobra.Command{
		Use:   "score",
		Short: "Measure how fast each known bug is found",
		Long: `Plant each bug of the catalogue and search for it with the profile everything, on
one core and without hints. Print a table with the number of successful searches,
the property that broke most often, and medians of the runs, the seconds of
processor time including garbage collection, and the lines of the shrunk scenario.
A bug is found by a run that breaks any property, if the same run breaks none
without the bug. After three failed searches in a row, continue with the next bug.`,
		Args: cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if s.bug != "" {
				if _, err := findBug(s.bug); err != nil {
					return fmt.Errorf("--bug: %w", err)
				}
			}
			if s.starts < 1 || s.limit <= 0 || s.shrinks < 0 {
				return fmt.Errorf("--starts, --limit and --shrink: expected positive numbers")
			}
			return s.table(cmd)
		},
	}
	cmd.Flags().IntVar(&s.starts, "starts", 10, "`number` of searches for each bug")
	cmd.Flags().DurationVar(&s.limit, "limit", time.Minute, "stop each search after this processor `time`")
	cmd.Flags().IntVar(&s.shrinks, "shrink", 3000, "maximum number of `runs` for shrinking; 0 turns it off")
	cmd.Flags().StringVar(&s.bug, "bug", "", "search only for the bug of this `name`")
	return cmd
}

// fuzzGarbage is the garbage collector's target percentage. The heap is small and its objects
// are short-lived, so that collecting rarely is faster.
const fuzzGarbage = 400

// score collects the results of all starts for one bug.
type score struct {
	tried       int
	runs, lines []int
	// broken counts the findings by property.
	broken    map[string]int
	seconds   []float64
	shrinking []float64
}

func (s *scoring) table(cmd *cobra.Command) error {
	debug.SetGCPercent(fuzzGarbage)
	out := cmd.OutOrStdout()
	if _, err := fmt.Fprint(out, "| bug | breaks | found | runs | seconds | lines | seconds to shrink |\n|---|---|---|---|---|---|---|\n"); err != nil {
		return cli.Failure(err)
	}
	for _, b := range bugs.All() {
		if s.bug != "" && s.bug != b.Name {
			continue
		}
		result := score{broken: map[string]int{}}
		for start := range s.starts {
			if result.tried == 3 && len(result.runs) == 0 {
				break
			}
			if err := s.start(&b, uint64(start), &result); err != nil {
				return err
			}
		}
		if err := result.print(out, &b); err != nil {
			return cli.Failure(err)
		}
	}
	return nil
}

// start searches for a bug from a cold start.
func (s *scoring) start(b *bugs.Bug, seed uint64, result *score) error {
	result.tried++
	profile, _ := generate.FindProfile("everything")
	c := &campaign.Campaign{Profile: &profile, Bug: b.Name, Seed: seed, Shard: campaign.Shard{I: 0, N: 1}}
	began := cputime.Used()
	for cputime.Used()-began < s.limit {
		found, err := c.Step()
		if err != nil {
			return err
		}
		if found != nil && found.Outcome.IsCastawayBug() {
			return cli.Failure(fmt.Errorf("this run shows a bug in Castaway:\n%s", found.Case.Annotated()))
		}
		if found != nil && found.Shows(b) {
			result.runs = append(result.runs, c.Runs)
			result.seconds = append(result.seconds, (cputime.Used() - began).Seconds())
			result.broken[found.Outcome.Property]++
			s.shrink(found, result)
			return nil
		}
	}
	return nil
}

// shrink measures the size of a shrunk finding.
func (s *scoring) shrink(f *campaign.Finding, result *score) {
	if s.shrinks == 0 {
		return
	}
	began := cputime.Used()
	x := shrink.New(&f.Case, f.Outcome)
	x.RequireBug = true
	x.Stop = func() bool { return x.Runs >= s.shrinks }
	x.Run()
	result.lines = append(result.lines, x.Lines())
	result.shrinking = append(result.shrinking, (cputime.Used() - began).Seconds())
}

func (r *score) print(out io.Writer, b *bugs.Bug) error {
	line := fmt.Sprintf("| %s | %s | %d of %d | ", b.Name, cmp.Or(r.mostBroken(), b.Violates), len(r.runs), r.tried)
	if len(r.runs) > 0 {
		line += fmt.Sprintf("%d | %.1f | ", median(r.runs), median(r.seconds))
	} else {
		line += "| | "
	}
	if len(r.lines) > 0 {
		line += fmt.Sprintf("%d | %.1f |", median(r.lines), median(r.shrinking))
	} else {
		line += "| |"
	}
	_, err := fmt.Fprintln(out, line)
	return err
}

// mostBroken returns the property that broke most often, "" if none did.
func (r *score) mostBroken() (most string) {
	for _, property := range slices.Sorted(maps.Keys(r.broken)) {
		if r.broken[property] > r.broken[most] {
			most = property
		}
	}
	return most
}

// median returns the median of a list, the lower one of two.
func median[T int | float64](list []T) T {
	list = slices.Sorted(slices.Values(list))
	return list[(len(list)-1)/2]
}
