// Command castaway runs and shows simulated clusters of a replicated key-value
// store.
package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/cluster"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/fuzz"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/run"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/serve"
)

func main() {
	if serve.RunsAsEtcd() {
		os.Args = slices.Insert(os.Args, 1, "serve")
	}
	cli.Main(newRootCommand())
}

func newRootCommand() *cobra.Command {
	firstStep := "castaway play."
	if !play.HasPlayground() {
		firstStep = "castaway cluster.\nThis binary was built without the playground."
	}
	root := &cobra.Command{
		Use:   "castaway",
		Short: "A laboratory for replicated key-value stores with etcd's semantics",
		Long: `Castaway is a key-value store with etcd's API, and a simulator for clusters of it.
Use it to learn how Raft works, to test how a program copes with etcd's failures,
or to replace a single etcd server.

Paths such as docs/ and examples/ in this help refer to Castaway's repository.
The playground also shows the guides, under "Docs".

To see a cluster at work, begin with ` + firstStep + `

Exit status, unless the command says otherwise:
  0    success
  1    a check failed, or the command could not do its work (a port in use, say)
  2    invalid input
  3    there is no verdict, for example because a check reached its limit
  4    Castaway has a bug
  130  an interrupt (Ctrl-C) ended the command
  143  SIGTERM ended the command`,
		Args: cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	commands := slices.Concat(play.Commands(), run.Commands(), histories.Commands(), fuzz.Commands(), serve.Commands())
	root.AddCommand(commands...)
	root.AddCommand(cluster.NewCommand(), cluster.NewEventuallyCommand(), newVersionCommand())
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, cmd := range root.Commands() {
			if slices.Contains(group.commands, cmd.Name()) {
				cmd.GroupID = group.title
			}
		}
	}
	return root
}

// helpGroups are the sections of castaway --help.
var helpGroups = []struct {
	title    string
	commands []string
}{
	{"Learn", []string{"play", "run", "link", "open", "diff", "fmt", "bugs", "exercises", "grade"}},
	{"Test", []string{"check", "cluster", "eventually", "fuzz"}},
	{"Serve", []string{"serve", "verify", "repair", "restore"}},
}

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "castaway %s %s %s/%s\n",
				cli.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}
