// Command castaway runs and shows simulated clusters of a replicated key-value
// store.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/web"
)

// Exit statuses of all commands.
const (
	statusOK = 0
	// statusFailed: an expectation or verdict does not hold, or the environment prevents
	// the command from doing its work.
	statusFailed = 1
	// statusBadInput: a flag, an argument or a scenario is invalid.
	statusBadInput = 2
)

// errBroken ends a command whose output already says what does not hold.
var errBroken = errors.New("an expectation or verdict does not hold")

// failure is an error that the input has not caused.
type failure struct{ error }

func (f failure) Unwrap() error { return f.error }

func main() {
	ctx, cancel := context.WithCancel(context.Background())
	out := &output{to: os.Stdout}
	endOnSignal(cancel, out)
	os.Exit(run(ctx, os.Args[1:], os.Stdin, out, os.Stderr))
}

// run does the work of main and returns the exit status.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := newRoot()
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := executeCommand(ctx, root)
	switch {
	case err == nil:
		return statusOK
	case errors.Is(err, errBroken):
		return statusFailed
	case errors.Is(err, errUndecided):
		return statusUndecided
	}
	fmt.Fprintln(stderr, err) //nolint:errcheck // there is no place to report it
	if errors.As(err, new(failure)) {
		return statusFailed
	}
	return statusBadInput
}

// executeCommand runs a command. A panic becomes a failure, because Go's exit status for it would mean
// invalid input.
func executeCommand(ctx context.Context, root *cobra.Command) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = failure{fmt.Errorf("panic: %v\n\n%s\nThis is a bug in Castaway %s: please report it with the command and its input",
				p, debug.Stack(), version())}
		}
	}()
	return root.ExecuteContext(ctx)
}

// hasPlayground reports whether the playground is built in. If not, help does not offer it.
func hasPlayground() bool {
	_, built := web.Page()
	return built
}

func newRoot() *cobra.Command {
	firstStep := "castaway play."
	if !hasPlayground() {
		firstStep = "castaway cluster. This binary was built without the playground."
	}
	root := &cobra.Command{
		Use:   "castaway",
		Short: "A laboratory for replicated key-value stores with etcd's semantics",
		Long: `Castaway simulates clusters of a replicated key-value store, injects faults, and
checks whether the answers that clients got are linearizable. To see a cluster at
work, begin with ` + firstStep + `

Exit status, unless the command says otherwise:
  0    everything holds
  1    an expectation or verdict does not hold, or the command can't do its work,
       for example because a port is in use
  2    invalid input
  3    a check ended undecided
  130  an interrupt (Ctrl-C) ended the command
  143  SIGTERM ended the command`,
		Args:          arguments(0, 0),
		SilenceErrors: true,
		SilenceUsage:  true,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetFlagErrorFunc(flagError)
	root.AddCommand(newRun(), newLink(), newOpen(), newDiff(), newCheck(), newBugs(), newGrade(), newFuzz(), newFmt(), newPlay(), newServe(), newCluster(), newVerify(), newRepair(), newRestore(), newVersion())
	return root
}
