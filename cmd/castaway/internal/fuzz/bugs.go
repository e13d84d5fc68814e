package fuzz

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/lessons"
)

// newBugsCommand returns castaway bugs, which lists the known bugs that can be injected into a simulation.
func newBugsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bugs",
		Short: "List known bugs of Raft and etcd",
		Long: `List the known bugs of Raft and etcd that the simulator can reproduce. Each line
has the bug's name, the property that the bug violates, and a summary.

To inject a bug into a simulated cluster, add the line "bug NAME" to a scenario.

Guide: docs/learn/bugs.md`,
		Example: `  castaway bugs
  castaway bugs show commit-old-term`,
		Args: cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			table := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			for _, b := range bugs.All() {
				//nolint:errcheck // table.Flush below reports write errors
				fmt.Fprintf(table, "%s\t%s\t%s\n", b.Name, b.Violates, b.Summary)
			}
			return cli.Failure(table.Flush())
		},
	}
	cmd.AddCommand(newShowBugCommand(), newChallengeCommand())
	return cmd
}

func newShowBugCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show NAME",
		Short: "Describe a bug, and print a scenario that shows it",
		Long: `Explain a known bug, list reports of the same or a related bug in other
projects, and print a scenario that triggers it. castaway bugs lists the names.`,
		Example: `  castaway bugs show commit-old-term`,
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := findBug(args[0])
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), formatBug(&b))
			return cli.Failure(err)
		},
	}
}

// newChallengeCommand returns castaway bugs challenge, which prints an exercise scenario with a hidden bug.
func newChallengeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "challenge NAME",
		Short: "Print an exercise: a cluster with a hidden bug",
		Long: `Make homework from a known bug. The command prints a scenario that has no
faults, and hides the bug under a code name. Students must find faults that make
the cluster violate a safety property.

The command refuses a bug that is too easy, because a generic series of faults
exposes it.`,
		Example: `  # Create the exercise, make a link for the students, and grade their runs.
  castaway bugs challenge commit-old-term > challenge.scenario
  castaway link challenge.scenario
  castaway grade challenge.scenario submissions/`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := findBug(args[0]); err != nil {
				return err
			}
			challenge, err := lessons.Challenge(args[0])
			if err != nil {
				return err
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), challenge)
			return cli.Failure(err)
		},
	}
}

// findBug looks up an injectable bug by name. If there is none, the error tells the user how to list the bugs.
// It refuses a challenge's alias, for which a command would print the name or a solution.
func findBug(name string) (bugs.Bug, error) {
	b, ok := bugs.Find(name)
	if !ok || rule.IsStatement(name) {
		return b, fmt.Errorf("there is no bug %q: castaway bugs lists all of them", name)
	}
	if name != b.Name {
		return bugs.Bug{}, fmt.Errorf("%s is the hidden bug of a challenge: find it in the playground", name)
	}
	return b, nil
}

// formatBug returns the example scenario that reproduces b, preceded by comments that describe the bug.
func formatBug(b *bugs.Bug) string {
	var text strings.Builder
	line := func(label, value string) {
		if value != "" {
			fmt.Fprintf(&text, "# %-8s %s\n", label, value)
		}
	}

	// The version must stay in the first line, above the comments.
	source, ok := examples.Bug(b.Name)
	rest, _ := strings.CutPrefix(source, "castaway 1\n")
	if ok {
		text.WriteString("castaway 1\n")
	}

	line("bug", b.Name)
	line("summary", b.Summary)
	for _, s := range bugs.Sources()[b.Name] {
		line("source", fmt.Sprintf("%s: %s. %s %s", s.Label(), s.Name, s.Note, s.URL))
	}
	line("rule", b.Rule)
	line("violates", b.Violates+": "+check.Meaning(b.Violates))
	if b.BeyondModel {
		line("model", "beyond the fault model: correct rules don't survive this either")
	}
	line("note", b.Note)
	if !ok {
		line("scenario", "none yet: see docs/learn/bugs.md")
	}
	return text.String() + rest
}
