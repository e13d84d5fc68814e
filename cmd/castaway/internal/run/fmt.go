package run

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// formatter holds the flags of castaway fmt.
type formatter struct {
	list, write bool
}

func newFmtCommand() *cobra.Command {
	var f formatter
	cmd := &cobra.Command{
		Use:   "fmt FILE…",
		Short: "Format scenario files, or print an example to copy",
		Long: `Format scenario files, as gofmt does for Go. Words are separated by one space,
and times and commands get their standard spelling. Comments, blank lines, and
the order of lines are kept. FILE can be "-" for standard input or, without -l
and -w, the name of an example.`,
		Example: `  # Copy an example so you can edit it.
  castaway fmt calm > mine.scenario

  # Format files in place.
  castaway fmt -w *.scenario`,
		Args: cli.ArgCount(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range args {
				if err := f.format(name, cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()); err != nil {
					return err
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVarP(&f.list, "list", "l", false, "only print the names of the files that need formatting")
	cmd.Flags().BoolVarP(&f.write, "write", "w", false, "write the result to the files instead of printing it")
	return cmd
}

// format formats the scenario in fileName, or in stdin if fileName is "-". Like gofmt, it prints the result to stdout
// unless -l or -w is set.
func (f *formatter) format(fileName string, stdin io.Reader, stdout, stderr io.Writer) error {
	if f.write && fileName == "-" {
		return fmt.Errorf("-w: the standard input can't be written: omit -w, or name a file")
	}
	if !f.write && !f.list {
		source, err := cli.FindScenario(fileName, stdin)
		if err != nil {
			return err
		}
		warnOfQuoting(stderr, source.Name, source.Scenario)
		_, err = fmt.Fprint(stdout, source.Format())
		return cli.Failure(err)
	}

	s, err := cli.ReadScenario(fileName, stdin)
	if err != nil {
		return err
	}

	// String returns the text as it was read, and Format its canonical form.
	formatted := s.Format()
	isCanonical := formatted == s.String()
	if f.list && !isCanonical {
		if _, err := fmt.Fprintln(stdout, escape.Line(fileName)); err != nil {
			return cli.Failure(err)
		}
	}

	if !f.write || isCanonical {
		return nil
	}
	warnOfQuoting(stderr, fileName, s)
	info, err := os.Stat(fileName)
	if err != nil {
		return cli.Failure(err)
	}
	return cli.Failure(cli.WriteFile(fileName, []byte(formatted), info.Mode().Perm()))
}

// warnOfQuoting names the typographic words that formatting puts in quotes, since a run will no longer report them.
func warnOfQuoting(stderr io.Writer, fileName string, s *scenario.Scenario) {
	for _, c := range s.TypographyChecks() {
		warning := fmt.Sprintf("%s: warning: %s, which is now in quotes: check that you meant it",
			cli.DisplayName(fileName), c.Summary)
		fmt.Fprintln(stderr, escape.Line(warning)) //nolint:errcheck // nowhere to report it
	}
}
