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

// maxDiffEvents is the maximum number of events that castaway diff compares.
const maxDiffEvents = 50_000_000

// eventFilters maps each value of --only to the predicate that selects its events.
var eventFilters = map[string]func(*trace.Event) bool{
	"elections": func(e *trace.Event) bool { return e.Kind == trace.RoleChanged && e.Role == raft.Leader },
	"responses": endsOperation,
	"applied":   func(e *trace.Event) bool { return e.Kind == trace.EntryApplied },
	"printed":   isPrinted,
}

// eventFilterNames lists the values of --only in the order of the help text.
var eventFilterNames = []string{"elections", "responses", "applied", "printed"}

// endsOperation reports whether e ends a client request, with a response, a refusal or an unknown outcome.
func endsOperation(e *trace.Event) bool {
	return e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused || e.Kind == trace.OpUnknown
}

// isPrinted reports whether castaway run prints an event.
func isPrinted(e *trace.Event) bool {
	_, ok := e.Sentence()
	return ok
}

// newDiffCommand returns castaway diff, which finds the first event in which two simulations differ.
func newDiffCommand() *cobra.Command {
	var filterName string
	cmd := &cobra.Command{
		Use:   "diff LEFT RIGHT",
		Short: "Print the first difference between the runs of two scenarios",
		Long: `Find out where a change to a scenario first affects its run. The command runs
the scenario files LEFT and RIGHT, and prints the first event that differs. It
stops at the end of the shorter run.

Exit status: 0 if the runs are the same, 1 if not, 2 for invalid input.`,
		Example: `  # Find the first response that a bad clock changes.
  castaway diff --only responses examples/lease-reads.scenario \
    examples/lease-reads-and-a-bad-clock.scenario`,
		Args: cli.ArgCount(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			filter, ok := eventFilters[filterName]
			if filterName != "" && !ok {
				return fmt.Errorf("--only: unknown kind of events %q: use one of %s",
					filterName, strings.Join(eventFilterNames, ", "))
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
				worlds = append(worlds, w)
				ends = append(ends, s.Length())
			}

			text, err := describeDifference(worlds[0], worlds[1], filter, slices.Min(ends))
			if text != "" {
				if _, err := fmt.Fprintln(cmd.OutOrStdout(), text); err != nil {
					return cli.Failure(err)
				}
			}
			return err
		},
	}
	cmd.Flags().StringVar(&filterName, "only", "",
		"compare only this kind of `events`: "+strings.Join(eventFilterNames, ", "))
	return cmd
}

// describeDifference runs both simulations up to endTime and describes the first event in which they differ. A non-nil
// filter selects the events to compare. If the runs differ, the error is cli.ErrCheckFailed.
func describeDifference(left, right *raftsim.World, filter func(*trace.Event) bool, endTime unit.Time) (string, error) {
	d, differ, err := timeline.FirstDifference(left, right, filter, endTime, maxDiffEvents)
	switch {
	case errors.Is(err, timeline.ErrBudget):
		return "", cli.Failure(fmt.Errorf("the first %d events are the same; the rest was not compared: "+
			"make the runs shorter", int64(maxDiffEvents)))
	case err != nil:
		return "", err
	case !differ:
		return fmt.Sprintf("the runs are the same up to %s", endTime.String()), nil
	}
	return fmt.Sprintf("the first %d events are the same; then\n%v", d.EqualEvents, d), cli.ErrCheckFailed
}
