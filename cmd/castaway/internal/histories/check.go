package histories

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// checkFlags are the flags of castaway check.
type checkFlags struct {
	model, format, report string
	checker, order        string
	results, types        string
	initial               []string
	timeout               time.Duration
	steps                 int64
	independent, json     bool
	separateKeys          bool
	quiet, verbose        bool
}

// Commands returns the subcommands that this package implements.
func Commands() []*cobra.Command {
	return []*cobra.Command{newCheckCommand()}
}

func newCheckCommand() *cobra.Command {
	var flags checkFlags
	cmd := &cobra.Command{
		Use:   "check [FILE…]",
		Short: "Check a recorded history for linearizability",
		Long: `Check whether a database gave its clients consistent responses. FILE is a
history, a record of all requests and responses. A history is linearizable if
each request appears to take effect at one instant between its call and its
return. If it isn't, the output lists the operations that conflict.

FILE can contain JSON lines, Jepsen's EDN, or a Jepsen log, or it can be a
report directory from etcd's robustness tests. Without FILE, or with "-", the
history is read from standard input. To try it out, name an example instead of
a file: ` + english.Alternatives(ExampleNames()) + `.

Each FILE is checked by itself, so join the logs of several clients first.
The checker never silently drops a field that could matter: it either uses the
field, refuses the file, or tells you what it assumed.

If the search for a valid order of operations takes too many steps, the verdict
is "undecided". Reaching that limit can take half a minute. There is also no
verdict if nothing in the history could have failed, or a result is ambiguous.

Guide: docs/test/histories.md`,
		Example: `  # Find a stale read.
  castaway check stale

  # Check a history from Jepsen and draw it.
  castaway check lost --report history.html`,
		Annotations: cli.FlagGroups(`Common flags: model initial report json quiet verbose help

Reading the history: format order results types independent separate-keys

The search: timeout steps checker`),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = []string{"-"}
			}
			return runCheck(cmd, args, &flags)
		},
	}

	f := cmd.Flags()
	f.StringVar(&flags.model, "model", "",
		"`name` of the data type that the clients used: "+strings.Join(modelNames(), ", ")+
			" (default: inferred from the history)")
	f.StringVar(&flags.checker, "checker", castawayChecker,
		"`name` of the checker: castaway, or porcupine for a second opinion")
	f.StringArrayVar(&flags.initial, "initial", nil,
		"`value` before the first operation, or KEY=VALUE for one key, or \"observed\" to "+
			"infer it from the responses; can be repeated")
	f.StringVar(&flags.format, "format", "detect", "read this `format`: detect, jsonl, edn, jepsen-log, etcd-report")
	f.StringVar(&flags.order, "order", "",
		"`source` of the order of events: times or lines (default: times, which must agree with the lines)")
	f.StringVar(&flags.results, "results", "",
		"`reading` of true from a set's add or remove, a failed dequeue or pop, and a bank's transfer: strict if "+
			"they describe the contents (so a bank has no overdrafts), or loose (default: both must pass)")
	f.StringVar(&flags.types, "types", "",
		"`reading` of values such as \"7\" and 7: strict if they differ, or loose (default: both must agree)")
	f.DurationVar(&flags.timeout, "timeout", 0, "give up after this `time`, such as 30s (default: no limit)")
	f.Int64Var(&flags.steps, "steps", 0,
		"give up a search after this `number` of steps; unlike --timeout, this gives the same verdict on every machine")
	f.StringVar(&flags.report, "report", "", "also write the verdict and a diagram of the history to this HTML `file`")
	f.BoolVar(&flags.independent, "independent", false,
		"read each value as a pair [key value], as Jepsen's independent generators write it")
	f.BoolVar(&flags.separateKeys, "separate-keys", false,
		"don't keep a client's operations on different keys in order if their times are equal")
	f.BoolVar(&flags.json, "json", false, "print each verdict as a JSON object")
	f.BoolVar(&flags.quiet, "quiet", false, "don't show progress")
	f.BoolVarP(&flags.verbose, "verbose", "v", false, "also print which algorithm reached the verdict")
	return cmd
}

