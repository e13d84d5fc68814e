package run

import "github.com/spf13/cobra"

// newScenarioTopic returns castaway help scenario. Cobra lists a command that can't be run as a help topic.
func newScenarioTopic() *cobra.Command {
	return &cobra.Command{
		Use:     "scenario",
		Aliases: []string{"scenarios"},
		Short:   "How to write a scenario file",
		Long: `A scenario is a text file that describes a cluster, its clients and its faults.
The same text always gives the same run. Save this one, and try castaway run FILE:

  castaway 1                     # the version of the format comes first
  seed 7                         # selects the random choices
  members 3                      # they are called S1, S2 and S3
  network latency 5ms drop 1%
  at 1s client you put x 1       # requests are written as for etcdctl
  at 2s isolate leader
  at 3s heal
  at 4s crash S2
  at 5s restart S2
  at 6s client you@S2 get x      # this request goes to S2
  run 7s                         # the length, in simulated time
  expect value x 1
  expect verdict linearizable

All settings, workloads, faults and expectations are described in
docs/reference/scenario.md.`,
	}
}
