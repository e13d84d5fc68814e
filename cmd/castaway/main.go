// Command castaway runs and shows simulated clusters of a replicated key-value
// store.
package main

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/cluster"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/fuzz"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/run"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/serve"
)

func main() {
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == "etcd" { // a link that stands in for etcd
		os.Args = slices.Insert(os.Args, 1, "serve")
	}
	cli.Main(newRootCommand())
}

func newRootCommand() *cobra.Command {
	cobra.EnableCommandSorting = false // the help keeps the order of helpGroups
	root := &cobra.Command{
		Use:   "castaway",
		Short: "A laboratory for replicated key-value stores with etcd's semantics",
		Long: `Castaway is a key-value store with etcd's API, plus a cluster simulator.

` + firstSteps(),
		Version: fmt.Sprintf("%s %s %s/%s", cli.Version(), runtime.Version(), runtime.GOOS, runtime.GOARCH),
		Args:    cli.ArgCount(0, 0),
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate("castaway {{.Version}}\n")
	root.Flags().Bool("version", false, "print the version") // Cobra's own flag would also take -v
	root.SetUsageTemplate("{{if .HasParent}}" + root.UsageTemplate() + "{{else}}" + rootUsage + "{{end}}")

	commands := slices.Concat(play.Commands(), run.Commands(), histories.Commands(), fuzz.Commands(), serve.Commands())
	commands = append(commands, grade.Commands()...)
	commands = append(commands, cluster.NewCommand(), cluster.NewEventuallyCommand(), newVersionCommand())
	for _, group := range helpGroups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, name := range group.commands {
			cmd := commands[slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name })]
			cmd.GroupID = group.title
			root.AddCommand(cmd)
		}
	}

	ungrouped := slices.DeleteFunc(commands, (*cobra.Command).HasParent) // such as version and the help topics
	root.AddCommand(ungrouped...)
	return root
}

// firstSteps returns the commands with which the help begins.
func firstSteps() string {
	first := "  castaway play              break a cluster in your browser\n"
	if !play.HasPlayground() {
		first = ""
	}
	return first + `  castaway run cas-counter   simulate and check a cluster with faults
  castaway serve             replace a single etcd server`
}

// rootUsage is the template for the rest of castaway --help, which has to fit on a screen.
const rootUsage = `{{range $group := .Groups}}{{.Title}}
{{range $.Commands}}{{if and (eq .GroupID $group.ID) .IsAvailableCommand}}  {{rpad .Name 11}} {{.Short}}
{{end}}{{end}}
{{end}}In Go tests, use the packages etcdtest (for etcd clients), fuzz/simtest (for
state machines), and rafttest (for your own Raft).

More: castaway help COMMAND, help scenario, help examples, completion, --version
Exit statuses: docs/reference/cli.md (paths refer to Castaway's repository)
`

// helpGroups are the sections of castaway --help.
var helpGroups = []struct {
	title    string
	commands []string
}{
	{"Test", []string{"run", "cluster", "eventually", "check", "fuzz"}},
	{"Learn and teach", []string{"play", "bugs", "logs", "exercises", "grade"}},
	{"Edit and share scenarios", []string{"fmt", "diff", "link", "open"}},
	{"Serve", []string{"serve", "verify", "repair", "restore"}},
}

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), "castaway", cmd.Root().Version)
			return cli.Failure(err)
		},
	}
}
