package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/spell"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// Main installs the signal handler, runs the command line of the process, and exits.
func Main(root *cobra.Command) {
	ctx, cancel := context.WithCancelCause(context.Background())
	ctx, found := trackFailure(ctx)
	found.brokenPipes = make(chan os.Signal, 1)
	out := &Output{dst: os.Stdout}
	// After a panic in another goroutine, the runtime would otherwise exit with 2, which blames the user's input.
	debug.SetTraceback("crash")

	exitOnSignal(cancel, out, found)
	os.Exit(Execute(ctx, root, os.Args[1:], os.Stdin, out, os.Stderr))
}

// Execute runs a command line, prints its error, if any, and returns the exit status.
func Execute(ctx context.Context, root *cobra.Command, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root.SilenceErrors, root.SilenceUsage = true, true
	root.SetFlagErrorFunc(flagError)
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), "Flags:\n{{.LocalFlags.FlagUsages", "{{flagHelp ."))
	rejectUnknownTopics(root)
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)

	ctx, found := trackFailure(ctx)
	err := executeAndRecover(ctx, root)
	if err != nil && !errors.As(err, new(ExitStatus)) {
		fmt.Fprintln(stderr, escape.Terminal(err.Error())) //nolint:errcheck // nowhere to report it
	}
	return found.override(StatusOf(err))
}

// executeAndRecover runs root and converts a panic to StatusBug. An unrecovered panic would exit with status 2, which
// castaway reserves for invalid input.
func executeAndRecover(ctx context.Context, root *cobra.Command) (err error) {
	defer func() {
		if p := recover(); p != nil {
			root.PrintErrf("panic: %v\n\n%s\nCastaway has a bug: "+
				"please report it with the command, its input, and the version, %s\n", p, debug.Stack(), Version())
			err = ExitStatus(StatusBug)
		}
	}()
	return root.ExecuteContext(ctx)
}

// Version returns the main module's version from the build information, or "(devel)" if there is none.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Main.Version == "" {
		return "(devel)"
	}
	return info.Main.Version
}

// ArgCount requires between minArgs and maxArgs positional arguments. A negative maxArgs means no limit.
func ArgCount(minArgs, maxArgs int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch n := len(args); {
		case n >= minArgs && (n <= maxArgs || maxArgs < 0):
			return nil
		case cmd.HasSubCommands():
			return unknownName(cmd, "command", args[0])
		default:
			return fmt.Errorf("expected %q, found %s: see %s --help",
				usage(cmd), english.Count(n, "argument"), cmd.CommandPath())
		}
	}
}

// GivenFlags returns the arguments with which another command gets the same values for the named flags, such as
// "--model", "register". It skips the flags that the user has not set.
func GivenFlags(cmd *cobra.Command, names ...string) (args []string) {
	for _, name := range names {
		flag := cmd.Flags().Lookup(name)
		if !flag.Changed {
			continue
		}

		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch {
			case flag.NoOptDefVal == "": // the flag needs a value
				args = append(args, "--"+name, value)
			case value == flag.NoOptDefVal: // a switch that is on
				args = append(args, "--"+name)
			}
		}
	}
	return args
}

// usage returns the command line of a command, such as "castaway run FILE".
func usage(cmd *cobra.Command) string { return cmd.Parent().CommandPath() + " " + cmd.Use }

// unknownName returns the error for a subcommand or a help topic of cmd that does not exist.
func unknownName(cmd *cobra.Command, kind, name string) error {
	cmd.SuggestionsMinimumDistance = 2
	near := cmd.SuggestionsFor(name)
	for _, topic := range cmd.Commands() { // Cobra suggests only commands that can be run
		if topic.IsAdditionalHelpTopicCommand() && spell.Distance(name, topic.Name()) <= 2 {
			near = append(near, topic.Name())
		}
	}
	if len(near) > 0 {
		return fmt.Errorf("unknown %s %q: did you mean %q?", kind, name, near[0])
	}
	return fmt.Errorf("unknown %s %q: see %s --help", kind, name, cmd.CommandPath())
}

// rejectUnknownTopics makes "help TOPIC" fail if there is no such topic. Cobra would print some other help instead.
func rejectUnknownTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, err := root.Find([]string{"help"})
	if err != nil || help == root { // a command without subcommands has no help command
		return
	}

	help.Args = func(_ *cobra.Command, args []string) error {
		parent, rest, err := root.Find(args)
		if err != nil || len(rest) == 0 {
			return err
		}
		return unknownName(parent, "help topic", rest[0])
	}
}

// flagError appends "see COMMAND --help" to err, an error from parsing the flags of cmd.
func flagError(cmd *cobra.Command, err error) error {
	return fmt.Errorf("%w: see %s --help", err, cmd.CommandPath())
}
