package fuzz

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/teach/lessons"
)

// newBugsCommand returns castaway bugs, which lists the known bugs that can be injected into a simulation.
func newBugsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "bugs [NAME]",
		Short: "List known Raft and etcd bugs, or describe one",
		Long: `List the known Raft and etcd bugs that the simulator can reproduce, grouped by
symptom. With NAME, describe that bug and where it has occurred.

Each bug has a scenario of the same name, which you can pass to castaway run and
other commands. To inject a bug into your own scenario, add the line "bug NAME".

Guide: docs/learn/examples.md`,
		Example: `  castaway bugs
  castaway bugs commit-old-term`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			out := terminal.New(cmd.OutOrStdout())
			if len(args) == 0 {
				printBugList(out)
				return out.Flush()
			}

			b, err := findBug(args[0])
			if err != nil {
				return err
			}
			printBug(out, &b)
			return out.Flush()
		},
	}
	cmd.AddCommand(newShowBugCommand(), newChallengeCommand())
	return cmd
}

// printBugList prints the name and the summary of each bug.
func printBugList(out *terminal.Printer) {
	for _, symptom := range bugs.Symptoms() {
		var rows [][]string
		for _, b := range symptom.Bugs() {
			rows = append(rows, []string{b.Name, b.Summary})
		}
		out.Heading(symptom.Title)
		out.Table(nil, rows)
	}

	const example = "commit-old-term"
	out.Answer(english.Count(len(bugs.All()), "known bug") + ".")
	out.Suggest(terminal.Castaway("To read about one", "bugs", example))
	out.Suggest(terminal.Castaway("To run one", "run", example))
}

// printBug prints what is known about b, and the commands that show it.
func printBug(out *terminal.Printer, b *bugs.Bug) {
	out.Heading(b.Name)
	out.Text(b.Summary)
	out.Break()
	out.Textf("It violates %s, which requires: “%s”", b.Violates, check.Meaning(b.Violates))
	if b.BeyondModel {
		out.Text("It is beyond the fault model: even a correct Raft can't survive it.")
	}
	out.Text(b.Note)

	for _, s := range bugs.Sources()[b.Name] {
		out.Break()
		out.Textf("%s: %s. %s", english.Capitalize(s.Label()), s.Name, s.Note)
		out.Verbatim(s.URL)
	}

	out.Break()
	out.Suggest(terminal.Castaway("To run it", "run", b.Name))
	out.Suggest(play.Steps("To watch it", []string{b.Name})...)
}

// newShowBugCommand returns castaway bugs show, which prints the scenario of a bug.
func newShowBugCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show NAME",
		Short:   "Print the scenario that shows a bug",
		Long:    `Print the scenario that triggers a known bug so that you can read or edit it.`,
		Example: `  castaway bugs show commit-old-term > bug.scenario`,
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			b, err := findBug(args[0])
			if err != nil {
				return err
			}
			text, _ := examples.Bug(b.Name) // a test checks that each bug has one
			if _, err := io.WriteString(cmd.OutOrStdout(), text); err != nil {
				return cli.Failure(err)
			}

			out := terminal.New(cmd.ErrOrStderr())
			out.Suggest(play.Steps("To watch it", []string{b.Name})...)
			return out.Flush()
		},
	}
}

// newChallengeCommand returns castaway bugs challenge, which prints an exercise scenario with a hidden bug.
func newChallengeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "challenge NAME",
		Short: "Print an exercise: a cluster with a hidden bug",
		Long: `Turn a known bug into homework. This command prints a scenario that contains the
bug, hidden under a code name, but no faults. Students have to find faults that
make the cluster violate a safety property.

A bug is rejected as too easy if a generic series of faults exposes it.`,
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
		advice := "castaway bugs lists all of them"
		if near := syntax.Nearest(name, slices.Sorted(maps.Keys(examples.Bugs()))); near != "" {
			advice = "did you mean " + near + "?"
		}
		return b, fmt.Errorf("there is no bug %q: %s", name, advice)
	}
	if name != b.Name {
		return bugs.Bug{}, fmt.Errorf("%s is the hidden bug of a challenge: find it in the playground", name)
	}
	return b, nil
}
