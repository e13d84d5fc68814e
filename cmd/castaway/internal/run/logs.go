package run

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/teach/logtable"
	"github.com/castaway-kv/castaway/teach/logtable/enact"
)

// newLogsCommand returns castaway logs, which answers three questions about a table of logs.
func newLogsCommand() *cobra.Command {
	var asJSON, asScenario bool
	cmd := &cobra.Command{
		Use:   "logs TABLE",
		Short: "Analyze a set of Raft logs",
		Long: `Answer three questions about a set of Raft logs: are they possible, who could
win the next election, and which entries are safe? Whenever the answer is that
something can happen, the simulator confirms it with a run.

An entry is safe if every future leader will have it, even if it isn't committed
yet. If you mark a leader with "@", you'll also see which entries it may commit.

TABLE has one row for each of 3 to 7 members, listing the term of each entry.
Separate the rows with "|" or line breaks. Put the table in quotes, or pass "-"
to read it from standard input.

  1 1 4      a log of up to 20 entries, with terms from 1 to 99
  1 1 4 @5   this member won term 5, and there has been no leader since
  -          an empty log
  *          an unknown log (only the first question is answered then)

Logs that can't occur count as a failure.

Guide: docs/learn/logs.md`,
		Example: `  # Figure 8 (c) of the Raft paper.
  castaway logs '1 2 4 @4 | 1 2 | 1 2 | 1 | 1 3'

  # Replay how some logs arise.
  castaway logs --scenario '1 2 | 1 2 | 1 3' | castaway run -`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			table, err := readTable(args[0], cmd.InOrStdin())
			if err != nil {
				return err
			}
			s := logtable.Solve(table)
			p := terminal.ForResult(cmd, asJSON || asScenario)

			history, err := confirm(s)
			if err != nil {
				return p.Conclude(cli.ExitStatus(cli.StatusBug), err.Error())
			}

			if s.Reason != nil { // the logs can't occur
				cli.MarkFailed(cmd.Context())
			}

			switch {
			case asJSON:
				err = json.NewEncoder(cmd.OutOrStdout()).Encode(newLogsJSON(s))
			case asScenario && history != nil:
				_, err = io.WriteString(cmd.OutOrStdout(), history.Scenario.String())
			default:
				printSolution(p, s)
			}
			return cmp.Or(cli.Failure(err), p.Flush())
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the answers as JSON")
	cmd.Flags().BoolVar(&asScenario, "scenario", false, "print a scenario that leads to the logs")
	cmd.MarkFlagsMutuallyExclusive("json", "scenario")
	cmd.SetFlagErrorFunc(explainTableAsFlag)
	return cmd
}

// explainTableAsFlag helps with a table whose first log is empty, because "- | 1 | 1" is parsed as a flag.
func explainTableAsFlag(cmd *cobra.Command, err error) error {
	const rowSeparators = "|;\n" // the error quotes the argument, and no real flag has one of these
	if strings.ContainsAny(err.Error(), rowSeparators) {
		return fmt.Errorf(`a table that begins with "-" needs "--" before it: %s -- '- | 1 | 1'`, cmd.CommandPath())
	}
	return cmd.Parent().FlagErrorFunc()(cmd, err)
}

// readTable parses text, or else the standard input if text is "-".
func readTable(text string, stdin io.Reader) (logtable.Table, error) {
	if text == "-" {
		var err error
		if text, err = cli.ReadText("-", stdin, logtable.MaxTextBytes); err != nil {
			return logtable.Table{}, err
		}
	}
	return logtable.Parse(text)
}

// confirm performs each run that the solver has planned on the simulator. It returns the run that leads to the table,
// or nil if the logs can't occur.
func confirm(s *logtable.Solution) (*enact.Run, error) {
	if s.Reason != nil {
		return nil, nil
	}
	for _, member := range slices.Sorted(maps.Keys(s.Futures)) {
		if _, err := enact.Future(s, member); err != nil {
			return nil, err
		}
	}
	return enact.History(s)
}

// logsJSON is the output of --json; see docs/learn/logs.md.
type logsJSON struct {
	Possible bool   `json:"possible"`
	Reason   string `json:"reason,omitempty"`
	// Winners and Safe are null if they depend on a hidden log. Impossible logs have no winner and no safe entry.
	Winners []string `json:"winners"`
	Safe    *int     `json:"safe"`
	// Committable is present only if the table marks a leader and Safe depends on no hidden log.
	Committable *int `json:"committable,omitempty"`
}

func newLogsJSON(s *logtable.Solution) logsJSON {
	j := logsJSON{Possible: s.Reason == nil}
	if s.Reason != nil {
		j.Reason = s.Reason.String()
	}
	if s.Reason != nil || s.HasFuture() {
		j.Winners = logtable.Names(s.Winners)
		j.Safe = new(len(s.Safe))
	}
	if s.HasFuture() && s.Leader != logtable.Nobody {
		j.Committable = new(len(s.Committable))
	}
	return j
}

func printSolution(p *terminal.Printer, s *logtable.Solution) {
	printLogs(p, s)

	if s.Reason != nil {
		p.Answer(logtable.PossibleQuestion + " " + s.DescribePossible().Claim)
		p.Text(s.Reason.String())
		return
	}

	printAnswer(p, logtable.PossibleQuestion, s.DescribePossible())
	var steps [][]string
	logs := make([]logtable.Log, len(s.Logs))
	for _, step := range s.History {
		steps = append(steps, []string{step.Describe(logs)})
		logs = step.Logs
	}
	p.Table(nil, steps)

	if s.HasFuture() {
		printAnswer(p, logtable.WinnersQuestion, s.DescribeWinners())
		printAnswer(p, logtable.SafeQuestion, s.DescribeSafe())
		if commit := s.DescribeCommit(); commit != "" {
			p.Text(commit)
		}
	} else {
		p.Break()
		p.Text(s.WhyNoFuture())
	}

	p.Break()
	p.Item(terminal.Span{}, terminal.Span{Text: logtable.Assumptions, Style: terminal.Routine})
	if len(s.History) > 0 {
		command := "castaway logs --scenario -- " + syntax.ShellQuote(s.String()) + " | castaway play -"
		p.Suggest(terminal.Step{Purpose: "To watch these logs arise", Command: command})
	}
}

func printAnswer(p *terminal.Printer, question string, answer logtable.Statement) {
	p.Answer(question + " " + answer.Claim)
	p.Text(answer.Why)
}

// The signs after the term of an entry. A safe entry has none.
const (
	openSign   = "?"
	doomedSign = "x"
	markedSign = "!"
)

var signMeanings = []struct{ sign, meaning string }{
	{openSign, logtable.OpenMeaning},
	{doomedSign, logtable.DoomedMeaning},
	{markedSign, "an entry that the explanation refers to"},
}

// printLogs prints the table of s, with a sign at each entry that is marked or not safe, and a legend for the signs.
// The marked entries are those to which the reason for an impossible table refers.
func printLogs(p *terminal.Printer, s *logtable.Solution) {
	columns := 1
	for _, l := range s.Logs {
		columns = max(columns, len(l))
	}

	header := []string{"index"}
	for column := range columns {
		header = append(header, strconv.Itoa(column+1))
	}
	if s.HasFuture() {
		header = append(header, "votes")
	}

	var rows [][]string
	isUsed := map[string]bool{}
	for m, l := range s.Logs {
		row := make([]string, len(header))
		row[0] = logtable.Name(m)
		if m == s.Leader {
			row[0] += fmt.Sprint(" @", s.Term)
		}
		if slices.Contains(s.Hidden, m) {
			row[1] = "*"
		}
		for column, term := range l.Terms() {
			sign := signOf(s, logtable.Cell{Member: m, Column: column})
			isUsed[sign] = true
			row[1+column] = strconv.Itoa(term) + sign
		}
		if s.HasFuture() {
			row[1+columns] = fmt.Sprintf("%d of %d", len(s.Voters(m)), len(s.Logs))
		}
		rows = append(rows, row)
	}
	p.Table(header, rows)

	var legend []string
	for _, m := range signMeanings {
		if isUsed[m.sign] {
			legend = append(legend, m.sign+" "+m.meaning)
		}
	}
	if len(legend) > 0 {
		p.Item(terminal.Span{Text: "  "}, terminal.Span{Text: strings.Join(legend, "    "), Style: terminal.Routine})
	}
}

func signOf(s *logtable.Solution, c logtable.Cell) string {
	switch {
	case s.Reason != nil && slices.Contains(s.Reason.Cells, c):
		return markedSign
	case !s.HasFuture():
		return ""
	case s.FateOf(c) == logtable.Open:
		return openSign
	case s.FateOf(c) == logtable.Doomed:
		return doomedSign
	}
	return ""
}
