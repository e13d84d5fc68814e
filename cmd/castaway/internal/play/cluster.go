package play

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// clusterOptions are the flags of castaway cluster.
type clusterOptions struct {
	members    int
	port       uint16
	seed       string
	duration   time.Duration
	save       string // output file for a scenario that reproduces the run, or "" for none
	record     string // output file for the history of client operations, or "" for none
	playground bool   // whether to also serve the browser UI
	noOpen     bool   // whether to skip launching a browser for the UI
	// bug names the bug that the scenario file injects into the cluster, or is "".
	bug string
}

// newClusterCommand returns castaway cluster, which serves a simulated cluster to real etcd clients.
func newClusterCommand() *cobra.Command {
	var o clusterOptions
	cmd := &cobra.Command{
		Use:   "cluster [FILE]",
		Short: "Serve a simulated cluster to real clients, and inject faults",
		Long: `Serve a simulated cluster of etcd members on this machine, in real time. etcdctl
and programs in every language can use it as they use etcd. Its members fail as a
scenario says (FILE), at random (--seed), or as you type:

  isolate leader      crash S2          restart
  heal                pause S1          disconnect c1
  help                status            quit

docs/reference/scenario.md describes these actions. c1 is the first connection of a client.
At the end, the clients' history is checked. No data is kept.

Exit status: 0 if the verdict holds, 1 if not, 2 for invalid input.`,
		Example: "  castaway cluster --members 5 --seed 7",
		Args:    cli.ArgCount(0, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			config, err := o.config(args, cmd.InOrStdin())
			if err != nil {
				return err
			}
			console := cmd.InOrStdin()
			if len(args) > 0 && args[0] == "-" {
				console = strings.NewReader("") // stdin was consumed by the scenario
			}
			cli.SetGracefulShutdown(true)
			return o.run(cmd.Context(), config, console, cmd.OutOrStdout())
		},
	}
	flags := cmd.Flags()
	flags.IntVar(&o.members, "members", 3, "`number` of members, unless FILE is given")
	flags.Uint16Var(&o.port, "port", 2379, "`port` of the first member; the others follow; 0 selects free ports")
	flags.StringVar(&o.seed, "seed", "", "inject random faults, seeded by this `number`")
	flags.DurationVar(&o.duration, "for", 0, "end after this `time`; without it, Ctrl-C or quit ends the cluster")
	flags.StringVar(&o.save, "save", "", "save the run to this `file`, as a scenario that replays it")
	flags.StringVar(&o.record, "record", "",
		"write all requests and responses to this `file`, which castaway check reads")
	flags.BoolVar(&o.playground, "page", false,
		"show the cluster and its clients in the playground, to inject faults there")
	flags.BoolVar(&o.noOpen, "no-open", false, "with --page: do not open a browser")
	flags.Lookup("page").Hidden = !HasPlayground()
	flags.Lookup("no-open").Hidden = !HasPlayground()
	return cmd
}

// config returns the simulator configuration from the scenario file in args, or else from --members, with --seed
// applied.
func (o *clusterOptions) config(args []string, stdin io.Reader) (raftsim.Config, error) {
	if o.members < 1 || o.members > action.MaxMembers {
		return raftsim.Config{}, fmt.Errorf("--members: expected a number from 1 to %d, found %d",
			action.MaxMembers, o.members)
	}
	c := simserver.DefaultConfig(o.members)
	// Every parsed scenario has a client for interactively typed commands. Add that client here too, so that a run
	// saved as a scenario replays identically.
	c.Clients = []raftsim.Client{{Name: scenario.ConsoleClient, Manual: true, Timeout: unit.Second}}
	if len(args) > 0 {
		s, err := cli.ReadScenario(args[0], stdin)
		if err != nil {
			return c, err
		}
		c, o.bug = simserver.ScenarioConfig(s), s.Bug()
	}
	if o.seed != "" {
		n, err := strconv.ParseUint(o.seed, 10, 64)
		if err != nil {
			return c, fmt.Errorf("--seed: expected a number from 0 to 18446744073709551615, found %q", o.seed)
		}
		c.Seed = n
	}
	return c, nil
}
