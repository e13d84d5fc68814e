package run

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/compare"
	"github.com/castaway-kv/castaway/raftsim/trace"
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

// eventFilterNames lists the values of --only for the help text.
const eventFilterNames = "elections, responses, applied, printed"

// endsOperation reports whether e ends a client request, with a response, a refusal or an unknown outcome.
func endsOperation(e *trace.Event) bool {
	return e.Kind == trace.OpCompleted || e.Kind == trace.OpRefused || e.Kind == trace.OpUnknown
}

// isPrinted reports whether castaway run -v prints an event.
func isPrinted(e *trace.Event) bool {
	_, ok := sentenceOf(e)
	return ok
}

// newDiffCommand returns castaway diff, which finds the first event in which two simulations differ.
func newDiffCommand() *cobra.Command {
	var filterName string
	cmd := &cobra.Command{
		Use:   "diff SCENARIO SCENARIO",
		Short: "Print the first difference between the runs of two scenarios",
		Long: `Find out where a change to a scenario first affects its run. This command runs
both scenarios and prints the first event that differs. It stops at the end of
the shorter run and doesn't check either one for violations.

` + cli.ScenarioHelp + `

Runs that differ count as a failure.`,
		Example: `  # Find the first response that differs once the leader's clock is right.
  castaway fmt lease-reads-and-a-bad-clock | grep -v 'clock S1' > good.scenario
  castaway diff --only responses lease-reads-and-a-bad-clock good.scenario`,
		Args: cli.ArgCount(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error { return runDiff(cmd, [2]string(args), filterName) },
	}
	cmd.Flags().StringVar(&filterName, "only", "",
		"compare only this kind of `events`: "+eventFilterNames)
	return cmd
}

// runDiff implements castaway diff.
func runDiff(cmd *cobra.Command, args [2]string, filterName string) error {
	filter, ok := eventFilters[filterName]
	if filterName != "" && !ok {
		return fmt.Errorf("--only: unknown kind of events %q: use one of %s", filterName, eventFilterNames)
	}

	var sources [2]cli.Source
	var worlds [2]*raftsim.World
	for i, arg := range args {
		var err error
		if sources[i], err = cli.FindScenario(arg, cmd.InOrStdin()); err != nil {
			return err
		}
		if worlds[i], err = raftsim.New(sources[i].Config()); err != nil {
			return cli.FileError(arg, err)
		}
	}

	end := min(sources[0].Length(), sources[1].Length())
	d, differ, err := compare.FirstDifference(worlds[0], worlds[1], filter, end, maxDiffEvents)
	out := terminal.New(cmd.OutOrStdout())
	if errors.Is(err, compare.ErrBudget) {
		return out.Conclude(cli.ErrUndecided, fmt.Sprintf("the first %d events are the same; "+
			"the rest was not compared: make the runs shorter", int64(maxDiffEvents)))
	}
	if err != nil {
		return err
	}

	scope := ""
	if filterName != "" {
		scope = " (--only " + filterName + ")"
	}
	if !differ {
		until := end.String()
		if worlds[0].HasEnded() && worlds[1].HasEnded() {
			until = fmt.Sprintf("%v, where a violation ends both", worlds[0].Now())
		}
		events := english.Count(int(d.EqualEvents), "event")
		out.Answer(fmt.Sprintf("The runs are the same in %s%s, up to %s.", events, scope, until))
		return out.Flush()
	}

	cli.MarkFailed(cmd.Context())
	for i, event := range formatEvents(d) {
		out.Heading(cli.DisplayName(sources[i].Name))
		out.Item(terminal.Span{Text: "  "}, terminal.Span{Text: event})
	}
	out.Answer(fmt.Sprintf("The runs differ after %s%s.", english.Count(int(d.EqualEvents), "equal event"), scope))
	if filterName == "" {
		out.Suggest(terminal.Castaway("To compare only what clients see",
			"diff", "--only", "responses", sources[0].Name, sources[1].Name))
	}
	return out.Flush()
}

// formatEvents describes the two events that differ. If shortening them would hide the difference, it returns the parts
// around the first character that differs.
func formatEvents(d compare.Difference) [2]string {
	left, right := d.Left.String(), d.Right.String()
	short := terminal.Shorten(left)
	if other := terminal.Shorten(right); other != short {
		return [2]string{short, other}
	}
	if left == right {
		return [2]string{short, short + ", but with different contents (see castaway run --json)"}
	}

	const context = 20
	first := 0
	for first < min(len(left), len(right)) && left[first] == right[first] {
		first++
	}
	excerpt := func(text string) string {
		around := text[max(0, first-context):min(len(text), first+context)]
		return fmt.Sprintf("%s\nwhich has: …%s…", short, strings.ToValidUTF8(around, ""))
	}
	return [2]string{excerpt(left), excerpt(right)}
}
