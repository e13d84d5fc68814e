// Package tables is the engine of the playground's page for tables of logs. It converts between the page's JSON and
// package logtable.
//
// A table's history is a run that leads to its logs. A member's future is a run that continues from the table until
// that member has won an election, and has copied its log to everybody.
package tables

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/teach/logtable"
	"github.com/castaway-kv/castaway/teach/logtable/enact"
)

// Do executes a command. The commands come from the page's address, so any of them may be invalid.
func Do(c *Command) Response {
	r, err := execute(c)
	if err != nil {
		return Response{Problem: err.Error()}
	}
	return r
}

func execute(c *Command) (Response, error) {
	if c.Kind == CmdPractice {
		return practise(c)
	}

	t, err := logtable.Parse(c.Text)
	if err != nil {
		return Response{}, err
	}
	s := logtable.Solve(t)

	var r Response
	switch c.Kind {
	case CmdSolve:
		r = Response{Table: tableOf(s), Answers: answersOf(s)}
	case CmdHistory:
		r.Run, err = runHistory(s)
	case CmdFuture:
		r.Run, err = runFuture(s, c.Member, c.Entry)
	default:
		err = fmt.Errorf("there is no command %q", c.Kind)
	}
	return r, err
}

func practise(c *Command) (Response, error) {
	seed, err := logtable.ParseSeed(c.Seed)
	if err != nil {
		return Response{}, err
	}
	p, err := logtable.Practice(logtable.Level(c.Level), seed)
	if err != nil {
		return Response{}, err
	}

	r := Response{Table: tableOf(p.Solution), Asks: &p.Asks}
	if c.Attempt != nil {
		r.Feedback = new(p.Check(*c.Attempt))
		r.Answers = answersOf(p.Solution)
	}
	return r, nil
}

func tableOf(s *logtable.Solution) *Table {
	t := &Table{}
	for m, l := range s.Logs {
		row := Row{Terms: l.Terms(), IsHidden: slices.Contains(s.Hidden, m)}
		if m == s.Leader {
			row.LeadsTerm = s.Term
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func answersOf(s *logtable.Solution) *Answers {
	a := &Answers{
		Possible: s.DescribePossible(), Reason: s.Reason, HasHistory: len(s.History) > 0,
		Majority: s.Majority(), WhyNoFuture: s.WhyNoFuture(),
	}
	if !s.HasFuture() {
		return a
	}

	a.Future = &Future{Winners: s.DescribeWinners(), Safe: s.DescribeSafe(), Commit: s.DescribeCommit()}
	for m := range s.Logs {
		a.Future.Members = append(a.Future.Members, memberOf(s, m))
	}
	return a
}

func memberOf(s *logtable.Solution, member int) Member {
	m := Member{
		Statement: s.DescribeMember(member), Voters: s.Voters(member), Refusing: s.RefusingCells(member),
		IsWinner: s.IsWinner(member), HasRun: s.Futures[member] != nil,
	}
	for column := range len(s.Logs[member]) {
		c := logtable.Cell{Member: member, Column: column}
		m.Entries = append(m.Entries, Entry{
			Fate: s.FateOf(c), Statement: s.DescribeEntry(c), Copies: s.CopiesOf(c),
			Committer: s.Committer(c), Overwriter: s.Overwriter(c),
		})
	}
	return m
}

func runHistory(s *logtable.Solution) (*Run, error) {
	if s.Reason != nil {
		return nil, errors.New("these logs are impossible, so no history leads to them")
	}
	performed, err := enact.History(s)
	if err != nil {
		return nil, err
	}

	r := newRun(performed, make([]logtable.Log, len(s.Logs)), s.History)
	r.Title = logtable.HistoryTitle
	return r, nil
}

func runFuture(s *logtable.Solution, member int, entry *logtable.Cell) (*Run, error) {
	if s.Futures[member] == nil {
		return nil, errors.New("that member can’t win an election with these logs")
	}
	performed, err := enact.Future(s, member)
	if err != nil {
		return nil, err
	}

	r := newRun(performed, s.Logs, s.Futures[member])
	r.Conclusion = new(logtable.Statement)
	r.Title, r.Introduction, *r.Conclusion = s.DescribeFuture(member, entry)
	r.Introduction = strings.TrimSpace(r.Introduction + " " + s.WhyTermsAreSkipped())
	if entry != nil && s.IsLostTo(member, *entry) {
		r.Lost = s.CopiesOf(*entry)
	}
	return r, nil
}

// newRun describes some steps of a performed run. The members have the given logs before the first.
func newRun(performed *enact.Run, logs []logtable.Log, steps []logtable.Step) *Run {
	l := link.Link{Scenario: performed.Scenario}
	r := &Run{Link: l.String(), TableTime: int64(performed.Position)}
	for _, s := range steps {
		r.Steps = append(r.Steps, Step{
			Term: s.Term, Leader: s.Leader, Voters: s.Voters(logs),
			Before: termsOf(logs), After: termsOf(s.Logs),
			Text: s.Describe(logs), Election: s.DescribeElection(logs),
		})
		logs = s.Logs
	}
	return r
}

func termsOf(logs []logtable.Log) [][]int { return lists.Map(logs, logtable.Log.Terms) }
