package run

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/link"
)

// newLinkCommand returns castaway link, which encodes a scenario as a playground URL.
func newLinkCommand() *cobra.Command {
	var base string
	cmd := &cobra.Command{
		Use:   "link SCENARIO",
		Short: "Print a link to a scenario",
		Long: `Create a link that lets others replay a scenario in the playground or with
castaway open. The link contains the whole scenario, so nothing is uploaded.
Without --base, only the part starting at "#" is printed.

` + cli.ScenarioHelp,
		Example: `  castaway link --base http://localhost:8473/ cas-counter`,
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := cli.FindScenario(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			l, err := link.Make(source.Scenario, cli.Version())
			if err != nil {
				return err
			}

			text := strings.TrimSuffix(base, "#") + l.String()
			if len(text) > link.MaxText {
				return fmt.Errorf("%s: the link has %d characters, but only %d are allowed: share the file instead",
					cli.DisplayName(args[0]), len(text), link.MaxText)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), text)
			return cli.Failure(err)
		},
	}
	cmd.Flags().StringVar(&base, "base", "", "`URL` of the playground, such as http://localhost:8473/")
	return cmd
}

// newOpenCommand returns castaway open, which runs the scenario encoded in a playground URL.
func newOpenCommand() *cobra.Command {
	var text bool
	single := singleRun{name: "link"}
	cmd := &cobra.Command{
		Use:   "open LINK",
		Short: "Replay a link in the terminal, without a browser",
		Long: `Replay a link from the playground or castaway link in the terminal, with the
same output as castaway run. You'll get a warning if the run differs from the
one that was shared, which can happen with links from another Castaway version.

LINK is a URL or just the part starting at "#". Put it in quotes, or pass "-" to
read it from standard input.`,
		Example: `  castaway open "$(castaway link cas-counter)"

  # Turn a link back into a scenario.
  castaway link cas-counter | castaway open --text -`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := parseLink(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			if text {
				_, err = io.WriteString(cmd.OutOrStdout(), l.Scenario.String())
				return cli.Failure(err)
			}

			single.replay = link.NewReplay(l)
			if args[0] != "-" {
				command := "castaway open --text " + syntax.ShellQuote(args[0]) + " | castaway play -"
				single.watch = []terminal.Step{{Purpose: "To watch it", Command: command}}
			}
			return single.execute(cmd, l.Scenario)
		},
	}
	cmd.Flags().BoolVar(&text, "text", false, "print the scenario instead of running it")
	single.register(cmd)
	return cmd
}

// checkReplay reports whether a run matched its link. A different run is only a warning, because the simulator may have
// changed since the link was made.
func checkReplay(r *link.Replay) (linearize.PropertyResult, string) {
	text := r.Describe("castaway " + cli.Version())
	switch {
	case r.IsReproduced():
		return linearize.Holds, text
	case r.Differs:
		return linearize.NotChecked, "warning: " + text
	}
	return linearize.NotChecked, text
}

// parseLink decodes the scenario in a playground URL or URL fragment. If text is "-", the URL is read from stdin.
func parseLink(text string, stdin io.Reader) (*link.Link, error) {
	if text == "-" {
		var err error
		if text, err = cli.ReadText("-", stdin, link.MaxText); err != nil {
			return nil, err
		}
	}

	l, err := link.Parse(text)
	if err != nil {
		return nil, cli.FileError("link", err)
	}
	return l, nil
}
