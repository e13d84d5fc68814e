package run

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/english"
)

// newExamplesTopic returns castaway help examples.
func newExamplesTopic() *cobra.Command {
	cmd := &cobra.Command{Use: "examples", Aliases: []string{"example"}, Short: "The names of the example scenarios"}
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		out := terminal.New(cmd.OutOrStdout())
		out.Text("These scenarios are built in, each with a comment that describes it.\n" +
			"castaway bugs lists more.")
		out.Break()
		out.Verbatim("  " + strings.Join(slices.Sorted(maps.Keys(examples.All())), "\n  "))
		out.Break()
		out.Text("These go with the lab's questions:")
		out.Break()
		out.Verbatim("  " + strings.Join(slices.Sorted(maps.Keys(examples.Questions())), "\n  "))
		out.Break()
		out.Text("The example histories for castaway check are " + english.List(histories.ExampleNames()) + ".")
		out.Break()
		out.Suggest(
			terminal.Castaway("To run one", "run", "figure-8"),
			terminal.Step{Purpose: "To edit one", Command: "castaway fmt figure-8 > mine.scenario"},
		)
		_ = out.Flush() // as cobra does with other help
	})
	return cmd
}

// newScenarioTopic returns castaway help scenario. Cobra lists a command that can't be run as a help topic.
func newScenarioTopic() *cobra.Command {
	return &cobra.Command{
		Use:     "scenario",
		Aliases: []string{"scenarios"},
		Short:   "How to write a scenario file",
		Long: `A scenario is a text file that describes a cluster, its clients, and its faults.
The same text always gives the same run. Save this and try castaway run FILE:

  castaway 1                     # the format version comes first
  seed 7                         # selects the random choices
  members 3                      # named S1, S2, and S3
  network latency 5ms drop 1%
  at 1s client you put x 1       # requests use etcdctl's syntax
  at 2s isolate leader
  at 3s heal
  at 4s crash S2
  at 5s restart S2
  at 6s client you@S2 get x      # this request goes to S2
  run 7s                         # the length, in simulated time
  expect value x 1
  expect verdict linearizable

All settings, workloads, faults, and expectations are described in
docs/reference/scenario.md.`,
	}
}
