package run

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// diffBudget is the maximum number of events that castaway diff compares.
const diffBudget = 50_000_000

// only contains a test for each kind of events that --only accepts.
var only = map[string]func(*trace.Event) bool{
	"elections": func(e *trace.Event) bool { return e.Kind == trace.RoleChanged && e.Role == raft.Leader },
	"answers": func(e *trace.Event) bool {
		return e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused || e.Kind == trace.OpUnknown
	},
	"applied": func(e *trace.Event) bool { return e.Kind == trace.EntryApplied },
	"printed": printed,
	"told":    printed, // the old name of "printed"
}

var onlyWords = []string{"elections", "answers", "applied", "printed"}

// printed reports whether castaway run prints an event.
func printed(e *trace.Event) bool {
	_, ok := e.Sentence()
	return ok
}

func newDiff() *cobra.Command {
	var word string
	cmd := &cobra.Command{
		Use:   "diff LEFT RIGHT",
		Short: "Print the first difference between the runs of two scenarios",
		Long: `Run two scenarios up to the end of the shorter one, and print the first event on each
side that differs.

Exit status: 0 if the runs are the same, 1 if not, 2 for invalid input.`,
		Example: "  castaway diff --only answers examples/lease-reads.scenario examples/lease-reads-and-a-bad-clock.scenario",
		Args:    cli.ArgCount(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			which, ok := only[word]
			if word != "" && !ok {
				return fmt.Errorf("--only: unknown kind of events %q: use one of %s", word, strings.Join(onlyWords, ", "))
			}
			var worlds []*raftsim.World
			var ends []unit.Time
			for _, name := range args {
				s, err := cli.ReadScenario(name, cmd.InOrStdin())
				if err != nil {
					return err
				}
				w, err := raftsim.New(s.Config())
				if err != nil {
					return cli.FileError(name, err)
				}
				worlds, ends = append(worlds, w), append(ends, s.Length())
			}
			text, err := difference(worlds[0], worlds[1], which, slices.Min(ends))
			if text != "" {
				if _, err := fmt.Fprintln(cmd.OutOrStdout(), text); err != nil {
					return cli.Failure(err)
				}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&word, "only", "", "compare only this kind of `events`: "+strings.Join(onlyWords, ", "))
	return cmd
}

// difference describes the first difference between two runs.
func difference(left, right *raftsim.World, which func(*trace.Event) bool, until unit.Time) (string, error) {
	d, differ, err := timeline.FirstDifference(left, right, which, until, diffBudget)
	switch {
	case errors.Is(err, timeline.ErrBudget):
		return "", cli.Failure(fmt.Errorf("the first %d events are the same; the rest was not compared: make the runs shorter", int64(diffBudget)))
	case err != nil:
		return "", err
	case !differ:
		return fmt.Sprintf("the runs are the same up to %s", until.String()), nil
	}
	return fmt.Sprintf("the first %d events are the same; then\n%v", d.EqualEvents, d), cli.ErrCheckFailed
}