// modelNames returns the valid values of --model, starting with the two etcd models.
func modelNames() []string {
	names := []string{etcdModel, valuesModel}
	for _, m := range model.All {
		names = append(names, m.Name)
	}
	return names
}

// The values of --model for histories of etcd requests, with and without revisions in the responses.
const (
	etcdModel   = "etcd"
	valuesModel = "etcd-no-revisions"
)

// The values of --order, and those of --results and --types.
const (
	timesOrder, linesOrder      = "times", "lines"
	strictReading, looseReading = "strict", "loose"
)

// runCheck checks each history file in args. It returns cli.ErrCheckFailed if any history has a violation, and
// otherwise cli.ErrUndecided if any is undecided. Invalid input stops it immediately.
func runCheck(cmd *cobra.Command, args []string, flags *checkFlags) error {
	if flags.model != "" && !slices.Contains(modelNames(), flags.model) {
		return fmt.Errorf("--model: unknown model %q: use one of %s", flags.model, strings.Join(modelNames(), ", "))
	}
	if flags.checker != castawayChecker && flags.checker != porcupineChecker {
		return fmt.Errorf("--checker: unknown checker %q: use %s or %s",
			flags.checker, castawayChecker, porcupineChecker)
	}
	if !slices.Contains([]string{"", timesOrder, linesOrder}, flags.order) {
		return fmt.Errorf("--order: unknown order %q: use %s or %s", flags.order, timesOrder, linesOrder)
	}
	for _, flag := range [][2]string{{"results", flags.results}, {"types", flags.types}} {
		if !slices.Contains([]string{"", strictReading, looseReading}, flag[1]) {
			return fmt.Errorf("--%s: unknown reading %q: use strict or loose", flag[0], flag[1])
		}
	}

	format, err := history.ParseFormat(flags.format)
	if err != nil {
		return fmt.Errorf("--format: %w", err)
	}
	if flags.steps < 0 || flags.timeout < 0 {
		return errors.New("--steps and --timeout: expected positive values; omit them for the defaults")
	}
	initial, err := model.ParseInitial(flags.initial)
	if err != nil {
		return fmt.Errorf("--initial: %w", err)
	}

	if flags.report != "" && len(args) > 1 {
		return fmt.Errorf("--report: expected a single history, found %d files: call castaway check once for each",
			len(args))
	}
	if flags.report != "" && cli.SameFile(flags.report, args[0]) {
		return fmt.Errorf("--report: %s is the history itself, which the report would overwrite: choose another name",
			flags.report)
	}

	data := cli.Buffered(cmd.OutOrStdout())
	out := terminal.ForResult(cmd, flags.json)
	var verdicts []fileResult
	for _, name := range args {
		c := &fileChecker{
			flags:    flags,
			format:   format,
			initial:  initial,
			name:     name,
			data:     data,
			out:      out,
			ctx:      cmd.Context(),
			progress: cli.NewProgress(cmd.ErrOrStderr(), flags.quiet),
		}
		if len(args) > 1 && !flags.json {
			out.Heading(cli.DisplayName(name))
		}
		err := c.checkFile(cmd.InOrStdin())
		c.progress.Clear()
		if err == nil && len(args) > 1 {
			out.Check(checkResults[c.verdict.result], c.verdict.summary)
		}

		flushErr := cmp.Or(cli.Failure(data.Flush()), out.Flush())
		if err := errors.Join(err, flushErr); err != nil {
			return err
		}
		verdicts = append(verdicts, c.verdict)
	}
	return conclude(out, verdicts, flags,
		cli.GivenFlags(cmd, "model", "checker", "initial", "format", "order", "results", "types", "timeout", "steps",
			"independent", "separate-keys"))
}
